// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.List;

/**
 * A record in which a node lists the connectors through which it is currently reachable. Used in
 * fabrics with several connectors.
 *
 * @param connectors at most {@value #MAX_CONNECTORS} connectors; the node sends through the first
 */
public record ActiveConnectors(List<RecordSubjectId> connectors) implements Payload {
  public static final int MAX_CONNECTORS = 16;

  public ActiveConnectors {
    connectors = List.copyOf(connectors);
    if (connectors.size() > MAX_CONNECTORS) {
      throw new IllegalArgumentException(
          "a node can have at most %d active connectors, got %d"
              .formatted(MAX_CONNECTORS, connectors.size()));
    }
  }

  @Override
  public RecordType type() {
    return RecordType.ACTIVE_CONNECTORS;
  }
}
