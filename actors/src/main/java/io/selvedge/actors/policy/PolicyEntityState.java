// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.policy;

import io.selvedge.actors.publication.PublishedRecordVersions;
import io.selvedge.model.Bytes;
import org.pcollections.PSortedMap;
import org.pcollections.TreePMap;

/**
 * The immutable state of a {@link PolicyEntity}. The component names are stored in snapshots.
 *
 * @param revision the number of changes to the published records
 * @param digests the digest of each record by its key, which is empty for a recovered record; or
 *     the digest of each audited policy by its title
 * @param staged the records that wait for a commit, by the hexadecimal form of their digests
 */
public record PolicyEntityState(
    long revision,
    PublishedRecordVersions published,
    PSortedMap<String, Bytes> digests,
    PSortedMap<String, UnsignedRecord> staged) {
  static final PolicyEntityState EMPTY =
      new PolicyEntityState(0, PublishedRecordVersions.EMPTY, TreePMap.empty(), TreePMap.empty());

  /** Returns the next revision, which has no staged records. */
  PolicyEntityState next(
      PublishedRecordVersions nextPublished, PSortedMap<String, Bytes> nextDigests) {
    return new PolicyEntityState(revision + 1, nextPublished, nextDigests, TreePMap.empty());
  }
}
