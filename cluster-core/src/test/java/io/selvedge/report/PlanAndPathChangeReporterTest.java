// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.report;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.HealthChange;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Report;
import io.selvedge.model.Report.TunnelStage;
import io.selvedge.paths.IkeSa;
import io.selvedge.paths.IkeSaAndRouteSnapshot;
import io.selvedge.paths.PeerPath;
import io.selvedge.plan.Fabrics;
import io.selvedge.plan.Fabrics.Attachment;
import io.selvedge.plan.Fabrics.NodeShape;
import io.selvedge.plan.NodeNetworkPlan;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the reports that a node produces for its plan changes and for its tunnel to node 2. */
class PlanAndPathChangeReporterTest {
  private static final List<NodeShape> EDGES =
      List.of(new NodeShape(1, "a", Attachment.NATED), new NodeShape(2, "b", Attachment.PUBLIC));

  private final NodeNetworkPlan plan = plan(Map.of("line", List.of(1, 2)));
  private final PlanAndPathChangeReporter reporter = new PlanAndPathChangeReporter();
  private boolean peerDown;

  @BeforeEach
  void verifyRelay() {
    reporter.verifiedRelays(Map.of(Fabrics.subject(2), 0L));
  }

  @Test
  void reportsPlanChangeOnce() {
    var reports = reporter.planned(plan);
    assertThat(reports.getFirst())
        .isInstanceOfSatisfying(
            Report.PlanChanged.class,
            change -> {
              assertThat(change.added()).isPositive();
              assertThat(change.removed()).isZero();
            });
    assertThat(stages(reports)).as("existing tunnels may be older than this process").isEmpty();
    assertThat(reporter.planned(plan)).isEmpty();
  }

  @Test
  void reportsRemovedPeerWithOriginalReason() {
    reporter.planned(plan);
    var reports = reporter.planned(plan(Map.of()));
    assertThat(reports.getLast())
        .isInstanceOfSatisfying(
            Report.Tunnel.class,
            tunnel -> {
              assertThat(tunnel.peer()).isEqualTo(Fabrics.subject(2));
              assertThat(tunnel.stage()).isEqualTo(TunnelStage.REMOVED);
              assertThat(tunnel.cause().rule()).contains("community line");
              assertThat(tunnel.cause().records()).isNotEmpty();
            });
  }

  @Test
  void reportsMissingAndNewTunnelsAsPlanned() {
    reporter.planned(plan);
    assertThat(observe(PeerPath.PathType.NONE))
        .isEqualTo("PLANNED NONE as found: no path is healthy");
    assertThat(observe(PeerPath.PathType.NONE)).isEmpty();
    assertThat(observe(PeerPath.PathType.RELAY))
        .isEqualTo("RELAYED RELAY the relayed path is healthy");
    reporter.planned(plan(Map.of()));
    assertThat(stages(reporter.planned(plan))).contains(TunnelStage.PLANNED);
  }

  @Test
  void reportsEachStageOfTunnelLifecycle() {
    reporter.planned(plan);
    assertThat(observe(PeerPath.PathType.RELAY))
        .isEqualTo("RELAYED RELAY as found: the relayed path is healthy");
    assertThat(observe(PeerPath.PathType.RELAY)).isEmpty();
    assertThat(observe(PeerPath.PathType.DIRECT, up(1, "10.99.2.2")))
        .isEqualTo("ESTABLISHED DIRECT the direct path is healthy");
    assertThat(observe(PeerPath.PathType.DIRECT, up(1, "10.99.2.2"))).isEmpty();
    assertThat(observe(PeerPath.PathType.DIRECT, up(1, "10.99.2.2"), up(2, "10.99.2.2")))
        .isEqualTo("REKEYED DIRECT rekeyed");
    assertThat(observe(PeerPath.PathType.DIRECT, up(2, "10.99.2.2"))).isEmpty();
    assertThat(observe(PeerPath.PathType.DIRECT, up(3, "10.99.7.7")))
        .isEqualTo("MOVED DIRECT the endpoint address changed");
    assertThat(observe(PeerPath.PathType.LAN, up(3, "10.99.7.7")))
        .isEqualTo("MOVED LAN the path changed");
    assertThat(observe(PeerPath.PathType.RELAY))
        .isEqualTo("RELAYED RELAY fell back from the direct path");
    assertThat(observe(PeerPath.PathType.NONE)).isEqualTo("LOST NONE no path is healthy");
    assertThat(observe(PeerPath.PathType.NONE)).isEmpty();
  }

