// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.selvedge.actors.node.NodeEntity;
import io.selvedge.intent.IntentObjectKind;
import io.selvedge.intent.IntentSourceReadResult;
import io.selvedge.intent.kubernetes.KubernetesIntentSource;
import io.selvedge.intent.kubernetes.ResourceVersionCheckpointFile;
import io.selvedge.intent.manifest.EffectiveIntentBuilder;
import io.selvedge.intent.manifest.SampleManifests;
import io.selvedge.kube.status.FastForwardClock;
import io.selvedge.kube.status.KubeStatusWriter;
import io.selvedge.kube.status.MemberClusterConditions;
import io.selvedge.model.Problem;
import io.selvedge.node.diagnostics.ApiResponse;
import io.selvedge.node.diagnostics.FabricHealth;
import io.selvedge.node.diagnostics.HealthModelInputs;
import io.selvedge.node.testing.ObservedFabric;
import io.selvedge.testkit.SharesFixture;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the status fields, conditions and events that Selvedge writes to Kubernetes objects, using
 * a real API server.
 */
@Tag("apiserver")
@SharesFixture("control-plane")
class KubernetesStatusIT {
  @RegisterExtension static final KubernetesServer KUBERNETES = new KubernetesServer();

  private static final String OBJECTS =
      """
      ---
      apiVersion: fabedge.io/v1alpha1
      kind: Community
      metadata: { name: line-1 }
      spec: { members: [beijing.node1, beijing.node2] }
      ---
      apiVersion: fabedge.io/v1alpha1
      kind: Cluster
      metadata: { name: shanghai }
      spec: { cidrs: [10.250.0.0/16] }
      ---
      apiVersion: dns.fabedge.io/v1alpha1
      kind: GlobalService
      metadata: { name: web, namespace: selvedge }
      spec: { type: ClusterIP }
      """;

  private static final String OBJECTS_WITHOUT_STATUS =
      """
      apiVersion: networking.k8s.io/v1
      kind: NetworkPolicy
      metadata: { name: deny, namespace: selvedge }
      spec: { podSelector: {}, policyTypes: [Ingress], egress: [{}] }
      ---
      apiVersion: policy.networking.k8s.io/v1alpha1
      kind: AdminNetworkPolicy
      metadata: { name: deny }
      ---
      apiVersion: v1
      kind: Service
      metadata: { name: till, namespace: selvedge, annotations: { selvedge.io/nearest: moon } }
      spec: { clusterIP: None }
      """;

  /** A Node with the same pod CIDR as another Node, which Kubernetes accepts without a warning. */
  private static final String NODE_WITH_DUPLICATE_CIDR =
      """
      apiVersion: v1
      kind: Node
      metadata: { name: copied, labels: { node-role.kubernetes.io/edge: "" } }
      spec: { podCIDRs: [10.244.1.0/24], podCIDR: 10.244.1.0/24 }
      """;

  private static final FabricHealth HEALTH =
      new ObservedFabric()
          .add("node0", "node0", HealthModelInputs.Trait.CONNECTOR)
          .add("node1", "node1", HealthModelInputs.Trait.EDGE, "node0")
          .add("node2", "node2", HealthModelInputs.Trait.EDGE, "node0", "node1")
          .health()
          .with(List.of(), Map.of("line-1", List.of("node1", "node2")));

  private final FastForwardClock clock = new FastForwardClock();
  private final AtomicInteger polls = new AtomicInteger();
  @TempDir private Path state = Path.of("");
  private KubeStatusWriter status;
  private KubernetesIntentSource source;

