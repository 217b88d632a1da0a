// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.persistence;

import akka.persistence.typed.PersistenceId;
import java.util.List;
import java.util.stream.IntStream;

/**
 * One of the {@value #COUNT} partitions of an entity kind's events, which lets that many
 * projections run in parallel. Events are partitioned by entity, so each entity's events are read
 * in order. Slices are implemented with event tags, because the JDBC journal does not support
 * Akka's native slices.
 */
public record AkkaProjectionPartition(int number) {
  /**
   * The number of partitions (slices) into which the events of each entity kind are divided. It
   * must never change. Each journaled event is tagged with its partition, so a different number
   * would spread one entity's old and new events over different partitions.
   */
  public static final int COUNT = 4;

  public AkkaProjectionPartition {
    if (number < 0 || number >= COUNT) {
      throw new IllegalArgumentException("the slice number must be between 0 and " + (COUNT - 1));
    }
  }

  public static AkkaProjectionPartition of(PersistenceId entity) {
    return new AkkaProjectionPartition(Math.floorMod(entity.id().hashCode(), COUNT));
  }

  public static List<AkkaProjectionPartition> all() {
    return IntStream.range(0, COUNT).mapToObj(AkkaProjectionPartition::new).toList();
  }

  /** Returns the event tag for an entity kind in this slice, such as {@code Node-3}. */
  public String tag(String kind) {
    return kind + "-" + number;
  }
}