  /** The previous plan stays in effect on the host until the next plan is applied. */
  @Test
  void ignoresLeftoverSaOfRemovedTunnel() {
    reporter.planned(plan);
    assertThat(observe(PeerPath.PathType.DIRECT, up(1, "10.99.2.2"))).startsWith("ESTABLISHED");
    assertThat(stages(reporter.planned(plan(Map.of())))).containsExactly(TunnelStage.REMOVED);
    assertThat(observe(PeerPath.PathType.DIRECT, up(1, "10.99.2.2"))).isEmpty();
    assertThat(observe(PeerPath.PathType.NONE)).isEmpty();
    assertThat(stages(reporter.planned(plan))).containsExactly(TunnelStage.PLANNED);
    assertThat(observe(PeerPath.PathType.DIRECT, up(2, "10.99.2.2"))).startsWith("ESTABLISHED");
  }

  @Test
  void reportsRelayedOnlyWhenPeerResponds() {
    reporter.planned(plan);
    observe(PeerPath.PathType.DIRECT, up(1, "10.99.2.2"));
    reporter.verifiedRelays(Map.of(Fabrics.subject(2), -9L));
    assertThat(observe(PeerPath.PathType.RELAY)).isEmpty();
    peerDown = true;
    assertThat(observe(PeerPath.PathType.RELAY)).isEqualTo("LOST NONE no path is healthy");
    peerDown = false;
    verifyRelay();
    assertThat(observe(PeerPath.PathType.RELAY)).startsWith("RELAYED");
  }

  @Test
  void reportsRekeyWhenNewSaHasSameAddresses() {
    reporter.planned(plan);
    observe(PeerPath.PathType.DIRECT, up(1, "10.99.2.2"));

    assertThat(observe(PeerPath.PathType.DIRECT)).isEmpty();
    assertThat(observe(PeerPath.PathType.DIRECT, up(2, "10.99.2.2"))).startsWith("REKEYED");
  }

  @Test
  void reportsOneRekeyOfAnIdleTunnelInAYear() {
    reporter.planned(plan);
    observe(PeerPath.PathType.DIRECT, up(1, "10.99.2.2"));
    assertThat(observe(PeerPath.PathType.DIRECT, up(2, "10.99.2.2"))).startsWith("REKEYED");

    for (int hour = 3; hour < 365 * 24; hour++) {
      assertThat(observe(PeerPath.PathType.DIRECT, up(hour, "10.99.2.2"))).isEmpty();
    }

    assertThat(observe(PeerPath.PathType.DIRECT, up(1, "10.99.7.7"))).startsWith("MOVED");
    assertThat(observe(PeerPath.PathType.DIRECT, up(2, "10.99.7.7"))).startsWith("REKEYED");
  }

  @Test
  void reportsPeerInventoryWithFirstPlan() {
    var reports = reporter.planned(plan(Map.of()));

    assertThat(inventoryLacks(reports, 2)).isTrue();
    assertThat(inventoryLacks(reports, 0)).isFalse();
  }

  @Test
  void reportsHealthAndRepeatsItAfterLoss() {
    var peer = Fabrics.subject(2);
    var down = new HealthChange(HealthChange.Level.DOWN, 3_000, "dropped");
    reporter.planned(plan);
    observe(PeerPath.PathType.RELAY);

    assertThat(reporter.onHealthChanged(peer, down)).containsExactly(new Report.Health(peer, down));
    assertThat(reporter.onHealthChanged(null, down)).containsExactly(new Report.Health(null, down));
    assertThat(reporter.delivered(false))
        .contains(
            new Report.Health(null, down.repeated()), new Report.Health(peer, down.repeated()));
    reporter.planned(plan(Map.of()));
    assertThat(reporter.onHealthChanged(peer, down)).isEmpty();
  }

