// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.selvedge.explain.GrantDigest;
import io.selvedge.node.diagnostics.ChangeLog.Change;
import io.selvedge.node.diagnostics.ConvergenceReportBuilder.NodeResponse;
import io.selvedge.node.status.ApplyHistory.AppliedRevision;
import io.selvedge.node.status.HistogramSnapshot;
import io.selvedge.node.testing.JsonSchemas;
import io.selvedge.node.testing.SmallFabric;
import io.selvedge.replication.trust.View;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/**
 * Tests the convergence report with two changes to one Community that affect all nodes. Change
 * "one" happens at 100 s and change "two" at 200 s. The report is requested at 260 s.
 */
class ConvergenceReportBuilderTest {
    private static final long SECOND = 1_000_000_000;
    private static final Instant START = Instant.parse("2026-11-22T10:00:00Z");

    private final SmallFabric fabric = new SmallFabric("127.0.91.0/24", 4);
    private final View before = fabric.view();
    private final View one = regrouped(1, 2, 3);
    private final View two = regrouped(1, 2);
    private final List<Change> changes =
            List.of(
                    new Change("old", 0, null, before),
                    new Change("one", 100 * SECOND, before, one),
                    new Change("two", 200 * SECOND, one, two));
    private final List<NodeResponse> nodes = new ArrayList<>();

    @Test
    void measuresTimeUntilEachNodeIsHealthyWithChange() throws IOException {
        addHealthyNode(0, arrival(0, one, 101, 102L), arrival(0, two, 201, 203L));
        addHealthyNode(1, arrival(1, before, 1, 2L), arrival(1, one, 104, 108L));
        addHealthyNode(2, arrival(2, before, 1, 2L), arrival(2, two, 230, 240L));
        var body = report(1);
        assertThat(body.at("/change/at").textValue()).isEqualTo("2026-11-22T10:01:40Z");
        assertThat(body.at("/change/healthy").intValue()).isEqualTo(3);
        assertThat(body.at("/nodes").findValues("toHealthySeconds"))
                .as("node2 received both changes at once")
                .extracting(JsonNode::doubleValue)
                .containsExactly(2.0, 8.0, 140.0);
        assertThat(body.at("/sites/1/toKernel/changes").intValue()).isEqualTo(2);
        assertThat(body.at("/sites/1/toKernel/p50Seconds").doubleValue()).isEqualTo(4);
        assertThat(body.at("/sites/1/toHealthy/p99Seconds").doubleValue()).isEqualTo(140);
    }

    @Test
    void listsDesiredAndAppliedChangeAndReasonForLaggingNodes() throws IOException {
        addHealthyNode(0, arrival(0, two, 201, 203L));
        addNode(1, true, "healthy", null, arrival(1, two, 201, 202L));
        addNode(2, true, "degraded", null, arrival(2, one, 101, 102L), arrival(2, two, 210, null));
        addNode(3, false, "healthy", null, arrival(3, one, 101, 102L));
        addNode(4, false, "unknown", "node4 is not responding");
        var body = report();
        assertThat(body.at("/change/id").textValue()).isEqualTo("two");
        assertThat(body.at("/change/nodes").intValue()).isEqualTo(5);
        assertThat(body.at("/change/healthy").intValue()).isEqualTo(2);
        assertThat(lines(body))
                .containsExactly(
                        "node2 synced desired two applied one since 2026-11-22T10:03:30Z: degraded here",
                        "node3 outdated desired two applied one since 2026-11-22T10:03:20Z: the"
                                + " node has not received or applied the change yet",
                        "node4 unknown desired two applied null since 2026-11-22T10:00:07Z: node4"
                                + " is not responding");
        assertThat(body.at("/sites/1/unresponsive").intValue()).isOne();
    }

    /**
     * A node that has applied a change keeps that state, even if its tunnels fail or the desired
     * state changes again.
     */
    @Test
    void appliedChangeStaysAppliedWhenTunnelsFail() throws IOException {
        addNode(1, false, "down", null, arrival(1, one, 101, 102L));
        assertThat(report(1).at("/nodes/0/state").textValue()).isEqualTo("healthy");
        assertThat(report(2).at("/nodes/0/state").textValue()).isEqualTo("outdated");
    }

    /**
     * The node had already applied this state before the state became desired again, so there is no
     * latency to measure.
     */
    @Test
    void reportsNoLatencyWhenEarlierStateIsDesiredAgain() throws IOException {
        var again = new Change("one", 250 * SECOND, two, one);
        addHealthyNode(1, arrival(1, one, 101, 102L));
        var body =
                json(
                        new ConvergenceReportBuilder(
                                        one, List.of(changes.get(2), again), nodes, now())
                                .of(1));
        assertThat(body.at("/nodes/0/state").textValue()).isEqualTo("healthy");
        assertThat(body.at("/nodes/0/toHealthySeconds").isNull()).isTrue();
    }

