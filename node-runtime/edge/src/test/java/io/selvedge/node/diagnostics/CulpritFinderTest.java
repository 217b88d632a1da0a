// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Tests attributing failed tunnels in a full mesh of the connector c and the edges e1 to e3. */
class CulpritFinderTest {
    private final Map<String, NodeCheckResult> results = new TreeMap<>();

    CulpritFinderTest() {
        List.of("c", "e1", "e2", "e3").forEach(node -> report(node, "none"));
    }

    @Test
    void blamesOnlyNodeThatFoundCauseOnItsHost() {
        report("e3", "blocked", "c", "e1", "e2");
        List.of("c", "e1", "e2").forEach(node -> report(node, "none", "e3"));
        assertThat(unhealthy()).containsExactly("e3");
    }

    @Test
    void blamesOnlyOfflineNode() {
        results.put("e3", NodeCheckResult.unresponsive("e3", "timeout"));
        List.of("c", "e1", "e2").forEach(node -> report(node, "none", "e3"));
        assertThat(unhealthy()).containsExactly("e3");
    }

    @Test
    void blamesNodeThatAllPeersReportAlthoughItNoticesNothing() {
        List.of("c", "e1", "e2").forEach(node -> report(node, "none", "e3"));
        assertThat(unhealthy()).containsExactly("e3");
    }

    @Test
    void blamesBothEdgesOfOneUnexplainedTunnel() {
        report("e1", "none", "e2");
        report("e2", "none", "e1");
        assertThat(unhealthy()).containsExactly("e1", "e2");
    }

    @Test
    void blamesBrokenConnectorAndNotItsIsolatedEdges() {
        for (var reason : List.of("blocked", "none")) {
            report("c", reason, "e1", "e2", "e3");
            report("e1", "isolated", "c", "e2", "e3");
            report("e2", "isolated", "c", "e1", "e3");
            report("e3", "isolated", "c", "e1", "e2");
            assertThat(unhealthy()).as(reason).containsExactly("c");
        }
    }

    @Test
    void doesNotLetOneNodeBlameOthers() {
        for (var peer : List.of("c", "e2")) {
            report("e1", "none", peer);
            assertThat(unhealthy()).containsExactly("e1");
        }
    }

    @Test
    void ignoresTunnelErrorsInReplyOfEarlierRelease() {
        var reply = "{\"health\":\"degraded\",\"errors\":[\"tunnel to e3: down\"%s]}";
        assertThat(NodeCheckResult.of("e1", UntrustedReply.parse(reply.formatted(""))).own())
                .isEqualTo(NodeCheckResult.Verdict.HEALTHY);
        var faulty = UntrustedReply.parse(reply.formatted(",\"cni: missing\""));
        assertThat(NodeCheckResult.of("e1", faulty).own().cause()).isEqualTo("cni: missing");
    }

    @Test
    void blamesCloudAgentThatReachesNoEdgeOnlyIfNoOtherNodeExplainsIt() {
        reply("agent", "\"errors\":[\"edges: pods cannot reach edges\"]");
        assertThat(unhealthy()).containsExactly("agent");

        report("c", "none", "e1");
        report("e1", "blocked", "c");
        assertThat(unhealthy()).containsExactly("e1");

        report("e1", "none");
        var relay = UntrustedReply.parse("{\"errors\":[\"relay: chain FORWARD\"]}");
        results.put("c", NodeCheckResult.of("c", relay));
        assertThat(unhealthy()).containsExactly("c");
    }

    private void reply(String node, String fields) {
        var json = "{\"ownHealth\":\"healthy\",\"reason\":\"none\",%s}".formatted(fields);
        results.put(node, NodeCheckResult.of(node, UntrustedReply.parse(json)));
    }

    private void report(String node, String reason, String... failed) {
        results.put(
                node,
                new NodeCheckResult(
                        node,
                        true,
                        failed.length == 0 ? "healthy" : "degraded",
                        3 - failed.length,
                        3,
                        null,
                        List.of(failed),
                        List.of(),
                        List.of(),
                        null,
                        reason.equals("none")
                                ? NodeCheckResult.Verdict.HEALTHY
                                : new NodeCheckResult.Verdict("down", reason, "a cause"),
                        null,
                        false,
                        null,
                        null));
    }

    private List<String> unhealthy() {
        var finder = new CulpritFinder(results.values(), Set.of("c"));
        return results.values().stream()
                .filter(result -> !finder.verdict(result).health().equals("healthy"))
                .map(NodeCheckResult::node)
                .toList();
    }
}
