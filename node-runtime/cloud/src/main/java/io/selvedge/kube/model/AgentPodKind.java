// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.model;

import io.selvedge.intent.IntentAssembler;
import io.selvedge.intent.manifest.NodeManifestParser;
import io.selvedge.model.CloudPodNetworkSettings.Cni;
import io.selvedge.model.Intent;
import io.selvedge.model.Problem;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The kind of agent pod that a Node's labels and kubelet call for. */
public enum AgentPodKind {
  /** The Node has no role label, so no agent pod selects it. */
  UNLABELED,
  /** The Node is labeled as a cloud agent, which gets a pod only with Flannel or Calico. */
  CLOUD_AGENT,
  /** The Node is a KubeEdge edge, which needs a bare pod to boot offline. */
  KUBEEDGE,
  /** The Node gets a suitable pod in every configuration, or needs none. */
  STANDARD;

  /** The label that keeps agent pods off an edge if its value is {@link #SYSTEMD}. */
  public static final String LABEL = "selvedge.io/agent";

  public static final String SYSTEMD = "systemd";

  public static boolean usesSystemd(Map<String, String> labels) {
    return labels.containsKey(NodeManifestParser.EDGE) && SYSTEMD.equals(labels.get(LABEL));
  }

  /** Classifies a Node by its labels and by {@code status.nodeInfo.kubeletVersion}. */
  public static AgentPodKind of(Map<String, String> labels, String kubeletVersion) {
    if (labels.containsKey(NodeManifestParser.EDGE)) {
      return kubeletVersion.contains("-kubeedge") && !usesSystemd(labels) ? KUBEEDGE : STANDARD;
    }
    if (labels.containsKey(IntentAssembler.CONNECTOR_LABEL)
        || labels.containsKey(NodeManifestParser.AUTHORITY)) {
      return STANDARD;
    }
    return labels.containsKey(NodeManifestParser.CLOUD_AGENT) ? CLOUD_AGENT : UNLABELED;
  }

  /** Returns whether {@link #problem} can return a message for any node with this placement. */
  public boolean mayHaveProblem(
      Intent.FabricIntent fabric, OperatorInputs.AgentPodSettings workloads) {
    return problem("", fabric, workloads, false) != null;
  }

  /**
   * Returns the problem if the node gets no agent pod or an unsuitable pod, and null otherwise.
   *
   * @param joined whether the node has keys; such a node may run its agent without a pod
   */
  public @Nullable Problem problem(
      String node,
      Intent.FabricIntent fabric,
      OperatorInputs.AgentPodSettings workloads,
      boolean joined) {
    if (this == KUBEEDGE && !workloads.usesBarePods()) {
      return Problem.error(
          "node %s runs KubeEdge and cannot boot offline, because its agent pod belongs to a DaemonSet and mounts a token"
              .formatted(node),
          "set the Helm value agent.placement=Pods (spec.workloads.edges in the Fabric)");
    }
    if (joined || this == KUBEEDGE || this == STANDARD) {
      return null;
    }
    if (OperatorInputs.cniOf(fabric) == Cni.SELVEDGE) {
      return Problem.error(
          "node %s gets no agent pod, so its pods cannot reach edges".formatted(node),
          "label it %s= to let Selvedge attach its pods, or, if it runs Flannel or Calico, set the Helm value cluster.cniType and label it %s="
              .formatted(NodeManifestParser.EDGE, NodeManifestParser.CLOUD_AGENT));
    }
    return this == CLOUD_AGENT
        ? null
        : Problem.error(
            "node %s has no role label and gets no agent pod, so its pods cannot reach edges"
                .formatted(node),
            "run 'kubectl label node %s %s=', or use the label %s= if it is an edge"
                .formatted(node, NodeManifestParser.CLOUD_AGENT, NodeManifestParser.EDGE));
  }
}
