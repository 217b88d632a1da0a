// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.cni;

import io.selvedge.driver.HostConfigDriver;
import io.selvedge.driver.memory.MemoryDriver;
import io.selvedge.plan.CniConflist;

class MemoryCniTest extends CniContract {
  private final MemoryDriver<CniConflist> memory = new MemoryDriver<>("cni");

  @Override
  protected HostConfigDriver<CniConflist> openDriver() {
    return memory;
  }

  @Override
  protected void drift(CniConflist resource) {
    memory.drift(resource);
  }
}
