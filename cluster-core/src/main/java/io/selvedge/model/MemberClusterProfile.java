// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.Comparator;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.regex.Pattern;

/**
 * Describes a cluster to the other clusters of its cluster set. The cluster's own authority
 * publishes it in the {@link ReplicationScope.OfMemberCluster} scope. Receivers use only the parts
 * that the cluster's {@link ClusterSetAdmission} permits.
 *
 * @param trust the cluster's encoded trust bundle and the revocations of its authority keys, with
 *     their original signatures. They prove that the writer is an authority of the cluster.
 * @param connectors the connectors, sorted by name; a key that is not listed has no rights
 * @param members the pod CIDRs of each member of a shared Community, by member name
 * @param left whether the cluster has ended its membership
 */
public record MemberClusterProfile(
    String zone,
    String region,
    List<Bytes> trust,
    List<Connector> connectors,
    SortedMap<String, SortedSet<Cidr>> members,
    boolean left)
    implements Payload {

  public static final int MAX_CONNECTORS = 8;

  /** The limit on embedded records, each of which costs a signature verification. */
  public static final int MAX_TRUST_RECORDS = 32;

  /** The limit on the prefixes of all cloud pods, because nodes pair the prefixes of clusters. */
  public static final int MAX_CLOUD_PREFIXES = 256;

  public static final int MAX_EDGE_PREFIXES = 16;

  /**
   * A connector, which terminates the tunnels to other clusters and publishes exported Services.
   *
   * @param offset the offset of the connector's control address in the cluster's control CIDR, from
   *     1 to 65534
   * @param publicPort the UDP port that is forwarded to port 4500 of the connector; 0 for the
   *     standard IKE ports
   */
  public record Connector(
      String name,
      RecordPublicKey recordKey,
      IkeKey ikeKey,
      int offset,
      List<IpAddress> publicAddresses,
      int publicPort) {
    private static final int MAX_IKE_KEY_BYTES = 1_024;
    private static final Pattern NODE_NAME = Pattern.compile("[a-z0-9][-.a-z0-9]{0,252}");

    public Connector {
      if (!NODE_NAME.matcher(name).matches()) {
        throw new IllegalArgumentException("a connector must have a valid node name");
      }
      if (offset < 1 || offset >= 0xffff) {
        throw new IllegalArgumentException("the offset must be between 1 and 65534, got " + offset);
      }
      if (publicAddresses.size() > Payload.Endpoint.MAX_ADDRESSES) {
        throw new IllegalArgumentException(
            "a connector can have at most %d public addresses"
                .formatted(Payload.Endpoint.MAX_ADDRESSES));
      }
      if (ikeKey.spki().size() > MAX_IKE_KEY_BYTES) {
        throw new IllegalArgumentException(
            "an IKE key can have at most %d bytes".formatted(MAX_IKE_KEY_BYTES));
      }
      publicAddresses = List.copyOf(publicAddresses);
    }
  }

  public MemberClusterProfile {
    if (trust.size() > MAX_TRUST_RECORDS || connectors.size() > MAX_CONNECTORS) {
      throw new IllegalArgumentException(
          "a cluster profile can have at most %d trust records and %d connectors"
              .formatted(MAX_TRUST_RECORDS, MAX_CONNECTORS));
    }
    if (connectors.stream().map(Connector::name).distinct().count() < connectors.size()
        || connectors.stream().map(Connector::offset).distinct().count() < connectors.size()) {
      throw new IllegalArgumentException("connectors must have distinct names and offsets");
    }
    trust = List.copyOf(trust);
    connectors = connectors.stream().sorted(Comparator.comparing(Connector::name)).toList();
    members = ImmutableCopies.sortedMap(members, ImmutableCopies::sortedSet);
  }

  /** Returns the number of a member's prefixes that nodes use. The others remain blocked. */
  public static int maxPrefixes(String member) {
    return member.equals(ClusterSetAdmission.CLOUD_MEMBER) ? MAX_CLOUD_PREFIXES : MAX_EDGE_PREFIXES;
  }

  /** Returns the subject under which a cluster publishes its profile. */
  public static RecordSubjectId subject(String cluster) {
    return new RecordSubjectId(cluster, "profile");
  }

  @Override
  public RecordType type() {
    return RecordType.CLUSTER_PROFILE;
  }
}
