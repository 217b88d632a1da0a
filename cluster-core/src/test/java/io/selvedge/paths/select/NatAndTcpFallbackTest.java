// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.select;

import static io.selvedge.plan.Fabrics.subject;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.IpAddress;
import io.selvedge.model.NatMapping;
import io.selvedge.model.Payload;
import io.selvedge.paths.IkeDaemonAction;
import io.selvedge.paths.IkeEndpoint;
import io.selvedge.paths.IkeSa;
import io.selvedge.paths.IkeSaAndRouteSnapshot;
import io.selvedge.paths.PathSelectionResult;
import io.selvedge.paths.StunResult;
import io.selvedge.paths.liveness.ProbeReplyLog;
import io.selvedge.paths.nat.ConnectorFallbackPortDetector;
import io.selvedge.paths.nat.HolePuncher;
import io.selvedge.paths.nat.NatDiscovery;
import io.selvedge.plan.Fabrics;
import io.selvedge.plan.Fabrics.Attachment;
import io.selvedge.plan.Fabrics.NodeShape;
import io.selvedge.plan.IpsecResource.Connection;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.PeerTunnelPlan;
import io.selvedge.plan.TcpFallbackPlanRewriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Tests NAT traversal between two edges that are each behind a NAT, and the TCP fallback between an
 * edge and its connectors.
 */
class NatAndTcpFallbackTest {
  private static final IpAddress OUTSIDE = IpAddress.parse("198.51.100.7");
  private static final NatMapping PORT_PRESERVED = new NatMapping(OUTSIDE, 4500, false);
  private static final NatMapping PORT_CHANGED =
      new NatMapping(IpAddress.parse("198.51.100.8"), 14_500, false);
  private static final NatMapping SYMMETRIC =
      new NatMapping(IpAddress.parse("198.51.100.9"), 4500, true);

  private final TunnelPathSelector logic = new TunnelPathSelector(new ProbeReplyLog());

  private static NodeNetworkPlan plan(int node, NatMapping... mappings) {
    var shapes =
        IntStream.of(1, 2, 3)
            .mapToObj(number ->
                new NodeShape(
                    number, "site" + number, number == 3 ? Attachment.PUBLIC : Attachment.NATED))
            .toList();
    var records = new ArrayList<>(Fabrics.of(shapes, Map.of("line", List.of(1, 2, 3))));
    IntStream.range(0, mappings.length)
        .forEach(i -> records.add(Fabrics.selfRecord(i + 1, mappings[i])));
    return Fabrics.plan(node, Fabrics.view(records));
  }

  private static PeerTunnelPlan peer(NodeNetworkPlan plan, int number) {
    return Objects.requireNonNull(plan.peers().get(subject(number)));
  }

  private static IkeSa sa(NodeNetworkPlan plan, int number, IkeSa.State state) {
    var connection = Objects.requireNonNull(peer(plan, number).connection());
    var child =
        new IkeSa.ChildSa(
            number + 1, connection.localSelectors(), connection.remoteSelectors(), "", "", 0, 0);
    return new IkeSa(
        number + 1,
        connection.name(),
        connection.remoteId(),
        state,
        true,
        OUTSIDE,
        Fabrics.underlay(number),
        4500,
        Duration.ZERO,
        false,
        state == IkeSa.State.ESTABLISHED ? List.of(child) : List.of());
  }

  /**
   * Returns observed paths with established tunnels to the connector and the public edge, plus the
   * given IKE SAs.
   */
  private static IkeSaAndRouteSnapshot observe(NodeNetworkPlan plan, IkeSa... more) {
    return new IkeSaAndRouteSnapshot(
        List.of(sa(plan, 0, IkeSa.State.ESTABLISHED)),
        Stream.concat(Stream.of(sa(plan, 3, IkeSa.State.ESTABLISHED)), Stream.of(more)).toList(),
        new TreeSet<>());
  }

  @Test
  void lessPredictableNatInitiatesUnlessBothAreSymmetric() {
    assertThat(peer(plan(1, SYMMETRIC, PORT_CHANGED), 2).connection())
        .returns(true, Connection::initiator)
        .returns(14_500, Connection::remotePort)
        .returns(List.of(PORT_CHANGED.address()), Connection::remoteAddresses);
    assertThat(peer(plan(2, SYMMETRIC, PORT_CHANGED), 1).connection())
        .returns(false, Connection::initiator);
    assertThat(peer(plan(2, PORT_PRESERVED, PORT_CHANGED), 1).connection())
        .returns(true, Connection::initiator);
    assertThat(peer(plan(1, SYMMETRIC, SYMMETRIC), 2).connection()).isNull();
    assertThat(peer(plan(1, PORT_PRESERVED), 2).connection()).isNull();
    assertThat(
            peer(plan(2, new NatMapping(Fabrics.pods(3).gateway(), 4500, false), PORT_CHANGED), 1)
                .connection())
        .as("the mapped address is inside the fabric")
        .isNull();
  }

  @Test
  void detectsSymmetricNatAndIgnoresLaterPortChanges() {
    var plan = plan(1);
    assertThat(logic.step(plan, observe(plan), 0).natTraversal().stunServers()).isEmpty();
    long now = NatDiscovery.INITIAL_DELAY_MILLIS;
    assertThat(discover(plan, now, 4500, 4500)).containsExactly(PORT_PRESERVED);
    assertThat(discover(plan, now + NatDiscovery.REFRESH_MILLIS, 1_001, 1_002))
        .containsExactly(new NatMapping(OUTSIDE, 1_001, true));
    assertThat(discover(plan, now + 2 * NatDiscovery.REFRESH_MILLIS, 2_001, 2_002))
        .containsExactly(new NatMapping(OUTSIDE, 1_001, true));
  }

