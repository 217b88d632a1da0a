// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.select;

import static io.selvedge.plan.Fabrics.subject;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.paths.IkeDaemonAction;
import io.selvedge.paths.IkeSa;
import io.selvedge.paths.IkeSaAndRouteSnapshot;
import io.selvedge.paths.liveness.ProbeReplyLog;
import io.selvedge.paths.liveness.StaleSaDetector;
import io.selvedge.plan.Fabrics;
import io.selvedge.plan.Fabrics.Attachment;
import io.selvedge.plan.Fabrics.NodeShape;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.IkeWorkerDaemon;
import io.selvedge.plan.IpsecResource.Connection;
import io.selvedge.plan.IpsecResource.TrafficSelectors;
import io.selvedge.plan.KernelIpResource.Route;
import io.selvedge.plan.NodeNetworkPlan;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Tests two connectors that distribute the tunnels of sixteen edges across their IKE worker
 * daemons.
 */
class IkeWorkersTest {
  private static final int OTHER_CONNECTOR = 17;

  private final NodeNetworkPlan connector = plan(0, true);
  private final NodeNetworkPlan edge = plan(1, true);
  private final IkeWorkerDaemon worker =
      IkeWorkerDaemon.of(Objects.requireNonNull(edge.ownAddress()));
  private final TunnelPathSelector logic = new TunnelPathSelector(new ProbeReplyLog());

  @Test
  void eachEdgeConnectsToWorkerThatHasItsConnection() {
    for (int node = 1; node < OTHER_CONNECTOR; node++) {
      var key = connection(connector, node).key();
      assertThat(IkeWorkerDaemon.ALL)
          .filteredOn(each -> each.resources(connector).containsKey(key))
          .extracting(IkeWorkerDaemon::port)
          .containsExactly(connection(plan(node, true), 0).remotePort());
    }
    assertThat(IkeWorkerDaemon.ALL)
        .as("two edge connections and the key")
        .allMatch(each -> each.resources(connector).size() == 3);
  }

  @Test
  void workersLeaveMainDaemonUnchangedAndRunOnlyOnConnectors() {
    assertThat(connector.relay().keySet()).isEqualTo(plan(0, false).relay().keySet());
    assertThat(worker.resources(plan(0, false))).isEmpty();
    assertThat(worker.resources(edge)).isEmpty();
  }

  @Test
  void routesToNewestTunnelThatCoversTraffic() {
    assertThat(devices(tunnel(60, true))).containsOnly("ipsec0");
    assertThat(devices(tunnel(60, true), tunnel(0, false).withWorker(worker)))
        .containsOnly("ipsec0");
    assertThat(devices(tunnel(60, true), tunnel(1, true).withWorker(worker)))
        .containsOnly(worker.device());
    assertThat(devices(tunnel(1, true), tunnel(60, true).withWorker(worker)))
        .containsOnly("ipsec0");
    assertThat(devices(tunnel(0, false).withWorker(worker))).containsOnly(worker.device());
  }

  @Test
  void deletesOlderDuplicateAcrossDaemonsRegardlessOfId() {
    var older = tunnel(60, true).withWorker(worker);
    var both = observe(tunnel(1, true), older);
    var _ = logic.step(connector, both, 0);

    assertThat(
            logic.step(connector, both, 30_000).actions().stream()
                .flatMap(each ->
                    each instanceof IkeDaemonAction.Terminate(_, var id, _, _)
                        ? Stream.of(id)
                        : Stream.empty()))
        .containsOnly(older.id());
  }

  @Test
  void keepsNewTunnelUntilConnectorCanInstallRoutes() {
    var firstDeleted = IntStream.range(0, 30).filter(this::isDeletedAsStale).findFirst();

    assertThat(firstDeleted).hasValue((int) StaleSaDetector.WORKER_ROUTE_DELAY.toSeconds());
  }

  private boolean isDeletedAsStale(int second) {
    var connection = connection(edge, 0);
    var child =
        new IkeSa.ChildSa(
            1, connection.localSelectors(), connection.remoteSelectors(), "", "", 0, 5L * second);
    var sa =
        new IkeSa(
            1,
            connection.name(),
            connection.remoteId(),
            IkeSa.State.ESTABLISHED,
            true,
            Fabrics.underlay(1),
            Fabrics.underlay(0),
            worker.port(),
            Duration.ofSeconds(second),
            false,
            List.of(child));
    var decision = logic.step(edge, observe(sa), second * 1_000L);
    decision.ikeProbeTargets().forEach(probe -> logic.onIkeProbeReply(probe, second * 1_000L));
    return decision.actions().stream()
        .anyMatch(each -> each.cause().contains("the peer appears to have lost it"));
  }

  private Stream<String> devices(IkeSa... established) {
    return logic.step(connector, observe(established), 0).routes().values().stream()
        .flatMap(each ->
            each.resource() instanceof Route route
                    && route.table() == HostNetworkSettings.PATH_TABLE
                ? Stream.of(route.device())
                : Stream.empty());
  }

  private IkeSaAndRouteSnapshot observe(IkeSa... established) {
    return new IkeSaAndRouteSnapshot(List.of(established), List.of(), new TreeSet<>())
        .matchedTo(connector);
  }

  /** Returns the connector's end of the edge's tunnel, with the given age in seconds. */
  private IkeSa tunnel(int seconds, boolean withTransit) {
    var connection = connection(connector, 1);
    var children =
        Stream.<TrafficSelectors>of(
                new TrafficSelectors(connection.localSelectors(), connection.remoteSelectors()),
                Objects.requireNonNull(connection.transit()))
            .limit(withTransit ? 2 : 1)
            .map(each -> new IkeSa.ChildSa(1, each.local(), each.remote(), "", "", 1, 1))
            .toList();
    return new IkeSa(
        1,
        connection.name(),
        connection.remoteId(),
        IkeSa.State.ESTABLISHED,
        false,
        Fabrics.underlay(0),
        Fabrics.underlay(1),
        4500,
        Duration.ofSeconds(seconds),
        false,
        children);
  }

  private static Connection connection(NodeNetworkPlan plan, int peer) {
    return Objects.requireNonNull(
        Objects.requireNonNull(plan.peers().get(subject(peer))).connection());
  }

  private static NodeNetworkPlan plan(int node, boolean workers) {
    var shapes =
        IntStream.rangeClosed(1, OTHER_CONNECTOR)
            .mapToObj(number -> new NodeShape(number, "site" + number, Attachment.NATED))
            .toList();
    var records = Fabrics.withConnector(OTHER_CONNECTOR, Fabrics.of(shapes, Map.of()));
    return Fabrics.plan(node, Fabrics.view(workers ? Fabrics.withWorkers(records) : records));
  }
}
