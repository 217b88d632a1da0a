// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.trust;

import io.selvedge.model.Cidr;
import io.selvedge.model.CloudPodNetworkSettings;
import io.selvedge.model.IkeKey;
import io.selvedge.model.IpAddress;
import io.selvedge.model.LocalServicePods;
import io.selvedge.model.NatMapping;
import io.selvedge.model.Payload;
import io.selvedge.model.Payload.Community;
import io.selvedge.model.Payload.Endpoint;
import io.selvedge.model.Payload.FabricSettings;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.Payload.ObservedNatEndpoint;
import io.selvedge.model.PeerLatencies;
import io.selvedge.model.PersistentSortedMap;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.RemoteClusterRoutes;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.record.SignedRecord;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The trusted state that a node derives from its stored records. It depends only on the set of
 * records and the root key, not on the order of arrival. Records that no grant authorizes, or that
 * were signed with a revoked key, are stored but not trusted. A record becomes trusted as soon as
 * its grant arrives.
 *
 * <p>Immutable. A view shares its unchanged parts with the view from which it was updated. Two
 * views are equal if their trusted state is equal.
 */
public final class TrustedFabricView {
  private static final ReplicationScope FABRIC = new ReplicationScope.Fabric();

  private final RecordPublicKey root;
  private final PersistentSortedMap<ReplicationScope, List<DecodedRecord>> stored;
  private final TrustedAuthorities trust;
  private final @Nullable TrustedPayload<FabricSettings> settings;
  private final NodeGrantIndex grants;
  private final PersistentSortedMap<String, TrustedPayload<Community>> communities;
  private final PeerUnderlayAddresses endpoints;
  private final ClusterSetRecordAccessRules clusterSet;

  private TrustedFabricView(
      RecordPublicKey root,
      PersistentSortedMap<ReplicationScope, List<DecodedRecord>> stored,
      TrustedAuthorities trust,
      @Nullable TrustedPayload<FabricSettings> settings,
      NodeGrantIndex grants,
      PersistentSortedMap<String, TrustedPayload<Community>> communities,
      PeerUnderlayAddresses endpoints,
      ClusterSetRecordAccessRules clusterSet) {
    this.root = root;
    this.stored = stored;
    this.trust = trust;
    this.settings = settings;
    this.grants = grants;
    this.communities = communities;
    this.endpoints = endpoints;
    this.clusterSet = clusterSet;
  }

  /** A trusted payload and a reference to its record, formatted as {@code type subject@version}. */
  public record TrustedPayload<P extends Payload>(P payload, String record) {
    static <P extends Payload> TrustedPayload<P> of(
        P payload, RecordSubjectId subject, RecordVersion version) {
      return new TrustedPayload<>(payload, payload.type() + " " + subject + "@" + version);
    }
  }

  /** Builds the view from decoded records, with the given root key as the trust anchor. */
  public static TrustedFabricView of(Collection<DecodedRecord> records, RecordPublicKey root) {
    var stored = new TreeMap<ReplicationScope, List<DecodedRecord>>();
    for (var record : records) {
      stored.computeIfAbsent(record.header().scope(), _ -> new ArrayList<>()).add(record);
    }
    return of(PersistentSortedMap.copyOf(stored), root);
  }

  private static TrustedFabricView of(
      PersistentSortedMap<ReplicationScope, List<DecodedRecord>> stored, RecordPublicKey root) {
    var trust = TrustedAuthorities.of(root, stored);
    var settings = settings(stored, trust);
    var claims = new ArrayList<AuthorityRecordCandidate<NodeGrant>>();
    var communities = new TreeMap<String, @Nullable TrustedPayload<Community>>();
    stored.forEach((scope, decoded) -> {
      if (scope instanceof ReplicationScope.OfNode) {
        var claim = AuthorityRecordCandidate.first(NodeGrant.class, decoded, trust);
        if (claim != null) {
          claims.add(claim);
        }
      } else if (scope instanceof ReplicationScope.OfCommunity(var name)) {
        communities.put(name, AuthorityRecordCandidate.community(decoded, trust));
      }
    });
    var grants = NodeGrantIndex.of(claims);
    return new TrustedFabricView(
        root,
        stored,
        trust,
        settings,
        grants,
        PersistentSortedMap.<String, TrustedPayload<Community>>empty().withAll(communities),
        PeerUnderlayAddresses.NONE.with(
            grants.trusted().keySet(), stored, grants, overlay(settings)),
        ClusterSetTrustChainReader.read(stored, root, trust, settings));
  }

