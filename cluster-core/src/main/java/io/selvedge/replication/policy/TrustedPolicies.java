// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.policy;

import io.selvedge.model.NetworkPolicy;
import io.selvedge.model.NodePods;
import io.selvedge.model.PodAddresses;
import io.selvedge.model.PodIdentity;
import io.selvedge.model.RecordSubjectId;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/**
 * The network policies and pods that a node knows. A value that did not change is the same instance
 * as in the previous state, so two states can be compared quickly.
 *
 * @param snapshot the latest snapshot of which the node had every part, or null if there never was
 *     one. Null means that the policies are unknown, not that there are none.
 * @param updating whether the node knows of a newer snapshot that is still incomplete
 * @param nodePods the pods of this node and of the nodes whose scopes it replicates
 * @param podAddresses the addresses that those nodes report, not yet checked against their grants
 */
public record TrustedPolicies(
    @Nullable Snapshot snapshot,
    boolean updating,
    Map<RecordSubjectId, NodePods> nodePods,
    Map<RecordSubjectId, PodAddresses> podAddresses) {
  public static final TrustedPolicies NONE = new TrustedPolicies(null, false, Map.of(), Map.of());

  /**
   * The union of the complete snapshots of the cluster and of the namespaces that a node has.
   *
   * @param enabled whether nodes enforce the policies; the maps are empty otherwise
   * @param listsAllPods see {@link io.selvedge.model.PolicyIntent#listsAllPods}
   * @param publishedAt the time at which the authority published this state, in epoch seconds
   * @param policies the policies, by {@link NetworkPolicy#id}
   * @param namespaces the labels of each namespace, by its name
   * @param cloudPods the pods on cloud nodes that a peer selector matches, by {@link
   *     PodIdentity#id}
   * @param missing the namespaces that have policies, but whose snapshots this node lacks
   */
  public record Snapshot(
      boolean enabled,
      boolean listsAllPods,
      long publishedAt,
      Map<String, NetworkPolicy> policies,
      Map<String, SortedMap<String, String>> namespaces,
      Map<String, PodIdentity> cloudPods,
      Set<String> missing) {

    /** Returns whether a pod's policies may be missing. An empty namespace is unknown. */
    public boolean lacks(String namespace) {
      return namespace.isEmpty() ? !missing.isEmpty() : missing.contains(namespace);
    }
  }
}
