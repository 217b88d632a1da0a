// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority.clusterset;

import io.selvedge.model.Cidr;
import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.ClusterSetIntent;
import io.selvedge.model.IpAddress;
import io.selvedge.model.MemberClusterProfile;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordType;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.record.SignedRecordFilters;
import io.selvedge.replication.record.Signer;
import io.selvedge.replication.trust.TrustedFabricView;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Builds the {@link MemberClusterProfile} of this cluster from the view of one of its cloud nodes.
 */
public final class LocalClusterProfileBuilder {
  private static final int MAX_OFFSET = 0xfffe;

  private LocalClusterProfileBuilder() {}

  /** Returns the keys that signed the records that a profile embeds. */
  public static SortedSet<RecordPublicKey> trustWriters(TrustedFabricView view) {
    return view.stored(new ReplicationScope.Fabric()).stream()
        .filter(record -> isEmbedded(view, record))
        .map(DecodedRecord::writer)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /**
   * Selects the records that a profile embeds: the trust bundle, followed by the revocations of
   * authority keys.
   *
   * @param signed stored records, including those of the {@link #trustWriters}
   */
  public static List<SignedRecord> trustRecords(
      TrustedFabricView view, Collection<SignedRecord> signed) {
    return SignedRecordFilters.newest(
            signed.stream()
                .filter(record -> record.scope() instanceof ReplicationScope.Fabric)
                .toList())
        .stream()
        .filter(record -> record.decode().filter(decoded -> isEmbedded(view, decoded)).isPresent())
        .sorted(Comparator.comparing(record -> !record.type().equals(RecordType.TRUST_BUNDLE)))
        .limit(MemberClusterProfile.MAX_TRUST_RECORDS)
        .toList();
  }

  private static boolean isEmbedded(TrustedFabricView view, DecodedRecord record) {
    var writer = record.writer();
    return switch (record.payload()) {
      case Payload.TrustBundle _ -> writer.equals(root(view));
      case Payload.Revocation revocation ->
          view.isAuthority(revocation.revoked()) && view.trust().mayRevoke(writer);
      default -> false;
    };
  }

  /** Returns the root key of this cluster. */
  public static RecordPublicKey root(TrustedFabricView view) {
    return view.trust().activeAuthorities().getFirst();
  }

  /**
   * Builds the profile. A member that is not an edge with a grant has no pod CIDRs.
   *
   * @param trust the result of {@link #trustRecords}
   * @param members the names of this cluster's members of shared Communities
   */
  public static MemberClusterProfile build(
      TrustedFabricView view,
      List<SignedRecord> trust,
      ClusterSetIntent intent,
      Set<String> members,
      boolean left) {
    var pods = new TreeMap<String, SortedSet<Cidr>>();
    members.forEach(member -> pods.put(member, new TreeSet<>()));
    var settings = view.fabricSettings();
    var cloud = new ArrayList<Cidr>(settings == null ? List.of() : settings.cloud().pods());
    for (var trusted : view.grants().values()) {
      var grant = trusted.payload();
      if (!grant.isEdge()) {
        cloud.addAll(grant.podCidrs());
      } else if (!intent.deletedNodes().contains(grant.name())) {
        pods.replace(grant.name(), grant.podCidrs());
      }
    }
    pods.replace(ClusterSetAdmission.CLOUD_MEMBER, Cidr.merged(cloud));
    // Other clusters reject a profile that claims a prefix outside the admission.
    var own = view.clusterSet().own();
    if (own != null) {
      pods.replaceAll((_, cidrs) ->
          own.admission()
              .translation()
              .toExposed(Cidr.intersection(cidrs, Cidr.merged(own.admission().podCidrs()))));
    }
    return new MemberClusterProfile(
        intent.zone(),
        intent.region(),
        trust.stream().map(SignedRecord::bytes).toList(),
        settings == null ? List.of() : connectors(view, settings),
        pods,
        left);
  }

  /**
   * Signs the profile for a join request. Its version supersedes the profile of an earlier
   * membership, and is below every later version: the entity uses only even sequence numbers, and
   * this profile gets the odd number in between.
   *
   * @param signed stored records, including those of the {@link #trustWriters}
   */
  public static SignedRecord signForJoin(
      Signer authority,
      String cluster,
      TrustedFabricView view,
      Collection<SignedRecord> signed,
      ClusterSetIntent intent) {
    var scope = new ReplicationScope.OfMemberCluster(cluster);
    var previous =
        view.stored(scope).stream()
            .filter(record ->
                record.writer().equals(authority.key())
                    && record.payload() instanceof MemberClusterProfile)
            .max(Comparator.comparing(record -> record.header().version()))
            .orElse(null);
    var last = previous == null ? new RecordVersion(0, 0) : previous.header().version();
    // The entity publishes only changes, so it would not restore members that were omitted
    // here.
    var members =
        previous != null && previous.payload() instanceof MemberClusterProfile profile
            ? profile.members().keySet()
            : Set.<String>of();
    return authority.sign(
        MemberClusterProfile.subject(cluster),
        scope,
        new RecordVersion(last.epoch(), last.sequence() | 1),
        build(view, trustRecords(view, signed), intent, members, false));
  }

  /** Returns the connectors that have a trusted grant, the oldest first if there are too many. */
  private static List<MemberClusterProfile.Connector> connectors(
      TrustedFabricView view, Payload.FabricSettings settings) {
    var byAddress = new TreeMap<IpAddress, Map.Entry<Payload.NodeGrant, List<IpAddress>>>();
    settings
        .connectors()
        .forEach((node, addresses) -> {
          var grant = view.nodeGrant(node);
          if (grant != null && grant.isConnector()) {
            byAddress.put(grant.fabricAddress(), Map.entry(grant, addresses));
          }
        });
    var offsets = new HashSet<Integer>();
    var connectors = new ArrayList<MemberClusterProfile.Connector>();
    for (var each :
        byAddress.values().stream().limit(MemberClusterProfile.MAX_CONNECTORS).toList()) {
      var grant = each.getKey();
      // The offset follows from the fabric address, so it does not depend on other
      // connectors.
      int offset =
          Math.clamp(grant.fabricAddress().toBigInteger().intValue() & 0xffff, 1, MAX_OFFSET);
      while (!offsets.add(offset)) {
        offset = offset % MAX_OFFSET + 1;
      }
      connectors.add(
          new MemberClusterProfile.Connector(
              grant.name(),
              grant.recordKey(),
              grant.ikeKey(),
              offset,
              each.getValue().stream().limit(Payload.Endpoint.MAX_ADDRESSES).toList(),
              grant.publicPort() == 0 ? settings.ports().udp() : grant.publicPort()));
    }
    return connectors;
  }
}
