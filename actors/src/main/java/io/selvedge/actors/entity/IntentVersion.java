// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.entity;

/**
 * The version of the intent that a command is based on. Entities ignore a command whose version is
 * older than a version that they have already accepted.
 *
 * @param epoch the authority's epoch, which is also the epoch of the resulting records
 * @param revision the revision number of the intent
 */
public record IntentVersion(long epoch, long revision) {
    public static final IntentVersion NONE = new IntentVersion(0, 0);

    public boolean isBefore(IntentVersion other) {
        return epoch < other.epoch || (epoch == other.epoch && revision < other.revision);
    }
}
