// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.cli.support.ClusterTable;
import io.selvedge.cli.support.JsonFieldReader;
import io.selvedge.cli.support.TextTable;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Implements {@code selvedge topology}, which shows the current or past links between nodes. */
@Command(
        name = "topology",
        description = "Show the sites and the links between nodes, now or at a past time.",
        footer = {
            "  selvedge topology",
            "  selvedge topology --at 2h -o json",
            "  selvedge topology --dot"
        })
final class TopologyCommand extends PointInTimeQueryCommand {
    @Option(names = "--dot", description = "Print the topology in the DOT language of Graphviz.")
    private boolean dot;

    TopologyCommand() {
        this(STARTUP_WAIT);
    }

    TopologyCommand(Duration startupWait) {
        super("/v1/topology", "sites", startupWait);
    }

    @Override
    boolean isDrawing() {
        return dot;
    }

    @Override
    String page(JsonFieldReader topology) {
        return dot ? graph(topology) : super.page(topology);
    }

    /**
     * Adds each remote cluster to a drawing as a site with one node, {@code CLUSTER.connector}. The
     * connectors share the state of their link to that node, because they forward for each other.
     * The site also contains the edges to which an edge of this cluster has a direct tunnel.
     */
    private static JsonFieldReader withClusters(JsonFieldReader topology) {
        var sites = new ArrayList<Map<?, ?>>();
        var links = new ArrayList<Map<?, ?>>();
        topology.objects("sites").forEach(site -> sites.add(site.fields()));
        topology.objects("links").forEach(link -> links.add(link.fields()));
        var connectors =
                topology.objects("sites").stream()
                        .flatMap(site -> site.objects("nodes").stream())
                        .filter(node -> node.texts("roles").contains("connector"))
                        .toList();
        for (var cluster : topology.objects("clusters")) {
            if (!cluster.text("membership").equals("joined")) {
                continue;
            }
            var name = cluster.text("name") + ".connector";
            var nodes = new TreeSet<>(List.of(name));
            for (var edge : cluster.objects("edges")) {
                if (edge.text("path").equals("direct")) {
                    nodes.add(edge.text("peer"));
                    links.add(
                            Map.of(
                                    "low",
                                    edge.text("node"),
                                    "high",
                                    edge.text("peer"),
                                    "state",
                                    "established"));
                }
            }
            sites.add(
                    Map.of(
                            "name",
                            "cluster " + cluster.text("name"),
                            "nodes",
                            nodes.stream().map(node -> Map.of("name", node)).toList()));
            var state = cluster.text("state").replace("direct", "established");
            var since = cluster.text("since");
            var cause = since.isEmpty() ? "" : cluster.text("problem");
            if (!state.equals("unused")) {
                connectors.forEach(node ->
                        links.add(
                                Map.of(
                                        "low",
                                        node.text("name"),
                                        "high",
                                        name,
                                        "state",
                                        state,
                                        "since",
                                        since,
                                        "cause",
                                        cause)));
            }
        }
        return new JsonFieldReader(Map.of("sites", sites, "links", links));
    }

    static String graph(JsonFieldReader answer) {
        var topology = withClusters(answer);
        var graph = new StringBuilder("graph fabric {\n");
        for (var site : topology.objects("sites")) {
            graph.append(
                    "  subgraph %s {\n    label=%s;\n"
                            .formatted(
                                    quote("cluster_" + site.text("name")),
                                    quote(site.text("name"))));
            for (var node : site.objects("nodes")) {
                graph.append("    " + quote(node.text("name")) + attributes(recordedHealth(node)));
            }
            graph.append("  }\n");
        }
        for (var link : topology.objects("links")) {
            graph.append("  " + quote(link.text("low")) + " -- " + quote(link.text("high")))
                    .append(attributes(link));
        }
        return graph + "}\n";
    }

    private static String attributes(JsonFieldReader state) {
        var name = state.text("state");
        return name.isEmpty()
                ? ";\n"
                : " [color=%s, xlabel=%s, tooltip=%s];\n"
                        .formatted(quote(color(name)), quote(name), quote(describe(state)));
    }

    private static String color(String state) {
        return switch (state) {
            case "established", "healthy" -> "#2e7d32";
            case "relayed", "degraded" -> "#ef8f00";
            case "unknown" -> "#7b1fa2";
            default -> "#c62828";
        };
    }

    private static String quote(String text) {
        return '"' + text.replace("\\", "\\\\").replace("\"", "\\\"") + '"';
    }

    @Override
    String text(JsonFieldReader topology) {
        var sites = new TextTable("SITE", "NODES");
        for (var site : topology.objects("sites")) {
            sites.row(
                    site.text("name"),
                    site.objects("nodes").stream()
                            .map(node -> node.text("name"))
                            .collect(Collectors.joining(",")));
        }
        var links = new TextTable("LINK", "", "STATE", "SINCE", "UNTIL", "CAUSE");
        for (var link : topology.objects("links")) {
            links.row(
                    link.text("low"),
                    link.text("high"),
                    link.text("state"),
                    link.time("since"),
                    link.time("until"),
                    link.text("cause"));
        }
        var nodes =
                topology.objects("sites").stream()
                        .flatMap(site -> site.objects("nodes").stream())
                        .toList();
        var clusters = ClusterTable.of(topology);
        return Stream.of(sites, unhealthyNodes(nodes), links)
                        .map(TextTable::toCompactString)
                        .filter(table -> !table.isEmpty())
                        .collect(Collectors.joining("\n"))
                + clusters.table()
                + clusters.findings();
    }
}