  @BeforeAll
  static void deploy() throws IOException {
    Awaitility.setDefaultTimeout(Duration.ofMinutes(1));
    ChartDeployer.apply(KUBERNETES.get());
    for (var kind :
        List.of(
            IntentObjectKind.ADMIN_POLICY,
            IntentObjectKind.BASELINE_POLICY,
            IntentObjectKind.CLUSTER_POLICY)) {
      var version = kind.apiVersion().substring(kind.apiVersion().indexOf('/') + 1);
      KUBERNETES
          .get()
          .apply(
              """
              apiVersion: apiextensions.k8s.io/v1
              kind: CustomResourceDefinition
              metadata: { name: %s, annotations: { api-approved.kubernetes.io: unapproved } }
              spec:
                group: policy.networking.k8s.io
                scope: Cluster
                names: { kind: %s, plural: %s }
                versions:
                - { name: %s, served: true, storage: true, schema: { openAPIV3Schema: { type: object } } }
              """
                  .formatted(kind.fullName(), kind.kindName(), kind.plural(), version));
    }
    kubectl("wait", "--for=condition=Established", "crd", "--all", "--timeout=60s");
  }

  @AfterAll
  static void reset() {
    Awaitility.reset();
  }

  /**
   * Starts the status writer and the intent source as a cloud node does, with a fixed response in
   * place of the other nodes.
   */
  @BeforeEach
  void start() throws IOException {
    KUBERNETES.get().apply(SampleManifests.fabricOf(2) + OBJECTS);
    var access = ChartDeployer.cloudNodeAccess(KUBERNETES.get());
    status =
        KubeStatusWriter.start(
            access,
            new KubeStatusWriter.NodeHealthSource(
                _ -> {
                  polls.incrementAndGet();
                  return ApiResponse.ok(HEALTH);
                },
                Map::of,
                () -> 0),
            clock);
    status.leader(true);
    var invited =
        Map.of(
            "shanghai",
            new MemberClusterConditions.Condition(
                false, "AwaitingJoin", "the cluster has not joined"));
    status.updateClusterSet(new MemberClusterConditions(invited, invited));
    var version = new ResourceVersionCheckpointFile(state.resolve("version"));
    source =
        new KubernetesIntentSource(
            access, EnumSet.allOf(IntentObjectKind.class), _ -> List.of(), version, 0.5, status);
    var effective = new EffectiveIntentBuilder(state.resolve("good"), _ -> List.of());
    source.start(declared -> {
      if (declared instanceof IntentSourceReadResult.Snapshot whole) {
        try {
          status.updateIntent(whole, effective.update("kubernetes", whole));
        } catch (IOException e) {
          throw new UncheckedIOException(e);
        }
      }
    });
    kubectl("wait", "--for=condition=Healthy", "community/line-1", "--timeout=60s");
  }

  @AfterEach
  void stop() throws IOException {
    source.close();
    status.close();
    kubectl("delete", "nodes,fabrics,communities,clusters,adminnetworkpolicies", "--all");
    kubectl("delete", "globalservices,networkpolicies,services", "--all", "-n", "selvedge");
    kubectl("delete", "events", "--all", "--all-namespaces");
  }

  private static String kubectl(String... arguments) throws IOException {
    return KUBERNETES.get().kubectl(arguments);
  }

  @Test
  void writesStatusConditionsToObjects() throws IOException {
    assertThat(kubectl("get", "communities", "--no-headers").split(" +"))
        .startsWith(
            "line-1",
            "[\"beijing.node1\",\"beijing.node2\"]",
            "True",
            "Accepted",
            "True",
            "True",
            "1",
            "1");
    kubectl("wait", "--for=condition=Healthy", "fabric/beijing", "--timeout=60s");
    kubectl("wait", "--for=condition=Accepted", "cluster/shanghai", "--timeout=60s");
    kubectl("wait", "--for=condition=SelvedgeHealthy", "node", "--all", "--timeout=60s");
    assertThat(
            kubectl(
                "get",
                "node,community",
                "--show-managed-fields",
                "-o",
                "jsonpath={.items[*].metadata.managedFields[?(@.subresource=='status')].manager}"))
        .isEqualTo("selvedge selvedge selvedge selvedge");
  }

