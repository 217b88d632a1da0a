// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.authority;

import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.Payload.Revocation;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSlotKey;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.trust.TrustedFabricView;
import java.util.Collection;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * A comparable summary of the view that a node derives from a set of records. The summary omits
 * generated values: it identifies nodes by name instead of uid and contains no fabric addresses.
 */
record ViewSummary(
    String settings,
    SortedMap<String, String> grants,
    SortedMap<String, String> communities,
    TreeSet<RecordPublicKey> revoked) {
  static ViewSummary of(Collection<DecodedRecord> all, RecordPublicKey authority) {
    var latest = new TreeMap<RecordSlotKey, DecodedRecord>();
    var revoked = new TreeSet<RecordPublicKey>();
    for (var decoded : all) {
      latest.merge(decoded.header().slot(), decoded, ViewSummary::newer);
      if (decoded.payload() instanceof Revocation(var key, _, _)) {
        revoked.add(key);
      }
    }
    var view = TrustedFabricView.of(latest.values(), authority);
    var names = new TreeMap<RecordSubjectId, String>();
    view.grants().forEach((subject, grant) -> names.put(subject, grant.payload().name()));
    var grants = new TreeMap<String, String>();
    view.grants()
        .values()
        .forEach(grant -> grants.put(grant.payload().name(), describe(grant.payload(), names)));
    var communities = new TreeMap<String, String>();
    view.communities()
        .forEach((name, community) ->
            communities.put(name, nodeNames(community.payload().members(), names).toString()));
    var settings = view.settings();
    return new ViewSummary(
        settings == null
            ? "none"
            : "%s %s %s %s %d"
                .formatted(
                    settings.payload().cluster(),
                    settings.payload().clusterCidrs(),
                    settings.payload().serviceCidrs(),
                    nodeNames(settings.payload().connectors().keySet(), names),
                    settings.payload().mtu()),
        grants,
        communities,
        revoked);
  }

  private static DecodedRecord newer(DecodedRecord one, DecodedRecord other) {
    return one.header().version().compareTo(other.header().version()) > 0 ? one : other;
  }

  private static String describe(NodeGrant grant, SortedMap<RecordSubjectId, String> names) {
    return "%s %s %s %s %s %s %s"
        .formatted(
            grant.roles(),
            grant.site(),
            grant.podCidrs(),
            grant.publicAddresses(),
            grant.communities(),
            nodeNames(grant.backbone(), names),
            grant.recordKey());
  }

  /**
   * Returns the node names of the subjects. A subject without a grant has no known name and appears
   * as {@code ?}.
   */
  private static TreeSet<String> nodeNames(
      Collection<RecordSubjectId> subjects, SortedMap<RecordSubjectId, String> names) {
    var nodeNames = new TreeSet<String>();
    subjects.forEach(subject -> nodeNames.add(names.getOrDefault(subject, "?")));
    return nodeNames;
  }
}