  @Test
  void resendsStateWhenAuthorityEpochChanges() {
    assertThat(reporter.onEpoch(1)).isEmpty();
    reporter.planned(plan);
    assertThat(observe(PeerPath.PathType.RELAY)).isNotEmpty();
    assertThat(reporter.onEpoch(1)).isEmpty();

    assertThat(format((Report.Tunnel) reporter.onEpoch(2).getLast()))
        .isEqualTo("RELAYED RELAY as found: the relayed path is healthy");
    reporter.planned(plan(Map.of()));
    assertThat(inventoryLacks(reporter.onEpoch(3), 2)).isTrue();
  }

  @Test
  void resendsStateInBatchesAfterLoss() {
    var edges =
        IntStream.rangeClosed(1, 200)
            .mapToObj(node -> new NodeShape(node, "a", Attachment.PUBLIC))
            .toList();
    var odd = IntStream.rangeClosed(1, 200).filter(node -> node % 2 == 1).boxed().toList();
    reporter.planned(plan(Map.of()));
    reporter.planned(Fabrics.plan(1, Fabrics.view(Fabrics.of(edges, Map.of("line", odd)))));
    assertThat(reporter.delivered(true)).isEmpty();

    var all = new ArrayList<Report>();
    for (var batch = reporter.delivered(false);
        !batch.isEmpty();
        batch = reporter.delivered(true)) {
      assertThat(batch).hasSizeLessThan(2 * PlanAndPathChangeReporter.RESEND_BATCH_SIZE);
      all.addAll(batch);
    }

    assertThat(stages(all)).hasSize(odd.size() - 1);
    assertThat(IntStream.rangeClosed(2, 200))
        .allMatch(node -> inventoryLacks(all, node) != odd.contains(node));
  }

  private static boolean inventoryLacks(List<Report> reports, int node) {
    return reports.stream()
        .anyMatch(report ->
            report instanceof Report.PlannedPeerRange inventory
                && inventory.lacks(Fabrics.subject(node)));
  }

  private static NodeNetworkPlan plan(Map<String, List<Integer>> communities) {
    return Fabrics.plan(1, Fabrics.view(Fabrics.of(EDGES, communities)));
  }

  /**
   * Observes the given path and returns the resulting report as text, or an empty string if there
   * is no report.
   */
  private String observe(PeerPath.PathType type, IkeSa... sas) {
    var ids = new ArrayList<Long>();
    for (var each : sas) {
      ids.add(each.id());
    }
    var path = new PeerPath("node2", PeerPath.State.UP, type, ids, ids, 0, PeerPath.Details.NONE);
    var observed = new IkeSaAndRouteSnapshot(List.of(), List.of(sas), new TreeSet<>());
    var reports = reporter.onPathsObserved(plan, observed, Map.of("node2", path), _ -> peerDown);
    assertThat(reports).hasSizeLessThan(2);
    return reports.isEmpty() ? "" : format((Report.Tunnel) reports.getFirst());
  }

  private static String format(Report.Tunnel tunnel) {
    assertThat(tunnel.peer()).isEqualTo(Fabrics.subject(2));
    var rule = (tunnel.cause().preexisting() ? "as found: " : "") + tunnel.cause().rule();
    assertThat(rule).contains("; community line;");
    return "%s %s %s"
        .formatted(tunnel.stage(), tunnel.pathKind(), rule.substring(0, rule.indexOf(';')));
  }

  private IkeSa up(long id, String from) {
    var peer = Objects.requireNonNull(plan.peers().get(Fabrics.subject(2)));
    return new IkeSa(
        id,
        Objects.requireNonNull(peer.connection()).name(),
        "node2",
        IkeSa.State.ESTABLISHED,
        true,
        IpAddress.parse("10.99.1.2"),
        IpAddress.parse(from),
        500,
        Duration.ZERO,
        false,
        List.of(new IkeSa.ChildSa(id, new TreeSet<>(), new TreeSet<>(), "c1", "c2", 0, 0)));
  }

  private static List<TunnelStage> stages(List<Report> reports) {
    return reports.stream()
        .filter(Report.Tunnel.class::isInstance)
        .map(report -> ((Report.Tunnel) report).stage())
        .toList();
  }
}
