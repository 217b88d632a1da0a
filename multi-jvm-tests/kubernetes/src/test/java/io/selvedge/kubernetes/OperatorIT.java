// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.selvedge.intent.IntentObjectKind;
import io.selvedge.intent.kubernetes.KubernetesIntentSource;
import io.selvedge.intent.kubernetes.ResourceVersionCheckpointFile;
import io.selvedge.kube.client.KubeApiClient;
import io.selvedge.kube.client.KubeApiConnectionConfig;
import io.selvedge.kube.model.KubeWriteRequest;
import io.selvedge.kube.model.ManagedResourceKind;
import io.selvedge.kube.operator.KubeResourceClient;
import io.selvedge.kube.operator.Operator;
import io.selvedge.kube.operator.OperatorObjectCache;
import io.selvedge.kube.setup.NodeMetadataCleanup;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the operator against a real API server with its controllers and scheduler. To simulate
 * crashes, each operator instance is discarded after its first write, and a new instance without
 * any state continues.
 */
@Tag("kubernetes")
class OperatorIT {

  @RegisterExtension static final KubernetesServer KUBERNETES = new KubernetesServer();

  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final String CLOUD_TAINT = "node.cloudprovider.kubernetes.io/uninitialized";

  private final ControlPlane kubernetes = KUBERNETES.get();
  private final KubernetesClient admin =
      new KubernetesClientBuilder()
          .withConfig(new KubeApiConnectionConfig(kubernetes.kubeconfig()).config())
          .build();
  private final FakeNodes nodes = new FakeNodes(admin);
  private final OperatorObjectCache objects = new OperatorObjectCache();

  /** The nodes that have had a running pod. */
  private final Set<String> startedNodes = new HashSet<>();

  private KubeApiConnectionConfig access = new KubeApiConnectionConfig(null);
  private int operatorRestarts;

  @TempDir private Path directory = Path.of("");

  @AfterEach
  void clear() throws IOException {
    admin.close();
    kubernetes.kubectl(
        "delete",
        "daemonsets,pods,secrets,fabrics,clusters,ippools,nodes",
        "--all",
        "--force",
        "--namespace=selvedge");
  }

  OperatorIT() throws IOException {}

  @Test
  void reconcilesWorkloadsOneNodeAtATime() throws Exception {
    ChartDeployer.apply(kubernetes);
    kubernetes.kubectl(
        "apply", "-f", "../../deploy/chart/operator", "-f", "../../examples/calico/fabric.yaml");
    node("cloud1", "connector");
    node("cloud2", "cloud-agent");
    node("worker9", "worker");
    node("edge1", "edge");
    node("edge2", "edge");
    access = ChartDeployer.cloudNodeAccess(kubernetes);
    try (var source =
        new KubernetesIntentSource(
            access,
            IntentObjectKind.withoutServices(),
            _ -> List.of(),
            new ResourceVersionCheckpointFile(directory.resolve("version")),
            1,
            objects)) {
      source.start(nodes::onIntent);
      checkInitialInstall();
      checkUnsuitablePlacementIsReported();
      checkInvalidRolloutSettingsAreRejected();
      checkBrokenImagePausesRolloutAtFirstNode();
      checkArgumentChangeRestartsOnlyItsNode();
      checkNodeSettingsReachOnlySelectedNodesAndOnlyIfValid();
      checkSwitchBetweenDaemonSetAndBarePods();
      checkEdgeWithSystemdGetsNoPod();
      checkTaintedEdgeGetsItsGatewayAddress();
      checkPolicyLimitsWritesToNodes();
      checkLoopFixesDriftAndThenIdles();
      checkCleanupRemovesOnlyOwnFields();
      checkMirrorPodsAreRejectedAndIgnored();
    }
    RbacAssertions.assertLeastPrivilege(kubernetes, "selvedge-operator");
    System.out.printf("FIGURE operator instances discarded after a write: %d%n", operatorRestarts);
  }

