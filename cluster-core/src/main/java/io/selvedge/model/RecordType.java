// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

/**
 * The type of a record, identified by its number on the wire. Numbers are never reused. Records of
 * an unknown type are stored and forwarded unchanged.
 */
public record RecordType(int number) implements Comparable<RecordType> {
  public static final RecordType FABRIC_SETTINGS = new RecordType(1);
  public static final RecordType NODE_GRANT = new RecordType(2);
  public static final RecordType COMMUNITY = new RecordType(3);
  public static final RecordType ENDPOINT = new RecordType(4);
  public static final RecordType OBSERVATION = new RecordType(5);
  public static final RecordType REVOCATION = new RecordType(6);
  public static final RecordType TRUST_BUNDLE = new RecordType(7);
  public static final RecordType ROSTER = new RecordType(8);
  public static final RecordType SERVICE_SPEC = new RecordType(9);
  public static final RecordType LOCAL_PODS = new RecordType(10);
  public static final RecordType PEER_LATENCIES = new RecordType(11);
  public static final RecordType ACTIVE_CONNECTORS = new RecordType(12);
  public static final RecordType NAT_MAPPING = new RecordType(13);
  public static final RecordType CLUSTER_MEMBERSHIP = new RecordType(14);
  public static final RecordType CLUSTER_ADMISSION = new RecordType(15);
  public static final RecordType CLUSTER_PROFILE = new RecordType(16);
  public static final RecordType EXPORTED_SERVICE = new RecordType(17);
  public static final RecordType CLUSTER_ROUTES = new RecordType(18);
  public static final RecordType POLICY_INDEX = new RecordType(19);
  public static final RecordType POLICY_BUCKET = new RecordType(20);
  public static final RecordType NODE_PODS = new RecordType(21);
  public static final RecordType POD_ADDRESSES = new RecordType(22);
  public static final RecordType REMOTE_EDGE_TUNNELS = new RecordType(23);
  public static final RecordType EXPORTED_EDGE = new RecordType(24);

  /** The highest {@link #priority} of an urgent record. */
  public static final int URGENT = 3;

  /** Returns false for Services and policies, which change too often to be part of the view. */
  public boolean isInView() {
    return !isPolicy() && !equals(SERVICE_SPEC);
  }

  /**
   * Returns the priority of the type's records in gossip; lower values are sent first. Up to {@link
   * #URGENT}, the records decide who may communicate.
   */
  public int priority() {
    return switch (number) {
      case 6 -> 0; // Revocation
      case 1, 7, 14 -> 1; // FabricSettings, TrustBundle, ClusterSetMembership
      case 2, 3, 8, 15, 16 -> 2; // NodeGrant, Community, Roster, and those of other clusters
      case 19, 20, 21 -> URGENT; // PolicySnapshotIndex, PolicySnapshotBucket, NodePods
      case 12, 13, 18, 22 -> 4; // ActiveConnectors, NatMapping, RemoteClusterRoutes, PodAddresses
      case 4, 5, 10, 11, 23 -> 5; // the addresses and measurements of nodes
      default -> 6;
    };
  }

  public boolean isUrgent() {
    return priority() <= URGENT;
  }

  /** Returns whether the type serves network policies. */
  public boolean isPolicy() {
    return number >= POLICY_INDEX.number && number <= POD_ADDRESSES.number;
  }

  @Override
  public int compareTo(RecordType other) {
    return Integer.compare(number, other.number);
  }

  @Override
  public String toString() {
    return switch (number) {
      case 1 -> "FabricSettings";
      case 2 -> "NodeGrant";
      case 3 -> "Community";
      case 4 -> "Endpoint";
      case 5 -> "Observation";
      case 6 -> "Revocation";
      case 7 -> "TrustBundle";
      case 8 -> "Roster";
      case 9 -> "ServiceSpec";
      case 10 -> "LocalServicePods";
      case 11 -> "PeerLatencies";
      case 12 -> "ActiveConnectors";
      case 13 -> "NatMapping";
      case 14 -> "ClusterSetMembership";
      case 15 -> "ClusterSetAdmission";
      case 16 -> "MemberClusterProfile";
      case 17 -> "ExportedService";
      case 18 -> "RemoteClusterRoutes";
      case 19 -> "PolicySnapshotIndex";
      case 20 -> "PolicySnapshotBucket";
      case 21 -> "NodePods";
      case 22 -> "PodAddresses";
      case 23 -> "RemoteEdgeTunnels";
      case 24 -> "ExportedEdge";
      default -> "type-" + number;
    };
  }
}
