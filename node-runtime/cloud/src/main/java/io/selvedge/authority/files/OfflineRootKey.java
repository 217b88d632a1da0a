// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority.files;

import io.selvedge.model.Bytes;
import io.selvedge.model.Payload.Revocation;
import io.selvedge.model.Payload.TrustBundle;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.pki.RecordKeyPair;
import io.selvedge.replication.record.Sha256;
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

  /**
   * Derives the authority key that a trust bundle adds. An interrupted replacement can thus be
   * resumed, although the workstation stores nothing.
   *
   * @param installation distinguishes the fabrics that have the same root key
   */
  public RecordKeyPair authorityKey(String installation, long bundle) {
    var label = "selvedge: authority key %s %s".formatted(bundle, installation);
    return RecordKeyPair.fromSeed(Sha256.of(signer.sign(Bytes.utf8(label))));
  }

  /** Revokes an authority key and all its revocations. Supersedes an ordinary retirement. */
  public SignedRecord revokeCompromised(RecordPublicKey authority) {
    return signer.sign(
        new RecordSubjectId(cluster, "key:" + authority.hex()),
        new ReplicationScope.Fabric(),
        new RecordVersion(1, 2),
        new Revocation(authority, Revocation.KEY_COMPROMISE));
  }
}
