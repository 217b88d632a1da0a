// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import io.selvedge.model.HealthChange;
import org.jspecify.annotations.Nullable;

/**
 * A change that an event makes to an entity's state in the audit log. The state consists of parts,
 * such as a node's declaration and its addresses, and each part has at most one value ({@link
 * AuditedStateFact}) at a time.
 *
 * @param part the name of the part that changes
 * @param fact the new value, or null to clear the part
 * @param preexisting whether the value may already have been true before the event; if so, an equal
 *     stored value retains its start time
 */
public record AuditFactChange(String part, @Nullable AuditedStateFact fact, boolean preexisting) {
  /** The part for a node's health, and the prefix of the parts for a tunnel's health. */
  static final String HEALTH_PART = "health";

  static final String VERSION_PART = "version";

  /** The prefix of the parts for the outages of a site's nodes. */
  static final String OFFLINE_PART = "offline ";

  public AuditFactChange(String part, @Nullable AuditedStateFact fact) {
    this(part, fact, false);
  }

  /**
   * Returns the change that records the health of a node or tunnel.
   *
   * @param reporter the id of the node that reports a tunnel's health, or null for a node's health
   */
  static AuditFactChange ofHealth(@Nullable String reporter, HealthChange change) {
    var cause =
        change.level() == HealthChange.Level.HEALTHY ? "" : TextSanitizer.of(change.cause());
    return new AuditFactChange(
        healthPart(reporter), new AuditedStateFact.Health(cause, change.level(), reporter), true);
  }

  static String healthPart(@Nullable String reporter) {
    return reporter == null ? HEALTH_PART : HEALTH_PART + " " + reporter;
  }

  /**
   * Returns whether the change takes effect after all earlier changes of its part, regardless of
   * its timestamp. This applies to health and outages, which are reported in order but backdated,
   * and to versions, which a node reports before its clock may be set.
   */
  boolean isAppendOnly() {
    return part.equals(HEALTH_PART)
        || part.equals(VERSION_PART)
        || part.startsWith(HEALTH_PART + " ")
        || part.startsWith(OFFLINE_PART);
  }

  /**
   * Returns the time at which the change takes effect, as Unix time in milliseconds.
   *
   * @param previous the start of the part's previous value
   */
  long begins(AuditEvent event, long previous) {
    return isAppendOnly()
        ? Math.clamp(previous + 1, event.millis(), RelationalIntervalTree.LATEST)
        : event.millis();
  }

  /**
   * Returns whether this change only repeats the value that the audit log already has. The stored
   * value then retains its original start time.
   */
  boolean confirms(@Nullable AuditedStateFact previous) {
    return preexisting
        && fact != null
        && previous != null
        && (fact.equals(previous) || previous.equals(after(null)));
  }

  /**
   * Returns the value to store in the audit log in place of {@code previous}. A tunnel state is
   * marked as having an unknown start time if the node did not observe the change and there is no
   * previous state. A healthy tunnel needs a value only if it has recovered from an outage.
   */
  @Nullable AuditedStateFact after(@Nullable AuditedStateFact previous) {
    if (previous == null
        && fact instanceof AuditedStateFact.Health(_, var health, var reporter)
        && health == HealthChange.Level.HEALTHY
        && reporter != null) {
      return null;
    }
    return preexisting
            && previous == null
            && fact instanceof AuditedStateFact.ReportedTunnelState end
        ? new AuditedStateFact.ReportedTunnelState(end.reporter(), end.health(), end.detail(), true)
        : fact;
  }
}
