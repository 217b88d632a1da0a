// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.status;

import io.selvedge.kube.status.ObservedKubeObject.StoredCondition;
import io.selvedge.kube.status.StatusCondition.Status;
import io.selvedge.ratelimit.TokenBucket;
import io.selvedge.ratelimit.TokenBucketRate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * Decides when a changed status condition is written to Kubernetes.
 *
 * <p>A change to True is written immediately. A change of health to False or Unknown is written
 * only if it persists, because tunnels flap briefly and nodes are unresponsive while a cloud node
 * restarts. Writes for an object whose status changes continually are rate-limited. Not
 * thread-safe.
 */
final class StatusDebouncer {
  private static final Duration FALSE_DELAY = Duration.ofSeconds(20);
  private static final Duration UNKNOWN_DELAY = Duration.ofMinutes(2);

  /**
   * The rate limit for status writes to one object: a burst of four writes, then one write every
   * five minutes.
   */
  private static final TokenBucketRate WRITE_RATE = new TokenBucketRate(1, 300, 4);

  /**
   * The minimum time between status writes when the Accepted condition changes. It overrides the
   * normal rate limit, because a user has edited the object and is waiting for the result.
   */
  private static final Duration ACCEPTED_INTERVAL = Duration.ofSeconds(10);

  /**
   * The reasons that describe the configuration and not the health. They do not flap and become
   * wrong when a host joins or an object is edited, so they are replaced without delay.
   */
  private static final Set<String> CONFIGURATION_REASONS =
      Set.of("NotJoined", "NotAccepted", "NoTunnels");

  private final Map<String, ObjectDebounceState> limiters = new HashMap<>();

  /**
   * The status changes that are due to be written.
   *
   * @param nextCheck the time at which more changes may become due without any new input
   */
  record DueChanges(List<PendingKubeStatusUpdate> changes, Instant nextCheck) {}

  /** A new condition status that is not written before its due time. */
  private record PendingStatus(Status status, Instant due) {}

  /** The rate limit and debounce state for one generation of one object. */
  private static final class ObjectDebounceState {
    private final String uid;
    private final long generation;
    private final Map<ConditionType, PendingStatus> pendingByType =
        new EnumMap<>(ConditionType.class);
    private final TokenBucket writes;
    private Instant lastWrite;

    ObjectDebounceState(ObservedKubeObject object, Instant now) {
      this.uid = object.uid();
      this.generation = object.generation();
      this.writes = new TokenBucket(WRITE_RATE, now);
      this.lastWrite = now;
    }

    boolean isOf(ObservedKubeObject object) {
      return uid.equals(object.uid()) && generation == object.generation();
    }

    /**
     * Returns the earliest time at which the next change may be written.
     *
     * @param tokens the number of writes that the rate limit must currently allow
     */
    Instant nextAllowed(boolean acceptedChanged, int tokens, Instant now) {
      var nextAllowed = now.plusMillis(writes.millisUntil(tokens, now));
      return acceptedChanged && lastWrite.plus(ACCEPTED_INTERVAL).isBefore(nextAllowed)
          ? lastWrite.plus(ACCEPTED_INTERVAL)
          : nextAllowed;
    }

    void recordWrite(boolean charged, Instant now) {
      lastWrite = now;
      if (charged) {
        writes.tryTakeWhole(now);
      }
    }

    boolean isDue(ConditionType type, StatusCondition condition, Instant now) {
      var found = condition.status();
      var pending = pendingByType.get(type);
      if (pending == null || pending.status() != found) {
        // Kubernetes needs about a minute to notice that a site is offline.
        var due =
            type != ConditionType.HEALTHY || found == Status.TRUE
                ? now
                : now.plus(
                    found == Status.FALSE
                            && !condition
                                .reason()
                                .equals(KubeStatusConditionCalculator.DISCONNECTED)
                        ? FALSE_DELAY
                        : UNKNOWN_DELAY);
        pending = new PendingStatus(found, due);
        pendingByType.put(type, pending);
      }
      return condition.isAgentFailure() || !now.isBefore(pending.due());
    }
  }

