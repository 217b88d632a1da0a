// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.explain;

import io.selvedge.explain.ConnectivityExplanation.CheckOutcome;
import io.selvedge.explain.ConnectivityExplanation.CheckResult;
import io.selvedge.explain.ConnectivityExplanation.Requirement;
import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.ImmutableCopies;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RemoteClusterRoutes;
import io.selvedge.paths.PeerPath;
import io.selvedge.paths.RemoteClusterEdgePath;
import io.selvedge.paths.RemoteClusterPath;
import io.selvedge.replication.trust.TrustedClusterSetView;
import io.selvedge.replication.trust.TrustedFabricView;
import io.selvedge.replication.trust.TrustedMemberCluster;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Diagnoses connectivity from a node of this cluster to pods in another cluster. */
public final class RemoteConnectivityExplainer {
  private final TrustedClusterSetView set;
  private final NodeGrant node;
  private final String member;
  private final RemoteClusterDestination target;
  private final List<CheckResult> links = new ArrayList<>();
  private List<String> records = List.of();

  private RemoteConnectivityExplainer(
      TrustedFabricView view, RecordSubjectId from, RemoteClusterDestination target) {
    this.set = view.clusterSet();
    this.node = Objects.requireNonNull(view.nodeGrant(from));
    this.member = node.isEdge() ? node.name() : ClusterSetAdmission.CLOUD_MEMBER;
    this.target = target;
  }

  /**
   * Returns the checks that need only records, up to the first failure. The view must contain the
   * grant of the source node.
   */
  public static List<CheckResult> checkRecords(
      TrustedFabricView view, RecordSubjectId from, RemoteClusterDestination target) {
    var explainer = new RemoteConnectivityExplainer(view, from, target);
    explainer.checkRecords();
    return List.copyOf(explainer.links);
  }

  /**
   * Checks the records and the path from the local node, which must have a grant.
   *
   * @param clusters the node's current path to each cluster, by name
   */
  public static ConnectivityExplanation explain(
      ConnectivityExplainerInputs context,
      Map<String, RemoteClusterPath> clusters,
      RemoteClusterDestination target) {
    var self = context.plan().self();
    var explainer = new RemoteConnectivityExplainer(context.view(), self, target);
    if (explainer.checkRecords()) {
      var edge = explainer.pathToEdge(clusters.get(target.cluster()));
      if (edge != null && edge.endpoint() != null) {
        explainer.pass(
            Requirement.PATH,
            "direct tunnel to the edge %s at %s, without any connector; %s"
                .formatted(target.name(), edge.endpoint().address(), edge.reason()));
      } else {
        explainer.checkPath(
            context,
            RemoteClusterStatus.ofNode(context.view(), self, clusters).get(target.cluster()),
            edge == null ? "" : "; the edges use no direct tunnel: " + edge.reason());
      }
      explainer.checkComponent(Requirement.FILTER, context.faults().get("filter"));
      explainer.checkComponent(Requirement.ROUTE, context.faults().get("routes"));
    }
    return new ConnectivityExplanation(explainer.node.name(), target.name(), explainer.links);
  }

  private boolean checkRecords() {
    var home = set.own();
    var remote = set.clusters().get(target.cluster());
    if (home == null || remote == null) {
      return failAdmission();
    }
    records = ImmutableCopies.concat(home.records(), remote.records());
    pass(
        Requirement.ADMISSION,
        "host %s has admitted the clusters %s and %s"
            .formatted(set.host(), home.name(), remote.name()));
    explainTranslation(remote);
    return checkCommunity(home, remote) && checkProfiles(home, remote);
  }

  private void explainTranslation(TrustedMemberCluster remote) {
    var prefixes = TranslatedPodCidr.between(set, remote.name());
    if (prefixes.isEmpty()) {
      return;
    }
    var address = target.address();
    var real = address == null ? null : TranslatedPodCidr.realAddress(set, remote, address);
    pass(
        Requirement.TRANSLATION,
        (Objects.equals(real, address)
                ? ""
                : "%s is the pod %s of %s; ".formatted(address, real, remote.name()))
            + TranslatedPodCidr.describe(prefixes));
  }

