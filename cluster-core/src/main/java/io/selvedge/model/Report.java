// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.Objects;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/**
 * A decision or observation that a node sends to the authority to be journaled. Reports are
 * numbered consecutively per node. A {@link LostReportsPlaceholder} replaces lost reports and
 * covers all their sequence numbers.
 */
public sealed interface Report {
  /** The priority of a report. Telemetry is dropped first when space runs out. */
  enum Priority {
    DECISION,
    TELEMETRY
  }

  default Priority weight() {
    return Priority.DECISION;
  }

  /** Returns the reason for the report, or null if its type has none. */
  default @Nullable AuditEventCause cause() {
    return null;
  }

  /** Returns how many sequence numbers this report uses. */
  default long numbers() {
    return 1;
  }

  /**
   * Reports that the node process started. Reports that the previous process had not yet written to
   * disk are lost.
   *
   * @param version the version of the agent; empty if unknown
   */
  record Started(String version, AuditEventCause cause) implements Report {
    private static final int MAX_VERSION_LENGTH = 64;

    public Started {
      version = TextTruncator.toLine(Objects.toString(version, ""), MAX_VERSION_LENGTH);
    }
  }

  /**
   * Reports that changed records resulted in a new plan for the node.
   *
   * @param added the number of resources and peers added to the plan
   * @param removed the number of resources and peers removed from the plan
   */
  record PlanChanged(int added, int removed, AuditEventCause cause) implements Report {
    public PlanChanged {
      if (added < 0 || removed < 0) {
        throw new IllegalArgumentException(
            "the counts of added and removed items must not be negative");
      }
    }
  }

  /** Reports a state change of a tunnel, as observed by one of its two nodes. */
  record Tunnel(RecordSubjectId peer, TunnelStage stage, PathKind pathKind, AuditEventCause cause)
      implements Report {
    @Override
    public Priority weight() {
      return stage == TunnelStage.REKEYED ? Priority.TELEMETRY : Priority.DECISION;
    }
  }

  /**
   * Reports all planned peers of the node whose identifiers are within a range. The authority can
   * conclude that a tunnel to any other peer in the range was removed, even if the report of the
   * removal was lost. A long peer list is split into several independent inventories.
   *
   * @param after the exclusive lower bound of the range; null if unbounded
   * @param open whether the range has no upper bound; otherwise it ends with the last of {@code
   *     peers}
   */
  record PlannedPeerRange(
      @Nullable RecordSubjectId after, SortedSet<RecordSubjectId> peers, boolean open)
      implements Report {
    public static final int PEERS_MAX = 16;

    public PlannedPeerRange {
      peers = ImmutableCopies.sortedSet(peers);
      if (peers.size() > PEERS_MAX || (peers.isEmpty() && !open)) {
        throw new IllegalArgumentException(
            "an inventory can list at most %d peers, and only the last inventory may be empty"
                .formatted(PEERS_MAX));
      }
    }

    /**
     * Returns whether the peer is within this inventory's range but not listed, and therefore not
     * in the node's plan.
     */
    public boolean lacks(RecordSubjectId peer) {
      return (after == null || after.compareTo(peer) < 0)
          && (open || peer.compareTo(peers.last()) < 0)
          && !peers.contains(peer);
    }
  }

  /**
   * Reports a change in health.
   *
   * @param peer the peer whose tunnel has changed, or null for the health of the node itself
   */
  record Health(@Nullable RecordSubjectId peer, HealthChange change) implements Report {}

  /** The lifecycle events of a tunnel. */
  enum TunnelStage {
    PLANNED,
    /** The direct tunnel to the peer is healthy, so traffic needs no relay. */
    ESTABLISHED,
    /** Traffic to the peer flows through the relay. */
    RELAYED,
    /** No path to the peer is healthy. */
    LOST,
    /** Traffic switched to another path, or the peer's address changed. */
    MOVED,
    REKEYED,
    /** The peer or this node rejected the tunnel. */
    REFUSED,
    /** The tunnel was removed from the plan. */
    REMOVED
  }

  /** The path that packets to the peer take after the reported event. */
  enum PathKind {
    DIRECT,
    LAN,
    RELAY,
    NONE
  }

  /**
   * Reports that the node rejected a record or datagram that it received.
   *
   * @param from the address or subject of the sender
   * @param times the number of occurrences since the same rejection was last reported
   */
  record RecordRejected(String from, int times, AuditEventCause cause) implements Report {
    public RecordRejected {
      if (times < 1 || from.length() > AuditEventCause.TEXT_MAX) {
        throw new IllegalArgumentException(
            "a rejection report needs a count of at least 1 and a sender name"
                + " within the length limit");
      }
    }

    @Override
    public Priority weight() {
      return Priority.TELEMETRY;
    }
  }

  /**
   * Reports that something else modified the host's configuration and that the node restored it to
   * match the plan.
   */
  record DriftRepaired(String driver, int operations, AuditEventCause cause) implements Report {
    public DriftRepaired {
      if (operations < 1 || driver.length() > AuditEventCause.TEXT_MAX) {
        throw new IllegalArgumentException(
            "a drift report needs at least 1 operation and a driver name within the length limit");
      }
    }
  }

  /**
   * Reports that a fault occurred on the node's host, or that it was resolved.
   *
   * @param component the node component that reports the fault
   * @param resolved whether the fault has been resolved
   * @param cause the description of the fault
   */
  record Fault(String component, boolean resolved, AuditEventCause cause) implements Report {
    public Fault {
      if (component.isBlank() || component.length() > AuditEventCause.TEXT_MAX) {
        throw new IllegalArgumentException(
            "a fault report needs a non-blank component name within the length limit");
      }
    }
  }

  /**
   * A placeholder for reports that were dropped or lost and will never be delivered.
   *
   * @param numbers the number of missing reports; after a disk loss, the number known to be lost,
   *     or 1
   * @param since a time at or before the first missing report
   */
  record LostReportsPlaceholder(LossCause reason, long numbers, HybridTimestamp since)
      implements Report {
    public LostReportsPlaceholder {
      if (numbers < 1) {
        throw new IllegalArgumentException("a gap must cover at least one sequence number");
      }
    }

    /** The reason why the node lost the reports that a gap covers. */
    public enum LossCause {
      /** The outbox was full, and other reports had higher priority. */
      NO_ROOM,
      /** The disk was new, a crash left a partial write, or the data was corrupt. */
      DISK
    }
  }

  /** A report of a type from a newer version, preserved as raw bytes. */
  record Unknown(Bytes raw) implements Report {}
}