  /**
   * Returns the status changes that are due for the given objects. Nodes are ordered last, because
   * there are many of them.
   *
   * @param found returns the current conditions of an object, or none if they cannot be computed
   *     yet
   * @param now the current time on a monotonic clock
   * @param wallClock the current wall-clock time, in whole seconds
   */
  DueChanges dueChanges(
      Collection<ObservedKubeObject> objects,
      Function<ObservedKubeObject, SortedMap<ConditionType, StatusCondition>> found,
      Instant now,
      Instant wallClock) {
    var existing = new HashSet<String>();
    var changes = new ArrayList<PendingKubeStatusUpdate>();
    var nextCheck = Instant.MAX;
    for (var object : objects) {
      existing.add(object.location());
      var conditions = found.apply(object);
      if (conditions.isEmpty()) {
        continue;
      }
      var limiter = limiters.get(object.location());
      if (limiter == null || !limiter.isOf(object)) {
        limiter = new ObjectDebounceState(object, now);
        limiters.put(object.location(), limiter);
      }
      var next = object.withConditions(next(object, conditions, limiter, now, wallClock));
      var nextAllowed =
          limiter.nextAllowed(
              !Objects.equals(
                      next.conditions().get(ConditionType.ACCEPTED),
                      object.conditions().get(ConditionType.ACCEPTED))
                  || awaitsConfiguration(object),
              // A new message must not use up the write that a recovery needs.
              next.statusOf(ConditionType.HEALTHY) == Status.FALSE
                      && object.statusOf(ConditionType.HEALTHY) == Status.FALSE
                  ? 2
                  : 1,
              now);
      var change = new PendingKubeStatusUpdate(object, next);
      if (next.equals(object)) {
        nextCheck = earliest(nextCheck, limiter, now);
      } else if (now.isBefore(nextAllowed) && !change.isUrgent()) {
        nextCheck = nextCheck.isBefore(nextAllowed) ? nextCheck : nextAllowed;
      } else {
        changes.add(change);
        nextCheck = earliest(nextCheck, limiter, now);
      }
    }
    limiters.keySet().retainAll(existing);
    changes.sort(Comparator.comparing(change -> change.next().isNode()));
    return new DueChanges(List.copyOf(changes), nextCheck);
  }

  private static boolean awaitsConfiguration(ObservedKubeObject object) {
    var health = object.conditions().get(ConditionType.HEALTHY);
    return health != null && CONFIGURATION_REASONS.contains(health.value().reason());
  }

  private static Instant earliest(Instant nextCheck, ObjectDebounceState limiter, Instant now) {
    return limiter.pendingByType.values().stream()
        .map(PendingStatus::due)
        .filter(due -> due.isAfter(now) && due.isBefore(nextCheck))
        .min(Comparator.naturalOrder())
        .orElse(nextCheck);
  }

  private static SortedMap<ConditionType, StoredCondition> next(
      ObservedKubeObject object,
      SortedMap<ConditionType, StatusCondition> conditions,
      ObjectDebounceState limiter,
      Instant now,
      Instant wallClock) {
    var next = new TreeMap<ConditionType, StoredCondition>();
    conditions.forEach((type, condition) -> {
      var stored = object.conditions().get(type);
      if (stored != null && stored.value().status() == condition.status()) {
        limiter.pendingByType.remove(type);
        next.put(type, new StoredCondition(condition, object.generation(), stored.since()));
      } else if (limiter.isDue(type, condition, now)
          || (type == ConditionType.HEALTHY
              && awaitsConfiguration(object)
              && !condition.reason().equals("NotPolled"))) {
        next.put(type, new StoredCondition(condition, object.generation(), wallClock));
      } else if (stored != null) {
        next.put(type, stored);
      }
    });
    return next;
  }

  /** Records a write for rate limiting. Must be called for each change that was written. */
  void recordWritten(PendingKubeStatusUpdate change, Instant now) {
    var limiter = limiters.get(change.next().location());
    if (limiter != null) {
      limiter.recordWrite(!awaitsConfiguration(change.before()) && !change.isUrgent(), now);
    }
  }
}