  private boolean failAdmission() {
    if (!set.isMember()) {
      return fail(
          Requirement.ADMISSION,
          "this cluster has no node %s, and is in no cluster set".formatted(target.text()),
          "check the name, or connect the clusters with 'selvedge cluster invite' on the host and"
              + " 'selvedge cluster join' on the member");
    }
    var name = set.own() == null ? set.self() : target.cluster();
    var problem = set.problems().get(name);
    if (problem != null) {
      return fail(
          Requirement.ADMISSION,
          "cluster %s is not admitted: %s"
              .formatted(name, RemoteClusterStatus.untrusted(set, name, problem).problem()),
          "");
    }
    return name.isEmpty()
        ? fail(
            Requirement.ADMISSION,
            "%s belongs to a cluster that is not admitted (one of: %s)"
                .formatted(target.text(), String.join(", ", set.problems().keySet())),
            "run 'selvedge doctor' to see the reason and the fix for each cluster")
        : fail(
            Requirement.ADMISSION,
            "cluster %s is not admitted, and this cluster has no node %s"
                .formatted(name, target.text()),
            "check the name with 'selvedge cluster list' on a cloud node; "
                + RemoteClusterStatus.inviteFix(set.host(), name));
  }

  private boolean checkCommunity(TrustedMemberCluster home, TrustedMemberCluster remote) {
    var here = communities(home, member);
    var there = communities(remote, target.member());
    var source = home.name() + "." + member;
    if (target.member() == null) {
      // Without the profile, an address cannot be attributed to a member.
      if (remote.profile() == null
          && !Collections.disjoint(here, remote.admission().communities().keySet())) {
        return failMissingProfile(remote);
      }
      return fail(
          Requirement.COMMUNITY,
          "%s belongs to cluster %s, but to no member that shares a Community with %s"
              .formatted(target.text(), remote.name(), source),
          communityFix(
              source,
              "the pod's edge (%1$s.NODE, or %1$s.connector for a cloud pod)"
                  .formatted(remote.name())));
    }
    var shared = new TreeSet<>(here);
    shared.retainAll(there);
    if (shared.isEmpty()) {
      return fail(
          Requirement.COMMUNITY,
          "no shared Community contains both members: %s is in %s and %s is in %s"
              .formatted(source, list(here), target.name(), list(there)),
          communityFix(source, target.name()));
    }
    pass(
        Requirement.COMMUNITY,
        "%s and %s are both in %s".formatted(source, target.name(), list(shared)));
    return true;
  }

  private String communityFix(String one, String other) {
    return "on host %s, add %s and %s to the members of the same Community"
        .formatted(set.host(), one, other);
  }

  private boolean checkProfiles(TrustedMemberCluster home, TrustedMemberCluster remote) {
    var own = new RemoteClusterDestination(node.name(), home.name(), member, null);
    if (!checkProfile(home, own) || !checkProfile(remote, target)) {
      return false;
    }
    var here = own.podCidrs(set);
    var there = target.podCidrs(set);
    var address = target.address();
    var message =
        "%s has pods in %s, %s has pods in %s".formatted(own.name(), here, target.name(), there);
    if (here.stream()
        .noneMatch(one ->
            address == null
                ? there.stream().anyMatch(one::hasFamilyOf)
                : address.hasFamilyOf(one))) {
      return fail(
          Requirement.PROFILE,
          "the pods have no IP family in common: " + message,
          "use pod addresses of the same IP family in both clusters");
    }
    pass(Requirement.PROFILE, message);
    return true;
  }

