// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.cni;

import io.selvedge.driver.Driver;
import io.selvedge.driver.memory.MemoryDriver;
import io.selvedge.plan.Conflist;

class MemoryCniTest extends CniContract {
  private final MemoryDriver<Conflist> memory = new MemoryDriver<>("cni");

  @Override
  protected Driver<Conflist> openDriver() {
    return memory;
  }

  @Override
  protected void drift(Conflist resource) {
    memory.drift(resource);
  }
}
