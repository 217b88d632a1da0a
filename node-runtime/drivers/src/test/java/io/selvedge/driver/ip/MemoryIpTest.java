// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ip;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.selvedge.driver.HostConfigDriver;
import io.selvedge.driver.memory.MemoryDriver;
import io.selvedge.plan.KernelIpResource;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class MemoryIpTest extends IpContract {
  private final MemoryDriver<KernelIpResource> memory = new MemoryDriver<>("ip");

  @Override
  protected HostConfigDriver<KernelIpResource> openDriver() {
    return memory;
  }

  @Override
  protected void drift(KernelIpResource resource) {
    memory.drift(resource);
  }

  @Test
  void injectedFailureAppliesHalfAndRetryCompletes() throws IOException {
    memory.failNext(1);
    assertThatThrownBy(() -> reconcile(firstPlan())).isInstanceOf(IOException.class);
    assertThat(memory.observe()).hasSize(firstPlan().size() / 2);
    reconcile(firstPlan());
    assertApplied(firstPlan());
    assertThat(memory.operations()).isEqualTo(firstPlan().size());
  }
}
