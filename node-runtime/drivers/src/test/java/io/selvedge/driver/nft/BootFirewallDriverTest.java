// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.plan.Fabrics;
import io.selvedge.plan.Fabrics.Attachment;
import io.selvedge.plan.Fabrics.NodeShape;
import io.selvedge.plan.HostNetworkResource;
import io.selvedge.plan.HostResourceDiff;
import io.selvedge.plan.NodeNetworkPlan;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BootFirewallDriverTest {
  private static final List<NodeShape> EDGES =
      List.of(new NodeShape(1, "a", Attachment.PUBLIC), new NodeShape(2, "b", Attachment.PUBLIC));

  @TempDir private Path dataDir;

  @Test
  void rendersAgainOnlyWhenTheNodesOwnRulesChange() {
    var driver = new BootFirewallDriver(dataDir);
    var alone = plan(1, Map.of());
    var withPeer = plan(1, Map.of("pair", List.of(1, 2)));
    assertThat(withPeer.filter().keySet()).isNotEqualTo(alone.filter().keySet());

    var first = driver.desired(alone);
    assertThat(first).hasSize(1);
    assertThat(driver.desired(withPeer)).isSameAs(first);

    var withOtherPods = plan(2, Map.of());
    assertThat(driver.desired(withOtherPods))
        .isEqualTo(BootPacketFilter.of(withOtherPods))
        .isNotEqualTo(first);
  }

  @Test
  void noticesAnAlteredFile() throws IOException {
    var driver = new BootFirewallDriver(dataDir);
    var desired = driver.desired(plan(1, Map.of()));
    driver.apply(HostResourceDiff.between(driver.observe(), desired));
    assertThat(HostNetworkResource.keys(driver.observe())).containsExactly(desired.firstKey());

    Files.writeString(dataDir.resolve(BootFirewallDriver.FILE), "flush ruleset\n");
    assertThat(HostNetworkResource.keys(driver.observe()))
        .hasSize(1)
        .doesNotContain(desired.firstKey());
  }

  private static NodeNetworkPlan plan(int node, Map<String, List<Integer>> communities) {
    return Fabrics.plan(node, Fabrics.view(Fabrics.of(EDGES, communities)));
  }
}
