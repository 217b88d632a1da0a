// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.driver.Driver;
import io.selvedge.driver.memory.MemoryDriver;
import io.selvedge.plan.FilterResource;

class MemoryNftTest extends NftContract {
  private final MemoryDriver<FilterResource> memory = new MemoryDriver<>("nft");

  @Override
  protected Driver<FilterResource> openDriver() {
    return memory;
  }

  @Override
  protected void drift(FilterResource resource) {
    memory.drift(resource);
  }
}
