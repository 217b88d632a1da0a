// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.select;

import static io.selvedge.plan.Fabrics.subject;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.ActiveConnectors;
import io.selvedge.paths.IkeDaemonAction;
import io.selvedge.paths.IkeSa;
import io.selvedge.paths.IkeSaAndRouteSnapshot;
import io.selvedge.paths.liveness.ConnectorFailureDetector;
import io.selvedge.paths.liveness.ProbeReplyLog;
import io.selvedge.paths.sa.ConnectorSaManager;
import io.selvedge.plan.ConnectorRanker;
import io.selvedge.plan.Fabrics;
import io.selvedge.plan.Fabrics.Attachment;
import io.selvedge.plan.Fabrics.NodeShape;
import io.selvedge.plan.KernelIpResource;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.testkit.TestRunSettings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ConnectorFailoverTest {
  private static final Predicate<String> ALL = Set.of("node0", "node2")::contains;
  private static final int SECOND = 2;

  /** The number of edges in the statistical tests. */
  private static final int EDGES = TestRunSettings.isFull() ? 1_000 : 250;

  private final Random random = new Random(7);
  private long now;

  private static List<DecodedRecord> fabric(int... edges) {
    var shapes =
        IntStream.concat(IntStream.of(SECOND), IntStream.of(edges))
            .mapToObj(number -> new NodeShape(number, "site" + number, Attachment.NATED))
            .toList();
    return Fabrics.withConnector(SECOND, Fabrics.of(shapes, Map.of()));
  }

  private FakeEdge settled() {
    var edge = new FakeEdge(Fabrics.plan(1, Fabrics.view(fabric(1))));
    run(edge, 10_000, ALL, ALL);
    assertThat(edge.activeConnector()).isEqualTo(edge.preferred());
    var _ = edge.done();
    return edge;
  }

  private void run(FakeEdge edge, long millis, Predicate<String> up, Predicate<String> answers) {
    for (long end = now + millis; now < end; now += FakeEdge.STEP) {
      edge.step(now, up, answers);
    }
  }

  @Test
  void takesNoActionWhileAllConnectorsRespond() {
    var edge = settled();
    run(edge, 600_000, ALL, ALL);
    assertThat(edge.done()).isEmpty();
    assertThat(edge.published())
        .containsExactly(
            new ActiveConnectors(
                ConnectorRanker.preferred(subject(1), List.of(subject(0), subject(SECOND)))));
  }

  @Test
  void leavesUnresponsiveConnectorWithoutNewHandshake() {
    var edge = settled();
    Predicate<String> other = Predicate.not(edge.preferred()::equals);
    run(edge, FakeEdge.TIMEOUT, other, other);
    assertThat(edge.done()).as("the connector may only be further away").isEmpty();
    run(edge, FakeEdge.STEP, other, other);

    assertThat(edge.done()).singleElement().isInstanceOf(IkeDaemonAction.Terminate.class);
    assertThat(edge.activeConnector()).isNotIn(edge.preferred(), "none");
    assertThat(edge.published())
        .singleElement()
        .matches(record -> record instanceof ActiveConnectors(var active) && active.size() == 1);
  }

  @Test
  void avoidsBlackholingConnectorUntilItRecovers() {
    var edge = settled();
    Predicate<String> other = Predicate.not(edge.preferred()::equals);
    forward(edge, 10_000, ALL);

    forward(edge, 2_500, other);
    assertThat(edge.activeConnector()).isNotIn(edge.preferred(), "none");

    var count = new AtomicInteger();
    forward(edge, 600_000, other.and(_ -> count.incrementAndGet() % 3 != 0));
    assertThat(edge.done())
        .as("although the other connector loses some probes")
        .noneMatch(IkeDaemonAction.AddTransitSa.class::isInstance)
        .filteredOn(IkeDaemonAction.Terminate.class::isInstance)
        .hasSize(1);

    forward(edge, 6_000, ALL);
    assertThat(edge.activeConnector()).isEqualTo(edge.preferred());
  }

  @Test
  void doesNotFailBackToRestartedConnectorThatBlackholes() {
    var edge = settled();
    Predicate<String> other = Predicate.not(edge.preferred()::equals);
    run(edge, 1_000, other, other);

    forward(edge, 60_000, other);

    assertThat(edge.done())
        .anyMatch(IkeDaemonAction.Initiate.class::isInstance)
        .noneMatch(IkeDaemonAction.AddTransitSa.class::isInstance);
  }

  @Test
  void doesNotFailOverWhenEdgeFirewallDropsProbes() {
    var edge = settled();
    forward(edge, 10_000, ALL);
    forward(edge, 60_000, _ -> false);
    edge.probePods(now, edge.preferred()::equals);
    run(edge, 2_000, ALL, ALL);

    assertThat(edge.done()).isEmpty();
  }

  @Test
  void usesBlackholingConnectorWhenNoOtherIsUp() {
    var edge = settled();
    forward(edge, 20_000, Predicate.not(edge.preferred()::equals));
    assertThat(edge.activeConnector()).isNotEqualTo(edge.preferred());

    run(edge, 10_000, edge.preferred()::equals, edge.preferred()::equals);

    assertThat(edge.activeConnector()).isEqualTo(edge.preferred());
  }

  @Test
  void doesNotFailBackToConnectorThatRarelyForwards() {
    var edge = settled();
    Predicate<String> other = Predicate.not(edge.preferred()::equals);
    forward(edge, 20_000, other);

    forward(edge, 120_000, other.or(_ -> random.nextInt(10) == 0));

    assertThat(edge.done()).noneMatch(IkeDaemonAction.AddTransitSa.class::isInstance);
  }

  @Test
  void failsBackWhenNoConnectorForwards() {
    var edge = settled();
    forward(edge, 20_000, Predicate.not(edge.preferred()::equals));

    forward(edge, 20_000, _ -> false);

    assertThat(edge.activeConnector()).isEqualTo(edge.preferred());
  }

  private void forward(FakeEdge edge, long millis, Predicate<String> forwards) {
    for (long end = now + millis; now < end; now += FakeEdge.STEP) {
      edge.probePods(now, forwards);
      edge.step(now, ALL, ALL);
    }
  }

  @Test
  void doesNotFailOverWhenUplinkIsDownOrLossy() {
    var edge = settled();
    run(edge, 15_000, _ -> false, _ -> false);
    run(edge, 120_000, ALL, _ -> random.nextInt(100) >= 20);
    assertThat(edge.done()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(ints = {10, 25, 45, 70})
  void rarelyFailsOverWhenUplinkBecomesLossy(int percent) {
    var mistaken =
        IntStream.range(0, EDGES / 2)
            .filter(_ -> {
              var edge = settled();
              run(edge, 10_000, ALL, _ -> random.nextInt(100) >= percent);
              return !edge.done().isEmpty();
            });
    assertThat(mistaken.count()).isLessThanOrEqualTo(EDGES / 500);
  }

  @Test
  void leavesLossyConnectorAfterOtherStalledBriefly() {
    var edge = settled();
    run(
        edge,
        (ConnectorFailureDetector.MISS_THRESHOLD - 2) * FakeEdge.STEP,
        ALL,
        edge.preferred()::equals);
    var count = new AtomicInteger();
    run(
        edge,
        5_000,
        ALL,
        name -> !name.equals(edge.preferred()) || count.incrementAndGet() % 2 == 0);
    assertThat(edge.activeConnector()).isNotIn(edge.preferred(), "none");
  }

  @Test
  void ignoresLossesFromBeforeOtherConnectorReturned() {
    var stayed = Fabrics.underlay(0);
    var returned = Fabrics.underlay(SECOND);
    var monitor = new ConnectorFailureDetector();
    monitor.setConnectors(Set.of(stayed));
    monitor.answered(stayed, 0);
    IntStream.range(0, 15).forEach(at -> monitor.missed(stayed, at));

    monitor.setConnectors(Set.of(stayed, returned));
    monitor.answered(returned, 60_000);

    assertThat(monitor.fault(stayed)).isNull();
  }

  @Test
  void leavesConnectorThatStaysDownAfterUplinkOutage() {
    var edge = settled();
    run(edge, 15_000, _ -> false, _ -> false);
    Predicate<String> other = Predicate.not(edge.preferred()::equals);
    run(edge, 1_700, other, other);
    assertThat(edge.activeConnector()).isNotIn(edge.preferred(), "none");
  }

  @Test
  void burstOfDelayedRepliesDoesNotFaultOtherConnector() {
    var healthy = Fabrics.underlay(0);
    var slow = Fabrics.underlay(SECOND);
    var monitor = new ConnectorFailureDetector();
    monitor.setConnectors(Set.of(healthy, slow));
    monitor.answered(healthy, 0);

    IntStream.rangeClosed(0, ConnectorFailureDetector.MISS_THRESHOLD)
        .forEach(late -> monitor.answered(slow, 40 + late));

    assertThat(monitor.fault(healthy)).isNull();
  }

  @Test
  void leavesLossyConnectorAndDoesNotFailBack() {
    var edge = settled();
    var count = new AtomicInteger();
    Predicate<String> answers =
        name -> !name.equals(edge.preferred()) || count.incrementAndGet() % 2 == 0;
    run(edge, 8_000, ALL, answers);
    assertThat(edge.done()).first().matches(action -> action.cause().contains("loses probes"));

    run(edge, 120_000, ALL, answers);
    assertThat(edge.done()).isEmpty();
    assertThat(edge.activeConnector()).isNotIn(edge.preferred(), "none");
  }

  @Test
  void delaysFailbackToFlappingConnector() {
    var edge = settled();
    Predicate<String> other = Predicate.not(edge.preferred()::equals);
    var failbackDelays = new ArrayList<Long>();
    for (int i = 0; i < 4; i++) {
      run(edge, 2_000, other, other);
      long from = now;
      while (!edge.activeConnector().equals(edge.preferred()) && now - from < 600_000) {
        run(edge, 1, ALL, ALL);
      }
      failbackDelays.add(now - from);
    }
    assertThat(failbackDelays).isSorted();
    assertThat(failbackDelays.getLast())
        .isBetween(8 * ConnectorFailover.PROBATION_MILLIS, 20 * ConnectorFailover.PROBATION_MILLIS);
  }

  @Test
  void failsOverManyEdgesAtOnceAndStaggersFailback() {
    var edges =
        IntStream.iterate(256, number -> number + 1_000 / EDGES)
            .limit(EDGES)
            .mapToObj(number -> new FakeEdge(Fabrics.plan(number, Fabrics.view(fabric(number)))))
            .toList();
    Predicate<String> second = name -> name.equals("node" + SECOND);
    runAll(edges, 30_000, ALL);
    assertThat(edges)
        .filteredOn(edge -> second.test(edge.activeConnector()))
        .hasSizeBetween(EDGES * 45 / 100, EDGES * 55 / 100);
    edges.forEach(FakeEdge::done);

    runAll(edges, 1_000, second);
    assertThat(edges).allMatch(edge -> second.test(edge.activeConnector()));
    assertThat(edges.stream().flatMap(edge -> edge.done().stream()))
        .as("actions that involve the remaining connector")
        .allMatch(action -> !second.test(action.peer()));

    for (int i = 0; i < 25; i++) {
      runAll(edges, 12 * FakeEdge.STEP, ALL);
      assertThat(
              edges.stream()
                  .flatMap(edge -> edge.done().stream())
                  .filter(IkeDaemonAction.AddTransitSa.class::isInstance))
          .hasSizeLessThanOrEqualTo(EDGES / 10);
    }
    assertThat(edges).allMatch(edge -> edge.activeConnector().equals(edge.preferred()));
  }

  private void runAll(List<FakeEdge> edges, long millis, Predicate<String> up) {
    for (long end = now + millis; now < end; now += FakeEdge.STEP) {
      edges.forEach(edge -> edge.step(now, up, up));
    }
  }

  @Test
  void connectorForwardsTrafficOfEdgeThatFailedOver() {
    var records = new ArrayList<>(fabric(1));
    var active = Fabrics.plan(0, Fabrics.view(records));
    records.add(Fabrics.selfRecord(1, new ActiveConnectors(List.of(subject(SECOND)))));
    var failedOver = Fabrics.plan(0, Fabrics.view(records));
    LongFunction<IkeSaAndRouteSnapshot> observe =
        packets -> observe(active, fromEdge(active, 1, packets, true));

    var logic = new TunnelPathSelector(new ProbeReplyLog());

    logic.step(active, observe.apply(1), 0);
    assertThat(logic.step(failedOver, observe.apply(2), 3_000).actions())
        .as("the record may be older than the tunnel")
        .noneMatch(IkeDaemonAction.Terminate.class::isInstance);
    logic.step(active, observe.apply(3), ConnectorSaManager.RECORD_DELAY_MILLIS);
    assertThat(
            logic
                .step(failedOver, observe.apply(4), ConnectorSaManager.RECORD_DELAY_MILLIS + 1)
                .actions())
        .anyMatch(IkeDaemonAction.Terminate.class::isInstance);

    assertThat(failedOver.resources(KernelIpResource.Route.class))
        .filteredOn(route -> route.to().equals(Fabrics.pods(1)))
        .extracting(KernelIpResource.Route::encapsulation)
        .containsExactly(
            new KernelIpResource.Encapsulation(
                Fabrics.fabricAddress(0), Fabrics.fabricAddress(SECOND)));
    assertThat(active.resources(KernelIpResource.Route.class))
        .as("otherwise two connectors would forward packets in a loop")
        .noneMatch(route -> route.to().equals(Fabrics.pods(1)));
  }

  @Test
  void deletesIdleOldSaAfterEdgeReconnects() {
    var plan = Fabrics.plan(0, Fabrics.view(fabric(1)));
    var logic = new TunnelPathSelector(new ProbeReplyLog());
    var clock = new AtomicLong();
    var reconnected = fromEdge(plan, 2, 1, false);
    Function<IkeSaAndRouteSnapshot, List<Long>> deleted =
        observed ->
            logic
                .step(plan, observed, clock.addAndGet(ConnectorSaManager.IDLE_MILLIS))
                .actions()
                .stream()
                .flatMap(action ->
                    action instanceof IkeDaemonAction.Terminate(_, var id, _, _)
                        ? Stream.of(id)
                        : Stream.empty())
                .toList();

    assertThat(deleted.apply(observe(plan, fromEdge(plan, 1, 5, true)))).isEmpty();
    assertThat(deleted.apply(observe(plan, fromEdge(plan, 1, 5, true))))
        .as("the edge's JVM may be restarting")
        .isEmpty();
    assertThat(deleted.apply(observe(plan, fromEdge(plan, 1, 6, true), reconnected)))
        .as("pod traffic still uses the old IKE SA")
        .isEmpty();
    assertThat(deleted.apply(observe(plan, fromEdge(plan, 1, 6, true), reconnected)))
        .containsExactly(1L);
  }

  private static IkeSaAndRouteSnapshot observe(NodeNetworkPlan plan, IkeSa... sas) {
    return new IkeSaAndRouteSnapshot(List.of(sas), List.of(), new TreeSet<>()).matchedTo(plan);
  }

  /** Returns the connector's IKE SA with edge 1, with or without the transit CHILD_SA. */
  private static IkeSa fromEdge(NodeNetworkPlan plan, long id, long packets, boolean withTransit) {
    var connection =
        Objects.requireNonNull(Objects.requireNonNull(plan.peers().get(subject(1))).connection());
    var transit = Objects.requireNonNull(connection.transit());
    var children =
        List.of(
            new IkeSa.ChildSa(
                2 * id,
                connection.localSelectors(),
                connection.remoteSelectors(),
                "",
                "",
                withTransit ? 1 : packets,
                0),
            new IkeSa.ChildSa(2 * id + 1, transit.local(), transit.remote(), "", "", packets, 0));
    return new IkeSa(
        id,
        connection.name(),
        "node1",
        IkeSa.State.ESTABLISHED,
        false,
        Fabrics.underlay(0),
        Fabrics.underlay(1),
        4500,
        Duration.ZERO,
        false,
        children.subList(0, withTransit ? 2 : 1));
  }
}
