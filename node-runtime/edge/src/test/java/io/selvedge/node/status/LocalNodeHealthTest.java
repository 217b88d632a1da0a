// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.status;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Problem;
import io.selvedge.node.testing.SmallFabric;
import io.selvedge.paths.PathHealth;
import io.selvedge.paths.PathQuality;
import io.selvedge.paths.PeerHealth;
import io.selvedge.paths.PeerPath;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Tests the readiness of the connector node0 and of the edges node1 to node3. */
class LocalNodeHealthTest {
  private static final PeerHealth.Fault NO_REPLY =
      new PeerHealth.Fault(PeerHealth.FailureStage.REMOTE, Problem.error("no reply"));
  private static final PeerHealth.Fault IKE_DROPPED =
      new PeerHealth.Fault(
          PeerHealth.FailureStage.FIREWALL, Problem.error("IKE packets are dropped"), false);

  private final SmallFabric fabric = new SmallFabric("127.0.89.0/24", 3);
  private final NodeStatusRegistry status = new NodeStatusRegistry();
  private PeerPath.PathType pathType = PeerPath.PathType.DIRECT;

  @Test
  void staysHealthyWhenPeersFail() {
    assertThat(evaluate(1, NO_REPLY, "node2", "node3").health()).isEqualTo(PathHealth.HEALTHY);
    assertThat(evaluate(0, NO_REPLY, "node1", "node2", "node3").health())
        .isEqualTo(PathHealth.HEALTHY);
  }

  @Test
  void isIsolatedOnlyIfNoOtherSiteIsReachable() {
    assertThat(evaluate(1, NO_REPLY, "node0").health()).isEqualTo(PathHealth.HEALTHY);
    pathType = PeerPath.PathType.LAN;
    assertThat(evaluate(1, NO_REPLY, "node0").problems())
        .map(Problem::code)
        .containsExactly("isolated");
  }

  @Test
  void isUnhealthyWhenOwnFirewallDropsTrafficToOnePeer() {
    var own =
        evaluate(
            0,
            new PeerHealth.Fault(PeerHealth.FailureStage.FIREWALL, Problem.error("dropped")),
            "node2");
    assertThat(own.health()).isEqualTo(PathHealth.DEGRADED);
    assertThat(own.problems()).map(Problem::toString).containsExactly("firewall: dropped");
  }

  @Test
  void acceptsUncertainCauseOnlyWhenNoConnectorTunnelWorks() {
    assertThat(evaluate(0, IKE_DROPPED, "node1").health()).isEqualTo(PathHealth.HEALTHY);
    assertThat(evaluate(0, IKE_DROPPED, "node1", "node2", "node3").health())
        .isEqualTo(PathHealth.DOWN);
    assertThat(evaluate(1, IKE_DROPPED, "node0").problems())
        .map(Problem::code)
        .containsExactly("firewall");
  }

  @Test
  void listsFaultOnceAlthoughItBreaksAllTunnels() {
    status.problems().set("ipsec", Problem.error("the daemon's log"));
    var fault =
        new PeerHealth.Fault(
            PeerHealth.FailureStage.NODE, Problem.error("the daemon's log").withCode("ipsec"));
    assertThat(evaluate(1, fault, "node0", "node2", "node3").problems())
        .map(Problem::toString)
        .containsExactly("ipsec: the daemon's log");
  }

  @Test
  void listsRevertedSettingsBeforeOtherFaults() {
    status.problems().set("ipsec", Problem.error("failed"));
    status.problems().set("settings", Problem.error("returned"));
    assertThat(evaluate(1, NO_REPLY).problems())
        .map(Problem::code)
        .containsExactly("settings", "ipsec");
  }

  @Test
  void doesNotTreatUnreachableEdgesAsOwnFault() {
    status.problems().set("edges", Problem.error("pods cannot reach edges"));
    assertThat(evaluate(1, NO_REPLY).health()).isEqualTo(PathHealth.HEALTHY);
    var own = evaluate(1, NO_REPLY, "node0", "node2", "node3");
    assertThat(own.problems())
        .map(Problem::message)
        .containsExactly("isolated: no connector is reachable: pods cannot reach edges");
  }

  @Test
  void ignoresOnlyTheTunnelToASpareThatIsSwitchedOff() {
    evaluate(1, PeerHealth.Fault.IDLE_SPARE, "node2");
    assertThat(status.health()).isEqualTo(PathHealth.HEALTHY);

    evaluate(1, NO_REPLY, "node2");
    assertThat(status.health()).isEqualTo(PathHealth.DEGRADED);
  }

  private LocalNodeHealth evaluate(int node, PeerHealth.Fault fault, String... failedPeers) {
    var plan = fabric.plan(node);
    var tunnels = new TreeMap<String, PeerHealth>();
    var paths = new TreeMap<String, PeerPath>();
    for (var peer : plan.peers().values()) {
      var name = peer.name();
      tunnels.put(
          name,
          List.of(failedPeers).contains(name)
              ? new PeerHealth(name, PathHealth.DOWN, 1, fault, PathQuality.UNKNOWN)
              : new PeerHealth(name, PathHealth.HEALTHY, 1, null, PathQuality.UNKNOWN));
      paths.put(
          name,
          new PeerPath(
              name, PeerPath.State.UP, pathType, List.of(), List.of(), 0, PeerPath.Details.NONE));
    }
    status.publish(new NodeStatusRegistry.ViewAndPlan(fabric.view(), plan));
    status.publish(new NodeStatusRegistry.LastReconcileResult(plan, true));
    status.publish(new NodeStatusRegistry.PeerPaths(paths, true));
    status.publish(new NodeStatusRegistry.TunnelHealthByPeer(tunnels));
    return LocalNodeHealth.of(status);
  }
}
