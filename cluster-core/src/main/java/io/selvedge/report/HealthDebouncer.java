// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.report;

import io.selvedge.model.HealthChange;
import io.selvedge.model.Problem;
import io.selvedge.ratelimit.TokenBucket;
import io.selvedge.ratelimit.TokenBucketRate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Decides which changes in the health of one node or tunnel are reported to the audit log.
 *
 * <p>A change is reported after it has persisted for a few seconds, with the time at which it
 * started. The start of an outage is always reported. Its end and new causes are rate-limited, so
 * flapping is recorded as a few long outages and never as health. Not thread-safe. Times are
 * milliseconds on a monotonic clock.
 */
public final class HealthDebouncer {
  /** The time for which an outage, a new cause or a recovery must last to be reported. */
  static final long MIN_DURATION_MILLIS = 3_000;

  /** The longest time for which the report of an outage waits for the diagnosis. */
  static final long DIAGNOSIS_TIMEOUT_MILLIS = 10_000;

  /** The time for which a fault must last to be reported before the first healthy result. */
  static final long STARTUP_FAULT_MILLIS = 20_000;

  /** The time that a new tunnel gets to become healthy before an outage is reported. */
  static final long STARTUP_TIMEOUT_MILLIS = 120_000;

  private static final TokenBucketRate RATE = new TokenBucketRate(1, 120, 16);

  private final TokenBucket reports = new TokenBucket(RATE, Instant.EPOCH);
  private boolean starting = true;

  /** The last reported health, or null if the audit log may have a health from before a restart. */
  private @Nullable Observation reported;

  private @Nullable Observation current;
  private long currentSince;
  private long observedAt;

  /** The latest unhealthy observation of the current outage, or null if there is no outage. */
  private @Nullable Observation outage;

  private long outageSince;
  private long unhealthyMillis;
  private int interruptions;

  /**
   * The health at one moment.
   *
   * @param cause the diagnosed cause, or null if the health is good or the cause is not known yet
   * @param causeKey a value that is equal for two observations of the same cause, even if a counter
   *     in the text differs
   * @param connecting whether the peer may merely not have started yet, which is normal at startup
   */
  public record Observation(
      HealthChange.Level level, @Nullable String cause, Object causeKey, boolean connecting) {
    public static final Observation HEALTHY =
        new Observation(HealthChange.Level.HEALTHY, null, "", false);

    boolean isHealthy() {
      return level == HealthChange.Level.HEALTHY;
    }

    /** Returns whether two observations are of the same level and cause. */
    boolean resembles(Observation other) {
      return level == other.level && causeKey.equals(other.causeKey);
    }
  }

  /**
   * Creates a debouncer.
   *
   * @param inherited whether the node or tunnel may have existed before the agent started; good
   *     health is then reported too, to end an outage that the previous process reported
   */
  public HealthDebouncer(boolean inherited) {
    reported = inherited ? null : Observation.HEALTHY;
  }

  /** Records the current health, and returns the changes to report, oldest first. */
  public List<HealthChange> observe(Observation next, long now) {
    var previous = current;
    if (previous != null && !previous.isHealthy()) {
      unhealthyMillis += now - observedAt;
    }
    if (previous == null || !previous.resembles(next)) {
      currentSince = now;
    }
    current = next;
    observedAt = now;
    if (next.isHealthy()) {
      return now - currentSince < MIN_DURATION_MILLIS ? List.of() : onHealthy(now);
    }
    var known = outage;
    if (known == null) {
      outageSince = now;
      unhealthyMillis = 0;
      interruptions = 0;
    } else if (previous != null && previous.isHealthy()) {
      interruptions++;
    }
    outage = known == null || known.cause() == null || next.cause() != null ? next : known;
    return onUnhealthy(next, now);
  }

  /** Returns whether the health is good, and further good results would change nothing. */
  public boolean isSettled() {
    return !starting && outage == null;
  }

  private List<HealthChange> onUnhealthy(Observation next, long now) {
    var last = reported;
    if (last == null || last.isHealthy()) {
      return isOutageDue(next, now) ? List.of(report(next, outageSince, now)) : List.of();
    }
    boolean changed = next.cause() == null ? next.level() != last.level() : !next.resembles(last);
    long delay = next.cause() == null ? DIAGNOSIS_TIMEOUT_MILLIS : MIN_DURATION_MILLIS;
    return changed && now - currentSince >= delay && mayReport(now)
        ? List.of(report(next, currentSince, now))
        : List.of();
  }

  private boolean isOutageDue(Observation next, long now) {
    if (!starting) {
      return unhealthyMillis
          >= (next.cause() == null ? DIAGNOSIS_TIMEOUT_MILLIS : MIN_DURATION_MILLIS);
    }
    return unhealthyMillis >= STARTUP_TIMEOUT_MILLIS
        || (!next.connecting() && now - currentSince >= STARTUP_FAULT_MILLIS);
  }

  private List<HealthChange> onHealthy(long now) {
    var ended = outage;
    var last = reported;
    if (ended == null && last != null) {
      starting = false;
      return List.of();
    }
    var changes = new ArrayList<HealthChange>();
    boolean open = last != null && !last.isHealthy();
    if (ended != null && !open && !starting && unhealthyMillis >= MIN_DURATION_MILLIS) {
      changes.add(report(ended, outageSince, now));
      open = true;
    }
    starting = false;
    if (open && !mayReport(now)) {
      return changes;
    }
    if (open || last == null) {
      reported = Observation.HEALTHY;
      charge(now);
      changes.add(
          new HealthChange(
              HealthChange.Level.HEALTHY,
              now - currentSince,
              open ? describeRecovery() : HealthChange.FIRST_RESULT));
    }
    outage = null;
    return changes;
  }

  private String describeRecovery() {
    return "recovered after %d s%s"
        .formatted(
            Math.round((currentSince - outageSince) / 1e3),
            interruptions == 0 ? "" : " of flapping (%d failures)".formatted(interruptions + 1));
  }

  /** Takes a token even if there is none, because the start of an outage is always reported. */
  private void charge(long now) {
    var _ = reports.available(Instant.ofEpochMilli(now)); // refills the bucket
    reports.take(1);
  }

  private boolean mayReport(long now) {
    return reports.millisUntil(1, Instant.ofEpochMilli(now)) == 0;
  }

  private HealthChange report(Observation observation, long since, long now) {
    reported = observation;
    charge(now);
    return new HealthChange(
        observation.level(),
        Math.max(1, now - since),
        Objects.requireNonNullElse(
            observation.cause(), "no reply arrives" + Problem.UNKNOWN_CAUSE));
  }
}
