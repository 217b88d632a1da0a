// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.select;

import static io.selvedge.testing.TestCluster.BEIJING;
import static io.selvedge.testing.TestCluster.SHANGHAI;
import static io.selvedge.testing.TestCluster.SUZHOU;
import static io.selvedge.testing.TestConnectors.controlAddress;
import static io.selvedge.testing.TestConnectors.fabricAddress;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.IpAddress;
import io.selvedge.model.RemoteClusterRoutes;
import io.selvedge.model.RemoteClusterRoutes.State;
import io.selvedge.paths.IkeDaemonAction;
import io.selvedge.paths.IkeSa;
import io.selvedge.paths.IkeSaAndRouteSnapshot;
import io.selvedge.paths.RemoteClusterPath;
import io.selvedge.paths.RemoteClusterPathSelection;
import io.selvedge.paths.RemoteClusterProbeKind;
import io.selvedge.paths.liveness.ProbeReplyLog;
import io.selvedge.plan.IpsecResource.Connection;
import io.selvedge.plan.KernelIpResource.Route;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.testing.TestConnectors;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests the paths of a node in Shanghai, whose partner is Suzhou and whose host is Beijing. */
class RemoteClusterPathSelectorTest {
  private static final IpAddress SUZHOU1 = controlAddress(SUZHOU, 0);
  private static final IpAddress SUZHOU2 = controlAddress(SUZHOU, 2);
  private static final IpAddress BEIJING1 = controlAddress(BEIJING, 0);

  private final TestConnectors set = new TestConnectors(true);
  private final Set<IpAddress> unresponsive = new HashSet<>();
  private final Set<IpAddress> withoutSa = new HashSet<>();
  private final Random random = new Random(1);
  private final List<Timeout> timeouts = new ArrayList<>();
  private RemoteClusterPathSelector selector = new RemoteClusterPathSelector();
  private NodeNetworkPlan plan = set.plan(SHANGHAI, 0);
  private boolean hostRelays;
  private double loss;
  private long now;
  private RemoteClusterPathSelection decision = step();

  private record Timeout(long at, RemoteClusterProbeKind kind, IpAddress address) {}

  private static IkeSa sa(long id, Connection connection) {
    var child =
        new IkeSa.ChildSa(
            id, connection.localSelectors(), connection.remoteSelectors(), "1", "2", 1, 1);
    var address = IpAddress.parse("198.51.100.1");
    return new IkeSa(
        id,
        connection.name(),
        connection.remoteId(),
        IkeSa.State.ESTABLISHED,
        true,
        address,
        address,
        4500,
        Duration.ZERO,
        false,
        List.of(child));
  }

  private IkeSaAndRouteSnapshot observed() {
    var sas = new ArrayList<IkeSa>();
    plan.clusterPaths().tunnels().stream()
        .filter(each -> !withoutSa.contains(each.address()))
        .forEach(each -> sas.add(sa(each.address().toBigInteger().longValue(), each.inbound())));
    plan.peers().values().stream()
        .filter(each -> !withoutSa.contains(each.address()))
        .forEach(each ->
            sas.add(
                sa(
                    each.address().toBigInteger().longValue(),
                    Objects.requireNonNull(each.connection()))));
    return new IkeSaAndRouteSnapshot(sas, List.of(), new TreeSet<>());
  }

  private RemoteClusterPathSelection step() {
    var active =
        plan.clusterPaths().connector() || withoutSa.contains(fabricAddress(0))
            ? null
            : plan.peers().get(SHANGHAI.subject(0));
    return selector.step(plan, observed(), active, Set.of(), now, 1_000 + now / 1_000);
  }

  /** Runs the requested probes, and a step once per second and whenever a result requires it. */
  private void run(long millis) {
    for (long end = now + millis; now < end; ) {
      now += 100;
      boolean due = now % 1_000 == 0;
      for (var probes : decision.probes().entrySet()) {
        var kind = probes.getKey();
        for (var address :
            now % kind.periodMillis() == 0 ? probes.getValue() : Set.<IpAddress>of()) {
          boolean works =
              kind == RemoteClusterProbeKind.RELAYED ? hostRelays : !unresponsive.contains(address);
          if (works && random.nextDouble() >= loss) {
            due |= selector.onProbe(kind, address, true, now);
          } else {
            timeouts.add(new Timeout(now + RemoteClusterProbeKind.TIMEOUT_MILLIS, kind, address));
          }
        }
      }
      while (!timeouts.isEmpty() && timeouts.getFirst().at() <= now) {
        var timeout = timeouts.removeFirst();
        due |= selector.onProbe(timeout.kind(), timeout.address(), false, now);
      }
      decision = due ? step() : decision;
    }
  }