  /**
   * Returns the view after some scopes changed. The result equals that of {@link #of} for all
   * current records. A changed or revoked node and a changed Community take logarithmic time,
   * whereas a change to the authorities or the settings rebuilds the whole view.
   *
   * @param changed all current records of each scope that changed
   */
  public TrustedFabricView update(Map<ReplicationScope, List<DecodedRecord>> changed) {
    var now = stored;
    boolean affectsTrust = false;
    var changedScopes = new HashSet<ReplicationScope>();
    for (var change : changed.entrySet()) {
      var scope = change.getKey();
      var before = stored(scope);
      var after = List.copyOf(change.getValue());
      if (!after.equals(before)) {
        now = now.with(scope, after.isEmpty() ? null : after);
        affectsTrust |= scope.equals(FABRIC);
        changedScopes.add(scope);
      }
    }
    if (!affectsTrust) {
      return changedScopes.isEmpty() ? this : recompute(now, changedScopes, trust);
    }
    var trustNow = TrustedAuthorities.of(root, now);
    var revoked = trustNow.nodeKeysRevokedSince(trust);
    if (revoked == null || !Objects.equals(settings, settings(now, trustNow))) {
      return of(now, root);
    }
    for (var key : revoked) {
      grants.claimantsOf(key).forEach(node -> changedScopes.add(new ReplicationScope.OfNode(node)));
    }
    changedScopes.add(FABRIC);
    return recompute(now, changedScopes, trustNow);
  }

  /** Returns the view that would result from also storing the given record. */
  public TrustedFabricView with(SignedRecord record) {
    var after = new ArrayList<>(stored(record.scope()));
    RevokedKeyExtractor.decode(record).ifPresent(after::add);
    return update(Map.of(record.scope(), after));
  }

  /** Recomputes the given scopes. The authorities and the settings must be unchanged. */
  private TrustedFabricView recompute(
      PersistentSortedMap<ReplicationScope, List<DecodedRecord>> now,
      Set<ReplicationScope> changed,
      TrustedAuthorities trustNow) {
    var claims = new TreeMap<RecordSubjectId, Optional<AuthorityRecordCandidate<NodeGrant>>>();
    var nodes = new TreeSet<RecordSubjectId>();
    var communitiesNow = communities;
    boolean affectsClusterSet = changed.contains(FABRIC);
    for (var scope : changed) {
      var decoded = now.getOrDefault(scope, List.of());
      if (scope instanceof ReplicationScope.OfNode(var node)) {
        nodes.add(node);
        var claim = AuthorityRecordCandidate.first(NodeGrant.class, decoded, trustNow);
        if (!Objects.equals(claim, grants.claim(node))) {
          claims.put(node, Optional.ofNullable(claim));
        }
      } else if (scope instanceof ReplicationScope.OfCommunity(var name)) {
        communitiesNow =
            communitiesNow.with(name, AuthorityRecordCandidate.community(decoded, trustNow));
      } else if (scope instanceof ReplicationScope.ClusterSet
          || scope instanceof ReplicationScope.OfMemberCluster) {
        affectsClusterSet = true;
      }
    }
    var grantsNow = claims.isEmpty() ? grants : grants.with(claims);
    var regranted = grantsNow.changedSince(grants);
    nodes.addAll(regranted);
    for (var node : regranted) {
      // The observed address of any node may come from this connector.
      if (!Objects.equals(grants.connectorKey(node), grantsNow.connectorKey(node))) {
        nodes.addAll(grantsNow.trusted().keySet());
      }
    }
    return new TrustedFabricView(
        root,
        now,
        trustNow,
        settings,
        grantsNow,
        communitiesNow,
        endpoints.with(nodes, now, grantsNow, overlay(settings)),
        affectsClusterSet
            ? ClusterSetTrustChainReader.read(now, root, trustNow, settings)
            : clusterSet);
  }

