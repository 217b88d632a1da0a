// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.support;

import io.selvedge.explain.RemoteClusterStatus;
import io.selvedge.model.EnumNames;
import io.selvedge.model.TextFormatting;
import io.selvedge.node.diagnostics.RemoteClusterReport;
import java.util.List;

/** Formats the remote clusters of a reply. */
public record RemoteClusterTable(List<RemoteClusterReport> clusters) {

  /** Returns the table after an empty line, or an empty string if there are no clusters. */
  public String table() {
    var table = new TextTable("CLUSTER", "STATE", "PATH", "SINCE", "DATA");
    clusters.forEach(cluster ->
        table.row(
            cluster.name(),
            state(cluster),
            path(cluster),
            Terminal.time(cluster.since()),
            data(cluster)));
    return clusters.isEmpty() ? "" : "\n" + table.toCompactString() + translations() + edgeTable();
  }

  /** Returns the table of translated pod CIDRs after an empty line, or an empty string. */
  private String translations() {
    var prefixes = clusters.stream().flatMap(each -> each.translations().stream()).toList();
    var table = new TextTable("PODS OF", "POD CIDR", "REACHED FROM", "AT");
    prefixes.forEach(each ->
        table.row(
            each.cluster(), each.podCIDR().toString(), each.from(), each.reachedAt().toString()));
    return prefixes.isEmpty() ? "" : "\n" + table.toCompactString();
  }

  private String edgeTable() {
    var edges = clusters.stream().flatMap(each -> each.edges().stream()).toList();
    var table = new TextTable("EDGE", "REMOTE EDGE", "PATH", "REASON");
    edges.forEach(edge -> table.row(edge.node(), edge.peer(), edge.path(), edge.reason()));
    return edges.isEmpty() ? "" : "\n" + table.toCompactString();
  }

  /** Returns a line for each problem. */
  public String findings() {
    return Terminal.problems(clusters.stream().flatMap(each -> each.toProblem().stream()).toList());
  }

  /** Returns the state of the path for a cluster that has joined, and otherwise its membership. */
  public static String state(RemoteClusterReport cluster) {
    return cluster.membership() == RemoteClusterStatus.Membership.JOINED
        ? cluster.state()
        : EnumNames.lower(cluster.membership());
  }

  private static String path(RemoteClusterReport cluster) {
    var via = cluster.via();
    return switch (state(cluster)) {
      case "direct", "relayed" ->
          "to " + cluster.connector() + (via == null ? "" : " through " + via);
      case "unused" -> "no shared Community";
      default -> "none";
    };
  }

  private static String data(RemoteClusterReport cluster) {
    return switch (state(cluster)) {
      case "direct", "relayed" -> "current";
      case "down" ->
          cluster.dataAgeSeconds() == null
              ? "age unknown"
              : TextFormatting.age(cluster.dataAgeSeconds()) + " old";
      default -> "";
    };
  }
}
