// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.memory;

import io.selvedge.driver.ServiceLoadBalancerTable;
import io.selvedge.driver.ServiceLoadBalancerTableContract;

/** Runs the service table contract against the in-memory fake. */
class MemoryServiceTableTest extends ServiceLoadBalancerTableContract {
  private final MemoryServiceTable table = new MemoryServiceTable();

  @Override
  protected ServiceLoadBalancerTable table() {
    return table;
  }

  @Override
  protected void tamper() {
    table.drift();
  }
}