  private static @Nullable TrustedPayload<FabricSettings> settings(
      Map<ReplicationScope, List<DecodedRecord>> stored, TrustedAuthorities trust) {
    return first(FabricSettings.class, stored.getOrDefault(FABRIC, List.of()), trust);
  }

  private static <P extends Payload> @Nullable TrustedPayload<P> first(
      Class<P> kind, List<DecodedRecord> scope, TrustedAuthorities trust) {
    var claim = AuthorityRecordCandidate.first(kind, scope, trust);
    return claim == null ? null : claim.toTrusted();
  }

  private static ReservedAddressMatcher overlay(@Nullable TrustedPayload<FabricSettings> settings) {
    return new ReservedAddressMatcher(settings == null ? null : settings.payload());
  }

  /** Returns all decoded records of a scope, including untrusted ones. */
  public List<DecodedRecord> stored(ReplicationScope scope) {
    return Objects.requireNonNullElse(stored.get(scope), List.of());
  }

  /** Returns the cluster set. The same object is returned until one of its records changes. */
  public TrustedClusterSetView clusterSet() {
    return clusterSet.clusterSet();
  }

  /**
   * Returns the rules for the scopes that span clusters. The object changes as {@link #clusterSet}
   * does.
   */
  public ClusterSetRecordAccessRules clusterSetRules() {
    return clusterSet;
  }

  /** Returns this view with the cluster set of an earlier view. The result must not be updated. */
  public TrustedFabricView withClusterSet(ClusterSetRecordAccessRules earlier) {
    return new TrustedFabricView(
        root, stored, trust, settings, grants, communities, endpoints, earlier);
  }

  /** Returns the other clusters that a connector of this cluster reports as reachable or down. */
  public RemoteClusterRoutes clusterRoutes(RecordSubjectId connector) {
    var reported =
        grants.isConnector(connector)
            ? NodePodsAndLatencyReader.reported(this, connector, RemoteClusterRoutes.class)
            : null;
    return reported == null ? RemoteClusterRoutes.NONE : reported;
  }

  public TrustedAuthorities trust() {
    return trust;
  }

  /** Returns the rules that decide which records in a scope are garbage. */
  public RecordGcRules gcRules(ReplicationScope scope) {
    return RecordGcRules.forScope(scope, stored(scope), trust);
  }

  /** Returns whether a record should be deleted, based on the stored records of its scope. */
  public boolean isGarbage(SignedRecord record) {
    return !RecordGcRules.isPermanent(record.type()) && gcRules(record.scope()).isGarbage(record);
  }

  /**
   * Returns the authority's epoch, a counter that increases whenever its journal is restored or
   * rebuilt. The value is the highest epoch among the fabric settings records, or 0 if there are
   * none.
   */
  public long epoch() {
    return stored.getOrDefault(FABRIC, List.of()).stream()
        .filter(decoded -> decoded.payload() instanceof FabricSettings)
        .map(DecodedRecord::header)
        .filter(header -> isAuthority(header.writer()) && !isRevoked(header.writer()))
        .mapToLong(header -> header.version().epoch())
        .max()
        .orElse(0);
  }

  /** Returns the fabric settings, or null if they are not yet known. */
  public @Nullable TrustedPayload<FabricSettings> settings() {
    return settings;
  }

  /** Returns the content of the {@link #settings}, or null if there are none. */
  public @Nullable FabricSettings fabricSettings() {
    return settings == null ? null : settings.payload();
  }

  /**
   * Returns the cloud network of the settings, or {@link CloudPodNetworkSettings#NONE} without
   * them.
   */
  public CloudPodNetworkSettings cloud() {
    return settings == null ? CloudPodNetworkSettings.NONE : settings.payload().cloud();
  }

