// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.driver.HostConfigDriver;
import io.selvedge.driver.memory.MemoryDriver;
import io.selvedge.plan.PacketFilterResource;

class MemoryNftTest extends NftContract {
  private final MemoryDriver<PacketFilterResource> memory = new MemoryDriver<>("nft");

  @Override
  protected HostConfigDriver<PacketFilterResource> openDriver() {
    return memory;
  }

  @Override
  protected void drift(PacketFilterResource resource) {
    memory.drift(resource);
  }
}
