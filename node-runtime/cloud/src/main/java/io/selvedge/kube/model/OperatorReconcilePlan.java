// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.model;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.selvedge.intent.manifest.NodeManifestParser;
import io.selvedge.model.Cidr;
import io.selvedge.model.CloudPodNetworkSettings.Cni;
import io.selvedge.model.TextFormatting;
import io.selvedge.node.status.RolloutReport;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The result of one reconcile round of the operator: the API writes for the current state of the
 * cluster.
 *
 * @param requeue whether another round is needed even if no watched object changes
 * @param rollout null if this round has not examined the pods
 * @param isNewStage whether the history lacks the stage of the rollout
 */
public record OperatorReconcilePlan(
    List<KubeWriteRequest> writes,
    boolean requeue,
    @Nullable RolloutReport rollout,
    boolean isNewStage) {

  /** The number of host bits in an address block of Calico's default size. */
  private static final int BLOCK_BITS = 6;

  public OperatorReconcilePlan {
    writes = List.copyOf(writes);
  }

  /**
   * Computes the writes that bring the live objects to the desired state. {@code health} returns
   * the health of a node by name, and is called only when a rolling update needs it.
   */
  public static OperatorReconcilePlan of(
      OperatorInputs facts,
      JoinConfig joinConfig,
      LiveKubeObjects live,
      Function<String, AgentRollingUpdate.NodeHealth> health,
      String activeNode,
      Instant now)
      throws IOException {
    var writes = new ArrayList<>(facts.nodePatches());
    for (var node : facts.nodes().values()) {
      if (node.newMetricsAddress() != null) {
        writes.add(
            new KubeWriteRequest.AnnotateNode(
                node.name(),
                node.uid(),
                OperatorInputs.NodeFacts.METRICS_ADDRESS,
                node.newMetricsAddress()));
      }
      if (!node.allocatedCidrs().isEmpty()) {
        writes.add(
            new KubeWriteRequest.AnnotateNode(
                node.name(),
                node.uid(),
                NodeManifestParser.SUBNETS,
                TextFormatting.join(",", node.allocatedCidrs())));
      }
    }
    if (facts.cni() == Cni.CALICO) {
      writes.addAll(KubernetesObjectDiff.between(ManagedResourceKind.IP_POOL, live, pools(facts)));
    }
    if (facts.workloads() == null) {
      return new OperatorReconcilePlan(writes, /* requeue= */ false, null, /* isNewStage= */ false);
    }
    var pods =
        new AgentWorkloadPlanner(facts, facts.workloads(), joinConfig, live)
            .reconcile(health, activeNode, now);
    writes.addAll(pods.writes());
    return new OperatorReconcilePlan(writes, pods.requeue(), pods.rollout(), pods.isNewStage());
  }

  /**
   * Returns disabled IPPools for the edge pod pools and for the CIDRs of other clusters. Calico
   * allocates no addresses from them and does not masquerade traffic to them. The pools have the
   * same names as in FabEdge.
   */
  private static List<ObjectNode> pools(OperatorInputs facts) {
    var fabric = facts.fabric();
    var byCidr = new TreeMap<Cidr, String>();
    fabric.podPools().forEach(pool -> byCidr.put(pool.cidr(), fabric.cluster()));
    facts
        .clusters()
        .forEach((cluster, cidrs) ->
            cidrs.stream()
                .filter(cidr ->
                    Stream.of(fabric.clusterCidrs(), fabric.serviceCidrs(), byCidr.keySet())
                        .flatMap(Set::stream)
                        .noneMatch(cidr::overlaps))
                .forEach(cidr -> byCidr.put(cidr, cluster)));
    var pools = new ArrayList<ObjectNode>();
    byCidr.forEach((cidr, cluster) -> {
      var pool =
          facts.ownedByFabric(
              ManagedResourceKind.IP_POOL.newObject(
                  cluster + "-" + cidr.toString().replaceAll("[.:/]", "-")));
      pool.withObject("/metadata/labels").put("fabedge.io/cluster", cluster);
      pool.putObject("spec")
          .put("cidr", cidr.toString())
          .put("disabled", true)
          .put("blockSize", Math.max(cidr.length(), cidr.base().bits() - BLOCK_BITS))
          .put("ipipMode", "Never")
          .put("vxlanMode", "Never");
      pools.add(pool);
    });
    return pools;
  }
}
