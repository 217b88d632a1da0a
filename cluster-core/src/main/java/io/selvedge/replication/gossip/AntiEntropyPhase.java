// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

/**
 * The phases of an anti-entropy comparison. Each phase reserves part of a neighbour's CPU and send
 * budgets for the later phases. Otherwise two nodes with many differences would spend their budgets
 * on the early phases and never transfer a record.
 */
enum AntiEntropyPhase {
  /** Finds the scopes that differ. */
  SCOPES(4),
  /** Finds the hash buckets that differ within a scope. */
  BUCKETS(3),
  /** Finds the individual records that differ. */
  SLOTS(1);

  private final int eighths;

  AntiEntropyPhase(int eighths) {
    this.eighths = eighths;
  }

  /** Returns the part of a budget that must remain for this phase to run. */
  long reserve(long budget) {
    return budget * eighths / 8;
  }
}