  private @Nullable IpAddress nextHop() {
    return decision.routes().values().stream()
        .map(each ->
            each.resource() instanceof Route route
                    && route.encapsulation() != null
                    && route.to().equals(SUZHOU.podCidr())
                ? route.encapsulation().destination()
                : null)
        .filter(Objects::nonNull)
        .findFirst()
        .orElse(null);
  }

  private RemoteClusterPath suzhou() {
    return Objects.requireNonNull(decision.paths().get("suzhou"));
  }

  private State reported() {
    return Objects.requireNonNull(
            Objects.requireNonNull(decision.report()).clusters().get("suzhou"))
        .state();
  }

  private void report(int connector, State state) {
    set.setReport(
        SHANGHAI,
        connector,
        new RemoteClusterRoutes(
            new TreeMap<>(Map.of("suzhou", new RemoteClusterRoutes.Route(state, "cloud1", 7)))));
  }

  @Test
  void probesPartnersFastAndTheHostSlowly() {
    run(5_000);

    assertThat(nextHop()).isEqualTo(SUZHOU1);
    assertThat(reported()).isEqualTo(State.DIRECT);
    assertThat(decision.reachable()).hasSize(4);
    assertThat(decision.probes())
        .containsOnlyKeys(RemoteClusterProbeKind.FAST, RemoteClusterProbeKind.SLOW);
    assertThat(decision.probes().get(RemoteClusterProbeKind.FAST))
        .containsExactly(SUZHOU1, SUZHOU2);
  }

  @Test
  void limitsRouteToRemoteConnectorToItsPathMtu() {
    run(5_000);
    for (int mtu : List.of(1_280, 0)) {
      selector.setPathMtu(SUZHOU1, mtu);

      assertThat(step().routes().values())
          .map(each -> each.resource())
          .filteredOn(each ->
              each instanceof Route route && route.encapsulation() == null && route.mtu() > 0)
          .map(each -> ((Route) each).to() + " " + ((Route) each).mtu())
          .isEqualTo(mtu == 0 ? List.of() : List.of(SUZHOU1.asCidr() + " 1280"));
    }
  }

  @Test
  void failsOverToAnotherConnectorAndStaysThere() {
    run(5_000);
    unresponsive.add(SUZHOU1);
    run(1_500);
    assertThat(nextHop()).isEqualTo(SUZHOU2);
    assertThat(decision.reachable()).doesNotContain(SUZHOU1);

    unresponsive.clear();
    run(20_000);
    assertThat(nextHop()).isEqualTo(SUZHOU2);
  }

  @Test
  void toleratesLossAndStallsOfThisHost() {
    run(5_000);
    loss = 0.05;
    for (int second = 0; second < 1_800; second++) {
      if (second % 100 == 0) {
        now += 8_000;
        decision = step();
      }
      run(1_000);
      assertThat(decision.reachable()).contains(SUZHOU1, SUZHOU2);
    }
  }

  @Test
  void failsPathWhoseProbesReportNothing() {
    run(5_000);
    for (int second = 0; second < 5; second++) {
      now += 1_000;
      decision = step();
    }
    assertThat(reported()).isEqualTo(State.DOWN);
  }

  @Test
  void reportsDeadClusterAsDownAlthoughTheHostIsReachable() {
    run(5_000);
    unresponsive.addAll(Set.of(SUZHOU1, SUZHOU2));
    run(1_500);
    assertThat(reported()).isEqualTo(State.DOWN);
    long since = suzhou().route().since();

    withoutSa.addAll(unresponsive);
    run(10_000);
    assertThat(suzhou().route())
        .isEqualTo(new RemoteClusterRoutes.Route(State.DOWN, "cloud1", since));
    assertThat(suzhou().problem()).contains("198.51.100.12");
    assertThat(nextHop()).isNull();
  }

  @Test
  void mentionsPossibleRemovalOnlyForUnreachableHost() {
    unresponsive.addAll(Set.of(SUZHOU1, SUZHOU2, BEIJING1, controlAddress(BEIJING, 2)));
    withoutSa.addAll(unresponsive);
    run(10_000);

    assertThat(Objects.requireNonNull(decision.paths().get("beijing")).problem())
        .contains("no tunnel is established", "join again with a new token");
    assertThat(suzhou().problem()).isNotEmpty().doesNotContain("new token");
  }

