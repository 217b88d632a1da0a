// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.policy;

import io.selvedge.model.Cidr;
import io.selvedge.model.PersistentSortedMap;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.plan.service.RunningPod;
import io.selvedge.replication.policy.TrustedPolicies;
import io.selvedge.replication.trust.TrustedFabricView;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The state from which a node resolves pod addresses and compiles its network policies. The
 * collections must not be modified afterwards.
 *
 * @param nodes the nodes of this cluster that have a trusted grant
 * @param attachments the local pods whose ports are to be open. If two have the same address, the
 *     later one in the list gets it.
 * @param runningPods the local pods according to the container runtime
 */
public record PolicyCompilerInputs(
    RecordSubjectId self,
    Map<RecordSubjectId, NodeCidrs> nodes,
    TrustedPolicies policies,
    List<PodBridgeAttachment> attachments,
    List<RunningPod> runningPods,
    PolicyNatAddressMap substitutions) {
  public PolicyCompilerInputs {
    attachments = List.copyOf(attachments);
    runningPods = List.copyOf(runningPods);
  }

  /** The pod CIDRs in a node's grant, and whether the node is an edge. */
  public record NodeCidrs(boolean edge, SortedSet<Cidr> podCidrs) {}

  /** Returns the inputs with the grants of a view. */
  public static PolicyCompilerInputs of(
      RecordSubjectId self,
      TrustedFabricView view,
      TrustedPolicies policies,
      List<PodBridgeAttachment> attachments,
      List<RunningPod> runningPods) {
    return new PolicyCompilerInputs(
        self,
        nodes(self, view, null, Map.of()),
        policies,
        attachments,
        runningPods,
        PolicyNatAddressMap.NONE);
  }

  /**
   * Returns the nodes of a view that belong to the same cluster as {@code self}.
   *
   * @param earlier a view for which this method returned {@code earlierNodes}, or null
   */
  public static Map<RecordSubjectId, NodeCidrs> nodes(
      RecordSubjectId self,
      TrustedFabricView view,
      @Nullable TrustedFabricView earlier,
      Map<RecordSubjectId, NodeCidrs> earlierNodes) {
    var changes = new TreeMap<RecordSubjectId, @Nullable NodeCidrs>();
    var grants = view.grants();
    for (var node : earlier == null ? grants.keySet() : grants.changedKeys(earlier.grants())) {
      var grant = grants.get(node);
      changes.put(
          node,
          grant == null || !node.cluster().equals(self.cluster())
              ? null
              : new NodeCidrs(grant.payload().isEdge(), grant.payload().podCidrs()));
    }
    return PersistentSortedMap.copyOf(earlierNodes).withAll(changes);
  }
}
