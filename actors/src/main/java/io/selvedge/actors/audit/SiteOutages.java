// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import io.selvedge.actors.entity.CommandEnvelope;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.MessageChunks;
import io.selvedge.actors.site.SiteCommand;
import io.selvedge.actors.site.SiteEvent;
import io.selvedge.actors.site.SiteEvent.Status;
import io.selvedge.model.EnumNames;
import io.selvedge.model.ReportCause;
import io.selvedge.model.Role;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Compares the recorded outages with the connectors' reports. An edge is offline if it is a spare
 * or has been connected before, and no running connector reaches it.
 *
 * @param status contains at least the nodes and the tunnels of the connectors
 * @param recorded the start of each recorded outage, by site and node name
 */
public record SiteOutages(FabricStatus status, Map<String, Map<String, Instant>> recorded) {
  /**
   * The time after which an outage is recorded. It exceeds a restart, and the time that a connector
   * needs to notice all nodes of a site.
   */
  public static final Duration DELAY = Duration.ofSeconds(45);

  private static final int MAX_LISTED_NODES = 5;

  /** Returns the names of the nodes that any of the given running connectors reaches. */
  public Set<String> reached(Set<String> connectors) {
    return reached(connectors, new HashMap<>());
  }

  /** Also puts the time of each node's latest failed tunnel into {@code failed}. */
  private Set<String> reached(Set<String> connectors, Map<String, Instant> failed) {
    var reached = new HashSet<String>();
    for (var tunnel : status.tunnels()) {
      for (var end : tunnel.ends()) {
        var peer = end.reporter().equals(tunnel.low()) ? tunnel.high() : tunnel.low();
        if (!connectors.contains(end.reporter())) {
          continue;
        }
        // A node that reports the failure of an established tunnel is broken, not offline.
        boolean broken =
            end.state() == TunnelHealth.DOWN
                && tunnel.ends().size() == 2
                && tunnel.ends().stream().allMatch(each -> each.state() == TunnelHealth.DOWN);
        if (broken || end.state().compareTo(TunnelHealth.DOWN) > 0) {
          reached.add(peer);
        } else {
          failed.merge(peer, end.since(), (one, other) -> one.isAfter(other) ? one : other);
        }
      }
    }
    return reached;
  }

  /**
   * Returns the commands that bring the Site entities up to date.
   *
   * @param connectors the names of the running connectors; the last reports of others are stale
   * @param lost the time at which each unreached node was lost, which this method updates; the
   *     reports alone do not suffice, because their times change with the diagnosed cause
   */
  public List<CommandEnvelope> changes(
      Set<String> connectors, Map<String, Instant> lost, Instant now) {
    var failed = new HashMap<String, Instant>();
    var reached = reached(connectors, failed);
    if (!connectors.isEmpty()) {
      status.nodes().stream()
          .filter(SiteOutages::isSpare)
          .forEach(spare -> failed.putIfAbsent(spare.name(), now));
    }
    failed.keySet().removeAll(reached);
    lost.keySet().retainAll(failed.keySet());
    failed.forEach(lost::putIfAbsent);
    var sites = new TreeMap<String, List<FabricStatus.Node>>();
    recorded.keySet().forEach(site -> sites.put(site, new ArrayList<>()));
    for (var node : status.nodes()) {
      if (node.roles().contains(Role.EDGE.toString())) {
        sites.computeIfAbsent(node.site(), _ -> new ArrayList<>()).add(node);
      }
    }
    var commands = new ArrayList<CommandEnvelope>();
    sites.forEach((site, nodes) -> {
      var known = recorded.getOrDefault(site, Map.of()).keySet();
      var names = nodes.stream().map(FabricStatus.Node::name).toList();
      var began =
          nodes.stream()
              .filter(node -> node.health() != null || isSpare(node))
              .map(FabricStatus.Node::name)
              .filter(node -> lost.containsKey(node) && !known.contains(node))
              .toList();
      var since = began.isEmpty() ? now : Collections.min(began.stream().map(lost::get).toList());
      boolean anyReached = names.stream().anyMatch(reached::contains);
      if (since.plus(DELAY).isBefore(now)) {
        add(commands, site, Status.OFFLINE, began, !anyReached, since);
      }
      var ended = names.stream().filter(known::contains).filter(reached::contains).toList();
      add(
          commands,
          site,
          Status.ONLINE,
          ended,
          ended.size() == known.size() && reached.containsAll(names),
          now);
      var left = known.stream().filter(node -> !names.contains(node)).sorted().toList();
      add(commands, site, Status.REMOVED, left, false, now);
    });
    return commands;
  }

  private static boolean isSpare(FabricStatus.Node node) {
    return node.roles().contains(Role.SPARE.toString());
  }

  /** Adds a command for as many nodes as fit into a message. The others follow in a later round. */
  private static void add(
      List<CommandEnvelope> commands,
      String site,
      Status status,
      List<String> nodes,
      boolean wholeSite,
      Instant since) {
    if (!nodes.isEmpty()) {
      var first =
          MessageChunks.first(nodes.iterator(), MessageChunks::size, MessageChunks.MAX_BYTES);
      commands.add(
          new CommandEnvelope(site, new SiteCommand.Observe(status, first, wholeSite, since)));
    }
  }

  /** Converts the event of a Site entity to an audit event. */
  static AuditEventMapper read(EntityId site, SiteEvent.Changed change) {
    var nodes = change.nodes();
    var names =
        nodes.size() > MAX_LISTED_NODES ? nodes.size() + " nodes" : String.join(", ", nodes);
    var status = EnumNames.lower(change.status());
    boolean offline = change.status() == Status.OFFLINE;
    return AuditEventMapper.summarize(
            nodes.equals(List.of(site.id()))
                ? "node %s is %s".formatted(names, status)
                : change.wholeSite()
                    ? "site %s is %s (%s)".formatted(site.id(), status, names)
                    : "%s at site %s: %s".formatted(names, site.id(), status))
        .because(offline ? ReportCause.of("no connector reaches it") : null)
        .asEvent(status)
        .withChanges(
            nodes.stream()
                .map(node ->
                    new AuditFactChange(
                        AuditFactChange.OFFLINE_PART + node,
                        offline ? new AuditFact.Offline(node) : null))
                .toArray(AuditFactChange[]::new));
  }
}