  @Test
  void writesNothingWhileStatusIsUnchanged() throws IOException {
    kubectl("wait", "--for=condition=SelvedgeHealthy", "node", "--all", "--timeout=60s");
    kubectl("wait", "--for=condition=Healthy", "fabric/beijing", "--timeout=60s");
    // A failed Healthy condition is written last, after a delay.
    kubectl("wait", "--for=condition=Healthy=False", "cluster/shanghai", "--timeout=60s");
    kubectl("wait", "--for=condition=Ready=False", "gsvc/web", "-n", "selvedge", "--timeout=60s");
    var settled = clock.instant().plus(Duration.ofMinutes(10));
    await("all delayed conditions are due").until(() -> clock.instant().isAfter(settled));
    long written = writes();
    kubectl("annotate", "nodes", "--all", "note=irrelevant");
    int before = polls.get();
    await().until(() -> polls.get() > before + 3);
    assertThat(writes()).isEqualTo(written).isPositive();
  }

  private static long writes() throws IOException {
    return KUBERNETES.get().auditLog().stream()
        .filter(request -> request.contains("\"verb\":\"patch\""))
        .count();
  }

  /**
   * Also checks that the permissions of a cloud node match the requests that it made in all tests
   * so far.
   */
  @Test
  void reportsBothConflictingNodesUsingMinimalPermissions() throws IOException {
    KUBERNETES.get().apply(NODE_WITH_DUPLICATE_CIDR);
    kubectl("wait", "--for=condition=SelvedgeAccepted=False", "node/copied", "--timeout=60s");
    await()
        .until(() ->
            kubectl("get", "events")
                .matches(
                    "(?s).*Warning +Rejected +node/copied +Node copied: .*10.244.1.0/24 overlaps"
                        + " 10.244.1.0/24 of Node node1.*"));
    await()
        .untilAsserted(
            () -> RbacAssertions.assertLeastPrivilege(KUBERNETES.get(), "selvedge-cloud"));
  }

  @Test
  void reportsBlockedMassDeletionOnFabric() throws IOException {
    kubectl("delete", "nodes", "--all");
    kubectl("wait", "--for=condition=Accepted=False", "fabric/beijing", "--timeout=60s");
    assertThat(kubectl("describe", "fabric", "beijing"))
        .contains("nodes: 3 of 3 objects were deleted at once");
    assertThat(kubectl("get", "fabrics"))
        .containsPattern("ACCEPTED +REASON +UNCONFIRMED")
        .containsPattern("False +ConfirmationRequired +True");
    awaitEvent("Warning +ConfirmationRequired +fabric/beijing");
  }

  @Test
  void reportsPartlyAcceptedAndUnsupportedObjects() throws IOException {
    KUBERNETES.get().apply(OBJECTS_WITHOUT_STATUS);
    patch("community/line-1", "spec: { members: [beijing.node1, beijing.node2, wuhan.edge1] }");
    patch("fabric/beijing", "spec: { workloads: { image: a, arguments: { proxy-mode: ipvs } } }");

    awaitEvent("Warning +PartlyAccepted +community/line-1 .*wuhan.edge1 is ignored");
    awaitEvent("Warning +PartlyAccepted +fabric/beijing .*arguments.proxy-mode: is ignored");
    awaitEvent("selvedge .*Warning +Unsupported +globalservice/web");
    awaitEvent("selvedge .*Warning +PartlyAccepted +networkpolicy/deny .*has no effect");
    awaitEvent("Warning +Unsupported +adminnetworkpolicy/deny");
    awaitEvent("selvedge .*Warning +Rejected +service/till .*not a topology level");
    assertThat(kubectl("get", "globalservices", "-n", "selvedge"))
        .containsPattern("web +ClusterIP +False +Unsupported");

    kubectl("annotate", "-n", "selvedge", "service/till", "selvedge.io/nearest-");
    awaitEvent("Normal +Accepted +service/till");
  }

