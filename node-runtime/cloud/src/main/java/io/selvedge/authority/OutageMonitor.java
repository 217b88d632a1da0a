// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority;

import io.selvedge.actors.audit.JdbcAuditTrail;
import io.selvedge.actors.audit.SiteOutages;
import io.selvedge.actors.behavior.EntityClient;
import io.selvedge.actors.entity.CommandEnvelope;
import io.selvedge.actors.site.SiteCommand;
import io.selvedge.actors.site.SiteEvent.Status;
import io.selvedge.failure.FailureReporter;
import io.selvedge.model.Intent;
import io.selvedge.node.status.OfflineEdges;
import io.selvedge.replication.trust.View;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Writes the outages of sites to the audit log while they last. Runs until interrupted.
 *
 * @param lastSeen supplies the time of each node's last response, by name
 * @param revoker see {@link CloudAuthority#setOfflineEdgeRevoker}
 */
record OutageMonitor(
    JdbcAuditTrail trail,
    EntityClient entities,
    Supplier<View> view,
    Supplier<@Nullable Intent> intent,
    Supplier<Map<String, Instant>> lastSeen,
    Consumer<OfflineEdges> listener,
    BiConsumer<OfflineEdges, Set<String>> revoker)
    implements Runnable {
  private static final FailureReporter FAILURE = FailureReporter.ofAuthority();
  private static final Duration MIN_INTERVAL = Duration.ofSeconds(10);
  private static final Duration MAX_INTERVAL = Duration.ofMinutes(1);

  /** The time after which new events are usually in the audit tables. */
  private static final Duration PROJECTION_DELAY = Duration.ofSeconds(3);

  /** The ratio of the pause to the duration of a query, which limits the cost in a large fleet. */
  private static final int PAUSE_FACTOR = 20;

  @Override
  public void run() {
    var lost = new HashMap<String, Instant>();
    try {
      for (var pause = MIN_INTERVAL; ; ) {
        Thread.sleep(pause);
        try {
          pause = check(lost, Instant.now());
          FAILURE.clear();
        } catch (RuntimeException failed) {
          pause = MIN_INTERVAL;
          FAILURE.retrying("failed to record outages", failed);
        }
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  /** Records the changes, and returns the time to wait before the next round. */
  private Duration check(Map<String, Instant> lost, Instant now) {
    var desired = intent.get();
    if (desired == null) {
      return MIN_INTERVAL;
    }
    var responding = new HashSet<String>();
    lastSeen
        .get()
        .forEach((name, time) -> {
          if (time.plus(SiteOutages.DELAY).isAfter(now)) {
            responding.add(name);
          }
        });
    var connectors = new HashMap<String, String>();
    view.get()
        .cloudGrants()
        .forEach((id, grant) -> {
          var name = grant.payload().name();
          if (grant.payload().isConnector() && responding.contains(name)) {
            connectors.put(name, id.toString());
          }
        });
    var outages = trail.outages(connectors.values(), now);
    long pause = PAUSE_FACTOR * Duration.between(now, Instant.now()).toMillis();
    var since = new HashMap<String, Instant>();
    outages.recorded().values().forEach(since::putAll);
    Set<String> expected =
        desired.nodes().keySet().stream()
            .filter(desired::isExpectedOffline)
            .collect(Collectors.toSet());
    var offline = new OfflineEdges(since, expected);
    listener.accept(offline);
    var changes = outages.changes(connectors.keySet(), lost, now);
    changes.forEach(change -> entities.send(change).toCompletableFuture().join());
    if (desired.revokeAfterOffline().isPositive() && !since.isEmpty()) {
      // The outages are stale while the entities are down. This command then fails, and
      // otherwise changes nothing.
      var site = outages.recorded().keySet().iterator().next();
      var nothing = new SiteCommand.Observe(Status.ONLINE, List.of(), false, now);
      entities.send(new CommandEnvelope(site, nothing)).toCompletableFuture().join();
    }
    var reached = new HashSet<>(outages.reached(connectors.keySet()));
    reached.addAll(responding);
    revoker.accept(offline, reached);
    var shortest = changes.isEmpty() ? MIN_INTERVAL : PROJECTION_DELAY;
    return Duration.ofMillis(Math.clamp(pause, shortest.toMillis(), MAX_INTERVAL.toMillis()));
  }
}
