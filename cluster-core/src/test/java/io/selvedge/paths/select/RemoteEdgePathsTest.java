// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.select;

import static io.selvedge.plan.OverlayCluster.CONNECTOR;
import static io.selvedge.plan.OverlayCluster.EDGE;
import static io.selvedge.plan.OverlayCluster.FLANNEL;
import static io.selvedge.plan.OverlayCluster.HOST;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.ExportedEdge;
import io.selvedge.model.IpAddress;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RemoteClusterRoutes;
import io.selvedge.paths.IkeDaemonAction;
import io.selvedge.paths.IkeSa;
import io.selvedge.paths.IkeSaAndRouteSnapshot;
import io.selvedge.paths.PathSelectionResult;
import io.selvedge.paths.liveness.ProbeReplyLog;
import io.selvedge.plan.IpsecResource.Connection;
import io.selvedge.plan.IpsecResource.TrafficSelectors;
import io.selvedge.plan.KernelIpResource;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.PeerTunnelPlan;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Tests path selection for an edge of another cluster, which may be hostile. */
class RemoteEdgePathsTest {
  private static final RecordSubjectId REMOTE = new RecordSubjectId("suzhou", "edge1");
  private static final IpAddress ANY = IpAddress.parse("203.0.113.1");

  private final ProbeReplyLog probes = new ProbeReplyLog();
  private final TunnelPathSelector logic = new TunnelPathSelector(probes);
  private final List<IkeSa> sas = new ArrayList<>();
  private List<KernelIpResource> routes = List.of();
  private NodeNetworkPlan plan = plan(2, RemoteClusterRoutes.State.DIRECT);
  private long now;

  @Test
  void changingAddressesLeaveOnlyTheNewestAttemptsToConnect() {
    for (int id = 1; id <= 20; id++) {
      plan = plan(id, RemoteClusterRoutes.State.DIRECT);
      assertThat(step().actions())
          .filteredOn(IkeDaemonAction.Initiate.class::isInstance)
          .anyMatch(action -> action.connectionName().equals(connection().name()));
      sas.add(sa(id, connection(), IkeSa.State.CONNECTING, true, List.of()));
    }
    step();
    assertThat(sas).map(IkeSa::id).containsExactly(17L, 18L, 19L, 20L);
  }

  @Test
  void remoteEdgeCannotAccumulateSas() {
    LongStream.rangeClosed(1, 20).forEach(id -> sas.add(established(id, 1)));
    sas.add(established(21, 9));
    // The daemon names an SA of an unidentified initiator after an arbitrary connection.
    LongStream.rangeClosed(22, 27)
        .forEach(id -> sas.add(sa(id, connection(), IkeSa.State.CONNECTING, false, List.of())));
    step();
    assertThat(sas).map(IkeSa::id).containsExactly(18L, 19L, 20L, 22L, 23L, 24L, 25L, 26L, 27L);
  }

  @Test
  void holdsDownAFailedTunnelWhileTheConnectorsCanRelay() {
    assertThat(repliesToRecover())
        .isEqualTo(DirectOrRelayStateMachine.REQUIRED_REPLIES_IN_HOLD_DOWN);
  }

  @Test
  void usesAFailedTunnelAgainAtOnceIfTheRemoteCloudIsUnreachable() {
    plan = plan(2, RemoteClusterRoutes.State.DOWN);
    assertThat(repliesToRecover()).isEqualTo(DirectOrRelayStateMachine.REQUIRED_REPLIES);
  }

  @Test
  void discardsTheProbeHistoryOfARemovedEdge() {
    var edge = peer().address();
    var connector = HOST.fabricAddress(CONNECTOR);
    probes.answered(connector, 0, now);
    probes.answered(edge, 0, now);
    probes.timedOut(edge);
    probes.timedOut(edge);
    probes.missed(edge, connector, now);
    probes.answered(connector, 0, now);

    plan = HOST.plan(EDGE, HOST.joined()).withRemoteEdgesAsPeers();
    step();

    assertThat(probes.count(edge)).isZero();
    assertThat(probes.hasTimedOut(edge)).isFalse();
    assertThat(probes.missed(edge, connector, now)).isZero();
    assertThat(probes.count(connector)).isEqualTo(2);
  }

