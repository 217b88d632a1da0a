// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import io.selvedge.cli.support.TextTable;
import io.selvedge.sim.link.LinkProfile;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of a lab: the status that each node reports, the network partitions, and the observed
 * clear-text packets. A node that does not respond is shown as down.
 *
 * @param pods the pods' addresses by name; empty for a pod that has no address yet
 */
public record LabStatus(
    String lab,
    LabFabricDescription fabric,
    Map<String, @Nullable NodeStatusReply> nodes,
    SortedMap<String, String> pods,
    SortedSet<NetworkPartition> cuts,
    SortedMap<String, LinkProfile> links,
    long clearTextPackets) {

  static LabStatus of(Lab lab) {
    return new LabStatus(
        lab.name(),
        lab.fabric(),
        lab.statuses(),
        lab.podAddresses(),
        lab.cuts(),
        lab.links().profiles(),
        ClearTextCounters.total(lab.counters().read()));
  }

  /** Returns the lab status as the JSON document described in {@code lab-status.schema.json}. */
  public Map<String, Object> document() {
    var documents = new ArrayList<Map<String, Object>>();
    nodes.forEach((name, status) -> documents.add(status == null ? down(name) : status.document()));
    var all = new LinkedHashMap<String, Object>();
    all.put("lab", lab);
    all.put("nodes", documents);
    all.put("pods", pods);
    all.put("cuts", cuts.stream().map(NetworkPartition::toString).toList());
    var profiles = new TreeMap<String, String>();
    links.forEach((link, profile) -> profiles.put(link, profile.toString()));
    all.put("links", profiles);
    all.put("clearTextPackets", clearTextPackets);
    return all;
  }

  private Map<String, Object> down(String node) {
    var member = fabric.member(node);
    var document = new LinkedHashMap<String, Object>();
    document.put("node", node);
    document.put("roles", member.roles());
    document.put("site", member.site());
    document.put("fabricAddress", member.fabricAddress());
    document.put("down", true);
    document.put("health", "unknown");
    return document;
  }

  /**
   * Formats the lab status as a table. The counts of rejected messages and dropped packets are
   * shown only if a node is unhealthy, because a healthy fabric also rejects and drops a few during
   * startup.
   */
  public String table() {
    return nodesAndPods() + network();
  }

  /** Formats the part of the table that is specific to one cluster. */
  String nodesAndPods() {
    var table = new TextTable("NODE", "ROLES", "SITE", "FABRIC", "HEALTH", "TUNNELS");
    nodes.forEach((name, status) -> {
      var member = fabric.member(name);
      table.row(
          name,
          String.join(",", member.roles()),
          member.site(),
          member.fabricAddress(),
          status == null ? "unknown" : status.health(),
          status == null ? "not responding" : tunnels(status));
    });
    var addresses = new TextTable("POD", "ADDRESS");
    pods.forEach(addresses::row);
    boolean allHealthy = nodes.values().stream().allMatch(each -> each != null && each.isHealthy());
    return table
        + (pods.isEmpty() ? "" : "\n" + addresses + "\n")
        + faults()
        + (allHealthy ? "" : counts("messages rejected", NodeStatusReply::rejections))
        + (allHealthy ? "" : counts("packets dropped", NodeStatusReply::drops))
        + (links.isEmpty() ? "" : "shaped links: " + formatLinks(links) + "\n");
  }

  /** Formats the network cuts and clear-text packets, which all clusters of a lab share. */
  String network() {
    return (cuts.isEmpty() ? "" : "network cuts: " + formatCuts(cuts) + "\n")
        + "clear-text packets: "
        + clearTextPackets
        + "\n";
  }

  static String formatLinks(SortedMap<String, LinkProfile> links) {
    return links.entrySet().stream()
        .map(each -> each.getKey() + " " + each.getValue())
        .collect(Collectors.joining("; "));
  }

  static String formatCuts(SortedSet<NetworkPartition> cuts) {
    return cuts.stream().map(NetworkPartition::toString).collect(Collectors.joining("; "));
  }

  /** Returns one line for each fault of a node and for each tunnel that does not pass traffic. */
  private String faults() {
    var lines = new StringBuilder();
    nodes.forEach((name, status) -> {
      if (status != null) {
        status
            .faults()
            .forEach((component, message) ->
                lines.append("%s: %s: %s\n".formatted(name, component, message)));
        for (var tunnel : status.tunnels()) {
          if (!tunnel.fault().isEmpty()) {
            lines.append("%s to %s: %s\n".formatted(name, tunnel.peer(), tunnel.fault()));
          } else if (tunnel.health().equals("down")) {
            lines.append(
                ("%s to %s: health probes are failing; diagnosis in" + " progress\n")
                    .formatted(name, tunnel.peer()));
          }
        }
      }
    });
    return lines.toString();
  }

  /** Returns one line for each node on which one of the selected counters is not zero. */
  private String counts(String label, Function<NodeStatusReply, SortedMap<String, Long>> count) {
    var lines = new StringBuilder();
    nodes.forEach((name, status) -> {
      var counts =
          status == null
              ? ""
              : count.apply(status).entrySet().stream()
                  .filter(each -> each.getValue() > 0)
                  .map(each -> each.getKey() + "=" + each.getValue())
                  .collect(Collectors.joining(", "));
      if (!counts.isEmpty()) {
        lines.append("%s by %s, per reason: %s\n".formatted(label, name, counts));
      }
    });
    return lines.toString();
  }

  private static String tunnels(NodeStatusReply status) {
    return status.tunnels().stream()
        .map(tunnel ->
            switch (tunnel.health()) {
              case "healthy" -> tunnel.peer() + " " + tunnel.describePath();
              case "degraded" -> tunnel.peer() + " " + tunnel.describePath() + " (degraded)";
              default -> tunnel.peer() + " " + tunnel.health();
            })
        .collect(Collectors.joining(", "));
  }
}