  @Test
  void communityWithFinalizerHasNoEffectOnceDeleted() throws IOException {
    patch("community/line-1", "metadata: { finalizers: [example.com/wait] }");
    try {
      kubectl("delete", "community/line-1", "--wait=false");
      awaitEvent("Warning +Terminating +community/line-1");
      var restarted = new EffectiveIntentBuilder(state.resolve("good"), _ -> List.of());
      assertThat(restarted.accepted().stream().map(object -> object.key()))
          .contains("Node node1")
          .doesNotContain("Community line-1");
    } finally {
      patch("community/line-1", "metadata: { finalizers: null }");
    }
  }

  @Test
  void warnsAboutEachJoinByAnUnprotectedLabelAndProtectsTheOthers() throws IOException {
    assertThatThrownBy(() -> patch("community/line-1", "spec: { splitBy: shop }"))
        .hasMessageContaining("cannot list members");
    kubectl("label", "node/node1", "shop=a", "selvedge.io/site=a", "--overwrite");
    patch("community/line-1", "spec: { members: null, splitBy: shop }");
    awaitEvent("Warning +NodesCanSetLabels +community/line-1 .*own label shop.* 1 members");
    kubectl("label", "node/node2", "shop=a");

    awaitEvent("Warning +NodesCanSetLabels +community/line-1 .* 2 members");

    kubectl(
        "create",
        "clusterrolebinding",
        "edges",
        "--clusterrole=cluster-admin",
        "--user=system:node:node1",
        "--serviceaccount=kubeedge:cloudcore");
    for (var user :
        List.of(
            "--as=system:node:node1 --as-group=system:nodes",
            "--as=system:serviceaccount:kubeedge:cloudcore")) {
      kubectl(("label node/node1 --overwrite rack=1 " + user).split(" "));
      for (var label :
          List.of(
              "selvedge.io/site=b",
              "selvedge.io/site-",
              "selvedge.io/tier=hq",
              "node-role.kubernetes.io/edge-",
              "node-role.kubernetes.io/connector=agent",
              "node-role.kubernetes.io/cloud-agent=",
              "node-role.kubernetes.io/selvedge-authority=",
              "node-role.kubernetes.io/selvedge-relay=",
              "a.node-restriction.kubernetes.io/shop=b")) {
        assertThatThrownBy(() ->
                kubectl("label node/node1 --overwrite %s %s".formatted(label, user).split(" ")))
            .hasMessageMatching(
                "(?s).*(must not change its labels|not allowed to modify labels).*");
      }
    }
    var cloudCore = "--as=system:serviceaccount:kubeedge:cloudcore";
    assertThatThrownBy(
            () -> kubectl("annotate", "node/node1", "fabedge.io/subnets=10.244.64.0/18", cloudCore))
        .hasMessageContaining("must not change fabedge.io annotations");
    assertThatThrownBy(() ->
            kubectl(
                "patch",
                "node/node1",
                "--subresource=status",
                "--type=merge",
                cloudCore,
                "--patch",
                "metadata: { labels: { node-role.kubernetes.io/edge: null } }"))
        .hasMessageContaining("must not change its labels");
    kubectl(
        "run",
        "till",
        "--image=till",
        "--namespace=selvedge",
        "--overrides={\"spec\":{\"serviceAccountName\":\"agent\"}}");
    var patchPod =
        "patch pod/till --namespace=selvedge --subresource=status --type=merge %s --patch=%s";
    kubectl(patchPod.formatted(cloudCore, "{\"status\":{\"message\":\"a\"}}").split(" "));
    assertThatThrownBy(() ->
            kubectl(
                patchPod
                    .formatted(cloudCore, "{\"metadata\":{\"labels\":{\"app\":\"db\"}}}")
                    .split(" ")))
        .hasMessageContaining("must not change the labels of its pods");
    assertThatThrownBy(
            () -> kubectl("label", "pod/till", "--namespace=selvedge", "app=db", cloudCore))
        .hasMessageContaining("must not change the labels of its pods");
    kubectl("delete", "pod/till", "--namespace=selvedge");
    checkStaticPodsNeedTheNamespacesConsent(cloudCore);
    register(cloudCore, "edge: '', node-role.kubernetes.io/agent: '', selvedge.io/site: a", "");
    assertThatThrownBy(() -> register(cloudCore, "cloud-agent: ''", ""))
        .hasMessageContaining("must not change its labels");
    assertThatThrownBy(() -> register(cloudCore, "edge: ''", "podCIDR: 10.244.64.0/18"))
        .hasMessageContaining("must not choose its pod CIDRs");
    kubectl("delete", "clusterrolebinding", "edges");
    patch("community/line-1", "spec: { splitBy: selvedge.io/site }");
    await()
        .untilAsserted(() ->
            assertThat(kubectl("get", "community/line-1", "-o", "json"))
                .doesNotContain("LabelsProtected"));
  }

