// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.entity;

/**
 * The version of the fabric's desired state (intent) that a command is based on. An entity ignores
 * a command that is older than the last version that it accepted.
 *
 * @param epoch the major version, which increases when the authority's journal is restored; the
 *     resulting records have the same epoch
 * @param revision the minor version, which increases with each change of the desired state
 */
public record IntentVersion(long epoch, long revision) {
  public static final IntentVersion NONE = new IntentVersion(0, 0);

  public boolean isBefore(IntentVersion other) {
    return epoch < other.epoch || (epoch == other.epoch && revision < other.revision);
  }
}
