// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.trust;

import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.RecordType;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.record.SignedRecord;
import java.util.Collection;

/**
 * Decides which records in a scope are garbage and must be deleted. A record is garbage if an
 * authority revoked its writer, if its writer's roster (list of live records) omits it, or if it
 * belongs to a node whose last grant was deleted. The decision depends only on this scope and the
 * {@code fabric} scope, so all replicas reach the same result.
 *
 * <p>Trust bundles, rosters and revocations are never garbage, because the decision depends on
 * them. Conflicting records with the same version are deleted when their writer is revoked;
 * otherwise only the nodes that received both records in time would have them.
 */
public final class RecordGcRules {
  private final TrustedAuthorities trust;
  private final LiveRecordListsByWriter rosters;
  private final boolean nodeRemoved;

  private RecordGcRules(
      TrustedAuthorities trust, LiveRecordListsByWriter rosters, boolean nodeRemoved) {
    this.trust = trust;
    this.rosters = rosters;
    this.nodeRemoved = nodeRemoved;
  }

  static RecordGcRules forScope(
      ReplicationScope scope, Collection<DecodedRecord> records, TrustedAuthorities trust) {
    var rosters = LiveRecordListsByWriter.of(records);
    boolean nodeRemoved =
        scope instanceof ReplicationScope.OfNode(var node)
            && rosters.lookUp(RecordType.NODE_GRANT, node, trust::isActiveAuthority)
                == LiveRecordListsByWriter.LookupResult.NO
            && records.stream().noneMatch(each -> isLiveGrant(each, rosters, trust));
    return new RecordGcRules(trust, rosters, nodeRemoved);
  }

  private static boolean isLiveGrant(
      DecodedRecord record, LiveRecordListsByWriter rosters, TrustedAuthorities trust) {
    return record.payload() instanceof NodeGrant
        && record.header().scope().equals(new ReplicationScope.OfNode(record.subject()))
        && trust.isActiveAuthority(record.writer())
        && !rosters.isDeleted(record.header());
  }

  /** Returns whether records of this type are never garbage-collected. */
  public static boolean isPermanent(RecordType type) {
    return type.equals(RecordType.REVOCATION)
        || type.equals(RecordType.ROSTER)
        || type.equals(RecordType.TRUST_BUNDLE);
  }

  /** Returns whether the scope belongs to a node that has been removed from the fabric. */
  public boolean nodeRemoved() {
    return nodeRemoved;
  }

  /** Returns whether a record in this scope is garbage. */
  public boolean isGarbage(SignedRecord record) {
    var header = record.header();
    if (isPermanent(header.type())) {
      return false;
    }
    // A removed node may be granted again.
    return trust.isRevoked(header.writer())
        || rosters.isDeleted(header)
        || (nodeRemoved && !header.type().equals(RecordType.NODE_GRANT));
  }
}
