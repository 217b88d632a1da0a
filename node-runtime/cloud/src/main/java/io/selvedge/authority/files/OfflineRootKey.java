// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority.files;

import io.selvedge.model.Payload.TrustBundle;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.record.Signer;
import java.util.List;

/**
 * The offline root key, which signs the trust bundle that lists the fabric's authorities. No
 * running node has this key.
 *
 * @param signer signs with the root's private key
 */
public record OfflineRootKey(Signer signer, String cluster) {
  /**
   * Signs a trust bundle with the given sequence number. The first bundle of a fabric has number 1,
   * and a higher number supersedes a lower one.
   */
  public SignedRecord trust(long number, List<RecordPublicKey> authorities) {
    return signer.sign(
        new RecordSubjectId(cluster, "trust"),
        new ReplicationScope.Fabric(),
        new RecordVersion(1, number),
        new TrustBundle(authorities));
  }
}