  private List<Payload> discover(NodeNetworkPlan plan, long now, int byConnector, int byEdge) {
    assertThat(logic.step(plan, observe(plan), now).natTraversal().stunServers())
        .containsExactly(Fabrics.underlay(0), Fabrics.underlay(3));
    assertThat(logic.onStunResult(new StunResult(Fabrics.underlay(9), OUTSIDE, 9))).isFalse();
    assertThat(logic.onStunResult(new StunResult(Fabrics.underlay(0), OUTSIDE, byConnector)))
        .isFalse();
    assertThat(logic.onStunResult(new StunResult(Fabrics.underlay(3), OUTSIDE, byEdge))).isTrue();
    return logic.step(plan, observe(plan), now).localRecords();
  }

  @Test
  void responderPunchesEverySecondAndThenLessOften() {
    var plan = plan(1, PORT_PRESERVED, PORT_CHANGED);
    var sent =
        LongStream.range(0, 60)
            .filter(second ->
                logic
                    .step(plan, observe(plan), second * 1_000)
                    .natTraversal()
                    .punches()
                    .contains(new IkeEndpoint(PORT_CHANGED.address(), 14_500)));
    assertThat(sent).containsExactly(0L, 1L, 2L, 3L, 4L, 5L, 6L, 7L, 8L, 9L, 10L, 25L, 40L, 55L);
  }

  @Test
  void backsOffAfterFailedHolePunchUntilMappingChanges() {
    var plan = plan(1, PORT_CHANGED, PORT_PRESERVED);
    var trying = observe(plan, sa(plan, 2, IkeSa.State.CONNECTING));
    assertThat(logic.step(plan, trying, 0).actions()).isEmpty();
    assertThat(logic.step(plan, trying, HolePuncher.ATTEMPT_MILLIS).actions())
        .singleElement()
        .isInstanceOf(IkeDaemonAction.Terminate.class);
    assertThat(logic.step(plan, observe(plan), HolePuncher.ATTEMPT_MILLIS + 5_000).actions())
        .isEmpty();

    var moved = plan(1, new NatMapping(OUTSIDE, 15_500, false), PORT_PRESERVED);
    assertThat(logic.step(moved, observe(moved), HolePuncher.ATTEMPT_MILLIS + 6_000).actions())
        .singleElement()
        .isInstanceOf(IkeDaemonAction.Initiate.class);
  }

  @Test
  void usesTcpOnlyWhileTcpRespondsAndUdpDoesNot() {
    var shapes =
        IntStream.of(1, 2)
            .mapToObj(number -> new NodeShape(number, "site" + number, Attachment.NATED))
            .toList();
    var plan =
        Fabrics.plan(1, Fabrics.view(Fabrics.withConnector(2, Fabrics.of(shapes, Map.of()))));
    var endpoint =
        new IkeEndpoint(
            TcpFallbackPlanRewriter.loopbackAddress(peer(plan, 0)), TcpFallbackPlanRewriter.PORT);

    assertThat(runProbes(plan, 0, _ -> false).udpBlocked())
        .as("neither UDP nor TCP responds")
        .isEmpty();
    assertThat(runProbes(plan, 10_000, _ -> true).udpBlocked())
        .as("both UDP and TCP respond")
        .isEmpty();
    var decision = runProbes(plan, 20_000, probe -> probe.equals(endpoint) || probe.port() == 500);
    assertThat(decision.udpBlocked()).containsExactly(subject(0));
    assertThat(decision.natTraversal().tcpForwards())
        .containsEntry(endpoint, new IkeEndpoint(Fabrics.underlay(0), 443));

    var byTcp = TcpFallbackPlanRewriter.of(plan, decision.udpBlocked());
    assertThat(peer(byTcp, 0).connection())
        .returns(List.of(endpoint.address()), Connection::remoteAddresses);
    assertThat(runProbes(byTcp, 30_000, probe -> probe.port() == 500).udpBlocked())
        .contains(subject(0));
    assertThat(runProbes(byTcp, 40_000, _ -> true).udpBlocked()).isEmpty();
  }

  @Test
  void ignoresTcpRepliesBufferedDuringOutage() {
    var shapes =
        List.of(
            new NodeShape(1, "site1", Attachment.NATED),
            new NodeShape(2, "site2", Attachment.NATED));
    var plan =
        Fabrics.plan(1, Fabrics.view(Fabrics.withConnector(2, Fabrics.of(shapes, Map.of()))));
    var endpoint =
        new IkeEndpoint(
            TcpFallbackPlanRewriter.loopbackAddress(peer(plan, 0)), TcpFallbackPlanRewriter.PORT);
    var _ = runProbes(plan, 0, _ -> false);

    IntStream.range(0, 2 * ConnectorFallbackPortDetector.REQUIRED_REPLIES)
        .forEach(_ -> logic.onIkeProbeReply(endpoint, 9_500));

    var nothing = new IkeSaAndRouteSnapshot(List.of(), List.of(), new TreeSet<>());
    assertThat(logic.step(plan, nothing, 9_600).udpBlocked()).isEmpty();
  }

  /** Runs ten seconds of IKE probes without any tunnel, and returns the last decision. */
  private PathSelectionResult runProbes(
      NodeNetworkPlan plan, long from, Predicate<IkeEndpoint> answers) {
    var nothing = new IkeSaAndRouteSnapshot(List.of(), List.of(), new TreeSet<>());
    for (long now = from; now < from + 9_000; now += 1_000) {
      for (var probe : logic.step(plan, nothing, now).ikeProbeTargets()) {
        if (answers.test(probe)) {
          logic.onIkeProbeReply(probe, now);
        }
      }
    }
    return logic.step(plan, nothing, from + 9_000);
  }
}