  private void checkInitialInstall() throws IOException {
    kubernetes.apply(
        """
        apiVersion: fabedge.io/v1alpha1
        kind: Cluster
        metadata: { name: tianjin }
        spec: { cidrs: [10.250.0.0/16] }\
        """);
    release("one");
    settle(() -> images().equals("{cloud1=one, cloud2=one, edge1=one, edge2=one}"));
    assertThat(get("ippools", "{.items[?(@.spec.disabled)].metadata.name}"))
        .isEqualTo("beijing-10-245-0-0-16 tianjin-10-250-0-0-16");
    assertThat(get("node/edge2", "{.metadata.annotations.fabedge\\.io/subnets}"))
        .isEqualTo("10.245.2.0/24");
    assertThat(get("daemonset/edge", "{.metadata.ownerReferences[0].kind}")).isEqualTo("Fabric");
    assertThat(get("daemonsets,pods,configmaps,ippools", "{.items[*].metadata.finalizers}"))
        .isEmpty();
    assertThat(get("configmap/revoked", "{.data.nodes}{.metadata.ownerReferences}"))
        .as("the list of revoked nodes outlives the Fabric")
        .isEqualTo("stolen");
  }

  private void checkUnsuitablePlacementIsReported() throws IOException {
    kubernetes.kubectl(
        "patch",
        "node/edge1",
        "--subresource=status",
        "-p",
        "status: { nodeInfo: { kubeletVersion: v1.32.10-kubeedge-v1.23.1 } }");
    settle(() -> get("configmap/operator", "{.data.notes}").contains("KubeEdge"));
    assertThat(get("configmap/operator", "{.data.state}")).contains("nodes need attention");
    assertThat(get("configmap/operator", "{.data.notes}").lines())
        .satisfiesExactly(
            edge -> assertThat(edge).contains("node edge1", "agent.placement=Pods"),
            worker -> assertThat(worker).contains("label node worker9", "cloud-agent"));
  }

  private void checkCleanupRemovesOnlyOwnFields() throws IOException {
    kubernetes.kubectl("annotate", "node/worker9", "fabedge.io/subnets=10.245.8.0/24");
    try (var api = new KubeApiClient(access)) {
      var condition = Map.of("type", "SelvedgeHealthy", "status", "True");
      api.applyStatus(
          IntentObjectKind.NODE,
          "selvedge",
          new ObjectMetaBuilder().withName("worker9").build(),
          Map.of("status", Map.of("conditions", List.of(condition))));
      assertThat(new NodeMetadataCleanup(api).run()).isEqualTo(4);
    }
    assertThat(get("nodes", "{..annotations.fabedge\\.io/subnets}")).isEqualTo("10.245.8.0/24");
    assertThat(get("node/edge2", "{..addresses[*].address}")).isEqualTo("till");
    assertThat(get("node/edge1", "{..addresses[*].address}")).isEqualTo("192.168.1.10 till");
    assertThat(get("node/worker9", "{.status.conditions[*].type}")).isEqualTo("Ready");
  }

  private void checkMirrorPodsAreRejectedAndIgnored() throws IOException {
    var mirror =
        """
        apiVersion: v1
        kind: Pod
        metadata:
          name: forged
          namespace: selvedge
          labels: { selvedge.io/placement: Pods }
          annotations: { kubernetes.io/config.mirror: "" }
        spec: { nodeName: edge1, containers: [{ name: node, image: two }] }
        """;
    assertThatThrownBy(() -> kubernetes.apply(mirror))
        .hasMessageContaining("accepts no mirror pods");
    kubernetes.kubectl("delete", "validatingadmissionpolicybinding/selvedge-mirror-pods");
    await().atMost(TIMEOUT).ignoreExceptions().untilAsserted(() -> kubernetes.apply(mirror));
    try (var api = new KubeResourceClient(access)) {
      assertThat(api.list(Set.of(ManagedResourceKind.POD)).pods())
          .isNotEmpty()
          .noneMatch(pod -> pod.name().equals("forged"));
    }
  }