  public PersistentSortedMap<RecordSubjectId, TrustedPayload<NodeGrant>> grants() {
    return grants.trusted();
  }

  /** Returns the grants of the connectors, the authority nodes and all other nodes but edges. */
  public PersistentSortedMap<RecordSubjectId, TrustedPayload<NodeGrant>> cloudGrants() {
    return grants.cloud();
  }

  public @Nullable TrustedPayload<NodeGrant> grant(RecordSubjectId node) {
    return grants.trusted(node);
  }

  /** Returns the content of a node's grant, or null if the node is null or has no grant. */
  public @Nullable NodeGrant nodeGrant(@Nullable RecordSubjectId node) {
    var grant = node == null ? null : grant(node);
    return grant == null ? null : grant.payload();
  }

  /** Returns the content of all grants. */
  public Stream<NodeGrant> nodeGrants() {
    return grants().values().stream().map(TrustedPayload::payload);
  }

  public @Nullable TrustedPayload<Endpoint> endpoint(RecordSubjectId node) {
    return endpoints.of(node).endpoint();
  }

  public @Nullable TrustedPayload<ObservedNatEndpoint> observation(RecordSubjectId node) {
    return endpoints.of(node).observation();
  }

  public @Nullable TrustedPayload<NatMapping> mapping(RecordSubjectId node) {
    return endpoints.of(node).mapping();
  }

  /**
   * Returns the active connectors that a node reports, starting with the connector through which it
   * sends. Empty if the node has reported none.
   */
  public List<RecordSubjectId> connectorsOf(RecordSubjectId node) {
    var decoded = endpoints.of(node).connectors();
    return decoded == null ? List.of() : decoded.payload().connectors();
  }

  /** Returns the pods that a node reports, excluding addresses outside its granted pod CIDRs. */
  public LocalServicePods pods(RecordSubjectId node) {
    return NodePodsAndLatencyReader.pods(this, node);
  }

  /** Returns the latencies to its peers that a node reports. */
  public PeerLatencies latencies(RecordSubjectId node) {
    return NodePodsAndLatencyReader.latencies(this, node);
  }

  /** Returns the nodes whose stored records or trusted grant differ from an earlier view. */
  public Set<RecordSubjectId> rewrittenSince(TrustedFabricView before) {
    var nodes = new HashSet<RecordSubjectId>();
    for (var scope : stored.changedKeys(before.stored)) {
      if (scope instanceof ReplicationScope.OfNode(var node)) {
        nodes.add(node);
      }
    }
    // A revocation removes a node's grant without changing the node's records.
    nodes.addAll(grants.changedSince(before.grants));
    return nodes;
  }

  public PersistentSortedMap<String, TrustedPayload<Community>> communities() {
    return communities;
  }

  /** Returns the known Communities that a node's grant lists, even if they omit the node. */
  public List<Community> communitiesOf(RecordSubjectId node) {
    return communitiesOf(nodeGrant(node));
  }

  List<Community> communitiesOf(@Nullable NodeGrant grant) {
    var known = new ArrayList<Community>();
    for (var name : grant == null ? Set.<String>of() : grant.communities()) {
      var record = communities.get(name);
      if (record != null) {
        known.add(record.payload());
      }
    }
    return known;
  }

  /** Returns the node whose trusted grant has this fabric address, or null. */
  public @Nullable RecordSubjectId nodeAt(IpAddress fabricAddress) {
    return grants.nodeAt(fabricAddress);
  }

  /**
   * Returns the only node whose pod CIDRs overlap the prefix, or null if there are none or several.
   */
  public @Nullable RecordSubjectId podCidrOwner(Cidr prefix) {
    return grants.podCidrOwner(prefix);
  }

  /** Returns whether the prefix contains a fabric address or a pod address of any grant. */
  public boolean usesAddressesIn(Cidr prefix) {
    return grants.usesAddressesIn(prefix);
  }

