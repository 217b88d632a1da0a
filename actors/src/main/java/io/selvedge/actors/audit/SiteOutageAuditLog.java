// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import static java.util.function.Predicate.not;

import io.selvedge.actors.entity.CommandEnvelope;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.MessageChunks;
import io.selvedge.actors.site.SiteCommand;
import io.selvedge.actors.site.SiteEvent;
import io.selvedge.actors.site.SiteEvent.Status;
import io.selvedge.model.AuditEventCause;
import io.selvedge.model.EnumNames;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Writes the outages of edges to the audit log, and reads them from it.
 *
 * @param sites the names of the edges of each site
 * @param recorded the start of each recorded outage, by site and node name
 */
public record SiteOutageAuditLog(
    Map<String, List<String>> sites, Map<String, Map<String, Instant>> recorded) {
  /**
   * The time after which an outage is recorded. It exceeds a restart, and the time that a connector
   * needs to notice all nodes of a site.
   */
  public static final Duration DELAY = Duration.ofSeconds(45);

  private static final int MAX_LISTED_NODES = 5;

  /**
   * Returns the commands that bring the Site entities up to date.
   *
   * @param lost the time at which each offline edge was lost
   * @param reached the names of the edges that are known to be running
   */
  public List<CommandEnvelope> changes(
      Map<String, Instant> lost, Set<String> reached, Instant now) {
    var commands = new ArrayList<CommandEnvelope>();
    var all = new TreeSet<>(sites.keySet());
    all.addAll(recorded.keySet());
    for (var site : all) {
      var known = recorded.getOrDefault(site, Map.of()).keySet();
      var names = sites.getOrDefault(site, List.of());
      var began = names.stream().filter(lost::containsKey).filter(not(known::contains)).toList();
      var since = began.isEmpty() ? now : Collections.min(began.stream().map(lost::get).toList());
      if (since.plus(DELAY).isBefore(now)) {
        add(commands, site, Status.OFFLINE, began, Collections.disjoint(reached, names), since);
      }
      var ended = names.stream().filter(known::contains).filter(reached::contains).toList();
      boolean allReturned = ended.size() == known.size() && reached.containsAll(names);
      add(commands, site, Status.ONLINE, ended, allReturned, now);
      var left = known.stream().filter(not(names::contains)).sorted().toList();
      add(commands, site, Status.REMOVED, left, false, now);
    }
    return commands;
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
        .because(offline ? AuditEventCause.of("no connector and no peer reaches it") : null)
        .asEvent(status)
        .withChanges(
            nodes.stream()
                .map(node ->
                    new AuditFactChange(
                        AuditFactChange.OFFLINE_PART + node,
                        offline ? new AuditedStateFact.Offline(node) : null))
                .toArray(AuditFactChange[]::new));
  }
}
