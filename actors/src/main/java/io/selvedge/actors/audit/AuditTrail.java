// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import io.selvedge.actors.entity.EntityKind;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Queries the audit log that is derived from the authority's journal: the history of each entity,
 * and the status of the fabric at a past time.
 *
 * <p>Times come from the fabric's hybrid logical clock, so an event that a node reports hours later
 * appears at the time when it happened. Results lag the journal by about a second. Implementations
 * are thread-safe. Methods may block on the database and throw {@link AuditUnavailableException} if
 * it fails.
 */
public interface AuditTrail {
  /** The maximum number of history entries that one query returns. */
  int MAX_LIMIT = 10_000;

  HistoryResult history(Query query);

  /**
   * Returns the status at a past time.
   *
   * @throws AuditExpiredException if events that describe that time have expired
   */
  FabricStatus statusAt(Instant moment);

  /**
   * Returns the current status of the fabric. The status also reflects events with future
   * timestamps, which come from a host whose clock runs ahead.
   */
  default FabricStatus status(Instant now) {
    return statusAt(Instant.ofEpochMilli(RelationalIntervalTree.LATEST)).at(now);
  }

  /**
   * Returns the time of the first audit event, or null if there is no event. This scans the whole
   * history.
   */
  @Nullable Instant firstEventTime();

  /** Returns the recorded outages of the node with this name, in any order. */
  List<FabricStatus.NodeHealthPeriod> outagesOf(String node);

  /**
   * Returns the name of every node that was ever declared, by id, including revoked and removed
   * nodes. The node that was declared last comes last.
   */
  Map<String, String> nodeNames();

  /**
   * A query for the history entries of one entity.
   *
   * @param kind the kind of entity, or null to match any kind
   * @param name the name of a node, a Community or a service ({@code namespace/service}), or a
   *     tunnel's two nodes ({@code one|other}); a node's subject is also accepted as its name;
   *     empty for the whole fabric
   * @param since the earliest time, inclusive, or null for no lower bound
   * @param until the latest time, exclusive, or null for no upper bound
   * @param after selects only entries with a higher sequence number, which lets a caller follow new
   *     entries
   * @param limit the maximum number of entries: the most recent entries, or the first journaled
   *     entries if {@code after} is set
   * @param notes whether to include the {@link #BOOKKEEPING_EVENTS}
   */
  record Query(
      @Nullable EntityKind kind,
      String name,
      @Nullable Instant since,
      @Nullable Instant until,
      long after,
      int limit,
      boolean notes) {
    /** The events that are no outage, change of configuration or security event. */
    static final Set<String> BOOKKEEPING_EVENTS =
        Set.of(
            """
            published recovered intent-accepted intent-part-accepted node-added node-removed
            resource-added resources-pruned address-allocated pod-cidr-allocated pod-cidrs-claimed
            epoch-opened tunnel-reports-acked reports-lost lost-reports-placeholder plan-changed
            planned-peer-range tunnel-noted rekeyed record-ignored\
            """
                .split("\\s", -1));

    public Query {
      if (after < 0) {
        throw new IllegalArgumentException(
            "the sequence number to start after must not be negative, but is " + after);
      }
      if (limit < 1 || limit > MAX_LIMIT) {
        throw new IllegalArgumentException(
            "the limit must be between 1 and %d entries, but is %d".formatted(MAX_LIMIT, limit));
      }
    }
  }

  /**
   * The result of a history query: the entries, or the reason why the name did not identify one
   * entity.
   */
  sealed interface HistoryResult {
    /**
     * The matching history entries, in the order in which they happened.
     *
     * @param expiredUntil the time up to which entries are missing because they have expired (see
     *     {@link AuditRetention}), or null if no entry of the queried period has expired
     */
    record Entries(List<AuditHistoryEntry> entries, @Nullable Instant expiredUntil)
        implements HistoryResult {
      public Entries {
        entries = List.copyOf(entries);
      }
    }

    /**
     * The result if no entity has the queried name. {@code near} lists similar names, closest
     * first.
     */
    record EntityNotFound(String name, List<String> near) implements HistoryResult {}

    /** The result if entities of several kinds have the queried name. */
    record AmbiguousEntityName(String name, List<EntityKind> kinds) implements HistoryResult {}
  }
}
