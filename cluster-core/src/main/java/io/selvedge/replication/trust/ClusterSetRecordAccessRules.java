// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.trust;

import io.selvedge.model.AllowedRemoteClusterCidrs;
import io.selvedge.model.Cidr;
import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.ClusterSetMembership;
import io.selvedge.model.MemberClusterProfile;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.record.MemberClusterTrustBundleReader;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides which clusters and edges may read the scopes that span clusters, and which admissions and
 * profiles a node accepts and deletes. Immutable.
 *
 * <p>Read access follows from the host's admissions alone. A cluster that has left therefore stays
 * readable, so that all its partners receive and retain the profile that states that it has left.
 */
public final class ClusterSetRecordAccessRules {
  /** The rules of a node that has no membership record. They accept and delete nothing. */
  static final ClusterSetRecordAccessRules NONE =
      new ClusterSetRecordAccessRules(TrustedClusterSetView.NONE, null, null, Map.of(), Map.of());

  private final TrustedClusterSetView clusterSet;
  private final @Nullable TrustedAuthorities local;
  private final @Nullable LocalCluster owner;
  private final Map<String, ClusterSetAdmission> admissions;
  private final Map<String, TrustedAuthorities> authorities;

  /**
   * The Communities of each cluster that is not removed. Gossip checks the access to every scope in
   * each comparison, so this map and the next are computed in advance.
   */
  private final Map<String, Set<String>> communities = new HashMap<>();

  /** The local names of the Communities of each other cluster whose records this cluster stores. */
  private final Map<String, List<String>> localCommunities = new HashMap<>();

  /** The name of this node's cluster, its membership, which may have ended, and its limits. */
  record LocalCluster(
      String cluster, ClusterSetMembership membership, AllowedRemoteClusterCidrs limits) {}

  /**
   * Creates the rules.
   *
   * @param admissions the trusted admissions by cluster name, including those of removed clusters
   * @param authorities the authorities of the host and of each admitted cluster
   */
  ClusterSetRecordAccessRules(
      TrustedClusterSetView clusterSet,
      @Nullable TrustedAuthorities local,
      @Nullable LocalCluster owner,
      Map<String, ClusterSetAdmission> admissions,
      Map<String, TrustedAuthorities> authorities) {
    this.clusterSet = clusterSet;
    this.local = local;
    this.owner = owner;
    this.admissions = admissions;
    this.authorities = authorities;
    admissions.forEach((name, admission) -> {
      if (!admission.removed()) {
        communities.put(name, Set.copyOf(admission.communities().keySet()));
      }
    });
    communities.forEach((name, shared) -> {
      if (!name.equals(clusterSet.self()) && mayKnow(clusterSet.self(), name)) {
        localCommunities.put(name, shared.stream().map(clusterSet::localName).toList());
      }
    });
  }

  public TrustedClusterSetView clusterSet() {
    return clusterSet;
  }

  /** Returns this cluster's membership, which may have ended, or null if it never had one. */
  public @Nullable ClusterSetMembership membership() {
    return owner == null ? null : owner.membership();
  }

  /**
   * Returns the exposed prefixes of this cluster's translated pod CIDRs, without those that its
   * {@link AllowedRemoteClusterCidrs} do not permit. The host chooses them, so a node may block
   * only these.
   */
  public SortedSet<Cidr> exposedCidrs() {
    var exposed = new TreeSet<>(clusterSet.translation().own().values());
    exposed.removeIf(cidr -> owner == null || !owner.limits().permits(cidr));
    return exposed;
  }

  /** Returns whether this cluster is or was in a cluster set. */
  public boolean hasMembershipRecord() {
    return owner != null;
  }

  /** Returns whether the host has published an admission for this cluster, even a removal. */
  public boolean hasOwnAdmission() {
    return admissions.containsKey(clusterSet.self());
  }

  /** Returns the admission that the host has published for this cluster, even a removal. */
  public @Nullable ClusterSetAdmission ownAdmission() {
    return admissions.get(clusterSet.self());
  }

  private boolean isAdmitted(String cluster) {
    var admission = admissions.get(cluster);
    return admission != null && !admission.removed();
  }

  /** Returns whether the connectors of a cluster may read a scope. */
  public boolean clusterMayRead(String reader, ReplicationScope scope) {
    return switch (scope) {
      case ReplicationScope.ClusterSet _ -> clusterSet.isMember();
      case ReplicationScope.OfMemberCluster(var name) -> isHost(name) || mayKnow(reader, name);
      case ReplicationScope.OfExports(var name) -> mayKnow(reader, name);
      default -> false;
    };
  }

  private boolean isHost(String cluster) {
    return clusterSet.isMember() && cluster.equals(clusterSet.host());
  }

  private boolean mayKnow(String reader, String cluster) {
    var one = communities.get(reader);
    var other = communities.get(cluster);
    return one != null
        && other != null
        && (isHost(reader) || reader.equals(cluster) || !Collections.disjoint(one, other));
  }

  /** Returns whether the nodes of this cluster store the records of a scope that spans clusters. */
  public boolean isReplicated(ReplicationScope scope) {
    return isOwnProfile(scope) || clusterMayRead(clusterSet.self(), scope);
  }

  private boolean isOwnProfile(ReplicationScope scope) {
    return owner != null
        && scope instanceof ReplicationScope.OfMemberCluster(var name)
        && name.equals(owner.cluster());
  }