  /**
   * Returns whether a node may use TLS with the holder of a certificate from the fabric's CA. The
   * key must not be revoked, and must match the grant for the address. Only an edge accepts a peer
   * without a grant, because an edge does not store all grants.
   */
  public boolean acceptsTlsPeer(NodeGrant self, IpAddress address, IkeKey key) {
    var node = nodeAt(address);
    var grant = node == null ? null : grant(node);
    return !trust.isRevoked(key)
        && (grant == null ? self.isEdge() : grant.payload().ikeKey().equals(key));
  }

  /** Returns the addresses of the nodes of an earlier view that TLS no longer accepts. */
  public Set<IpAddress> rejectedSince(TrustedFabricView before, NodeGrant self) {
    var rejected = new HashSet<IpAddress>();
    for (var node : grants.changedSince(before.grants)) {
      var old = before.grant(node);
      if (old != null
          && !acceptsTlsPeer(self, old.payload().fabricAddress(), old.payload().ikeKey())) {
        rejected.add(old.payload().fabricAddress());
      }
    }
    return rejected;
  }

  /** Returns the node whose trusted grant has this record key, or null. */
  public @Nullable RecordSubjectId writerOf(RecordPublicKey key) {
    return grants.writerOf(key);
  }

  /** Returns whether the key belongs to the root or to a listed authority, even a revoked one. */
  public boolean isAuthority(RecordPublicKey key) {
    return trust.isAuthority(key);
  }

  public Set<RecordPublicKey> revokedKeys() {
    return trust.revokedKeys();
  }

  public boolean isRevoked(RecordPublicKey key) {
    return trust.isRevoked(key);
  }

  /**
   * Returns the members of a Community. A node is a member only if the Community lists the node and
   * the node's grant lists the Community.
   */
  public SortedSet<RecordSubjectId> members(String community) {
    var members = new TreeSet<RecordSubjectId>();
    var record = communities.get(community);
    if (record != null) {
      members.addAll(record.payload().members());
      members.removeIf(node -> !isMember(node, community));
    }
    return members;
  }

  /** Returns whether the node is among the {@link #members} of the Community. */
  public boolean isMember(RecordSubjectId node, String community) {
    var record = communities.get(community);
    var grant = grants.trusted(node);
    return record != null
        && grant != null
        && record.payload().members().contains(node)
        && grant.payload().communities().contains(community);
  }

  /**
   * Returns a node's backbone peers: nodes in other sites to which it has a tunnel only for
   * exchanging records. Two nodes are backbone peers only if each node's grant lists the other.
   */
  public SortedSet<RecordSubjectId> backbone(RecordSubjectId node) {
    var own = grants.trusted(node);
    var peers = new TreeSet<RecordSubjectId>();
    if (own != null) {
      for (var peer : own.payload().backbone()) {
        var grant = grants.trusted(peer);
        if (grant != null && grant.payload().backbone().contains(node)) {
          peers.add(peer);
        }
      }
    }
    return peers;
  }

  /** Returns the scopes that {@code self} must replicate. Cloud nodes replicate all scopes. */
  public ReplicationSubscriptions subscriptions(RecordSubjectId self) {
    return ReplicationSubscriptions.of(self, this);
  }

  /** Returns the scopes that a node is authorized to read. */
  public RecordReadPermissions scopeAcl(RecordSubjectId node) {
    return RecordReadPermissions.of(node, this);
  }

  /**
   * Returns the differences from an earlier view. The cost depends on their number if this view was
   * updated from the other, and otherwise on the size of both views.
   */
  public FabricViewChanges since(TrustedFabricView before) {
    return new FabricViewChanges(
        new TreeSet<>(grants.changedSince(before.grants)),
        new TreeSet<>(endpoints.locations().changedKeys(before.endpoints.locations())),
        new TreeSet<>(communities.changedKeys(before.communities)));
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof TrustedFabricView that
        && trust.equals(that.trust)
        && Objects.equals(settings, that.settings)
        && grants().equals(that.grants())
        && communities.equals(that.communities)
        && endpoints.equals(that.endpoints)
        && clusterSet().equals(that.clusterSet())
        && epoch() == that.epoch();
  }

  @Override
  public int hashCode() {
    return Objects.hash(settings, communities);
  }
}
