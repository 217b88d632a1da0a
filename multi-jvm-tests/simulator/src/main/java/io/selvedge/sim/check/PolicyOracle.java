// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.check;

import io.selvedge.model.Bytes;
import io.selvedge.model.Cidr;
import io.selvedge.model.Payload.Community;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.Payload.Revocation;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.plan.PacketFilterResource.AllowedCidrPair;
import io.selvedge.replication.index.IndexedRecordSet;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.record.SignedRecord;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * Computes which traffic a node's records authorize, as an independent reference for the
 * simulator's checks. It reads only the authority's records and ignores revoked nodes. It shares no
 * logic with the production code, and may allow more than that code but never less.
 */
final class PolicyOracle {
  private final RecordPublicKey authority;
  private final Map<Bytes, Optional<DecodedRecord>> decodeCache = new HashMap<>();

  PolicyOracle(RecordPublicKey authority) {
    this.authority = authority;
  }

  /**
   * The traffic and keys that a node's stored records authorize.
   *
   * @param pairs the pairs of pod CIDRs between which the node may forward packets
   * @param revoked the revoked keys
   * @param grants the grants that have not been revoked, by node
   */
  record Policy(
      Set<AllowedCidrPair> pairs,
      Set<RecordPublicKey> revoked,
      Map<RecordSubjectId, NodeGrant> grants) {}

  Policy read(RecordSubjectId self, IndexedRecordSet stored) {
    var authorityRecords = authorityRecords(stored);
    var revoked = new HashSet<RecordPublicKey>();
    var grants = new TreeMap<RecordSubjectId, NodeGrant>();
    var members = new TreeMap<String, Community>();
    for (var decoded : authorityRecords) {
      if (decoded.payload() instanceof Revocation(var key, _, _)) {
        revoked.add(key);
      }
    }
    for (var decoded : authorityRecords) {
      switch (decoded.payload()) {
        case NodeGrant grant when !revoked.contains(grant.recordKey()) ->
            grants.put(decoded.header().subject(), grant);
        case Community community -> members.put(community.name(), community);
        default -> {}
      }
    }
    var pairs = new HashSet<AllowedCidrPair>();
    var own = grants.get(self);
    if (own != null) {
      grants.forEach((a, from) ->
          grants.forEach((b, to) -> {
            boolean involvesSelf =
                a.equals(self)
                    || b.equals(self)
                    || own.isConnector()
                    || (own.isRelay() && from.isEdge() && to.isEdge());
            if (involvesSelf && mayCommunicate(a, from, b, to, members)) {
              addPairs(pairs, from, to);
            }
          }));
    }
    return new Policy(pairs, revoked, grants);
  }

  /**
   * Returns the stored records that the authority has signed. If several conflicting records have
   * the same record identifier (slot), all of them are omitted.
   */
  private List<DecodedRecord> authorityRecords(IndexedRecordSet stored) {
    var bySlot = new HashMap<Object, List<SignedRecord>>();
    for (var record : stored.records()) {
      if (record.header().writer().equals(authority)) {
        bySlot.computeIfAbsent(record.slot(), _ -> new ArrayList<>()).add(record);
      }
    }
    var authorityRecords = new ArrayList<DecodedRecord>();
    for (var records : bySlot.values()) {
      if (records.size() == 1) {
        var record = records.getFirst();
        decodeCache
            .computeIfAbsent(record.hash(), _ -> record.decode())
            .ifPresent(authorityRecords::add);
      }
    }
    return authorityRecords;
  }

  private static boolean mayCommunicate(
      RecordSubjectId a,
      NodeGrant from,
      RecordSubjectId b,
      NodeGrant to,
      Map<String, Community> members) {
    if (a.equals(b) || !from.isEdge() || !to.isEdge()) {
      return true;
    }
    for (var community : from.communities()) {
      var listed = members.get(community);
      if (to.communities().contains(community)
          && listed != null
          && listed.members().contains(a)
          && listed.members().contains(b)) {
        return true;
      }
    }
    return false;
  }

  private static void addPairs(Set<AllowedCidrPair> pairs, NodeGrant from, NodeGrant to) {
    for (Cidr source : from.podCidrs()) {
      for (Cidr destination : to.podCidrs()) {
        pairs.add(new AllowedCidrPair(source, destination));
      }
    }
  }
}
