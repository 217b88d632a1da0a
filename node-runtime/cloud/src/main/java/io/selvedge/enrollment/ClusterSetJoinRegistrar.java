// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import io.selvedge.authority.clusterset.ClusterSetRangeAssigner;
import io.selvedge.authority.clusterset.ClusterSetState;
import io.selvedge.authority.clusterset.JoinedHostCluster;
import io.selvedge.authority.clusterset.JoinedMemberCluster;
import io.selvedge.authority.clusterset.MemberClusterRanges;
import io.selvedge.join.JoinRejectedException;
import io.selvedge.join.NameValueLines;
import io.selvedge.model.Cidr;
import io.selvedge.model.Intent;
import io.selvedge.model.IpAddress;
import io.selvedge.model.MemberClusterProfile;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.node.store.RecordBundleFile;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.TrustedClusterSetView;
import java.io.IOException;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Processes the join requests of clusters on the host. A rejected request changes neither the
 * members nor the token. A cluster whose response was lost can repeat its request until it has
 * confirmed the join.
 */
final class ClusterSetJoinRegistrar {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterSetJoinRegistrar.class);

  private final NodeEnrollmentAdmin enrollment;
  private final AuthorityDirectory authority;
  private final ClusterSetTokenManager invitations;
  private final InstantSource clock;

  ClusterSetJoinRegistrar(NodeEnrollmentAdmin enrollment, InstantSource clock) {
    this.enrollment = enrollment;
    this.authority = enrollment.authority();
    this.invitations = new ClusterSetTokenManager(authority);
    this.clock = clock;
  }

  /**
   * Admits a cluster, and returns the response with the host's profile and the admissions.
   *
   * @throws JoinRejectedException if the cluster may not join; any other failure may be temporary
   */
  String admit(ClusterSetJoinRequest request) throws IOException {
    var cluster = request.cluster();
    var host = authority.fabric();
    invitation(request);
    var profile = request.verify(host, authority.root());
    var intent = enrollment.effectiveIntent();
    var own =
        PublishedAuthorityRecords.await(
            enrollment,
            view -> view.settings() != null,
            "host %s is still starting; try again".formatted(host));
    int generation;
    try (var _ = authority.lock()) {
      register(request, profile, intent, own);
      generation = authority.clusterSetState().generation(cluster);
    }
    // An earlier admission is not enough, because its removal may still be published.
    var published =
        PublishedAuthorityRecords.await(
            enrollment,
            view ->
                admits(view.clusterSet(), cluster, request.root())
                    && Stream.ofNullable(view.clusterSet().clusters().get(cluster))
                        .anyMatch(each -> each.admission().generation() >= generation),
            ("host %s accepted the token, but has not published the admission of %s yet; run"
                    + " 'selvedge status' on the host, then try again with the same token")
                .formatted(host, cluster));
    var records =
        published.records().stream()
            .filter(record -> JoinedHostCluster.isForMembers(record, host))
            .sorted(Comparator.comparing(SignedRecord::slot))
            .toList();
    return NameValueLines.empty().with("records", RecordBundleFile.content(records)).text();
  }

  /** Returns whether a cluster is admitted with a root key, and the host's connectors are known. */
  static boolean admits(TrustedClusterSetView clusterSet, String cluster, RecordPublicKey root) {
    var member = clusterSet.clusters().get(cluster);
    var host = clusterSet.clusters().get(clusterSet.host());
    return member != null
        && member.admission().root().equals(root)
        && host != null
        && !host.connectors().isEmpty();
  }

  /** Records that the cluster has stored the response, after which its token is never accepted. */
  void confirmJoined(ClusterSetJoinRequest request) throws IOException {
    try (var _ = authority.lock()) {
      var token = invitation(request);
      request.verify(authority.fabric(), authority.root());
      if (request.root().equals(token.usedBy())) {
        invitations.store().put(token.joined());
      }
    }
  }

  private void register(
      ClusterSetJoinRequest request,
      MemberClusterProfile profile,
      Intent intent,
      PublishedAuthorityRecords own)
      throws IOException {
    var cluster = request.cluster();
    var token = invitation(request);
    var host = authority.fabric();
    var state = own.update(host, authority.clusterSetState());
    if (token.usedBy() != null) {
      var member = state.members().get(cluster);
      if (token.hasJoined()
          || member == null
          || member.removed()
          || !member.root().equals(request.root())) {
        throw new JoinRejectedException(
            ("the token was already used by a cluster with root key %.8s; on the host, run"
                    + " 'selvedge cluster remove %s' and 'selvedge cluster invite %s'")
                .formatted(token.usedBy(), cluster, cluster));
      }
      return;
    }
    MemberClusterRanges ranges;
    try {
      if (!token.isPending(clock.instant())) {
        throw new JoinRejectedException(
            "the token expired at %s; run 'selvedge cluster invite %s' on the host"
                .formatted(token.until(), cluster));
      }
      ClusterSetTokenManager.requireNotMember(state);
      requireOwnRoot(request, state);
      requirePermitted(request, intent);
      ranges = assignRanges(request, profile, intent, own, state);
      requireUsable(ranges, request, profile, state);
    } catch (JoinRejectedException rejected) {
      var reason = String.valueOf(rejected.getMessage());
      if (invitations.recordRejection(cluster, reason)) {
        LOG.warn("rejected the join of cluster {}: {}", cluster, reason);
      }
      throw rejected;
    }
    authority
        .clusterSet()
        .update(now ->
            own.update(host, now).admit(ranges, request.root(), profileToStore(request, now)));
    invitations.markUsed(token, request.root());
    LOG.info("cluster {} joined with root key {}", cluster, request.root());
  }

  /** Nodes trust neither of two records with the same version, so an earlier one is retained. */
  private static SignedRecord profileToStore(ClusterSetJoinRequest request, ClusterSetState state) {
    var before = state.members().get(request.cluster());
    var stored = before == null ? null : before.profile();
    var header = request.profile().header();
    return stored != null
            && stored.writer().equals(header.writer())
            && stored.header().version().equals(header.version())
        ? stored
        : request.profile();
  }

  /** Clusters with the same root key could sign each other's profiles. */
  private void requireOwnRoot(ClusterSetJoinRequest request, ClusterSetState state)
      throws IOException {
    var other =
        request.root().equals(authority.root())
            ? Optional.of(authority.fabric())
            : state.activeMembers().stream()
                .filter(member ->
                    member.root().equals(request.root())
                        && !member.name().equals(request.cluster()))
                .map(JoinedMemberCluster::name)
                .findFirst();
    if (other.isPresent()) {
      throw new JoinRejectedException(
          "clusters %s and %s have the same root key; give each cluster its own key with 'selvedge enroll root'"
              .formatted(request.cluster(), other.get()));
    }
  }

  private static void requirePermitted(ClusterSetJoinRequest request, Intent intent)
      throws JoinRejectedException {
    var cluster = request.cluster();
    var declared = intent.clusterSet().clusters().get(cluster);
    if (declared == null) {
      throw new JoinRejectedException(
          "the host has no valid Cluster named %s; run 'selvedge cluster invite %s' on the host"
              .formatted(cluster, cluster));
    }
    var limits = Cidr.merged(declared.cidrs());
    for (var cidr : request.ranges().podCidrs()) {
      if (!limits.isEmpty() && !cidr.isWithin(limits)) {
        throw new JoinRejectedException(
            ("pod CIDR %s of cluster %s is outside spec.cidrs; on the host, list all its pod CIDRs"
                    + " in spec.cidrs of Cluster %s, then use the same token again")
                .formatted(cidr, cluster, cluster));
      }
    }
    var excess = request.ranges().reservedExcess();
    if (excess != null) {
      throw new JoinRejectedException(
          "%s; reduce spec.serviceCIDRs or spec.nodeCIDRs of Fabric %s, then use the same token again"
              .formatted(excess, cluster));
    }
  }

  /** Returns the ranges with which a cluster joins. */
  private static MemberClusterRanges assignRanges(
      ClusterSetJoinRequest request,
      MemberClusterProfile profile,
      Intent intent,
      PublishedAuthorityRecords own,
      ClusterSetState state)
      throws JoinRejectedException {
    var connectors = new TreeMap<String, List<IpAddress>>();
    own.view()
        .clusterSet()
        .clusters()
        .forEach((name, cluster) -> connectors.put(name, addresses(cluster.connectors())));
    connectors.put(
        intent.fabric().cluster(),
        intent.fabric().connectors().values().stream().flatMap(List::stream).toList());
    connectors.put(request.cluster(), addresses(profile.connectors()));
    var assigner =
        new ClusterSetRangeAssigner(
            new ClusterSetRangeAssigner.ClusterAddresses(request.ranges(), request.limits()),
            new ClusterSetRangeAssigner.ClusterAddresses(own.ranges(intent), own.limits(intent)),
            state,
            intent.clusterSet(),
            connectors);
    return switch (assigner.assign()) {
      case ClusterSetRangeAssigner.Assigned(var ranges) -> ranges;
      case ClusterSetRangeAssigner.Rejected(var problem, var fix) ->
          throw new JoinRejectedException(
              "%s; %s, then use the same token again".formatted(problem, fix));
    };
  }

  private static List<IpAddress> addresses(List<MemberClusterProfile.Connector> connectors) {
    return connectors.stream().flatMap(each -> each.publicAddresses().stream()).toList();
  }

  /** Checks that a cluster can use the translation, or the lack of one, that it would get. */
  private static void requireUsable(
      MemberClusterRanges ranges,
      ClusterSetJoinRequest request,
      MemberClusterProfile profile,
      ClusterSetState state)
      throws JoinRejectedException {
    // A cluster that has missed its removal still lists the prefixes of its previous admission.
    // Nodes would reject that profile, and a newer one can arrive only through a tunnel.
    var before = state.members().get(request.cluster());
    if ((ranges.translation().translates()
            || (before != null && before.ranges().translation().translates()))
        && !profile.members().values().stream()
            .flatMap(Set::stream)
            .allMatch(cidr -> cidr.isWithin(Cidr.merged(ranges.podCidrs())))) {
      throw new JoinRejectedException(
          "cluster %s still uses the addresses of its previous membership; run 'selvedge cluster leave' there, then use the same token again"
              .formatted(request.cluster()));
    }
  }

  /** A wrong secret and a missing token give the same error, which hides the invited names. */
  private InvitationState invitation(ClusterSetJoinRequest request) throws IOException {
    return invitations
        .store()
        .of(request.cluster())
        .filter(token -> token.matchesSecret(request.secret()))
        .orElseThrow(() ->
            new JoinRejectedException(
                ("the token is not valid for cluster %s: it is mistyped, or was replaced or"
                        + " canceled; run 'selvedge cluster invite %s' on the host")
                    .formatted(request.cluster(), request.cluster())));
  }
}
