// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.behavior;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Adapter;
import akka.persistence.Persistence;
import akka.persistence.SnapshotProtocol;
import akka.persistence.SnapshotSelectionCriteria;
import akka.persistence.typed.SnapshotMetadata;
import com.typesafe.config.ConfigFactory;
import io.selvedge.actors.fabric.FabricState;
import io.selvedge.actors.node.NodeState;

/**
 * Decides when an entity stores a snapshot, and deletes its old snapshots.
 *
 * <p>The states of the Fabric entity and of a connector's Node entity list all nodes. Their
 * interval doubles whenever their size does. Snapshots therefore cost about the same per event in
 * fabrics of all sizes. The events that a recovery replays remain smaller than such a large
 * snapshot.
 */
final class EntitySnapshotSchedule {
  /** The number of events between two snapshots of a small state. */
  static final int MIN_INTERVAL = 100;

  static final int RETAINED = 2;
  private static final int MIN_FABRIC_INTERVAL = 1_000;

  /** The number of names or peers in a state that are about as large as one event. */
  private static final int ENTRIES_PER_EVENT = 8;

  private EntitySnapshotSchedule() {}

  /** Returns the number of events between two snapshots of an entity with the given state. */
  static int interval(Object state) {
    return switch (state) {
      case FabricState.Initialized fabric ->
          scaled(
              MIN_FABRIC_INTERVAL,
              fabric.members().size() + fabric.resources().size() / ENTRIES_PER_EVENT);
      case NodeState node ->
          scaled(MIN_INTERVAL, node.retained().peers().current().size() / ENTRIES_PER_EVENT);
      default -> MIN_INTERVAL;
    };
  }

  private static int scaled(int minimum, int sizeInEvents) {
    return minimum * Integer.highestOneBit(Math.max(1, sizeInEvents / minimum));
  }

  /**
   * Starts to delete the snapshots that a new snapshot makes obsolete. If that fails, the call
   * after the next snapshot deletes them.
   */
  static void deleteObsolete(ActorSystem<?> system, Object state, SnapshotMetadata latest) {
    long upTo = latest.sequenceNr() - (long) RETAINED * interval(state);
    if (upTo > 0) {
      Persistence.get(system)
          .snapshotStoreFor("", ConfigFactory.empty())
          .tell(
              new SnapshotProtocol.DeleteSnapshots(
                  latest.persistenceId(), SnapshotSelectionCriteria.create(upTo, Long.MAX_VALUE)),
              Adapter.toClassic(system.ignoreRef()));
    }
  }
}
