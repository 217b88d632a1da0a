// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.select;

import static io.selvedge.plan.Fabrics.subject;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.IpAddress;
import io.selvedge.model.NodeRole;
import io.selvedge.paths.IkeDaemonAction;
import io.selvedge.paths.IkeSa;
import io.selvedge.paths.IkeSaAndRouteSnapshot;
import io.selvedge.paths.PathQuality;
import io.selvedge.paths.liveness.ProbeReplyLog;
import io.selvedge.plan.Fabrics;
import io.selvedge.plan.Fabrics.Attachment;
import io.selvedge.plan.Fabrics.NodeShape;
import io.selvedge.plan.IpsecResource.Connection;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.PeerTunnelPlan;
import io.selvedge.plan.SelectedUplinks;
import io.selvedge.plan.Uplink;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Tests the fallback paths of an edge that has lost an uplink or both connectors (nodes 0 and 4).
 * Edge 2 is its peer, and edge 3 is a relay.
 */
class FallbackPathsTest {
  private static final Uplink WIFI = new Uplink("wlan0", IpAddress.parse("192.0.2.2"), null);
  private static final Uplink LTE = new Uplink("wwan0", IpAddress.parse("100.64.0.2"), null);

  private final ProbeReplyLog probes = new ProbeReplyLog();
  private final TunnelPathSelector logic = new TunnelPathSelector(probes);
  private NodeNetworkPlan plan = plan(1);
  private Duration age = EdgeRelayFallback.MIN_TUNNEL_AGE;
  private long now;

  @Test
  void deletesUnresponsiveTunnelToUseEdgeRelay() {
    assertThat(deletedPeers(simulate(List.of(2, 3), List.of(2, 3)))).isEmpty();
    long stallEnd = now + PathQuality.STALL_MILLIS;
    while (now <= stallEnd && deletedPeers(simulate(List.of(2, 3), List.of(3))).isEmpty()) {
      // The peer may only be stalled.
    }
    assertThat(now).as("the time of the deletion").isGreaterThan(stallEnd);
    assertThat(deletedPeers(simulate(List.of(2, 3), List.of(3)))).containsOnly(peer(2).name());

    assertThat(simulate(List.of(3), List.of(3)))
        .extracting(IkeDaemonAction::peer)
        .doesNotContain(peer(2).name());
    assertThat(simulate(List.of(0, 3), List.of(0, 3)))
        .extracting(IkeDaemonAction::peer)
        .contains(peer(2).name());
  }

  @Test
  void keepsTunnelThatIsNotProbed() {
    var _ = simulate(List.of(2, 3), List.of(2, 3));
    for (int round = 0; round < 2 * ProbeReplyLog.MISS_THRESHOLD_NO_TIMEOUT; round++) {
      now += 2_000;
      probes.answered(peer(3).address(), 0, now);
      var decision =
          logic.step(plan, observe(Stream.of(established(2, true), established(3, true))), now);
      assertThat(deletedPeers(decision.actions())).isEmpty();
    }
  }

  @Test
  void keepsTunnelIfNewOrConnectorIsUpOrAllAreDown() {
    assertThat(deletedPeers(simulate(List.of(0, 2, 3), List.of(0, 3)))).isEmpty();
    now += ProbeReplyLog.FRESH_MILLIS;
    assertThat(deletedPeers(simulate(List.of(2, 3), List.of()))).isEmpty();
    age = Duration.ZERO;
    assertThat(deletedPeers(simulate(List.of(2, 3), List.of(3)))).isEmpty();
  }

  @Test
  void usesEdgeRelayUntilConnectorResponds() {
    var _ = simulate(List.of(0, 3), List.of(3));
    assertThat(relay()).isEqualTo(peer(3).name());

    var connecting = sa(0, IkeSa.State.CONNECTING, List.of());
    var _ = logic.step(plan, observe(Stream.of(connecting, established(3, true))), now);
    assertThat(relay()).as("the failed tunnel is being initiated again").isEqualTo(peer(3).name());

    var _ = simulate(List.of(0, 3), List.of(0, 3));
    assertThat(relay()).isEqualTo(peer(0).name());
  }

