// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.actors.audit.FabricTopology;
import io.selvedge.api.TopologyReply;
import io.selvedge.cli.support.RemoteClusterTable;
import io.selvedge.cli.support.Terminal;
import io.selvedge.cli.support.TextTable;
import io.selvedge.explain.RemoteClusterStatus;
import io.selvedge.model.Texts;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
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
final class TopologyCommand extends PointInTimeQueryCommand<TopologyReply> {
  @Option(names = "--dot", description = "Print the topology in the DOT language of Graphviz.")
  private boolean dot;

  TopologyCommand() {
    this(STARTUP_WAIT);
  }

  TopologyCommand(Duration startupWait) {
    super("/v1/topology", TopologyReply.class, startupWait);
  }

  @Override
  boolean isDrawing() {
    return dot;
  }

  @Override
  boolean isEmpty(TopologyReply topology) {
    return topology.sites().isEmpty();
  }

  @Override
  String text(TopologyReply topology) {
    return dot ? graph(topology) : heading(topology.at()) + tables(topology);
  }

  /**
   * Draws the topology. Each remote cluster is a site with the node {@code CLUSTER.connector}, and
   * with the edges to which an edge of this cluster has a direct tunnel. The connectors share the
   * state of their link to that node, because they forward for each other.
   */
  static String graph(TopologyReply topology) {
    var sites = new StringBuilder();
    var links = new StringBuilder();
    topology
        .sites()
        .forEach(site ->
            sites.append(subgraph(site.name(), site.nodes().stream().map(TopologyCommand::node))));
    for (var each : topology.links()) {
      links.append(
          link(
              each.low(),
              each.high(),
              attributes(each.state().toString(), each.since(), each.until(), each.cause())));
    }
    for (var cluster : topology.clusters()) {
      if (cluster.membership() != RemoteClusterStatus.Membership.JOINED) {
        continue;
      }
      var name = cluster.name() + ".connector";
      var remote = new TreeSet<>(List.of(name));
      for (var edge : cluster.edges()) {
        if (edge.path().equals("direct")) {
          remote.add(edge.peer());
          links.append(link(edge.node(), edge.peer(), attributes("established", null, null, null)));
        }
      }
      sites.append(
          subgraph("cluster " + cluster.name(), remote.stream().map(TopologyCommand::quote)));
      if (!cluster.state().equals("unused")) {
        var state =
            attributes(
                cluster.state().replace("direct", "established"),
                cluster.since(),
                null,
                cluster.problem());
        nodes(topology)
            .filter(node -> node.roles().contains("connector"))
            .forEach(node -> links.append(link(node.name(), name, state)));
      }
    }
    return "graph fabric {\n" + sites + links + "}\n";
  }

  private static String attributes(
      String state, @Nullable Instant since, @Nullable Instant until, @Nullable String cause) {
    var end = until == null ? "" : " until " + Terminal.time(until);
    var tooltip =
        cause == null || since == null
            ? state
            : "%s since %s%s: %s".formatted(state, Terminal.time(since), end, cause);
    return " [color=%s, xlabel=%s, tooltip=%s]"
        .formatted(quote(color(state)), quote(state), quote(tooltip));
  }

  private static String subgraph(String site, Stream<String> nodes) {
    return "  subgraph %s {\n    label=%s;\n%s  }\n"
        .formatted(
            quote("cluster_" + site),
            quote(site),
            nodes.map("    %s;\n"::formatted).collect(Collectors.joining()));
  }

  private static String node(FabricTopology.Node node) {
    var health = node.health();
    return quote(node.name())
        + (health == null
            ? ""
            : attributes(health.state(), health.since(), health.until(), health.cause()));
  }

  private static String link(String low, String high, String attributes) {
    return "  %s -- %s%s;\n".formatted(quote(low), quote(high), attributes);
  }

  private static Stream<FabricTopology.Node> nodes(TopologyReply topology) {
    return topology.sites().stream().flatMap(site -> site.nodes().stream());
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

  private static String tables(TopologyReply topology) {
    var sites = new TextTable("SITE", "NODES");
    for (var site : topology.sites()) {
      sites.row(site.name(), Texts.join(",", site.nodes(), node -> node.name()));
    }
    var links = new TextTable("LINK", "", "STATE", "SINCE", "UNTIL", "CAUSE");
    for (var link : topology.links()) {
      links.row(
          link.low(),
          link.high(),
          link.state().toString(),
          Terminal.time(link.since()),
          Terminal.time(link.until()),
          Objects.toString(link.cause(), ""));
    }

    var clusters = new RemoteClusterTable(topology.clusters());
    return Stream.of(sites, unhealthyNodes(nodes(topology)), links)
            .map(TextTable::toCompactString)
            .filter(table -> !table.isEmpty())
            .collect(Collectors.joining("\n"))
        + clusters.table()
        + clusters.findings();
  }
}
