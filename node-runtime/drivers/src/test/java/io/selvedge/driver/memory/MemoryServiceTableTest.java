// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.memory;

import io.selvedge.driver.ServiceTable;
import io.selvedge.driver.ServiceTableContract;

/** Runs the service table contract against the in-memory fake. */
class MemoryServiceTableTest extends ServiceTableContract {
  private final MemoryServiceTable table = new MemoryServiceTable();

  @Override
  protected ServiceTable table() {
    return table;
  }

  @Override
  protected void tamper() {
    table.drift();
  }
}
