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
import io.selvedge.paths.StunResult;
import io.selvedge.paths.liveness.ProbeReplyLog;
import io.selvedge.paths.nat.HolePuncher;
import io.selvedge.paths.nat.NatDiscovery;
import io.selvedge.plan.Fabrics;
import io.selvedge.plan.Fabrics.Attachment;
import io.selvedge.plan.Fabrics.NodeShape;
import io.selvedge.plan.IpsecResource.Connection;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.PeerTunnelPlan;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests NAT traversal between two edges that are each behind a NAT. */
class HolePunchingTest {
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
}
