// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.record;

import io.selvedge.model.Bytes;
import io.selvedge.model.RecordPublicKey;

/**
 * Verifies signatures made with a record key. The simulator uses a cheaper implementation than
 * production.
 */
@FunctionalInterface
public interface SignatureVerifier {
  boolean verify(RecordPublicKey key, Bytes bytes, Bytes signature);

  /**
   * Returns whether the record's signature and any trust bundle in it are valid. Does not check
   * whether the writer is authorized.
   */
  default boolean verify(SignedRecord record) {
    return verify(record.writer(), record.body(), record.signature())
        && MemberClusterTrustBundleReader.isValidOrAbsent(record, this);
  }
}
