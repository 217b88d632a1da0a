// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cloud;

import io.selvedge.disk.AtomicFile;
import io.selvedge.enrollment.NodeEnrollmentAdmin;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.Problem;
import io.selvedge.model.TextFormatting;
import io.selvedge.node.diagnostics.FabricHealth;
import io.selvedge.node.diagnostics.NodeHealth;
import io.selvedge.node.status.ActiveProblems;
import io.selvedge.replication.trust.TrustedFabricView;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Revokes the edges that have been offline for the Fabric's {@code revokeAfterOffline}, and warns
 * during the second half of that time. Counts only the time during which it runs and the cloud
 * reaches at least half of the edges, and does not use the wall clock. Not thread-safe.
 */
final class OfflineEdgeRevoker {
  static final String CODE = "revoke-after-offline";
  private static final Logger LOG = LoggerFactory.getLogger(OfflineEdgeRevoker.class);
  private static final Duration INTERVAL = Duration.ofMinutes(1);

  /** A longer time between two rounds means that the authority did not work. */
  private static final Duration MAX_GAP = Duration.ofMinutes(5);

  /** The time that edges get to reconnect after the cloud was unavailable. */
  private static final Duration GRACE = Duration.ofMinutes(15);

  /** The number of edges that a warning lists, and that one round revokes. */
  private static final int MAX_EDGES = 5;

  private static final String LIMIT = "limit";

  private final NodeEnrollmentAdmin enrollment;
  private final ActiveProblems problems;
  private final LongSupplier nanoTime;
  private final Path file;
  private long lastNanos;
  private Duration available = Duration.ZERO;

  OfflineEdgeRevoker(
      NodeEnrollmentAdmin enrollment, ActiveProblems problems, LongSupplier nanoTime) {
    this.enrollment = enrollment;
    this.problems = problems;
    this.nanoTime = nanoTime;
    this.file = enrollment.authority().path().resolve("offline-seconds");
    this.lastNanos = nanoTime.getAsLong();
  }

  private record Outage(NodeGrant edge, long secondsLeft) {}

  /**
   * Runs a round if one is due.
   *
   * @param limit zero disables revocation, and discards the counted times
   */
  void update(
      Duration limit,
      TrustedFabricView view,
      Map<String, Instant> offlineSince,
      FabricHealth health) {
    var elapsed = Duration.ofNanos(nanoTime.getAsLong() - lastNanos);
    if (elapsed.compareTo(INTERVAL) < 0) {
      return;
    }
    lastNanos += elapsed.toNanos();
    int online = 0;
    var edges = new HashMap<String, NodeGrant>();
    var nodes = health.nodesByName();
    for (var grant : view.nodeGrants().filter(NodeGrant::isEdge).toList()) {
      var since = offlineSince.get(grant.name());
      var node = nodes.get(grant.name());
      if (node == null || node.state() == NodeHealth.State.UNKNOWN) {
        continue;
      }
      if (!node.isOffline()) {
        online++;
      } else if (since != null && limit.isPositive() && !node.isExpectedOffline()) {
        // New keys or a new outage start a new count.
        edges.put(grant.recordKey().hex() + "@" + since.toEpochMilli(), grant);
      }
    }
    boolean paused = online < edges.size();
    var counted = paused || elapsed.compareTo(MAX_GAP) > 0 ? Duration.ZERO : elapsed;
    available = counted.isZero() ? counted : available.plus(counted);
    try {
      var outages = count(edges, limit.toSeconds(), counted.toSeconds());
      var soon =
          outages.stream().filter(each -> each.secondsLeft() <= limit.toSeconds() / 2).toList();
      problems.set(
          CODE,
          paused
              ? Problem.warning(
                  "offline edges are not revoked while the cloud reaches fewer than half of the"
                      + " edges",
                  "check the connectors, or label the edges that are expected to be offline")
              : warning(soon));
      if (available.compareTo(GRACE) >= 0) {
        revoke(soon, limit);
      }
    } catch (IOException failed) {
      problems.set(
          CODE,
          Problem.warning("failed to revoke offline edges")
              .withDetails(TextFormatting.message(failed)));
    }
  }

  /** Adds time to the stored counts, and returns the outages with the least time left first. */
  private List<Outage> count(Map<String, NodeGrant> edges, long limit, long seconds)
      throws IOException {
    if (edges.isEmpty()) {
      AtomicFile.delete(file);
      return List.of();
    }
    var before = read();
    // After a change of the limit, every edge gets the full warning period.
    long most = before.getOrDefault(LIMIT, limit) == limit ? limit : limit / 2;
    var text = new StringBuilder(LIMIT + " " + limit + "\n");
    var outages = new ArrayList<Outage>();
    edges.forEach((id, edge) -> {
      long total = before.containsKey(id) ? Math.min(before.get(id) + seconds, most) : 0;
      text.append(id).append(' ').append(total).append('\n');
      outages.add(new Outage(edge, limit - total));
    });
    AtomicFile.write(file, text.toString());
    outages.sort(
        Comparator.comparingLong(Outage::secondsLeft).thenComparing(each -> each.edge().name()));
    return outages;
  }

  private Map<String, Long> read() throws IOException {
    var counts = new HashMap<String, Long>();
    for (var line : Files.exists(file) ? Files.readAllLines(file) : List.<String>of()) {
      if (!line.matches("\\S+ \\d{1,10}")) {
        throw new IOException(file + " is corrupt; delete it to restart the counts");
      }
      var fields = line.split(" ", 2);
      counts.put(fields[0], Long.valueOf(fields[1]));
    }
    return counts;
  }

  private static @Nullable Problem warning(List<Outage> soon) {
    var names =
        soon.stream()
            .limit(MAX_EDGES)
            .map(each ->
                "%s in %d h".formatted(each.edge().name(), Math.ceilDiv(each.secondsLeft(), 3600)))
            .collect(Collectors.joining(", "));
    return soon.isEmpty()
        ? null
        : Problem.warning(
            "offline edges will be revoked: "
                + names
                + (soon.size() > MAX_EDGES
                    ? " and %d more".formatted(soon.size() - MAX_EDGES)
                    : ""),
            "reconnect them, or give them the label selvedge.io/expected-offline=true");
  }

  private void revoke(List<Outage> outages, Duration limit) throws IOException {
    var registrations = enrollment.authority().registrationStore();
    int revoked = 0;
    for (var outage : outages) {
      if (outage.secondsLeft() > 0 || revoked == MAX_EDGES) {
        return;
      }
      var name = outage.edge().name();
      var keys = registrations.of(name).validKeys();
      // A replacement host may have registered keys that have no grant yet.
      if (keys != null && keys.recordKey().equals(outage.edge().recordKey())) {
        LOG.warn(
            "revoking node {}, which was offline for {} h (spec.revokeAfterOffline)",
            name,
            limit.toHours());
        var _ = enrollment.revoke(name);
        revoked++;
      }
    }
  }
}