  private void checkBrokenImagePausesRolloutAtFirstNode() throws IOException {
    nodes.unreachable().addAll(Set.of("cloud2", "edge1", "edge2"));
    release("broken");
    settle(() ->
        admin
            .configMaps()
            .inNamespace("selvedge")
            .withName("operator")
            .get()
            .getData()
            .toString()
            .contains(
                "0 of 4 nodes updated, 4 pending, 0 offline; waiting for cloud2 (its agent does not"
                    + " respond)"));
    nodes.unreachable().clear();
    settle(() -> images().equals("{cloud1=one, cloud2=broken, edge1=one, edge2=one}"));
    assertThat(get("configmap/operator", "{.data.state}"))
        .isEqualTo(
            "0 of 4 nodes updated, 4 pending, 0 offline; updating cloud2 (its pod is starting)");
    nodes.unreachable().add("edge1");
    release("two");
    settle(() -> images().equals("{cloud1=two, cloud2=two, edge1=one, edge2=two}"));
    nodes.unreachable().clear();
    settle(() -> !images().contains("one") && images().contains("edge1"));
  }

  private void checkInvalidRolloutSettingsAreRejected() {
    for (var invalid : List.of("maxUnavailable: 0", "maxUnavailable: all", "maxFailed: 101%")) {
      assertThatThrownBy(() -> patchWorkloads("rollout: { %s }".formatted(invalid)))
          .hasMessageContaining("spec.workloads.rollout.max");
    }
  }

  private void checkArgumentChangeRestartsOnlyItsNode() throws IOException {
    var before = pods(pod -> pod.getMetadata().getUid());
    for (var subresource : List.of("", "status")) {
      assertThatThrownBy(() -> annotateAsKubelet(subresource, "argument.fabedge.io/log-level"))
          .hasMessageContaining("kubelets must not change");
      annotateAsKubelet(subresource, "example.org/own" + subresource);
    }
    kubernetes.kubectl(
        "annotate",
        "node/edge2",
        "argument.fabedge.io/sync-period=5s",
        "argument.fabedge.io/proxy-mode=ipvs");
    settle(() ->
        pods(pod -> pod.getSpec().getContainers().getFirst().getArgs().toString())
            .containsValue("[edge2:selvedge.node.reconcile.interval=5s]"));
    before.entrySet().removeAll(pods(pod -> pod.getMetadata().getUid()).entrySet());
    assertThat(before).containsOnlyKeys("edge2");
    assertThat(get("configmap/operator", "{.data.notes}"))
        .contains("proxy-mode on edge2 is ignored");
  }

  private void checkNodeSettingsReachOnlySelectedNodesAndOnlyIfValid() throws IOException {
    var before = pods(pod -> pod.getMetadata().getUid());
    var entry =
        "nodeSettings: [{ nodeSelector: { selvedge.io/modem: lte }, settings: { dns.ttl: %s } }]";
    kubernetes.kubectl("label", "node/edge1", "selvedge.io/modem=lte");
    patchWorkloads(entry.formatted("5 s"));
    settle(() ->
        pods(pod -> pod.getSpec().getContainers().getFirst().getArgs().toString()).values().stream()
            .anyMatch(each -> each.contains("edge1:selvedge.settings=[{\"dns.ttl\":\"5 s\"}]")));
    var after = pods(pod -> pod.getMetadata().getUid());
    before.entrySet().removeAll(after.entrySet());
    assertThat(before).containsOnlyKeys("edge1");

    patchWorkloads(entry.formatted("soon"));
    // The note shows that the operator has run since the change.
    kubernetes.kubectl("annotate", "node/edge1", "argument.fabedge.io/unknown=1");
    settle(() -> get("configmap/operator", "{.data.notes}").contains("unknown on edge1"));
    assertThat(get("daemonset/edge", "{.spec}")).contains("5 s").doesNotContain("soon");
    assertThat(pods(pod -> pod.getMetadata().getUid())).isEqualTo(after);

    patchWorkloads("nodeSettings: null");
    settle(() -> !after.equals(pods(pod -> pod.getMetadata().getUid())));
  }

