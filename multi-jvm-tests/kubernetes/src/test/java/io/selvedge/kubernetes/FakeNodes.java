// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kubernetes;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.selvedge.intent.IntentAssembler;
import io.selvedge.intent.IntentLoadResult;
import io.selvedge.intent.IntentSourceReadResult;
import io.selvedge.intent.LastGoodManifestObjects;
import io.selvedge.kube.model.JoinConfig;
import io.selvedge.kube.operator.Operator;
import io.selvedge.model.Bytes;
import io.selvedge.model.Cidr;
import io.selvedge.model.CloudToEdgeAccessSettings;
import io.selvedge.model.IkeKey;
import io.selvedge.model.Intent;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.node.diagnostics.NodeHealth;
import io.selvedge.node.status.RolloutReport;
import io.selvedge.node.testing.ObservedFabric;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A fake of a cluster's kubelets and of the status that their agent pods report over the fabric. A
 * pod with the image "broken" never starts.
 */
final class FakeNodes implements Operator.OperatorHostNode {

  private final KubernetesClient admin;
  private final Set<String> unreachable = ConcurrentHashMap.newKeySet();
  private final Set<String> joined = ConcurrentHashMap.newKeySet();
  private final List<String> history = new CopyOnWriteArrayList<>();
  private volatile Consumer<RolloutReport> rollouts = _ -> {};
  private volatile @Nullable Intent wanted;
  private volatile @Nullable String trouble;
  private volatile @Nullable String forConnectors;

  FakeNodes(KubernetesClient admin) {
    this.admin = admin;
  }

  /**
   * Returns the mutable set of nodes that are unreachable over the fabric, although Kubernetes has
   * not noticed.
   */
  Set<String> unreachable() {
    return unreachable;
  }

  /** Makes the operator deploy the connectors, as with a separate authority. */
  void separateAuthority() {
    forConnectors = "private";
  }

  void onIntent(IntentSourceReadResult declared) {
    if (declared instanceof IntentSourceReadResult.Snapshot whole
        && IntentAssembler.assemble("test", whole, LastGoodManifestObjects.EMPTY)
            instanceof IntentLoadResult.Loaded loaded) {
      wanted = loaded.intent();
    }
  }

  /**
   * Performs one pending kubelet action, which is deleting or starting a pod. Returns false if no
   * action is pending.
   */
  boolean step() {
    for (var pod : scheduledPods()) {
      if (pod.isMarkedForDeletion()) {
        var _ = admin.resource(pod).withGracePeriod(0).delete();
        return true;
      }
      if (!isRunning(pod)
          && !image(pod).equals("broken")
          && pod.getSpec().getRestartPolicy().equals("Always")) {
        joined.add(pod.getSpec().getNodeName());
        var _ =
            admin
                .resource(pod)
                .subresource("status")
                .patch(
                    PatchContext.of(PatchType.JSON_MERGE),
"""
{"status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}],
"containerStatuses": [{"name": "node", "state": {"running": {}}}]}}\
""");
        return true;
      }
    }
    return false;
  }

  List<Pod> scheduledPods() {
    return admin.pods().inNamespace("selvedge").list().getItems().stream()
        .filter(pod -> pod.getSpec().getNodeName() != null)
        .toList();
  }

  static String image(Pod pod) {
    return pod.getSpec().getContainers().getFirst().getImage();
  }

  static boolean isRunning(Pod pod) {
    return !pod.isMarkedForDeletion() && pod.getStatus().getPhase().equals("Running");
  }

  @Nullable String trouble() {
    return trouble;
  }

  @Override
  public void reportError(@Nullable String why) {
    trouble = why;
  }

  /** Sets the receiver of the operator's reports. */
  void onRollout(Consumer<RolloutReport> receiver) {
    rollouts = receiver;
  }

  @Override
  public void reportRollout(RolloutReport report) {
    rollouts.accept(report);
  }

  /** Returns the stage and the image of each event that the operator has added to the history. */
  List<String> history() {
    return history;
  }

  @Override
  public void recordRollout(RolloutReport report) {
    history.add(report.stage() + " " + report.image());
  }

  @Override
  public boolean isLeader() {
    return true;
  }

  @Override
  public @Nullable Intent intent() {
    return wanted;
  }

  @Override
  public Map<String, SortedSet<Cidr>> admittedCidrs() {
    return Map.of();
  }

  @Override
  public Map<String, NodeGrant> grants() {
    return joined.stream().collect(Collectors.toMap(node -> node, FakeNodes::grant));
  }

  private static NodeGrant grant(String node) {
    var pods = Cidr.parse("10.245.%s.0/24".formatted(node.replaceAll("\\D", "")));
    return new NodeGrant(
        node,
        new TreeSet<>(),
        "",
        "",
        "",
        pods.base(),
        new TreeSet<>(Set.of(pods)),
        List.of(),
        new TreeSet<>(),
        new TreeSet<>(),
        new RecordPublicKey(Bytes.of(new byte[32])),
        new IkeKey(Bytes.of(new byte[91])),
        CloudToEdgeAccessSettings.PODS_ONLY,
        0);
  }

  @Override
  public JoinConfig joinConfig(List<String> edges) {
    return new JoinConfig(
        "00",
        "entrance",
        "selvedge.io/beijing",
        edges.stream()
            .filter(edge -> !joined.contains(edge))
            .collect(Collectors.toMap(edge -> edge, edge -> "for " + edge)),
        "id",
        List.of("stolen"),
        forConnectors);
  }

  @Override
  public void recoverFromReinstall(String fabricUid, Set<String> running, Set<String> withoutKeys) {
    joined.removeAll(withoutKeys);
  }

  @Override
  public String name() {
    return "cloud1";
  }

  @Override
  public boolean isOutsideCluster(String node) {
    return false;
  }

  @Override
  public Map<String, NodeHealth> pollNodes(List<String> first) {
    var results = new HashMap<String, NodeHealth>();
    for (var pod : scheduledPods()) {
      var node = pod.getSpec().getNodeName();
      // A deleted pod still responds until it has terminated.
      results.put(
          node,
          pod.getStatus().getPhase().equals("Running") && !unreachable.contains(node)
              ? ObservedFabric.health(node, NodeHealth.State.HEALTHY, 9)
              : ObservedFabric.health(node, NodeHealth.State.UNKNOWN, 0));
    }
    return results;
  }
}
