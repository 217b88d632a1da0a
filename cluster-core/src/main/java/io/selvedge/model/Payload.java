// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The content of a record. All implementations are immutable, and their collections are sorted. */
public sealed interface Payload
    permits Payload.FabricSettings,
        Payload.NodeGrant,
        Payload.Community,
        Payload.Endpoint,
        Payload.ObservedNatEndpoint,
        Payload.Revocation,
        Payload.TrustBundle,
        Payload.Roster,
        ServiceSpec,
        LocalServicePods,
        PeerLatencies,
        ActiveConnectors,
        NatMapping,
        ClusterSetMembership,
        ClusterSetAdmission,
        MemberClusterProfile,
        ExportedService,
        RemoteClusterRoutes,
        ExportedEdge,
        RemoteEdgeTunnels,
        PolicySnapshotIndex,
        PolicySnapshotBucket,
        NodePods,
        PodAddresses {
  RecordType type();

  /**
   * The fabric-wide settings, published by the authority. A fabric has exactly one such record.
   *
   * @param connectors the connectors, with the public addresses at which edges first contact them
   * @param mtu the MTU of pods and tunnels, in bytes
   */
  record FabricSettings(
      String cluster,
      SortedSet<Cidr> clusterCidrs,
      SortedSet<Cidr> serviceCidrs,
      Cidr fabricCidr,
      SortedMap<RecordSubjectId, List<IpAddress>> connectors,
      int mtu,
      CloudPodNetworkSettings cloud,
      ConnectorPorts ports,
      FabricDnsSettings dns,
      boolean requirePostQuantum)
      implements Payload {

    public FabricSettings {

      clusterCidrs = ImmutableCopies.sortedSet(clusterCidrs);
      serviceCidrs = ImmutableCopies.sortedSet(serviceCidrs);
      connectors = ImmutableCopies.sortedMap(connectors, List::copyOf);
    }

    /** Returns whether the fabric has more than one connector, so that failover is possible. */
    public boolean hasStandby() {
      return connectors.size() > 1;
    }

    /** Returns whether the fabric uses IPv6 for pod addresses or fabric addresses. */
    public boolean hasV6() {
      return fabricCidr.isV6() || clusterCidrs.stream().anyMatch(Cidr::isV6);
    }

    @Override
    public RecordType type() {
      return RecordType.FABRIC_SETTINGS;
    }
  }

  /**
   * Admits a node to the fabric and defines its roles, addresses and keys. The subject of the
   * record is the node.
   *
   * @param site the node's site; it comes only from the grant and is never inferred from the
   *     network
   * @param publicAddresses the underlay addresses that an operator annotated as publicly reachable
   * @param communities the names of the Communities that the node may be a member of
   * @param backbone nodes in other sites to which this node maintains a control-only tunnel, so
   *     that sites without a common Community still exchange records; their grants list this node
   *     too. Connectors and authority nodes list the authority nodes that are not connectors.
   * @param publicPort the UDP port on the public addresses that is forwarded to the node's port
   *     4500; 0 for the standard IKE ports
   */
  record NodeGrant(
      String name,
      SortedSet<NodeRole> roles,
      String site,
      String zone,
      String region,
      IpAddress fabricAddress,
      SortedSet<Cidr> podCidrs,
      List<IpAddress> publicAddresses,
      SortedSet<String> communities,
      SortedSet<RecordSubjectId> backbone,
      RecordPublicKey recordKey,
      IkeKey ikeKey,
      CloudToEdgeAccessSettings access,
      int publicPort)
      implements Payload {

    public NodeGrant {
      roles = ImmutableCopies.sortedSet(roles);
      podCidrs = ImmutableCopies.sortedSet(podCidrs);
      publicAddresses = List.copyOf(publicAddresses);
      communities = ImmutableCopies.sortedSet(communities);
      backbone = ImmutableCopies.sortedSet(backbone);
    }

    /** Returns a copy with another name and other pod CIDRs. */
    public NodeGrant with(String newName, SortedSet<Cidr> newPodCidrs) {
      return with(newName, roles, newPodCidrs);
    }

    private NodeGrant with(
        String newName, SortedSet<NodeRole> newRoles, SortedSet<Cidr> newPodCidrs) {
      return new NodeGrant(
          newName,
          newRoles,
          site,
          zone,
          region,
          fabricAddress,
          newPodCidrs,
          publicAddresses,
          communities,
          backbone,
          recordKey,
          ikeKey,
          access,
          publicPort);
    }

    public NodeGrant withRoles(List<NodeRole> newRoles) {
      return with(name, new TreeSet<>(newRoles), podCidrs);
    }

    public boolean isEdge() {
      return roles.contains(NodeRole.EDGE);
    }

    /**
     * Returns whether traffic between the two nodes is blocked, because one is an edge that denies
     * cloud access and the other is in the cloud.
     */
    public boolean isIsolatedFrom(NodeGrant other) {
      return isEdge() != other.isEdge() && (access.denied() || other.access.denied());
    }

    /** Returns whether the pods of this node and of another node of its cluster may connect. */
    public boolean mayReach(NodeGrant other) {
      if (name.equals(other.name)) {
        return true;
      }
      if (isEdge() && other.isEdge()) {
        return !Collections.disjoint(communities, other.communities);
      }
      return !isIsolatedFrom(other);
    }

    /** Returns whether the node can host the authority. Edges and cloud agents cannot. */
    public boolean hasAuthority() {
      return roles.contains(NodeRole.CLOUD) || (isConnector() && !roles.contains(NodeRole.AGENT));
    }

    /**
     * Returns whether the node is a connector or can host the authority. Such nodes send traffic
     * and records on behalf of many other nodes, so they have higher rate limits.
     */
    public boolean isConnectorOrAuthority() {
      return hasAuthority() || isConnector();
    }

    /**
     * Returns whether the node is an edge that relays traffic within its Communities when no
     * connector is available.
     */
    public boolean isRelay() {
      return isEdge() && roles.contains(NodeRole.RELAY);
    }

    public boolean isSpare() {
      return roles.contains(NodeRole.SPARE);
    }

    /**
     * Returns the address at which remote pods reach the node's host: the gateway of its first pod
     * CIDR. Returns null if the node has no pod CIDR.
     */
    public @Nullable IpAddress podGateway() {
      return podCidrs.isEmpty() ? null : podCidrs.first().gateway();
    }

    public boolean isConnector() {
      return roles.contains(NodeRole.CONNECTOR);
    }

    /**
     * Returns the addresses at which the node accepts IKE without hole punching: the annotated
     * addresses, and the observed address unless NAT or a forwarded port is involved.
     */
    public List<IpAddress> reachableAddresses(@Nullable ObservedNatEndpoint seen) {
      return reachablePort() == 0 && seen != null && !seen.behindNat()
          ? Stream.concat(publicAddresses.stream(), Stream.of(seen.address())).distinct().toList()
          : publicAddresses;
    }

    /** Returns the UDP port at the {@link #reachableAddresses}; 0 for the standard ports. */
    public int reachablePort() {
      return publicAddresses.isEmpty() ? 0 : publicPort;
    }

    @Override
    public RecordType type() {
      return RecordType.NODE_GRANT;
    }
  }

  /**
   * A group of nodes whose members may all communicate with each other. The UID of the record's
   * subject is the Community name.
   */
  record Community(String name, SortedSet<RecordSubjectId> members, boolean keepConnected)
      implements Payload {
    public Community(String name, SortedSet<RecordSubjectId> members) {
      this(name, members, false);
    }

    public Community {
      members = ImmutableCopies.sortedSet(members);
    }

    public static boolean anyLists(List<Community> communities, RecordSubjectId node) {
      return communities.stream().anyMatch(each -> each.members.contains(node));
    }

    @Override
    public RecordType type() {
      return RecordType.COMMUNITY;
    }
  }

  /**
   * A record in which a node publishes the addresses and port on which its IKE daemon listens.
   *
   * @param addresses the node's underlay addresses, at most {@value #MAX_ADDRESSES}
   * @param port the IKE port; 500 implies 4500 for NAT traversal (RFC 7296)
   * @param capability the {@link #CAPABILITY} of the node agent
   */
  record Endpoint(List<IpAddress> addresses, int port, int capability) implements Payload {
    public static final int MAX_ADDRESSES = 8;

    /**
     * The capability number of this build. Increase it when a node gains a behavior that other
     * nodes may use only if the node has it, and add a line here.
     *
     * <ol>
     *   <li>The initial formats and protocols.
     * </ol>
     */
    public static final int CAPABILITY = 1;

    public Endpoint {
      addresses = List.copyOf(addresses);
      if (addresses.size() > MAX_ADDRESSES) {
        throw new IllegalArgumentException(
            "an endpoint can have at most %d addresses, got %d"
                .formatted(MAX_ADDRESSES, addresses.size()));
      }
    }

    @Override
    public RecordType type() {
      return RecordType.ENDPOINT;
    }
  }

  /**
   * A record in which a connector publishes the source address and port that it observes for a
   * node, after any NAT.
   */
  record ObservedNatEndpoint(IpAddress address, int port, boolean behindNat) implements Payload {
    @Override
    public RecordType type() {
      return RecordType.OBSERVATION;
    }
  }

  /**
   * Permanently revokes a record key. A revocation never expires, and its writer cannot undo it.
   *
   * @param holder the node that was removed together with the key; null if no node was removed
   */
  record Revocation(RecordPublicKey revoked, String reason, @Nullable RevokedKeyOwner holder)
      implements Payload {

    /**
     * The node that owned a revoked key, and its fabric address, which no other node gets.
     *
     * @param ikeKey the key in the node's certificate, which is revoked too
     */
    public record RevokedKeyOwner(
        RecordSubjectId node, String name, IpAddress fabricAddress, IkeKey ikeKey) {}

    /**
     * The reason with which the root revokes a stolen authority key. As in OpenPGP's hard
     * revocation, nothing that the key has signed remains valid, not even its revocations.
     */
    public static final String KEY_COMPROMISE = "keyCompromise";

    public Revocation(RecordPublicKey revoked, String reason) {
      this(revoked, reason, null);
    }

    /**
     * Creates the revocation for a removed node, including the node's name and address. Removing a
     * node deletes its grant, so an authority that has lost its state can recover these values only
     * from the revocation.
     */
    public static Revocation ofNode(RecordPublicKey key, RevokedKeyOwner holder) {
      return new Revocation(key, "node %s was removed".formatted(holder.name()), holder);
    }

    @Override
    public RecordType type() {
      return RecordType.REVOCATION;
    }
  }

  /**
   * Lists the authorities that the fabric trusts, signed by the offline root key. Only one bundle
   * is in effect at a time. It contains at most {@value #MAX_AUTHORITIES} distinct authorities,
   * sorted by key.
   */
  record TrustBundle(List<RecordPublicKey> authorities) implements Payload {
    public static final int MAX_AUTHORITIES = 64;

    public TrustBundle {
      authorities = authorities.stream().sorted().toList();
      if (authorities.size() > MAX_AUTHORITIES) {
        throw new IllegalArgumentException(
            "a trust bundle can list at most %d authorities, got %d"
                .formatted(MAX_AUTHORITIES, authorities.size()));
      }
      if (authorities.stream().distinct().count() < authorities.size()) {
        throw new IllegalArgumentException("a trust bundle must not list the same authority twice");
      }
    }

    @Override
    public RecordType type() {
      return RecordType.TRUST_BUNDLE;
    }
  }

  /**
   * One slice of a roster, which is an authority's signed list of its live records in a scope. If
   * no slice lists a record that the authority published in this or an earlier publication, nodes
   * delete that record.
   *
   * @param live the hashes of (type, subject) of the live records, {@value #HASH_SIZE} bytes each
   *     and at most {@value #MAX_LIVE} per slice
   */
  record Roster(long publication, int slice, int slices, SortedSet<Bytes> live) implements Payload {
    public static final int HASH_SIZE = 16;
    public static final int MAX_LIVE = 500;

    public Roster {
      live = ImmutableCopies.sortedSet(live);
      if (publication < 1) {
        throw new IllegalArgumentException("the publication number must be at least 1");
      }
      if (slice < 0 || slice >= slices) {
        throw new IllegalArgumentException(
            "slice index %d is out of range for %d slices".formatted(slice, slices));
      }
      if (live.size() > MAX_LIVE) {
        throw new IllegalArgumentException(
            "a roster slice can list at most %d records, got %d".formatted(MAX_LIVE, live.size()));
      }
      if (live.stream().anyMatch(hash -> hash.size() != HASH_SIZE)) {
        throw new IllegalArgumentException("each roster hash must have " + HASH_SIZE + " bytes");
      }
    }

    @Override
    public RecordType type() {
      return RecordType.ROSTER;
    }
  }
}
