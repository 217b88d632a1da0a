// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority.clusterset;

import io.selvedge.model.AllowedRemoteClusterCidrs;
import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.ClusterSetIntent;
import io.selvedge.model.Intent;
import io.selvedge.model.Problem;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.trust.TrustedClusterSetView;
import io.selvedge.replication.trust.TrustedFabricView;
import java.util.List;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * Computes the next {@link ClusterSetState} from the manifests and the view. The results depend
 * only on the arguments.
 */
public final class ClusterSetStateUpdater {
  private ClusterSetStateUpdater() {}

  /** Returns whether this cluster has never had anything to do with another cluster. */
  public static boolean isStandalone(Intent intent, ClusterSetState state, TrustedFabricView view) {
    return state.equals(ClusterSetState.EMPTY)
        && !declaresOthers(intent)
        && !view.clusterSet().isMember();
  }

  private static boolean declaresOthers(Intent intent) {
    return intent.clusterSet().clusters().keySet().stream()
        .anyMatch(name -> !name.equals(intent.fabric().cluster()));
  }

  /**
   * Returns whether this cluster is a host unless it has joined another host. Removed members
   * count, because their admissions announce the removal and block their pod CIDRs.
   */
  static boolean admitsOthers(Intent intent, ClusterSetState state) {
    return declaresOthers(intent) || !state.members().isEmpty();
  }

  /**
   * Returns the state to store before {@link ClusterSetIntentAssembler#plan} is called. It includes
   * the limits from the Cluster objects, and marks the members as removed that have left or whose
   * Cluster was deleted. When this cluster leaves a cluster set, it retains the pod CIDRs of the
   * other clusters.
   *
   * @param isAbsent tests whether the source certainly has no Cluster with a name. An invalid
   *     object, or one that may be missing by mistake, is not absent.
   */
  public static ClusterSetState nextState(
      Intent intent, ClusterSetState state, TrustedFabricView view, Predicate<String> isAbsent) {
    var settings = view.fabricSettings();
    if (settings == null) {
      return state;
    }
    var own = MemberClusterRanges.of(settings, intent.clusterSet());
    var limits = AllowedRemoteClusterCidrs.of(settings, intent.clusterSet());
    var next =
        state.members().isEmpty() || state.isMember() ? state : state.hosting(own.podCidrs());
    for (var member : state.activeMembers()) {
      var cluster = intent.clusterSet().clusters().get(member.name());
      if (hasLeft(member, view)) {
        next = next.with(member.asLeft());
      } else if (cluster == null && member.declared() && isAbsent.test(member.name())) {
        next = next.with(member.asRemoved());
      } else if (cluster != null) {
        var ranges = declaredRanges(member, cluster);
        boolean accepted =
            ranges.equals(member.ranges()) || conflicts(next, ranges, own, limits).isEmpty();
        next =
            next.with(
                new JoinedMemberCluster(
                    accepted ? ranges : member.ranges(),
                    member.root(),
                    member.controlIndex(),
                    cluster.exportNamespaces(),
                    member.profile(),
                    true,
                    false,
                    member.blockedCidrs(),
                    false,
                    member.version()));
      }
    }
    return endsMembership(intent, next, view.clusterSet())
        ? next.retaining(view.clusterSet().remoteCidrs())
        : next;
  }

  /** Returns the reasons why the host cannot admit a member with these ranges. */
  static List<Problem> conflicts(
      ClusterSetState state,
      MemberClusterRanges ranges,
      MemberClusterRanges own,
      AllowedRemoteClusterCidrs limits) {
    var overlaps = state.overlaps(ranges, own);
    var violation = limits.violation(ranges.name(), ranges.podCidrs());
    return overlaps.isEmpty() && violation != null
        ? List.of(violation)
        : overlaps.stream().map(Problem::error).toList();
  }

  /** Returns whether the nodes are about to lose the admissions of the cluster set in the view. */
  private static boolean endsMembership(
      Intent intent, ClusterSetState state, TrustedClusterSetView current) {
    var host = state.host();
    if (host == null || !current.isMember()) {
      return false;
    }
    return host.left()
        ? !current.isHost() || !admitsOthers(intent, state)
        : !host.name().equals(current.host());
  }

  /**
   * Returns a member's ranges with the pod CIDRs of its Cluster, which may also list Service CIDRs.
   */
  static MemberClusterRanges declaredRanges(
      JoinedMemberCluster member, ClusterSetIntent.DeclaredMemberCluster cluster) {
    var pods = new TreeSet<>(cluster.cidrs());
    pods.removeAll(member.ranges().unrouted(cluster.cidrs()));
    return pods.isEmpty() ? member.ranges() : member.ranges().withRealPodCidrs(pods);
  }

  /**
   * Returns whether a member has left since it joined. Just after a cluster has joined again, the
   * view may still have the admission and the last profile of its previous membership.
   */
  private static boolean hasLeft(JoinedMemberCluster member, TrustedFabricView view) {
    if (!TrustedClusterSetView.LEFT.equals(view.clusterSet().problems().get(member.name()))) {
      return false;
    }
    var joined = member.profile();
    var subject = ClusterSetAdmission.subject(view.clusterSet().self(), member.name());
    return view.stored(new ReplicationScope.ClusterSet()).stream()
            .anyMatch(record ->
                record.subject().equals(subject)
                    && record.payload() instanceof ClusterSetAdmission admission
                    && !admission.removed()
                    && admission.generation() == member.version().generation()
                    && admission.root().equals(member.root()))
        && (joined == null || ClusterSetRecordPresenceCheck.isReflected(joined, view));
  }
}