  @Test
  void relaysThroughHostUntilHoldDownIsOver() {
    hostRelays = true;
    run(5_000);
    unresponsive.addAll(Set.of(SUZHOU1, SUZHOU2));
    run(2_000);
    assertThat(nextHop()).isEqualTo(BEIJING1);
    assertThat(reported()).isEqualTo(State.RELAYED);
    assertThat(suzhou().via()).isEqualTo("cloud1@beijing");

    unresponsive.clear();
    run(3_000);
    assertThat(nextHop()).isEqualTo(BEIJING1);
    run(3_000);
    assertThat(nextHop()).isEqualTo(SUZHOU1);
    assertThat(decision.probes()).doesNotContainKey(RemoteClusterProbeKind.RELAYED);
  }

  @Test
  void detectsFailureOfRelayedPath() {
    hostRelays = true;
    withoutSa.addAll(Set.of(SUZHOU1, SUZHOU2));
    run(5_000);
    assertThat(reported()).isEqualTo(State.RELAYED);

    hostRelays = false;
    run(1_500);
    assertThat(reported()).isEqualTo(State.DOWN);
  }

  @Test
  void forwardsToOwnConnectorWithoutReportingThatPath() {
    report(2, State.DIRECT);
    plan = set.plan(SHANGHAI, 0);
    withoutSa.addAll(Set.of(SUZHOU1, SUZHOU2));
    run(2_000);
    assertThat(nextHop()).isEqualTo(fabricAddress(2));
    assertThat(suzhou().route().state()).isEqualTo(State.DIRECT);
    assertThat(reported()).isEqualTo(State.DOWN);

    withoutSa.add(fabricAddress(2));
    run(1_000);
    assertThat(nextHop()).isNull();
  }

  @Test
  void changesNothingAfterRestart() {
    hostRelays = true;
    run(5_000);
    for (var failed : List.of(SUZHOU1, SUZHOU2)) {
      unresponsive.add(failed);
      run(3_000);
      var before = decision;
      set.setReport(SHANGHAI, 0, Objects.requireNonNull(before.report()));
      plan = set.plan(SHANGHAI, 0);
      selector = new RemoteClusterPathSelector();

      decision = step();

      assertThat(decision.routes()).isEqualTo(before.routes());
      assertThat(decision.report()).isEqualTo(before.report());
    }
  }

  @Test
  void edgeUsesActiveConnectorUnlessOnlyAnotherReachesTheCluster() {
    plan = set.plan(SHANGHAI, 1);
    selector = new RemoteClusterPathSelector();
    decision = step();
    assertThat(nextHop()).isEqualTo(fabricAddress(0));
    assertThat(decision.report()).isNull();

    report(2, State.DIRECT);
    plan = set.plan(SHANGHAI, 1);
    decision = step();
    assertThat(nextHop()).isEqualTo(fabricAddress(2));

    report(0, State.RELAYED);
    plan = set.plan(SHANGHAI, 1);
    decision = step();
    assertThat(nextHop()).isEqualTo(fabricAddress(0));

    withoutSa.addAll(Set.of(fabricAddress(0), fabricAddress(2)));
    decision = step();
    assertThat(decision.routes()).isEmpty();
  }

  @Test
  void deletesSasOfRemoteConnectorsOnlyAfterTheirClusterIsGone() {
    var observed = observed();
    assertThat(new TunnelPathSelector(new ProbeReplyLog()).step(plan, observed, 0).actions())
        .noneMatch(action -> action.peer().contains("@"));

    var standalone =
        new NodeNetworkPlan(
            plan.self(),
            plan.ownAddress(),
            plan.ip(),
            plan.filter(),
            plan.cni(),
            plan.relay(),
            plan.direct(),
            plan.peers(),
            plan.cloud());
    assertThat(new TunnelPathSelector(new ProbeReplyLog()).step(standalone, observed, 0).actions())
        .filteredOn(
            action -> action instanceof IkeDaemonAction.Terminate && action.peer().contains("@"))
        .hasSize(4);
    plan = standalone;
    assertThat(step().report()).isEqualTo(RemoteClusterRoutes.NONE);
  }
}
