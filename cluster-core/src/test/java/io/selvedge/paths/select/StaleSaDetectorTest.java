// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.select;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.IpAddress;
import io.selvedge.paths.IkeDaemonAction;
import io.selvedge.paths.IkeDaemonAction.Terminate;
import io.selvedge.paths.IkeEndpoint;
import io.selvedge.paths.IkeSa;
import io.selvedge.paths.IkeSaAndRouteSnapshot;
import io.selvedge.paths.PathSelectionResult;
import io.selvedge.paths.liveness.ProbeReplyLog;
import io.selvedge.plan.Fabrics;
import io.selvedge.plan.Fabrics.Attachment;
import io.selvedge.plan.Fabrics.NodeShape;
import io.selvedge.plan.IpsecResource.Connection;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.PeerTunnelPlan.IkeDaemon;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/**
 * Tests that an IKE SA which the peer has lost is distinguished from a network outage. At first,
 * both have the same symptoms.
 */
class StaleSaDetectorTest {
  private static final IkeEndpoint ENDPOINT = new IkeEndpoint(IpAddress.parse("10.99.2.2"), 4500);

  /** The plan of node 1, whose only tunnel is to the connector. */
  private final NodeNetworkPlan plan =
      Fabrics.plan(
          1, Fabrics.view(Fabrics.of(List.of(new NodeShape(1, "a", Attachment.NATED)), Map.of())));

  private final TunnelPathSelector logic = new TunnelPathSelector(new ProbeReplyLog());
  private long now;
  private long out;

  @Test
  void keepsResponsiveTunnel() {
    for (int second = 0; second < 60; second++) {
      logic.onIkeProbeReply(ENDPOINT, 0);
      var decision = second(second);
      assertThat(decision.actions()).isEmpty();
      assertThat(decision.ikeProbeTargets()).isEmpty();
    }
  }

  @Test
  void doesNotSuspectIdleTunnel() {
    for (int second = 0; second < 60; second++) {
      assertThat(step(0).unresponsive()).isEmpty();
      now += 1_000;
    }
  }

  @Test
  void keepsUnresponsiveTunnelForFiveMinutesWhileIkeProbesFail() {
    for (int second = 0; second < 299; second++) {
      assertThat(second(0).actions()).isEmpty();
    }
    assertThat(step(0).ikeProbeTargets()).containsExactly(ENDPOINT);
    assertThat(step(0).unresponsive()).containsExactly(Fabrics.fabricAddress(0));
  }

  @Test
  void deletesUnresponsiveTunnelWhenIkeProbesSucceed() {
    for (int second = 0; second < 20; second++) {
      assertThat(second(0).actions()).isEmpty();
    }
    var actions = new ArrayList<IkeDaemonAction>();
    for (int second = 0; second < 5; second++) {
      logic.onIkeProbeReply(ENDPOINT, 0);
      actions.addAll(second(0).actions());
    }
    assertThat(actions)
        .singleElement()
        .isInstanceOfSatisfying(
            Terminate.class,
            deletion -> {
              assertThat(deletion.daemon()).isEqualTo(IkeDaemon.RELAY);
              assertThat(deletion.saId()).isEqualTo(7);
              assertThat(deletion.cause()).contains("unresponsive");
            });
  }

  @Test
  void inboundPacketClearsSuspicion() {
    for (int second = 0; second < 20; second++) {
      second(0);
    }
    logic.onIkeProbeReply(ENDPOINT, 0);
    second(0);
    for (int second = 0; second < 20; second++) {
      logic.onIkeProbeReply(ENDPOINT, 0);
      assertThat(second(1 + second).actions()).isEmpty();
    }
  }

  @Test
  void backsOffWhenRecreatedTunnelStaysUnresponsive() {
    int deletions = 0;
    for (int second = 0; second < 60; second++) {
      logic.onIkeProbeReply(ENDPOINT, 0);
      deletions += second(0).actions().size();
    }
    assertThat(deletions).as("after 4, 9, 19 and 39 s").isEqualTo(4);
  }

  @Test
  void restartsStuckHandshakeWhenIkeProbesSucceed() {
    var deletions = new ArrayList<IkeDaemonAction>();
    for (int second = 0; second < 13; second++) {
      logic.onIkeProbeReply(ENDPOINT, 0);
      now += 1_000;
      deletions.addAll(step(tunnel(IkeSa.State.CONNECTING, 0)).actions());
    }
    assertThat(deletions).singleElement().isInstanceOf(Terminate.class);
  }

  @Test
  void restartsHandshakeSoonAfterAnOutage() {
    assertHandshakeOutlastsOutage();
    var deletions = new ArrayList<IkeDaemonAction>();
    for (int second = 0; second < 3; second++) {
      assertThat(deletions).isEmpty();
      logic.onIkeProbeReply(ENDPOINT, 0);
      now += 1_000;
      deletions.addAll(step(tunnel(IkeSa.State.CONNECTING, 0)).actions());
    }
    assertThat(deletions).singleElement().isInstanceOf(Terminate.class);
  }

  @Test
  void keepsPendingHandshakeWhileIkeProbesFail() {
    assertHandshakeOutlastsOutage();
  }

  private void assertHandshakeOutlastsOutage() {
    for (int second = 0; second < 60; second++) {
      now += 1_000;
      assertThat(step(tunnel(IkeSa.State.CONNECTING, 0)).actions()).isEmpty();
    }
  }

  @Test
  void suspectsDriftWhenInitiationsKeepFailing() {
    int driftChecks = 0;
    for (int second = 0; second < 60; second++) {
      now += 1_000;
      var observed = new IkeSaAndRouteSnapshot(List.of(), List.of(), new TreeSet<>());
      driftChecks += logic.step(plan, observed, now).driftSuspected() ? 1 : 0;
    }
    assertThat(driftChecks).as("about one check every eight seconds").isBetween(6, 8);
  }

  /** Advances the time by one second, in which four packets are sent. */
  private PathSelectionResult second(long in) {
    now += 1_000;
    out += 4;
    return step(in);
  }

  private PathSelectionResult step(long in) {
    return step(tunnel(IkeSa.State.ESTABLISHED, in));
  }

  private PathSelectionResult step(IkeSa tunnel) {
    return logic.step(
        plan, new IkeSaAndRouteSnapshot(List.of(tunnel), List.of(), new TreeSet<>()), now);
  }

  private IkeSa tunnel(IkeSa.State state, long in) {
    var local = connection().localSelectors();
    var remote = connection().remoteSelectors();
    var child = new IkeSa.ChildSa(107, local, remote, "c0", "c1", in, out);
    return new IkeSa(
        7,
        connection().name(),
        "node0",
        state,
        true,
        IpAddress.parse("192.168.50.2"),
        ENDPOINT.address(),
        ENDPOINT.port(),
        Duration.ofSeconds(1),
        false,
        state == IkeSa.State.ESTABLISHED ? List.of(child) : List.of());
  }

  private Connection connection() {
    var peer = Objects.requireNonNull(plan.peers().get(Fabrics.subject(0)));
    return Objects.requireNonNull(peer.connection());
  }
}
