// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.world;

import io.selvedge.model.Payload.TrustBundle;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.record.Signer;
import java.util.List;

/**
 * The offline root key of a simulated fabric, its only authority, and the trust bundle that links
 * them.
 */
record SimTrustRoot(RecordPublicKey root, Signer authority, SignedRecord bundle) {
  private static final int ROOT_KEY_NUMBER = 10_000;
  private static final int AUTHORITY_KEY_NUMBER = 10_001;

  static SimTrustRoot create(FakeSigner signatures, int cluster) {
    var root = signatures.signer(ROOT_KEY_NUMBER + 2 * cluster);
    var authority = signatures.signer(AUTHORITY_KEY_NUMBER + 2 * cluster);
    var payload = new TrustBundle(List.of(authority.key()));
    var subject = new RecordSubjectId(SimCluster.name(cluster), "trust");
    var bundle =
        root.sign(subject, new ReplicationScope.Fabric(), new RecordVersion(1, 1), payload);
    signatures.register(bundle);
    return new SimTrustRoot(root.key(), authority, bundle);
  }
}
