// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.backup;

import io.selvedge.model.ImmutableCopies;
import io.selvedge.model.RecordPublicKey;
import java.time.Instant;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/**
 * The first line of a journal backup, which identifies the fabric and the authority that the backup
 * belongs to.
 *
 * @param fabric the name of the fabric, which is not necessarily unique
 * @param root the public key of the offline root, which identifies the fabric uniquely
 * @param authority the public key that verifies the records in the journal
 * @param key the authority's encrypted private key and other secrets, or null if the backup does
 *     not include them
 * @param clusterSet the text of the files about joined clusters, by file name
 */
public record BackupHeader(
    String fabric,
    RecordPublicKey root,
    RecordPublicKey authority,
    Instant takenAt,
    @Nullable PassphraseEncryptedSecret key,
    SortedMap<String, String> clusterSet) {

  public BackupHeader {
    clusterSet = ImmutableCopies.sortedMap(clusterSet);
  }
}