  /** Returns whether an edge with the given grant may read a scope that spans clusters. */
  boolean edgeMayRead(Payload.NodeGrant edge, ReplicationScope scope) {
    return clusterSet.isMember()
        && switch (scope) {
          case ReplicationScope.ClusterSet _ -> true;
          case ReplicationScope.OfMemberCluster(var name) ->
              isHost(name) || isOwnProfile(scope) || sharesCommunity(edge, name);
          case ReplicationScope.OfExports(var name) -> sharesCommunity(edge, name);
          default -> false;
        };
  }

  private boolean sharesCommunity(Payload.NodeGrant edge, String cluster) {
    return !Collections.disjoint(
        edge.communities(), localCommunities.getOrDefault(cluster, List.of()));
  }

  /**
   * Returns the scopes to subscribe to, among those that match a filter. The exports of a cluster
   * are included only once its profile has arrived, because they would be rejected until then.
   */
  public List<ReplicationScope> subscriptions(Predicate<ReplicationScope> mayRead) {
    if (!clusterSet.isMember()) {
      return List.of();
    }
    var scopes =
        new ArrayList<ReplicationScope>(
            List.of(
                new ReplicationScope.ClusterSet(),
                new ReplicationScope.OfMemberCluster(clusterSet.host()),
                new ReplicationScope.OfMemberCluster(clusterSet.self())));
    admissions.keySet().forEach(name -> scopes.add(new ReplicationScope.OfMemberCluster(name)));
    clusterSet.clusters().values().stream()
        .filter(cluster -> cluster.profile() != null)
        .forEach(cluster -> scopes.add(new ReplicationScope.OfExports(cluster.name())));
    return scopes.stream().filter(mayRead).toList();
  }

  /**
   * Returns whether a record with a valid signature may be stored in the scope of the admissions or
   * of a profile. A rejected record may be accepted after more records have arrived.
   *
   * @param stored the records that are already stored in the record's scope
   */
  public boolean accepts(DecodedRecord record, List<DecodedRecord> stored) {
    var header = record.header();
    var cluster = signingCluster(header.scope());
    if (!isReplicated(header.scope()) || !header.subject().cluster().equals(cluster)) {
      return false;
    }
    return switch (record.payload()) {
      case ClusterSetAdmission admission ->
          header.scope() instanceof ReplicationScope.ClusterSet
              && header.subject().equals(ClusterSetAdmission.subject(cluster, admission.name()))
              && isAuthority(cluster, header.writer());
      case MemberClusterProfile profile ->
          header.scope() instanceof ReplicationScope.OfMemberCluster
              && header.subject().equals(MemberClusterProfile.subject(cluster))
              && (isOwnProfile(header.scope())
                  ? isAuthority(cluster, header.writer())
                  : provesItself(record, profile, stored)
                      && claimsOnlyOwnPrefixes(cluster, profile));
      case Payload.Roster _ -> isAuthority(cluster, header.writer());
      default -> false;
    };
  }

  private String signingCluster(ReplicationScope scope) {
    return scope instanceof ReplicationScope.OfMemberCluster(var name) ? name : clusterSet.host();
  }

  private boolean isAuthority(String cluster, RecordPublicKey key) {
    var trust = owner != null && cluster.equals(owner.cluster()) ? local : authorities.get(cluster);
    return trust != null && trust.isActiveAuthority(key);
  }

  /**
   * Returns whether the writer of a profile is an authority once the profile's own trust records
   * are added to those that are known, and whether the profile revokes only keys of its cluster.
   */
  private boolean provesItself(
      DecodedRecord record, MemberClusterProfile profile, List<DecodedRecord> stored) {
    var known = authorities.get(record.subject().cluster());
    if (known == null) {
      return false;
    }
    var profiles = new ArrayList<>(stored);
    profiles.removeIf(each -> each.header().slot().equals(record.header().slot()));
    profiles.add(record);
    var trust = ClusterSetTrustChainReader.trustOf(profiles, known.root());
    return trust.isActiveAuthority(record.writer())
        && MemberClusterTrustBundleReader.of(profile).stream()
            .flatMap(each -> RevokedKeyExtractor.decode(each).stream())
            .allMatch(each ->
                !(each.payload() instanceof Payload.Revocation revocation)
                    || RevokedKeyExtractor.keys(each, revocation).stream()
                        .allMatch(trust::isAuthority));
  }

  /** The host is exempt, because its own admission is trusted only through its profile. */
  private boolean claimsOnlyOwnPrefixes(String cluster, MemberClusterProfile profile) {
    var admission = admissions.get(cluster);
    return isHost(cluster)
        || (admission != null
            && profile.members().values().stream()
                .flatMap(Set::stream)
                .allMatch(admission::permits));
  }

  /**
   * Returns whether a writer's records in the scope of the admissions or of a profile must be
   * deleted. Missing records are never a reason, because the tunnels through which deleted records
   * could be fetched again depend on them. The cluster's own profile is never deleted here, because
   * the version of its next profile is derived from it.
   */
  public boolean isGarbage(ReplicationScope scope, RecordPublicKey writer) {
    if (owner == null || isOwnProfile(scope)) {
      return false;
    }
    if (!owner.membership().active()) {
      return true;
    }
    var cluster = signingCluster(scope);
    if (isHost(cluster)) {
      var trust = authorities.get(cluster);
      boolean hasProfile = trust != null && trust.activeAuthorities().size() > 1;
      return (hasProfile || scope instanceof ReplicationScope.OfMemberCluster)
          && !isAuthority(cluster, writer);
    }
    return admissions.containsKey(cluster)
        && (!isAdmitted(cluster)
            || !isAuthority(cluster, writer)
            || (hasOwnAdmission() && !isReplicated(scope)));
  }
}
