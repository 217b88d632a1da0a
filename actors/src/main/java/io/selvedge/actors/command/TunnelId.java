// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.command;

import io.selvedge.model.RecordSubjectId;

/** Identifies a tunnel by the ids ({@code cluster/uid}) of its two nodes, in ascending order. */
public record TunnelId(RecordSubjectId low, RecordSubjectId high) {
  /**
   * The separator between the two node ids in a tunnel id. A node id must not contain this
   * character.
   */
  public static final char SEPARATOR = '|';

  public TunnelId {
    if (low.compareTo(high) >= 0) {
      throw new IllegalArgumentException(
          "the subjects of a tunnel id must be in ascending order: " + low + ", " + high);
    }
  }

  public static TunnelId of(RecordSubjectId one, RecordSubjectId other) {
    return one.compareTo(other) < 0 ? new TunnelId(one, other) : new TunnelId(other, one);
  }

  @Override
  public String toString() {
    return low.toString() + SEPARATOR + high;
  }
}
