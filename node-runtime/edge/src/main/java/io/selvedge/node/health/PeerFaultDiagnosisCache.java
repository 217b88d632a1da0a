// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import io.selvedge.model.Backoff;
import io.selvedge.paths.PeerHealth.Fault;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Caches the diagnosed fault of each unreachable peer and schedules repeated diagnoses with
 * exponential backoff. The owning thread reports the unreachable peers in every round. Not
 * thread-safe. Times are milliseconds on a monotonic clock.
 */
final class PeerFaultDiagnosisCache {
  /**
   * The initial delay before a diagnosis is repeated. It is short because the first diagnosis may
   * have run before the cause was visible.
   */
  static final long RETRY_MIN_MILLIS = 5_000;

  static final long RETRY_MAX_MILLIS = 160_000;

  /** The maximum number of peers per diagnosis, which prevents a flood of test packets. */
  static final int BATCH_SIZE = 32;

  /** The time that a new tunnel gets to become established before it is diagnosed. */
  static final long STARTUP_GRACE_MILLIS = 15_000;

  /**
   * The time for which a peer must use the relay before its direct path is diagnosed. A restart of
   * either end causes a shorter relay fallback.
   */
  static final long RELAYED_GRACE_MILLIS = 30_000;

  private static final long NEVER = Long.MIN_VALUE / 2;

  private final Map<String, CachedDiagnosis> findings = new HashMap<>();
  private final SortedMap<String, UnreachablePeer> unreachable = new TreeMap<>();
  private final Map<String, Long> since = new HashMap<>();
  private long nextDueAt = Long.MAX_VALUE;

  /**
   * The diagnosed fault of a peer, the number of diagnoses so far, and the start time of the last
   * diagnosis.
   */
  private record CachedDiagnosis(
      UnreachablePeer.Kind kind, @Nullable Fault fault, int times, long at) {
    long due() {
      return at + Backoff.delayAfter(RETRY_MIN_MILLIS, times - 1, RETRY_MAX_MILLIS);
    }
  }

  /**
   * Records that a peer is unreachable in this round, and returns its fault, or null if none has
   * been found yet.
   */
  @Nullable Fault of(UnreachablePeer peer) {
    unreachable.merge(peer.key(), peer, (one, other) -> one.wasReachable() ? one : other);
    var finding = finding(peer);
    return finding == null ? null : finding.fault();
  }

  /**
   * Returns whether the first diagnosis of the peer has no result yet. A diagnosis that finds no
   * fault stores nothing, so it is treated as pending until the second diagnosis starts.
   */
  boolean isPending(UnreachablePeer peer) {
    var finding = finding(peer);
    return finding == null || (finding.fault() == null && finding.times() == 1);
  }

  private @Nullable CachedDiagnosis finding(UnreachablePeer peer) {
    var finding = findings.get(peer.key());
    return finding == null || finding.kind() != peer.kind() ? null : finding;
  }

  /**
   * Finishes a round, discards the peers that were not reported as unreachable in it, and returns
   * the peers to diagnose now.
   */
  List<UnreachablePeer> endRound(long now) {
    findings.keySet().retainAll(unreachable.keySet());
    since.keySet().retainAll(unreachable.keySet());
    unreachable.keySet().forEach(key -> since.putIfAbsent(key, now));
    nextDueAt =
        unreachable.values().stream()
            .mapToLong(peer -> Math.max(dueAt(peer), graceEnd(peer, now)))
            .min()
            .orElse(Long.MAX_VALUE);
    var due =
        unreachable.values().stream()
            .filter(peer -> dueAt(peer) <= now && graceEnd(peer, now) <= now)
            .sorted(Comparator.comparingLong(this::dueAt))
            .limit(BATCH_SIZE)
            .toList();
    unreachable.clear();
    return due;
  }

  /** Returns the keys of the peers that were unreachable in the last round. */
  Set<String> keys() {
    return since.keySet();
  }

  /** Returns the time at which a peer of the last round is due, or {@code Long.MAX_VALUE}. */
  long nextDueAt() {
    return nextDueAt;
  }

  private long graceEnd(UnreachablePeer peer, long now) {
    long graceMillis =
        switch (peer.kind()) {
          case TUNNEL -> peer.wasReachable() ? 0 : STARTUP_GRACE_MILLIS;
          case DIRECT_PATH -> RELAYED_GRACE_MILLIS;
          case PING, TCP, UDP -> 0;
        };
    return since.getOrDefault(peer.key(), now) + graceMillis;
  }

  private long dueAt(UnreachablePeer peer) {
    var finding = finding(peer);
    return finding == null ? NEVER : finding.due();
  }

  /** Records the start of a diagnosis, which may not find a fault. */
  void markStarted(List<UnreachablePeer> peers, long now) {
    for (var peer : peers) {
      var finding = finding(peer);
      var fault = finding == null ? null : finding.fault();
      int times = finding == null ? 0 : finding.times();
      findings.put(peer.key(), new CachedDiagnosis(peer.kind(), fault, times + 1, now));
    }
  }

  /** Stores the faults that a diagnosis found, by {@link UnreachablePeer#key}. */
  void storeFaults(Map<String, Fault> faults) {
    faults.forEach((key, fault) ->
        findings.computeIfPresent(
            key,
            (_, finding) ->
                new CachedDiagnosis(finding.kind(), fault, finding.times(), finding.at())));
  }

  /**
   * Resets the backoff of all peers, so that they are diagnosed again soon after a relevant change
   * on the host.
   */
  void invalidate() {
    findings.replaceAll(
        (_, finding) -> new CachedDiagnosis(finding.kind(), finding.fault(), 1, finding.at()));
  }
}