    /**
     * Covers a node whose version reports no apply times, and a node that started after the change.
     */
    @Test
    void reportsNoLatencyWithoutMeasurement() throws IOException {
        addHealthyNode(0);
        addHealthyNode(
                1,
                new AppliedRevision(
                        GrantDigest.expectedOn(two, SmallFabric.subject(1)),
                        false,
                        250 * SECOND,
                        251L));
        var body = report(2);
        assertThat(body.at("/nodes").findValuesAsText("state"))
                .containsExactly("healthy", "healthy");
        assertThat(body.at("/nodes").findValuesAsText("toKernelSeconds"))
                .containsExactly("null", "null");
        assertThat(body.at("/sites/0/toKernel/changes").intValue()).isZero();
        assertThat(body.at("/sites/0/toKernel/p50Seconds").isNull()).isTrue();
    }

    /** Edge nodes, and cloud nodes without manifests, know of no changes. */
    @Test
    void comparesWithCurrentViewWhenNoChangeIsKnown() throws IOException {
        addHealthyNode(1, arrival(1, two, 201, 202L));
        addNode(2, false, "healthy", null, arrival(2, one, 101, 102L));
        var body = json(new ConvergenceReportBuilder(two, List.of(), nodes, now()).ofAll());
        assertThat(body.get("change").isNull()).isTrue();
        assertThat(body.at("/sites/0/healthy").intValue()).isOne();
        assertThat(lines(body))
                .singleElement()
                .asString()
                .startsWith("node2 outdated desired null");
    }

    @Test
    void aggregatesNodeHistogramsBySite() throws IOException {
        addHealthyNode(1);
        addHealthyNode(2);
        var body = report();
        assertThat(body.at("/sites/0/site").textValue()).isEqualTo("plant");
        assertThat(body.at("/sites/0/toKernel/changes").intValue()).isEqualTo(4);
        assertThat(body.at("/sites/0/toKernel/p50Seconds").doubleValue()).isEqualTo(0.5);
        assertThat(body.at("/sites/0/toKernel/p99Seconds").doubleValue()).isEqualTo(2.5);
    }

    private View regrouped(int... edges) {
        fabric.setCommunityMembers(edges);
        return fabric.view();
    }

    private static AppliedRevision arrival(
            int node, View view, long appliedAt, @Nullable Long healthyAt) {
        return new AppliedRevision(
                GrantDigest.expectedOn(view, SmallFabric.subject(node)),
                true,
                appliedAt * SECOND,
                healthyAt == null ? null : (Long) (healthyAt * SECOND));
    }

    private void addHealthyNode(int node, AppliedRevision... arrivals) {
        addNode(node, true, "healthy", null, arrivals);
    }

    private void addNode(
            int node,
            boolean current,
            String health,
            @Nullable String problem,
            AppliedRevision... arrivals) {
        var name = "node" + node;
        var faults = health.equals("degraded") ? List.of("degraded here") : List.<String>of();
        nodes.add(
                new NodeResponse(
                        SmallFabric.subject(node),
                        node == 0 ? "cloud" : "plant",
                        new NodeCheckResult(
                                name,
                                current,
                                health,
                                0,
                                0,
                                null,
                                List.of(),
                                faults,
                                List.of(),
                                problem,
                                NodeCheckResult.Verdict.UNKNOWN,
                                null,
                                false,
                                null,
                                null),
                        new ChangeApplyTimings(
                                HistogramSnapshot.EMPTY.with(0.5).with(2.5),
                                HistogramSnapshot.EMPTY,
                                List.of(arrivals))));
    }

    private JsonNode report() throws IOException {
        return json(new ConvergenceReportBuilder(two, changes, nodes, now()).ofAll());
    }

    private JsonNode report(int change) throws IOException {
        return json(new ConvergenceReportBuilder(two, changes, nodes, now()).of(change));
    }

    private static ConvergenceReportBuilder.QueryTime now() {
        return new ConvergenceReportBuilder.QueryTime(
                START.plusSeconds(260), 260 * SECOND, Map.of("node4", START.plusSeconds(7)));
    }

    private static JsonNode json(Map<String, ?> body) throws IOException {
        var json = new ObjectMapper().valueToTree(body);
        assertThat(JsonSchemas.violations("convergence.schema.json", json.toString())).isEmpty();
        return new ObjectMapper().readTree(json.toString());
    }

    private static List<String> lines(JsonNode body) {
        var lines = new ArrayList<String>();
        for (var node : body.get("nodes")) {
            lines.add(
                    "%s %s desired %s applied %s since %s: %s"
                            .formatted(
                                    node.get("node").asText(),
                                    node.get("state").asText(),
                                    node.get("desired").asText(),
                                    node.get("applied").asText(),
                                    node.get("since").asText(),
                                    node.get("why").asText()));
        }
        return lines;
    }
}