  private void checkSwitchBetweenDaemonSetAndBarePods() throws IOException {
    patchWorkloads("edges: Pods");
    settle(() -> owners().endsWith("edge1=[Fabric], edge2=[Fabric]}"));
    node("edge3", "edge");
    settle(() -> owners().endsWith("edge3=[Fabric]}"));
    assertThat(get("secrets", "{.items[*]}")).as("the Secrets of used invitations").isEmpty();
    assertThat(
            admin
                .getKubernetesSerialization()
                .asJson(
                    admin
                        .pods()
                        .inNamespace("selvedge")
                        .withLabel("selvedge.io/placement", "Pods")
                        .list()))
        .as("edge pods reference no other API objects")
        .contains("edge3")
        .doesNotContain("KeyRef", "projected", "secret", "configMap", "emptyDir");
    assertThat(get("configmap/operator", "{.data.notes}")).doesNotContain("KubeEdge");
    patchWorkloads("edges: DaemonSet");
    settle(() -> owners().endsWith("edge1=[DaemonSet], edge2=[DaemonSet], edge3=[DaemonSet]}"));
  }

  private void checkEdgeWithSystemdGetsNoPod() throws IOException {
    for (var placement : List.of("Pods", "DaemonSet")) {
      patchWorkloads("edges: " + placement);
      var owner = placement.equals("Pods") ? "Fabric" : placement;
      settle(() -> owners().endsWith("edge1=[%1$s], edge2=[%1$s], edge3=[%1$s]}".formatted(owner)));
      kubernetes.kubectl("label", "node/edge3", "selvedge.io/agent=systemd");
      settle(() ->
          !owners().contains("edge3")
              && get("configmap/operator", "{.data.state}").startsWith("4 of 4 nodes updated"));
      kubernetes.kubectl("label", "node/edge3", "selvedge.io/agent-");
      settle(() -> owners().contains("edge3"));
    }
  }

  private void checkTaintedEdgeGetsItsGatewayAddress() throws IOException {
    for (var node : List.of("cloud2", "edge1", "edge2")) {
      kubernetes.kubectl(
          "patch",
          "node/" + node,
          "--subresource=status",
          "--type=merge",
          "-p",
          "status: { addresses: [{ type: InternalIP, address: 192.168.1.10 }, { type: Hostname,"
              + " address: till }] }");
    }
    kubernetes.kubectl(
        "taint", "node", "cloud2", "edge2", CLOUD_TAINT + "=true:NoSchedule", "own=:NoSchedule");
    settle(() -> !get("node/edge2", "{.spec.taints}").contains(CLOUD_TAINT));
    assertThat(get("node/edge2", "{.spec.taints[*].key}")).contains("own");
    assertThat(get("node/edge2", "{..addresses[*].address}")).isEqualTo("10.245.2.1 till");
    assertThat(get("node/edge1", "{..addresses[*].address}")).isEqualTo("192.168.1.10 till");
    assertThat(get("node/cloud2", "{..addresses[*].address} {.spec.taints}"))
        .contains("192.168.1.10", CLOUD_TAINT);
  }

