// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.report;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.IpAddress;
import io.selvedge.model.Report;
import io.selvedge.model.Report.Stage;
import io.selvedge.paths.IkeSa;
import io.selvedge.paths.ObservedPaths;
import io.selvedge.paths.PeerPath;
import io.selvedge.plan.Fabrics;
import io.selvedge.plan.Fabrics.Attachment;
import io.selvedge.plan.Fabrics.NodeShape;
import io.selvedge.plan.Plan;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests the reports that a node produces for its plan changes and for its tunnel to node 2.
 */
class ChangeReporterTest {
    private static final List<NodeShape> EDGES =
            List.of(
                    new NodeShape(1, "a", Attachment.NATED),
                    new NodeShape(2, "b", Attachment.PUBLIC));

    private final Plan plan = plan(Map.of("line", List.of(1, 2)));
    private final ChangeReporter chronicle = new ChangeReporter();
    private boolean dead;

    @BeforeEach
    void proveTheRelay() {
        chronicle.proven(Map.of(Fabrics.subject(2), 0L));
    }

    @Test
    void aPlanIsReportedWithWhatItChangesAndWhy() {
        var reports = chronicle.planned(plan);
        assertThat(reports.getFirst())
                .isInstanceOfSatisfying(
                        Report.PlanChanged.class,
                        change -> {
                            assertThat(change.added()).isPositive();
                            assertThat(change.removed()).isZero();
                        });
        assertThat(stages(reports)).as("existing tunnels may be older than this process").isEmpty();
        assertThat(chronicle.planned(plan)).isEmpty();
    }

    @Test
    void aPeerThatIsPlannedNoMoreIsRemovedForTheReasonThatItHad() {
        chronicle.planned(plan);
        var reports = chronicle.planned(plan(Map.of()));
        assertThat(reports.getLast())
                .isInstanceOfSatisfying(
                        Report.Tunnel.class,
                        tunnel -> {
                            assertThat(tunnel.peer()).isEqualTo(Fabrics.subject(2));
                            assertThat(tunnel.stage()).isEqualTo(Stage.REMOVED);
                            assertThat(tunnel.cause().rule()).contains("community line");
                            assertThat(tunnel.cause().records()).isNotEmpty();
                        });
    }

    @Test
    void whatIsNotFoundIsPlannedAndWhatIsPlannedLaterIsToldAtOnce() {
        chronicle.planned(plan);
        assertThat(see(PeerPath.Way.NONE)).isEqualTo("PLANNED NONE as found: nothing carries");
        assertThat(see(PeerPath.Way.NONE)).isEmpty();
        assertThat(see(PeerPath.Way.RELAY)).isEqualTo("RELAYED RELAY the relay carries");
        chronicle.planned(plan(Map.of()));
        assertThat(stages(chronicle.planned(plan))).contains(Stage.PLANNED);
    }

    @Test
    void theLifeOfATunnel() {
        chronicle.planned(plan);
        assertThat(see(PeerPath.Way.RELAY)).isEqualTo("RELAYED RELAY as found: the relay carries");
        assertThat(see(PeerPath.Way.RELAY)).isEmpty();
        assertThat(see(PeerPath.Way.DIRECT, up(1, "10.99.2.2")))
                .isEqualTo("ESTABLISHED DIRECT the tunnel's own path carries");
        assertThat(see(PeerPath.Way.DIRECT, up(1, "10.99.2.2"))).isEmpty();
        assertThat(see(PeerPath.Way.DIRECT, up(1, "10.99.2.2"), up(2, "10.99.2.2")))
                .isEqualTo("REKEYED DIRECT new keys");
        assertThat(see(PeerPath.Way.DIRECT, up(2, "10.99.2.2"))).isEmpty();
        assertThat(see(PeerPath.Way.DIRECT, up(3, "10.99.7.7")))
                .isEqualTo("MOVED DIRECT from another address");
        assertThat(see(PeerPath.Way.LAN, up(3, "10.99.7.7")))
                .isEqualTo("MOVED LAN by another path");
        assertThat(see(PeerPath.Way.RELAY)).isEqualTo("RELAYED RELAY the direct path was left");
        assertThat(see(PeerPath.Way.NONE)).isEqualTo("LOST NONE nothing carries");
        assertThat(see(PeerPath.Way.NONE)).isEmpty();
    }

    /**
     * The previous plan stays in effect on the host until the next plan is applied.
     */
    @Test
    void whatStillStandsOfATunnelThatWasGivenUpIsNotTold() {
        chronicle.planned(plan);
        assertThat(see(PeerPath.Way.DIRECT, up(1, "10.99.2.2"))).startsWith("ESTABLISHED");
        assertThat(stages(chronicle.planned(plan(Map.of())))).containsExactly(Stage.REMOVED);
        assertThat(see(PeerPath.Way.DIRECT, up(1, "10.99.2.2"))).isEmpty();
        assertThat(see(PeerPath.Way.NONE)).isEmpty();
        assertThat(stages(chronicle.planned(plan))).containsExactly(Stage.PLANNED);
        assertThat(see(PeerPath.Way.DIRECT, up(2, "10.99.2.2"))).startsWith("ESTABLISHED");
    }

