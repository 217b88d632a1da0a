// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dryrun;

import io.selvedge.actors.allocation.NodeKeys;
import io.selvedge.model.ImmutableCopies;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.Payload.TrustBundle;
import io.selvedge.model.RecordHeader;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordType;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.record.SignedRecordFilters;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * The state of a fabric before a change, used as the starting point of a dry run.
 *
 * @param root the public key of the root, which anchors trust in all records
 * @param authority the public key of the authority
 * @param records verified records, preferably from a cloud node; if some are missing, the dry run
 *     allocates their values again
 * @param keys the registered keys, by node name
 */
public record FabricSnapshot(
    String cluster,
    RecordPublicKey root,
    RecordPublicKey authority,
    List<SignedRecord> records,
    SortedMap<String, NodeKeys> keys) {
  public FabricSnapshot {
    records = SignedRecordFilters.newest(records);
    keys = ImmutableCopies.sortedMap(keys);
  }

  /** Returns whether the authority has already published the fabric settings. */
  boolean isInitialized() {
    return records.stream()
        .filter(this::isOfAuthority)
        .anyMatch(record -> record.type().equals(RecordType.FABRIC_SETTINGS));
  }

  /**
   * Returns the names of the nodes that have a grant among the records, even if it is no longer
   * valid.
   */
  SortedSet<String> grantedNodes() {
    var names = new TreeSet<String>();
    SignedRecordFilters.payloads(records, NodeGrant.class)
        .forEach(grant -> names.add(grant.name()));
    return names;
  }

  /**
   * Returns the records that the authority did not write: those of the root, and those that nodes
   * publish about themselves.
   */
  List<DecodedRecord> nonAuthorityRecords() {
    var decoded = new ArrayList<DecodedRecord>();
    records.stream()
        .filter(record -> !isOfAuthority(record))
        .forEach(record -> record.decode().ifPresent(decoded::add));
    if (decoded.stream().noneMatch(one -> one.payload() instanceof TrustBundle)) {
      decoded.add(trust());
    }
    return decoded;
  }

  private DecodedRecord trust() {
    var trusted = authority;
    return new DecodedRecord(
        new RecordHeader(
            RecordType.TRUST_BUNDLE,
            new RecordSubjectId(cluster, "trust"),
            root,
            new ReplicationScope.Fabric(),
            new RecordVersion(1, 1)),
        new TrustBundle(List.of(trusted)));
  }

  private boolean isOfAuthority(SignedRecord record) {
    return record.writer().equals(authority);
  }
}