  private void checkPolicyLimitsWritesToNodes() throws IOException {
    var address =
        "status: { addresses: [{ type: InternalIP, address: 10.0.0.9 }, { type: Hostname, address:"
            + " %s }] }";
    var label = "metadata: { labels: { node-role.kubernetes.io/edge: '' } }";
    assertRejected("cloud2", address.formatted("till"), "InternalIPs of an edge");
    assertRejected("edge2", address.formatted("other"), "InternalIPs of an edge");
    assertRejected("cloud2", label + "\nstatus: {}", "metadata");
    assertRejected("edge2", "metadata: { labels: { a: b } }", "metadata");
    assertRejected("edge2", "metadata: { annotations: { a: b } }", "metadata");
    assertRejected("edge2", "spec: { taints: null }", "only remove the taint");
    assertRejected("edge2", "spec: { unschedulable: true }", "only remove the taint");
    assertRejected("edge2", "spec: { providerID: other }", "only remove the taint");
    var taints = admin.nodes().withName("cloud2").get().getSpec().getTaints();
    var all = "spec: { taints: %s }".formatted(KubeApiClient.JSON.valueToTree(taints).toString());
    assertRejected("edge2", all, "only remove the taint");
    taints.removeIf(taint -> taint.getKey().equals(CLOUD_TAINT));
    var others =
        "spec: { taints: %s }".formatted(KubeApiClient.JSON.valueToTree(taints).toString());
    assertRejected("cloud2", others, "only remove the taint");
  }

  private void assertRejected(String node, String patch, String reason) throws IOException {
    var json = admin.getKubernetesSerialization().unmarshal(patch, JsonNode.class);
    try (var api = new KubeResourceClient(access)) {
      assertThatThrownBy(() -> api.write(new KubeWriteRequest.PatchNode(node, json)))
          .hasMessageContainingAll("selvedge-node-writes", reason);
    }
  }

  private void checkLoopRecordsRollout() throws IOException {
    assertThat(nodes.history()).as("a restarted operator repeats no event").isEmpty();
    release("three");
    await()
        .atMost(TIMEOUT)
        .until(() -> !nodes.step() && nodes.history().contains("FINISHED three"));
    release("two");
    await().atMost(TIMEOUT).until(() -> !nodes.step() && nodes.history().contains("FINISHED two"));
    assertThat(nodes.history())
        .containsExactly("STARTED three", "FINISHED three", "ROLLED_BACK two", "FINISHED two");
  }

  private void checkLoopFixesDriftAndThenIdles() throws Exception {
    var loop = Thread.ofVirtual().start(new Operator(access, objects, nodes).loop());
    try {
      await()
          .atMost(TIMEOUT)
          .until(() ->
              kubernetes.auditLog().stream()
                  .anyMatch(line -> line.contains("/secrets?") && line.contains("\"watch\"")));
      kubernetes.kubectl("set", "image", "daemonset/edge", "node=other", "--namespace=selvedge");
      await()
          .atMost(TIMEOUT)
          .until(() -> get("daemonset/edge", "{..containers[0].image}").equals("two"));
      kubernetes.kubectl("delete", "cluster", "tianjin");
      kubernetes.apply(
          "apiVersion: v1\nkind: ConfigMap\nmetadata: { name: obsolete,"
              + " namespace: selvedge, labels: { app.kubernetes.io/managed-by:"
              + " selvedge-operator } }");
      await()
          .atMost(TIMEOUT)
          .untilAsserted(() ->
              assertThat(get("ippools,configmaps", "{.items[*].metadata.name}"))
                  .doesNotContain("tianjin", "obsolete")
                  .contains("default-ipv4-ippool"));
      assertThat(nodes.trouble()).isNull();
      checkLoopRecordsRollout();
    } finally {
      loop.interrupt();
      loop.join();
    }
    settle(() -> true);
  }

  /**
   * Runs the operator until the condition is true and a round has nothing to write. The fake
   * kubelets are as slow as possible: they act only when the operator is idle.
   */
  private void settle(Callable<Boolean> condition) throws IOException {
    try (var api = new KubeResourceClient(access)) {
      await()
          .pollInSameThread()
          .pollInterval(Duration.ofMillis(20))
          .atMost(TIMEOUT)
          .until(
              () -> {
                boolean satisfied = condition.call();
                boolean idle = !writeOnce(api) && !nodes.step();
                assertSafeRollout();
                return satisfied && idle ? "settled" : images() + owners();
              },
              "settled"::equals);
    }
  }

