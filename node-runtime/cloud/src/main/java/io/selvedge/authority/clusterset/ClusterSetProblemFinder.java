// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority.clusterset;

import io.selvedge.model.AllowedRemoteClusterCidrs;
import io.selvedge.model.Cidr;
import io.selvedge.model.ClusterCidrTranslation;
import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.ClusterSetIntent;
import io.selvedge.model.Intent;
import io.selvedge.model.MemberClusterProfile;
import io.selvedge.model.Payload;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.trust.TrustedClusterSetView;
import io.selvedge.replication.trust.TrustedFabricView;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;

/** Finds the parts of the manifests and of a cluster set that have no effect. */
final class ClusterSetProblemFinder {
  private final Intent intent;
  private final ClusterSetIntent declared;
  private final String self;
  private final TrustedFabricView view;
  private final List<ClusterSetProblem> problems;

  /** Creates a checker that appends its findings to {@code problems}. */
  ClusterSetProblemFinder(Intent intent, TrustedFabricView view, List<ClusterSetProblem> problems) {
    this.intent = intent;
    this.declared = intent.clusterSet();
    this.self = intent.fabric().cluster();
    this.view = view;
    this.problems = problems;
  }

  /** Reports a member of a shared Community that its cluster cannot connect. */
  void checkMember(ClusterSetState state, String community, String cluster, String name) {
    if (cluster.equals(self)) {
      return;
    }
    var joined = state.members().get(cluster);
    var trusted = view.clusterSet().clusters().get(cluster);
    var profile = trusted == null ? null : trusted.profile();
    var pods = profile == null ? null : profile.members().get(name);
    var member = cluster + "." + name;
    checkPrefixes(cluster, name);
    if (joined == null || joined.removed()) {
      problems.add(
          ClusterSetProblem.ofMember(
              community,
              member,
              "cluster %s %s"
                  .formatted(
                      cluster, joined == null ? "has not joined yet" : "is no longer a member"),
              "run 'selvedge cluster invite %s', and join that cluster with the token"
                  .formatted(cluster)));
    } else if (pods != null && pods.isEmpty()) {
      problems.add(
          ClusterSetProblem.ofMember(
              community,
              member,
              name.equals(ClusterSetAdmission.CLOUD_MEMBER)
                  ? "cluster %s has no cloud pods within its admitted pod CIDRs".formatted(cluster)
                  : "cluster %s has no edge of that name within its admitted pod CIDRs"
                      .formatted(cluster),
              "check the name and spec.cidrs of the Cluster; instead of a cloud node, write %s.connector"
                  .formatted(cluster)));
    }
  }

  /** Reports a shared Community that cannot connect any two of its members. */
  void checkCommunity(String community, SortedSet<String> members) {
    var families = new ArrayList<Boolean>();
    for (var member : members) {
      var parts = member.split("\\.", 2);
      var cluster = view.clusterSet().clusters().get(parts[0]);
      var profile = cluster == null ? null : cluster.profile();
      var pods = profile == null ? null : profile.members().get(parts[1]);
      if (pods == null || pods.isEmpty()) {
        return; // The member is reported, or its profile has not arrived yet.
      }
      pods.stream().map(Cidr::isV6).distinct().forEach(families::add);
    }
    if (families.size() == Set.copyOf(families).size()) {
      problems.add(
          ClusterSetProblem.of(
              "Community",
              community,
              "Community %s has no effect, because %s"
                  .formatted(
                      community,
                      members.size() == 1
                          ? "it has only one usable member"
                          : "the pods of its members have no IP family in common"),
              "add a member whose pods have the same IP family"));
    }
  }

  /** Reports a Community member for which its cluster's profile lists too many prefixes. */
  void checkPrefixes(String cluster, String member) {
    int limit = MemberClusterProfile.maxPrefixes(member);
    var problem =
        ClusterSetProblem.ofFabric(
            "Community member %s.%s has more than %d pod prefixes, so only the first %d are connected to other clusters"
                .formatted(cluster, member, limit, limit),
            "give the nodes of that cluster fewer, larger or adjacent pod CIDRs");
    for (var record : view.stored(new ReplicationScope.OfMemberCluster(cluster))) {
      if (record.payload() instanceof MemberClusterProfile profile
          && profile.members().getOrDefault(member, new TreeSet<>()).size() > limit
          && !problems.contains(problem)) {
        problems.add(problem);
      }
    }
  }