  private boolean checkProfile(TrustedMemberCluster cluster, RemoteClusterDestination pods) {
    if (cluster.profile() == null) {
      return failMissingProfile(cluster);
    }
    return !pods.podCidrs(set).isEmpty()
        || fail(
            Requirement.PROFILE,
            "the profile of cluster %s lists no pod CIDR for the member %s"
                .formatted(cluster.name(), pods.name()),
            ("in cluster %1$s, check that the authority is running, and that the member is an"
                    + " enrolled edge with pod CIDRs within %2$s; for cloud pods, use the member"
                    + " %1$s.connector")
                .formatted(cluster.name(), cluster.admission().podCidrs()));
  }

  private boolean failMissingProfile(TrustedMemberCluster cluster) {
    return fail(
        Requirement.PROFILE,
        "the profile of cluster %s, which lists its connectors and pod CIDRs, has not arrived"
            .formatted(cluster.name()),
        "run 'selvedge doctor' in both clusters, and check that their authorities are running and"
            + " that they reach host "
            + set.host());
  }

  private @Nullable RemoteClusterEdgePath pathToEdge(@Nullable RemoteClusterPath cluster) {
    var edges = cluster == null ? List.<RemoteClusterEdgePath>of() : cluster.edges();
    return edges.stream()
        .filter(path -> path.edge().uid().equals(target.member()))
        .findFirst()
        .orElse(null);
  }

  /** Checks the path through the connectors. The note explains why an edge needs that path. */
  private void checkPath(
      ConnectivityExplainerInputs context, @Nullable RemoteClusterStatus status, String note) {
    records = List.of();
    var route = status == null ? null : status.route();
    if (status == null || route == null) {
      add(
          Requirement.PATH,
          CheckOutcome.UNKNOWN,
          "no route to cluster %s has been selected yet".formatted(target.cluster()),
          "try again in a few seconds");
      return;
    }
    var via = status.via();
    var firstHop = via == null ? null : context.paths().get(via);
    if (firstHop != null && firstHop.state() != PeerPath.State.UP) {
      fail(
          Requirement.PATH,
          "no route to cluster %s: the tunnel to the connector %s is down%s"
              .formatted(status.name(), via, note),
          "run 'selvedge why-not %s %s'".formatted(node.name(), via));
    } else if (route.state() == RemoteClusterRoutes.State.DOWN) {
      fail(
          Requirement.PATH,
          "no route to cluster %s: %s%s".formatted(status.name(), status.problem(), note),
          "run 'selvedge doctor' on a cloud node of each cluster");
    } else {
      boolean relayed = route.state() == RemoteClusterRoutes.State.RELAYED;
      add(
          Requirement.PATH,
          relayed ? CheckOutcome.DEGRADED : CheckOutcome.OK,
          "%s to the connector %s.%s%s%s"
              .formatted(
                  relayed ? "relayed by host " + set.host() : "direct",
                  status.name(),
                  route.connector(),
                  via == null ? "" : ", through " + via,
                  note),
          "");
    }
  }

  private void checkComponent(Requirement link, @Nullable String fault) {
    if (fault != null) {
      add(link, CheckOutcome.DEGRADED, fault, "");
    }
  }

  private static SortedSet<String> communities(
      TrustedMemberCluster cluster, @Nullable String member) {
    var names = new TreeSet<String>();
    cluster
        .admission()
        .communities()
        .forEach((name, members) -> {
          if (member != null && members.contains(member)) {
            names.add(name);
          }
        });
    return names;
  }

  private static String list(SortedSet<String> communities) {
    return communities.isEmpty() ? "no shared Community" : String.join(", ", communities);
  }

  private void pass(Requirement link, String message) {
    add(link, CheckOutcome.OK, message, "");
  }

  /** Adds a failed check and returns false. */
  private boolean fail(Requirement link, String message, String fix) {
    add(link, CheckOutcome.FAILED, message, fix);
    return false;
  }

  private void add(Requirement link, CheckOutcome state, String message, String fix) {
    links.add(new CheckResult(link, state, message, records, fix));
  }
}
