// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import static io.selvedge.testing.TestCluster.BEIJING;
import static io.selvedge.testing.TestCluster.SHANGHAI;
import static io.selvedge.testing.TestCluster.SUZHOU;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.IpAddress;
import io.selvedge.plan.RemoteClusterPathPlan.Tunnel;
import io.selvedge.testing.TestCluster;
import io.selvedge.testing.TestConnectors;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class RemoteClusterPathPlannerTest {
  private final TestConnectors set = new TestConnectors(true);

  private Tunnel tunnel(TestCluster from, TestCluster to) {
    return Objects.requireNonNull(set.plan(from, 0).clusterPaths().clusters().get(to.name()))
        .tunnels()
        .getFirst();
  }

  @Test
  void plansMatchingEndsWhoseIdentitiesIncludeTheCluster() {
    var here = tunnel(SHANGHAI, SUZHOU).inbound();
    var there = tunnel(SUZHOU, SHANGHAI).inbound();

    assertThat(here.localId()).isEqualTo(there.remoteId()).isEqualTo("cloud1@shanghai");
    assertThat(here.remoteKey()).isEqualTo(there.localKey());
    assertThat(here.remoteSelectors())
        .isEqualTo(there.localSelectors())
        .containsExactly(TestConnectors.controlAddress(SUZHOU, 0).asCidr());
    assertThat(here.remoteAddresses()).isEmpty();
  }

  @Test
  void connectsToEveryRemoteConnectorAndPrefersTheSamePosition() {
    var plan = set.plan(SHANGHAI, 2);

    assertThat(plan.clusterPaths().tunnels())
        .extracting(Tunnel::id)
        .containsExactly("cloud2@beijing", "cloud1@beijing", "cloud2@suzhou", "cloud1@suzhou");
    assertThat(plan.clusterPaths().tunnels().stream().flatMap(Tunnel::connections))
        .hasSize(8)
        .allMatch(each -> plan.relay().containsKey(each.key()));
    assertThat(plan.peers()).hasSize(2);
  }

  @Test
  void prefersExactlyOneEnd() {
    assertThat(List.of(tunnel(SHANGHAI, BEIJING), tunnel(SHANGHAI, SUZHOU)))
        .allMatch(Tunnel::preferred);
    assertThat(List.of(tunnel(BEIJING, SHANGHAI), tunnel(SUZHOU, SHANGHAI)))
        .noneMatch(Tunnel::preferred);

    set.setAddresses(SUZHOU);

    assertThat(tunnel(SUZHOU, SHANGHAI).preferred()).isTrue();
    assertThat(tunnel(SHANGHAI, SUZHOU).preferred()).isFalse();
  }

  @Test
  void usesPublicPortAndIgnoresAddressesInProtectedPrefixes() {
    set.setPublicPort(4600);
    set.setAddresses(
        SUZHOU, "10.101.0.5", "10.102.0.5", "10.96.0.1", "100.71.0.3", "244.0.0.10", "203.0.113.7");

    assertThat(tunnel(SHANGHAI, SUZHOU).outbound())
        .singleElement()
        .satisfies(connection -> {
          assertThat(connection.remoteAddresses()).containsExactly(IpAddress.parse("203.0.113.7"));
          assertThat(connection.remotePort()).isEqualTo(4600);
        });
  }

  @Test
  void givesEdgeRoutesToPartnersButNoTunnels() {
    var paths = set.plan(SHANGHAI, 1).clusterPaths();

    assertThat(paths.clusters()).containsOnlyKeys("suzhou");
    assertThat(paths.tunnels()).isEmpty();
    assertThat(set.plan(BEIJING, 1).clusterPaths()).isEqualTo(RemoteClusterPathPlan.NONE);
  }

  @Test
  void reusesPlanUntilProfileChanges() {
    var planner = new IncrementalPlanner(SHANGHAI.subject(0), Fabrics.DEFAULTS);
    var view = set.view(SHANGHAI);
    assertThat(planner.next(view)).isSameAs(planner.next(view));

    set.setAddresses(SUZHOU, "203.0.113.7");

    assertThat(planner.next(set.view(SHANGHAI))).isEqualTo(set.plan(SHANGHAI, 0));
  }
}