  /** Lets a working tunnel fail, and counts the replies until it is used again. */
  private int repliesToRecover() {
    sas.add(established(1, 1));
    step();
    assertThat(repliesUntilDirect()).isEqualTo(DirectOrRelayStateMachine.REQUIRED_REPLIES);
    for (int i = 0; i < 10; i++) {
      probes.answered(HOST.fabricAddress(CONNECTOR), 0, now);
      probes.timedOut(peer().address());
      step();
    }
    assertThat(logic.usesDirectPath(peer())).isFalse();
    return repliesUntilDirect();
  }

  private int repliesUntilDirect() {
    int replies = 0;
    for (; replies < 100 && !logic.usesDirectPath(peer()); replies++) {
      probes.answered(peer().address(), 0, now);
      step();
    }
    return replies;
  }

  /** Runs one step, applies its routes, and deletes the SAs that it terminates. */
  private PathSelectionResult step() {
    var connector = Objects.requireNonNull(plan.peers().get(HOST.keys().subject(CONNECTOR)));
    var relay = Objects.requireNonNull(connector.connection());
    var children = new ArrayList<>(List.of(child(1, selectors(relay))));
    if (relay.transit() != null) {
      children.add(child(2, relay.transit()));
    }
    var relays = List.of(sa(1, relay, IkeSa.State.ESTABLISHED, true, children));
    var decision =
        logic.step(plan, new IkeSaAndRouteSnapshot(relays, sas, routes).matchedTo(plan), now);
    now += 200;
    routes = decision.routes().values().stream().map(each -> each.resource()).toList();
    for (var action : decision.actions()) {
      if (action instanceof IkeDaemonAction.Terminate(var daemon, long id, _, _)
          && daemon == PeerTunnelPlan.IkeDaemon.DIRECT) {
        sas.removeIf(sa -> sa.id() == id);
      }
    }
    return decision;
  }

  private static NodeNetworkPlan plan(int host, RemoteClusterRoutes.State relay) {
    var addresses = List.of(IpAddress.parse("198.51.100." + host));
    var edge = new ExportedEdge("edge1", FLANNEL.ikeKey(EDGE), addresses, 0, null);
    var view =
        HOST.joined()
            .with(FLANNEL.export(CONNECTOR, edge))
            .with(HOST.route(CONNECTOR, FLANNEL, relay));
    return HOST.plan(EDGE, view).withRemoteEdgesAsPeers();
  }

  private PeerTunnelPlan peer() {
    return Objects.requireNonNull(plan.peers().get(REMOTE));
  }

  private Connection connection() {
    return Objects.requireNonNull(peer().connection());
  }

  private IkeSa established(long id, int childCount) {
    var children =
        LongStream.range(0, childCount)
            .mapToObj(i -> child(100 * id + i, selectors(connection())))
            .toList();
    return sa(id, connection(), IkeSa.State.ESTABLISHED, false, children);
  }

  private static TrafficSelectors selectors(Connection connection) {
    return new TrafficSelectors(connection.localSelectors(), connection.remoteSelectors());
  }

  private static IkeSa.ChildSa child(long id, TrafficSelectors selectors) {
    return new IkeSa.ChildSa(id, selectors.local(), selectors.remote(), "c0", "c1", 1, 0);
  }

  private static IkeSa sa(
      long id, Connection of, IkeSa.State state, boolean initiator, List<IkeSa.ChildSa> children) {
    return new IkeSa(
        id,
        of.name(),
        of.remoteId(),
        state,
        initiator,
        ANY,
        ANY,
        4500,
        Duration.ZERO,
        false,
        children);
  }
}