  @Test
  void deletesTunnelsOnExhaustedUplinkRegardlessOfInitiator() {
    plan = plan(2);
    var observed = observe(Stream.of(established(0, true), established(1, true)));
    var moving =
        plan(2, new SelectedUplinks(List.of(WIFI), List.of(WIFI, LTE), null, false, List.of()));
    assertThat(deletedPeers(logic.step(moving, observed.matchedTo(moving), 0).actions())).isEmpty();

    plan =
        plan(
            2,
            new SelectedUplinks(
                List.of(WIFI), List.of(WIFI, LTE), null, false, List.of(LTE.address())));
    var decision = logic.step(plan, observed.matchedTo(plan), 1);
    assertThat(deletedPeers(decision.actions())).containsOnly(peer(0).name(), peer(1).name());
    assertThat(peer(1).connection())
        .returns(false, Connection::initiator)
        .returns(WIFI.address(), Connection::localAddress);
    assertThat(decision.natTraversal().uplinks()).containsOnly(WIFI.address());
  }

  /** Simulates three seconds of probes and returns the resulting actions. */
  private List<IkeDaemonAction> simulate(List<Integer> established, List<Integer> answering) {
    var actions = new ArrayList<IkeDaemonAction>();
    for (long end = now + 3_000; now < end; now += 100) {
      for (int number : established) {
        if (answering.contains(number)) {
          probes.answered(peer(number).address(), 0, now);
        } else {
          probes.timedOut(peer(number).address());
        }
      }
      actions.addAll(
          logic
              .step(
                  plan,
                  observe(
                      established.stream()
                          .map(each -> established(each, answering.contains(each)))),
                  now)
              .actions());
    }
    return actions;
  }

  private static List<String> deletedPeers(List<IkeDaemonAction> actions) {
    return actions.stream()
        .filter(IkeDaemonAction.Terminate.class::isInstance)
        .map(IkeDaemonAction::peer)
        .toList();
  }

  private String relay() {
    return String.valueOf(
        Objects.requireNonNull(logic.paths().get(peer(2).name())).details().relay());
  }

  private IkeSaAndRouteSnapshot observe(Stream<IkeSa> sas) {
    var all = sas.toList();
    Predicate<IkeSa> toConnector = each -> each.remoteId().equals(peer(0).name());
    return new IkeSaAndRouteSnapshot(
            all.stream().filter(toConnector).toList(),
            all.stream().filter(toConnector.negate()).toList(),
            Collections.emptySortedSet())
        .matchedTo(plan);
  }

  private IkeSa established(int number, boolean answers) {
    var connection = Objects.requireNonNull(peer(number).connection());
    var own =
        new IkeSa.ChildSa(
            number + 1,
            connection.localSelectors(),
            connection.remoteSelectors(),
            "",
            "",
            answers ? now + 1 : 1,
            now);
    var transitChild =
        Optional.ofNullable(connection.transit()).stream()
            .map(all -> new IkeSa.ChildSa(number + 11, all.local(), all.remote(), "", "", 0, 0));
    return sa(
        number, IkeSa.State.ESTABLISHED, Stream.concat(Stream.of(own), transitChild).toList());
  }

  private IkeSa sa(int number, IkeSa.State state, List<IkeSa.ChildSa> children) {
    var connection = Objects.requireNonNull(peer(number).connection());
    return new IkeSa(
        number + 1,
        connection.name(),
        connection.remoteId(),
        state,
        connection.initiator(),
        LTE.address(),
        Fabrics.underlay(number),
        4500,
        age,
        false,
        children);
  }

  private PeerTunnelPlan peer(int number) {
    return Objects.requireNonNull(plan.peers().get(subject(number)));
  }

  private static NodeNetworkPlan plan(int node) {
    return plan(node, SelectedUplinks.HOST_ROUTES);
  }

  private static NodeNetworkPlan plan(int node, SelectedUplinks uplinks) {
    var shapes =
        IntStream.of(1, 2, 3, 4)
            .mapToObj(number ->
                new NodeShape(
                    number, "site" + number, number == 1 ? Attachment.NATED : Attachment.PUBLIC))
            .toList();
    var records = Fabrics.withConnector(4, Fabrics.of(shapes, Map.of("line", List.of(1, 2, 3))));
    return Fabrics.plan(
        node,
        Fabrics.view(Fabrics.withRoles(3, List.of(NodeRole.EDGE, NodeRole.RELAY), records)),
        Map.of(),
        uplinks);
  }
}