    @Test
    void aRelayCarriesOnlyToWhoAnswers() {
        chronicle.planned(plan);
        see(PeerPath.Way.DIRECT, up(1, "10.99.2.2"));
        chronicle.proven(Map.of(Fabrics.subject(2), -9L));
        assertThat(see(PeerPath.Way.RELAY)).isEmpty();
        dead = true;
        assertThat(see(PeerPath.Way.RELAY)).isEqualTo("LOST NONE nothing carries");
        dead = false;
        proveTheRelay();
        assertThat(see(PeerPath.Way.RELAY)).startsWith("RELAYED");
    }

    @Test
    void aConnectionThatSucceedsAnotherBetweenTheSameAddressesHasNotMoved() {
        chronicle.planned(plan);
        see(PeerPath.Way.DIRECT, up(1, "10.99.2.2"));

        assertThat(see(PeerPath.Way.DIRECT)).isEmpty();
        assertThat(see(PeerPath.Way.DIRECT, up(2, "10.99.2.2"))).startsWith("REKEYED");
    }

    @Test
    void aProcessBeginsWithWhomItPlans() {
        var reports = chronicle.planned(plan(Map.of()));

        assertThat(lack(reports, 2)).isTrue();
        assertThat(lack(reports, 0)).isFalse();
    }

    @Test
    void anAuthorityInAnotherEpochHearsAgainWhatStandsAndWhatWent() {
        assertThat(chronicle.heardIn(1)).isEmpty();
        chronicle.planned(plan);
        assertThat(see(PeerPath.Way.RELAY)).isNotEmpty();
        assertThat(chronicle.heardIn(1)).isEmpty();

        assertThat(words((Report.Tunnel) chronicle.heardIn(2).getLast()))
                .isEqualTo("RELAYED RELAY as found: the relay carries");
        chronicle.planned(plan(Map.of()));
        assertThat(lack(chronicle.heardIn(3), 2)).isTrue();
    }

    @Test
    void afterALossAllIsToldAgainAsFastAsItIsDelivered() {
        var edges =
                IntStream.rangeClosed(1, 200)
                        .mapToObj(node -> new NodeShape(node, "a", Attachment.PUBLIC))
                        .toList();
        var odd = IntStream.rangeClosed(1, 200).filter(node -> node % 2 == 1).boxed().toList();
        chronicle.planned(plan(Map.of()));
        chronicle.planned(Fabrics.plan(1, Fabrics.view(Fabrics.of(edges, Map.of("line", odd)))));
        assertThat(chronicle.delivered(true)).isEmpty();

        var all = new ArrayList<Report>();
        for (var some = chronicle.delivered(false);
                !some.isEmpty();
                some = chronicle.delivered(true)) {
            assertThat(some).hasSizeLessThan(2 * ChangeReporter.RETOLD_AT_ONCE);
            all.addAll(some);
        }

        assertThat(stages(all)).hasSize(odd.size() - 1);
        assertThat(IntStream.rangeClosed(2, 200))
                .allMatch(node -> lack(all, node) != odd.contains(node));
    }

    private static boolean lack(List<Report> reports, int node) {
        return reports.stream()
                .anyMatch(report ->
                        report instanceof Report.Inventory some
                                && some.lacks(Fabrics.subject(node)));
    }

    private static Plan plan(Map<String, List<Integer>> communities) {
        return Fabrics.plan(1, Fabrics.view(Fabrics.of(EDGES, communities)));
    }

    /**
     * Observes the given path and returns the resulting report as text, or an empty string if there is no report.
     */
    private String see(PeerPath.Way way, IkeSa... associations) {
        var ids = new ArrayList<Long>();
        for (var each : associations) {
            ids.add(each.id());
        }
        var path =
                new PeerPath("node2", PeerPath.State.UP, way, ids, ids, 0, PeerPath.Course.PLAIN);
        var observed = new ObservedPaths(List.of(), List.of(associations), new TreeSet<>());
        var reports = chronicle.seen(plan, observed, Map.of("node2", path), _ -> dead);
        assertThat(reports).hasSizeLessThan(2);
        return reports.isEmpty() ? "" : words((Report.Tunnel) reports.getFirst());
    }

    private static String words(Report.Tunnel tunnel) {
        assertThat(tunnel.peer()).isEqualTo(Fabrics.subject(2));
        var rule = tunnel.cause().rule();
        assertThat(rule).contains("; community line;");
        return "%s %s %s"
                .formatted(tunnel.stage(), tunnel.way(), rule.substring(0, rule.indexOf(';')));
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
                List.of(new IkeSa.Child(id, new TreeSet<>(), new TreeSet<>(), "c1", "c2", 0, 0)));
    }

    private static List<Stage> stages(List<Report> reports) {
        return reports.stream()
                .filter(Report.Tunnel.class::isInstance)
                .map(report -> ((Report.Tunnel) report).stage())
                .toList();
    }
}
