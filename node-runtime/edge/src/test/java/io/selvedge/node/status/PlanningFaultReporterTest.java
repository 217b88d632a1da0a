// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.status;

import static io.selvedge.plan.HostSettingsBuilder.hostSettings;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.node.testing.SmallFabric;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.NodeNetworkPlanner;
import org.junit.jupiter.api.Test;

class PlanningFaultReporterTest {
  private static final HostNetworkSettings WITHOUT_IPV6 = hostSettings().withoutIpv6().build();

  @Test
  void reportsFaultWhenHostLacksIpv6InIpv6Fabric() {
    var problems = new ActiveProblems();
    var configFaults = new PlanningFaultReporter(problems);
    var fabric = new SmallFabric("fd71::/64", 1);
    var planWithoutIpv6 =
        NodeNetworkPlanner.plan(SmallFabric.subject(1), fabric.view(), WITHOUT_IPV6);
    configFaults.checkAddress(fabric.view(), planWithoutIpv6);
    assertThat(problems.faults().get("address")).contains("IPv6 is disabled", "disable_ipv6=0");
    configFaults.checkAddress(fabric.view(), fabric.plan(1));
    assertThat(problems.faults()).isEmpty();
  }
}