  /** Reports a joined cluster whose Cluster object is missing or is not in effect. */
  void checkCluster(
      ClusterSetState state,
      JoinedMemberCluster member,
      MemberClusterRanges own,
      AllowedRemoteClusterCidrs limits) {
    var name = member.name();
    var cluster = declared.clusters().get(name);
    if (cluster == null) {
      problems.add(
          ClusterSetProblem.ofFabric(
              "cluster %s is a member, but has no valid Cluster object".formatted(name),
              "add the Cluster, or run 'selvedge cluster remove %s'".formatted(name)));
      return;
    }
    if (member.ranges().translation().translates() && !cluster.translateCidrs()) {
      problems.add(
          ClusterSetProblem.of(
              "Cluster",
              name,
              "%s is not set, but cluster %s translates its addresses until it joins again"
                  .formatted(ClusterCidrTranslation.FIELD, name),
              "set the field to true, or remove the cluster and let it join with ranges that do not"
                  + " overlap"));
    }
    var ranges = ClusterSetStateUpdater.declaredRanges(member, cluster);
    if (!ranges.equals(member.ranges())) {
      for (var overlap : ClusterSetStateUpdater.conflicts(state, ranges, own, limits)) {
        problems.add(
            ClusterSetProblem.of(
                "Cluster",
                name,
                "spec.cidrs is not in effect, because " + overlap.message(),
                overlap
                    .withDefaultFix(
                        "use ranges that do not overlap, or let the cluster join again with %s set to true"
                            .formatted(ClusterCidrTranslation.FIELD))
                    .fix()));
      }
    }
  }

  /** Reports the settings for translation that have no effect in this cluster's role. */
  void checkTranslationSettings(boolean isHost) {
    var own = declared.clusters().get(self);
    if (own != null && own.translateCidrs()) {
      problems.add(
          ClusterSetProblem.of(
              "Cluster",
              self,
              ClusterCidrTranslation.FIELD + " has no effect in a cluster's own Cluster",
              "set it on the host, in the Cluster of the member that joins"));
    }
    if (!isHost && !declared.translationPool().isEmpty()) {
      problems.add(
          ClusterSetProblem.ofFabric(
              CidrTranslationPools.FIELD + " has no effect, because only a host assigns prefixes",
              "set it on the host instead"));
    }
  }

  /**
   * Reports the problems of a cluster that has joined a host.
   *
   * @param communities this cluster's members of each shared Community, as the host lists them
   */
  void checkMembership(
      JoinedHostCluster host,
      Payload.FabricSettings settings,
      SortedMap<String, SortedSet<String>> communities) {
    var own = view.clusterSet().own();
    declared
        .clusters()
        .forEach((name, cluster) -> {
          if (!name.equals(self) || !cluster.exportNamespaces().isEmpty()) {
            problems.add(
                ClusterSetProblem.of(
                    "Cluster",
                    name,
                    "%s has no effect, because this cluster is a member of the cluster set of %s"
                        .formatted(
                            name.equals(self) ? "spec.exportNamespaces" : "Cluster " + name,
                            host.name()),
                    "declare it on the host instead"));
          }
        });
    declared
        .communities()
        .forEach((community, members) ->
            members.stream()
                .filter(member -> !member.startsWith(self + "."))
                .forEach(member ->
                    problems.add(
                        ClusterSetProblem.ofMember(
                            community,
                            member,
                            "only the host can connect clusters",
                            "declare the Community on host " + host.name()))));
    communities.forEach((community, members) ->
        members.stream()
            .filter(member ->
                !member.equals(ClusterSetAdmission.CLOUD_MEMBER)
                    && !ClusterSetIntentAssembler.isEdge(intent, member))
            .forEach(member ->
                problems.add(
                    ClusterSetProblem.ofFabric(
                        "Community %s of host %s lists %s.%s, which is not an edge of this cluster"
                            .formatted(community, host.name(), self, member),
                        "correct the Community on the host; %s.connector means all cloud pods"
                            .formatted(self)))));
    for (var cidr : settings.clusterCidrs()) {
      if (own != null && !own.admission().permits(cidr)) {
        problems.add(
            ClusterSetProblem.ofFabric(
                "host %s has not admitted all of cluster CIDR %s, so other clusters cannot reach all pods"
                    .formatted(host.name(), cidr),
                "add the CIDR to spec.cidrs of Cluster %s on the host%s"
                    .formatted(
                        self,
                        own.admission().translation().translates()
                            ? ", and join again if the CIDR needs translation"
                            : "")));
      }
    }
    if (TrustedClusterSetView.REMOVED.equals(view.clusterSet().problems().get(self))) {
      problems.add(
          ClusterSetProblem.ofFabric(
              "host %s has removed this cluster from its cluster set".formatted(host.name()),
              "join again with a new token, or run 'selvedge cluster leave'"));
    }
    checkTranslationSettings(false);
    reportConflicts();
  }

  /** Reports the admitted clusters that this cluster's nodes do not accept. */
  void reportConflicts() {
    view.clusterSet()
        .problems()
        .forEach((cluster, problem) -> {
          if (!problem.equals(TrustedClusterSetView.REMOVED)
              && !problem.equals(TrustedClusterSetView.LEFT)) {
            problems.add(
                ClusterSetProblem.ofFabric(
                    "cluster %s is not connected: %s".formatted(cluster, problem.message()),
                    problem.withDefaultFix("run 'selvedge cluster list' on the host").fix()));
          }
        });
  }
}