  private boolean writeOnce(KubeResourceClient api) throws IOException {
    var operator = new Operator(access, objects, nodes);
    var facts = operator.facts();
    var writes =
        facts == null
            ? List.<KubeWriteRequest>of()
            : operator.reconcile(facts, api.list(facts.kinds())).writes();
    if (!writes.isEmpty()) {
      api.write(writes.getFirst());
      operatorRestarts++;
    }
    return !writes.isEmpty();
  }

  private void assertSafeRollout() {
    var placed = nodes.scheduledPods();
    assertThat(placed).map(pod -> pod.getSpec().getNodeName()).doesNotHaveDuplicates();
    var running =
        placed.stream()
            .filter(FakeNodes::isRunning)
            .map(pod -> pod.getSpec().getNodeName())
            .toList();
    startedNodes.addAll(running);
    assertThat(startedNodes)
        .filteredOn(node -> !running.contains(node))
        .as("nodes whose pod is not running")
        .hasSizeLessThan(2)
        .noneMatch(nodes.unreachable()::contains);
  }

  private String images() {
    return pods(FakeNodes::image).toString();
  }

  private String owners() {
    return pods(pod ->
            pod.getMetadata().getOwnerReferences().stream()
                .map(owner -> owner.getKind())
                .toList()
                .toString())
        .toString();
  }

  private SortedMap<String, String> pods(Function<Pod, String> property) {
    var byNode = new TreeMap<String, String>();
    nodes
        .scheduledPods()
        .forEach(pod -> byNode.put(pod.getSpec().getNodeName(), property.apply(pod)));
    return byNode;
  }

  /**
   * Releases an image in the same order as Helm: first the chart's own DaemonSet, then the Fabric.
   */
  private void release(String image) throws IOException {
    kubernetes.kubectl(
        "patch",
        "daemonset/cloud",
        "--namespace=selvedge",
        "-p",
"""
metadata: { annotations: { selvedge.io/agents: %1$s } }
spec: { template: { metadata: { annotations: { selvedge.io/hash: %1$s } }, spec: { containers: [{ name: node, image: %1$s }] } } }
"""
            .formatted(image));
    if (!startedNodes.isEmpty()) {
      var before = images();
      settle(() ->
          get("configmap/operator", "{.data.state}")
              .contains("differs from the image in the Helm release"));
      assertThat(images())
          .as("no pod is updated while the release is half applied")
          .isEqualTo(before);
    }
    patchWorkloads(
        "image: %s, rollout: { canarySeconds: 0 }, resources: { edge: { requests: { memory: 1024Mi } } }"
            .formatted(image));
  }

  private void patchWorkloads(String workloads) throws IOException {
    kubernetes.kubectl(
        "patch",
        "fabric/beijing",
        "--type=merge",
        "-p",
        "spec: { workloads: { %s } }".formatted(workloads));
  }

  private String get(String resource, String path) throws IOException {
    return kubernetes.kubectl("get", resource, "--namespace=selvedge", "-o", "jsonpath=" + path);
  }

  private void node(String name, String role) throws IOException {
    kubernetes.apply(
"""
apiVersion: v1
kind: Node
metadata: { name: %s, labels: { node-role.kubernetes.io/%s: "" } }
status: { capacity: { pods: "9", cpu: "2", memory: 2Gi }, conditions: [{ type: Ready, status: "False" }] }
"""
            .formatted(name, role));
  }

  private void annotateAsKubelet(String subresource, String annotation) throws IOException {
    var node = admin.nodes().withName("edge2").get();
    node.getMetadata().getAnnotations().put(annotation, "5");
    var file =
        Files.writeString(
            directory.resolve("node.json"), admin.getKubernetesSerialization().asJson(node));
    kubernetes.kubectl(
        "replace",
        "--raw=/api/v1/nodes/edge2/" + subresource,
        "--as=system:node:edge2",
        "--as-group=system:nodes",
        "--filename=" + file,
        "--validate=false");
  }
}