  private void checkStaticPodsNeedTheNamespacesConsent(String cloudCore) throws IOException {
    kubectl("create", "namespace", "static");
    var kubelet = "--as=system:node:node1 --as-group=system:nodes";
    for (var user : List.of(kubelet, cloudCore)) {
      createMirrorPod(user, /* hostNetwork= */ true);
      assertThatThrownBy(() -> createMirrorPod(user, /* hostNetwork= */ false))
          .hasMessageContaining("label the namespace selvedge.io/static-pods=true");
    }
    kubectl("label", "namespace/static", "selvedge.io/static-pods=true");
    await()
        .ignoreExceptions()
        .untilAsserted(() -> createMirrorPod(kubelet, /* hostNetwork= */ false));
  }

  private void createMirrorPod(String user, boolean hostNetwork) throws IOException {
    var manifest = state.resolve("mirror-pod.yaml");
    Files.writeString(
        manifest,
        """
        apiVersion: v1
        kind: Pod
        metadata:
          name: db
          namespace: static
          labels: { app: db }
          annotations: { kubernetes.io/config.mirror: db }
          ownerReferences: [{ apiVersion: v1, kind: Node, name: node1, uid: %s, controller: true }]
        spec: { nodeName: node1, hostNetwork: %s, containers: [{ name: db, image: db }] }
        """
            .formatted(
                kubectl("get", "node/node1", "-o", "jsonpath={.metadata.uid}").strip(),
                hostNetwork));
    kubectl("create --dry-run=server --filename %s %s".formatted(manifest, user).split(" "));
  }

  private void register(String user, String role, String spec) throws IOException {
    var manifest = state.resolve("new-node.yaml");
    Files.writeString(
        manifest,
        "{ apiVersion: v1, kind: Node, metadata: { name: new, labels: { node-role.kubernetes.io/%s } }, spec: { %s } }"
            .formatted(role, spec));
    kubectl("create", "--dry-run=server", "--filename", manifest.toString(), user);
  }

  private static void patch(String object, String patch) throws IOException {
    kubectl("patch", object, "--type=merge", "--patch", patch);
  }

  private static void awaitEvent(String pattern) {
    await()
        .untilAsserted(() ->
            assertThat(kubectl("get", "events", "--all-namespaces")).containsPattern(pattern));
  }

  @Test
  void reportsEntityRejectionOnAffectedNode() throws IOException {
    status.updateRejections(
        List.of(
            Problem.error(
                    "pod CIDR 10.244.2.0/24 of node node2 overlaps 10.244.2.0/25 of node node1",
                    "choose a pod CIDR that is not in use")
                .aboutNode("node2"),
            Problem.error(
                    "node node1 has no registered keys yet",
                    "run 'selvedge invite node1' to let its host join")
                .withCode(NodeEntity.NOT_JOINED)
                .aboutNode("node1")));

    kubectl("wait", "--for=condition=SelvedgeAccepted=False", "node/node2", "--timeout=60s");
    assertThat(kubectl("get", "node/node2", "-o", "json")).contains("10.244.2.0/25 of node node1");
    assertThat(kubectl("get", "node/node1", "-o", "json")).doesNotContain("SelvedgeAccepted");
  }
}
