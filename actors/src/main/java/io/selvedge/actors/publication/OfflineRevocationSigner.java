// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.publication;

import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.Payload.Revocation;
import io.selvedge.model.RecordHeader;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordType;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.record.Signer;

/**
 * Signs a revocation without the journal. Nodes apply it like any other revocation. Its version is
 * lower than any that an entity uses, so the Node entity's revocation later replaces it.
 */
public final class OfflineRevocationSigner {
  private static final RecordVersion VERSION = new RecordVersion(0, 0);

  private OfflineRevocationSigner() {}

  /** Revokes the key in a node's grant. Every cloud node produces the same bytes. */
  public static SignedRecord sign(Signer authority, RecordSubjectId node, NodeGrant grant) {
    var owner =
        new Revocation.RevokedKeyOwner(node, grant.name(), grant.fabricAddress(), grant.ikeKey());
    var key =
        new RecordSubjectId(
            node.cluster(), RecordBatchBuilder.KEY_PREFIX + grant.recordKey().hex());
    return authority.sign(
        new RecordHeader(
            RecordType.REVOCATION, key, authority.key(), new ReplicationScope.Fabric(), VERSION, 0),
        Revocation.ofNode(grant.recordKey(), owner));
  }

  /** Returns whether a record is a provisional revocation. */
  public static boolean matches(RecordHeader header) {
    return header.type().equals(RecordType.REVOCATION) && header.version().equals(VERSION);
  }
}
