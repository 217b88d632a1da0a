// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority;

import io.selvedge.actors.audit.AuditStatusReader;
import io.selvedge.actors.audit.AuditUnavailableException;
import io.selvedge.actors.audit.FabricStatus;
import io.selvedge.actors.audit.JdbcAuditTrail;
import io.selvedge.actors.audit.SiteOutageAuditLog;
import io.selvedge.actors.behavior.EntityClient;
import io.selvedge.actors.entity.CommandEnvelope;
import io.selvedge.actors.site.SiteCommand;
import io.selvedge.actors.site.SiteEvent.Status;
import io.selvedge.api.FabricStatusWithHealth;
import io.selvedge.failure.FailureReporter;
import io.selvedge.model.Intent;
import io.selvedge.node.diagnostics.ApiResponse;
import io.selvedge.node.diagnostics.DiagnosticsRequest;
import io.selvedge.node.diagnostics.DiagnosticsRequest.Health.Time;
import io.selvedge.node.diagnostics.FabricHealth;
import io.selvedge.node.diagnostics.HealthModelInputs;
import io.selvedge.node.diagnostics.NodeHealth;
import io.selvedge.replication.trust.TrustedFabricView;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Evaluates the health of the fabric periodically, which keeps the metrics for alerts up to date,
 * and writes the outages of sites to the audit log. Runs until interrupted.
 *
 * @param revoker see {@link CloudAuthority#setOfflineEdgeRevoker}
 */
record HealthMonitor(
    JdbcAuditTrail trail,
    AuditStatusReader audit,
    EntityClient entities,
    Supplier<TrustedFabricView> view,
    Supplier<@Nullable Intent> intent,
    Function<DiagnosticsRequest, ApiResponse> diagnostics,
    BiConsumer<Map<String, Instant>, FabricHealth> revoker)
    implements Runnable {

  private static final FailureReporter FAILURE = FailureReporter.ofAuthority();
  private static final Duration MIN_INTERVAL = Duration.ofSeconds(10);
  private static final Duration MAX_INTERVAL = Duration.ofMinutes(1);

  /** The time after which new events are usually in the audit tables. */
  private static final Duration PROJECTION_DELAY = Duration.ofSeconds(3);

  /** The longest time that the peers of a node need to report its loss. */
  private static final Duration MAX_REPORT_DELAY = Duration.ofSeconds(30);

  /** The ratio of the pause to the duration of a query, which limits the cost in a large fleet. */
  private static final int PAUSE_FACTOR = 20;

  private static final long PAUSE_MILLIS_PER_NODE = 6;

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

  /**
   * Records the changes, and returns the time to wait before the next round.
   *
   * @param lost the time at which each offline edge was lost, which this method updates
   */
  private Duration check(Map<String, Instant> lost, Instant now) {
    var desired = intent.get();
    if (desired == null) {
      return MIN_INTERVAL;
    }
    FabricStatus status;
    try {
      status = read(now);
    } catch (AuditUnavailableException unavailable) {
      // The alerts must not depend on the database.
      var _ =
          diagnostics.apply(new DiagnosticsRequest.Health(HealthModelInputs.NONE, Time.REFRESHED));
      throw unavailable;
    }
    long pause =
        Math.max(
            PAUSE_FACTOR * Duration.between(now, Instant.now()).toMillis(),
            PAUSE_MILLIS_PER_NODE * status.nodes().size());
    var evaluated = FabricStatusWithHealth.of(status, Time.REFRESHED, diagnostics);

    var recorded = trail.outages();
    var changes = outageChanges(evaluated, recorded, lost, now);
    changes.forEach(change -> entities.send(change).toCompletableFuture().join());
    if (desired.revokeAfterOffline().isPositive() && !recorded.isEmpty()) {
      // The outages are stale while the entities are down. This command then fails, and
      // otherwise changes nothing.
      var site = recorded.keySet().iterator().next();
      var nothing = new SiteCommand.Observe(Status.ONLINE, List.of(), false, now);
      entities.send(new CommandEnvelope(site, nothing)).toCompletableFuture().join();
    }
    var since = offlineSince(status, recorded);
    since.keySet().removeIf(desired::isExpectedOffline);
    revoker.accept(since, evaluated.health());
    var shortest = changes.isEmpty() ? MIN_INTERVAL : PROJECTION_DELAY;
    return Duration.ofMillis(Math.clamp(pause, shortest.toMillis(), MAX_INTERVAL.toMillis()));
  }

  /**
   * Returns the start of each recorded outage. A node that has never reported has no outages, but
   * may have been stolen in transit, so it counts as offline from the beginning.
   */
  static Map<String, Instant> offlineSince(
      FabricStatus status, Map<String, Map<String, Instant>> recorded) {
    var since = new HashMap<String, Instant>();
    for (var node : status.nodes()) {
      if (node.health() == null) {
        since.put(node.name(), Instant.EPOCH);
      }
    }
    recorded.values().forEach(since::putAll);
    return since;
  }

  /** Returns the commands that record which edges are offline. An edge must have connected once. */
  static List<CommandEnvelope> outageChanges(
      FabricStatusWithHealth evaluated,
      Map<String, Map<String, Instant>> recorded,
      Map<String, Instant> lost,
      Instant now) {
    var sites = new HashMap<String, List<String>>();
    var reached = new HashSet<String>();
    var offline = new HashSet<String>();
    for (var node : evaluated.status().nodes()) {
      var name = node.name();
      var health = evaluated.node(name);
      if (health == null || !health.traits().contains(HealthModelInputs.Trait.EDGE)) {
        continue;
      }
      sites.computeIfAbsent(node.site(), _ -> new ArrayList<>()).add(name);
      if (!health.isOffline() && health.state() != NodeHealth.State.UNKNOWN) {
        reached.add(name);
      } else if (health.isIdleSpare() || (health.isOffline() && node.health() != null)) {
        offline.add(name);
        var failed = Objects.requireNonNullElse(evaluated.lastFailure(name), now);
        lost.putIfAbsent(name, Collections.max(List.of(failed, now.minus(MAX_REPORT_DELAY))));
      }
    }
    lost.keySet().retainAll(offline);
    return new SiteOutageAuditLog(sites, recorded).changes(lost, reached, now);
  }

  /** Reads the status, or only the connectors' tunnels if all tunnels do not fit into the heap. */
  private FabricStatus read(Instant now) {
    try {
      return audit.current(now);
    } catch (AuditUnavailableException tooLarge) {
      var connectors =
          view.get().cloudGrants().entrySet().stream()
              .filter(each -> each.getValue().payload().isConnector())
              .map(each -> each.getKey().toString());
      return trail.statusWithTunnelsOf(connectors.toList(), now);
    }
  }
}
