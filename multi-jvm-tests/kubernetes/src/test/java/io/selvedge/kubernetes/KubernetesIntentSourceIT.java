// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.selvedge.intent.DeclaredManifestObject;
import io.selvedge.intent.IntentObjectKind;
import io.selvedge.intent.IntentSource;
import io.selvedge.intent.IntentSourceReadResult;
import io.selvedge.intent.kubernetes.KubernetesIntentSource;
import io.selvedge.intent.kubernetes.KubernetesObjectListener;
import io.selvedge.intent.kubernetes.ResourceVersionCheckpointFile;
import io.selvedge.intent.manifest.IntentSourceContract;
import io.selvedge.intent.manifest.SampleManifests;
import io.selvedge.kube.client.KubeApiConnectionConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that the Kubernetes intent source meets the same contract as a directory of manifests,
 * using only the permissions that {@code deploy/} grants.
 */
@Tag("kubernetes")
class KubernetesIntentSourceIT extends IntentSourceContract {
  @RegisterExtension static final KubernetesServer KUBERNETES = new KubernetesServer();

  private static final String COMMUNITY =
      """
      apiVersion: fabedge.io/v1alpha1
      kind: Community
      metadata: { name: ended }
      spec: { members: [beijing.node1, beijing.node2] }
      """;

  private static final String POLICY =
      """
      apiVersion: networking.k8s.io/v1
      kind: NetworkPolicy
      metadata: { name: %s }
      spec: { podSelector: {} }
      """;

  private static final String POD =
      """
      apiVersion: v1
      kind: ServiceAccount
      metadata: { name: till }
      ---
      apiVersion: v1
      kind: Pod
      metadata: { name: till, labels: { app: till } }
      spec:
        nodeName: node1
        serviceAccountName: till
        containers: [{ name: till, image: till, ports: [{ name: http, containerPort: 80 }] }]
      """;

  private static final String CLUSTER_POLICY_CRD =
      """
      apiVersion: apiextensions.k8s.io/v1
      kind: CustomResourceDefinition
      metadata:
        name: clusternetworkpolicies.policy.networking.k8s.io
        annotations: { api-approved.kubernetes.io: unapproved }
      spec:
        group: policy.networking.k8s.io
        scope: Cluster
        names: { kind: ClusterNetworkPolicy, plural: clusternetworkpolicies }
        versions:
        - name: v1alpha2
          served: true
          storage: true
          schema: { openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true } }
      """;

  private static final Pattern CONFIRMATION =
      Pattern.compile("selvedge.io/confirm-removal=[0-9a-f]{8}");

  @TempDir private Path state = Path.of("");
  private boolean frozen;

  @BeforeAll
  static void deploy() throws IOException {
    Awaitility.setDefaultTimeout(Duration.ofMinutes(1));
    ChartDeployer.apply(KUBERNETES.get());
    try {
      // The source reports the deletion of a namespace that an earlier test class has used.
      kubectl("wait", "--for=delete", "namespace/shop", "--timeout=30s");
    } catch (IOException _) {
      // A namespace that remains causes no update.
    }
  }

  @AfterAll
  static void reset() {
    Awaitility.reset();
  }

  @AfterEach
  void clear() throws IOException {
    thaw();
    kubectl("delete", "nodes,fabrics,communities,ipamblocks", "--all");
    kubectl("delete", "--ignore-not-found", "service/till", "endpointslice/till-1");
    kubectl("delete", "networkpolicies,pods", "--all", "--force");
  }

  @Override
  protected IntentSource source(int edges) throws IOException {
    change(edges);
    return source(ChartDeployer.cloudNodeAccess(KUBERNETES.get()));
  }

  private IntentSource source(KubeApiConnectionConfig access) {
    return source(access, List::of);
  }

  private IntentSource source(
      KubeApiConnectionConfig access, Supplier<List<DeclaredManifestObject>> stored) {
    var version = new ResourceVersionCheckpointFile(state.resolve("version"));
    return new KubernetesIntentSource(
        access,
        EnumSet.allOf(IntentObjectKind.class),
        _ -> stored.get(),
        version,
        0.5,
        KubernetesObjectListener.NONE);
  }

  @Override
  protected void change(int edges) throws IOException {
    thaw();
    KUBERNETES.get().apply(SampleManifests.fabricOf(edges));
    var deleteCommand = new ArrayList<>(List.of("delete"));
    kubectl("get", "nodes", "-o", "name")
        .lines()
        .filter(node -> Integer.parseInt(node.replace("node/node", "")) > edges)
        .forEach(deleteCommand::add);
    if (deleteCommand.size() > 1) {
      kubectl(deleteCommand.toArray(String[]::new));
    }
  }

  @Override
  protected void add(String manifests) throws IOException {
    KUBERNETES.get().apply(manifests);
  }

  @Override
  protected void makeUnreadable() {
    KUBERNETES.get().freeze();
    frozen = true;
  }

  private void thaw() {
    if (frozen) {
      KUBERNETES.get().thaw();
      frozen = false;
    }
  }

  private static String kubectl(String... arguments) throws IOException {
    return KUBERNETES.get().kubectl(arguments);
  }

  @Test
  void losesNoObjectsAfterCompactionAndApiServerRestart() throws Throwable {
    assertNoObjectsLostDuring(() -> {
      KUBERNETES.get().compact();
      KUBERNETES.get().kill();
      KUBERNETES.get().restartApiServer();
    });
  }

  @Test
  void trustsNewCaOnceKubeconfigContainsIt() throws Throwable {
    assertNoObjectsLostDuring(() -> {
      KUBERNETES.get().rotateCa();
      await()
          .untilAsserted(() ->
              assertThat(last().toString())
                  .contains(
                      "lost contact with the API server", "the server certificate is not trusted"));
      ChartDeployer.cloudNodeAccess(KUBERNETES.get());
    });
  }

  private void assertNoObjectsLostDuring(Executable disruption) throws Throwable {
    try (var source = source(3)) {
      source.start(updates::add);
      await().until(() -> edges(last()) == 3);

      disruption.execute();
      change(4);
      await().until(() -> edges(last()) == 4);
    }
    assertThat(updates)
        .allMatch(each -> each instanceof IntentSourceReadResult.Unreadable || edges(each) >= 3);
  }

  @Test
  void losesNoObjectsWhenEtcdBackupIsRestored() throws Exception {
    try (var source = source(2)) {
      KUBERNETES.get().apply(COMMUNITY);
      var backup = KUBERNETES.get().backup();
      source.start(updates::add);
      await().until(() -> edges(last()) == 2);
      kubectl("delete", "community", "ended");
      change(4);
      kubectl("label", "node", "node1", "selvedge.io/site=plant");
      await().until(() -> edges(last()) == 4 && !last().toString().contains("ended"));

      KUBERNETES.get().restore(backup);
      await().until(() -> last().toString().contains("the API server has lost changes"));
      assertThat(((IntentSourceReadResult.Snapshot) last()).rejections())
          .extracting(IntentSourceReadResult.Rejection::key)
          .containsExactly("Node node1", "Node node3", "Node node4", "Community ended");

      kubectl("delete", "community", "ended");
      change(4);
      kubectl("label", "node", "node1", "selvedge.io/site=plant");
      await().until(() -> edges(last()) == 4);
    }
  }

  @Test
  void requiresConfirmationForMassDeletion() throws Exception {
    try (var source = source(6)) {
      source.start(updates::add);
      await().until(() -> edges(last()) == 6);

      kubectl("delete", "nodes", "--all");
      await().until(() -> rejected() == 7);
      var confirmation = CONFIRMATION.matcher(last().toString());
      assertThat(confirmation.find()).isTrue();
      kubectl("annotate", "--overwrite", "fabrics", "--all", confirmation.group());
      await().until(() -> rejected() == 0);
    }
  }

  @Test
  void deletesAllCommunitiesWithTheirCrd() throws Exception {
    try (var source = source(2)) {
      KUBERNETES.get().apply(COMMUNITY + "---\n" + COMMUNITY.replace("ended", "ended-too"));
      source.start(updates::add);
      await().until(() -> last().toString().contains("ended-too"));

      kubectl("delete", "crd", "communities.fabedge.io");
      await().untilAsserted(() -> assertThat(last().toString()).contains("is not installed"));
      assertThat(updates)
          .filteredOn(IntentSourceReadResult.Snapshot.class::isInstance)
          .last()
          .asString()
          .doesNotContain("ended");
    } finally {
      ChartDeployer.apply(KUBERNETES.get());
    }
  }

  @Test
  void policiesSurviveARestoreButNotADeletionWhileTheAuthorityIsDown() throws Exception {
    change(1);
    add(POLICY.formatted("deleted"));
    var backup = KUBERNETES.get().backup();
    add(POLICY.formatted("lost"));
    var stored =
        declaredAfterRestart(List.of(), now -> !now.lacks("NetworkPolicy", "default/lost"));

    kubectl("delete", "networkpolicy/deleted");
    stored = declaredAfterRestart(stored, now -> now.lacks("NetworkPolicy", "default/deleted"));

    KUBERNETES.get().restore(backup);
    for (int i = 0; i < 10; i++) {
      kubectl("annotate", "--overwrite", "nodes", "--all", "example.com/count=" + i);
    }
    declaredAfterRestart(stored, now -> !now.unconfirmed().isEmpty());
    assertThat(((IntentSourceReadResult.Snapshot) last()).unconfirmed())
        .extracting(IntentSourceReadResult.Rejection::key)
        .containsExactly("NetworkPolicy default/lost", "NetworkPolicy default/deleted");
  }

  private List<DeclaredManifestObject> declaredAfterRestart(
      List<DeclaredManifestObject> stored, Predicate<IntentSourceReadResult.Snapshot> condition)
      throws IOException {
    updates.clear();
    Supplier<List<DeclaredManifestObject>> onDisk =
        () -> last() instanceof IntentSourceReadResult.Snapshot now ? now.declarations() : stored;
    try (var source = source(ChartDeployer.cloudNodeAccess(KUBERNETES.get()), onDisk)) {
      source.start(updates::add);
      await()
          .until(
              () -> last() instanceof IntentSourceReadResult.Snapshot now && condition.test(now));
      // The source stores this version after it has published the objects.
      await().until(() -> Files.exists(state.resolve("version.networkpolicies")));
    }
    return ((IntentSourceReadResult.Snapshot) last()).declarations();
  }

  @Test
  void readsPodsOnlyWhilePoliciesAreEnabled() throws Exception {
    try (var source = source(1)) {
      add(POD);
      enablePolicies(false);
      source.start(updates::add);
      await().until(() -> edges(last()) == 1);
      assertThat(last().toString()).doesNotContain("OfPod");

      enablePolicies(true);
      await().until(() -> last().toString().contains("name=http, protocol=TCP, port=80"));
      assertThat(updates).as("no update enables policies without pods").hasSize(2);

      kubectl("annotate", "pod/till", "example.com/note=irrelevant");
      kubectl("patch", "pod/till", "--subresource=status", "--patch", "status: { phase: Failed }");
      await().until(() -> !last().toString().contains("OfPod"));
      assertThat(updates).hasSize(3);
    }
  }

  private static void enablePolicies(boolean enabled) throws IOException {
    var patch = "spec: { networkPolicy: { enabled: %s } }".formatted(enabled);
    kubectl("patch", "fabric/beijing", "--type=merge", "--patch", patch);
  }

  @Test
  void followsTheInstallationAndRemovalOfTheClusterPolicyCrd() throws Exception {
    var crd = "crd/" + IntentObjectKind.CLUSTER_POLICY.fullName();
    try (var source = source(1)) {
      source.start(updates::add);
      await().until(() -> edges(last()) == 1);

      add(CLUSTER_POLICY_CRD);
      kubectl("wait", "--for=condition=Established", crd);
      add(
          """
          apiVersion: policy.networking.k8s.io/v1alpha2
          kind: ClusterNetworkPolicy
          metadata: { name: guard }
          spec: { tier: Admin, priority: 1, subject: { namespaces: {} } }
          """);
      await().until(() -> last().toString().contains("tier=ADMIN"));

      kubectl("delete", crd);
      await().until(() -> rejected() == 0 && !last().toString().contains("guard"));
    }
  }

  private int rejected() {
    return last() instanceof IntentSourceReadResult.Snapshot whole ? whole.rejections().size() : -1;
  }

  @Test
  void detectsCalicoInstalledAfterStart() throws Exception {
    for (var kind : ChartDeployer.CALICO_CRDS) {
      kubectl("delete", "crd", kind);
    }
    try (var source = source(1)) {
      source.start(updates::add);
      await().until(() -> edges(last()) == 1);

      ChartDeployer.applyCalico(KUBERNETES.get());
      add(
          """
          apiVersion: crd.projectcalico.org/v1
          kind: IPAMBlock
          metadata: { name: 10-244-0-64-26 }
          spec: { cidr: 10.244.0.64/26, affinity: "host:node0", allocations: [0, null] }
          """);
      await().until(() -> last().toString().contains("OfCalicoBlock"));
    }
  }

  @Test
  void recoversWhenMissingPermissionIsGranted() throws Exception {
    kubectl(
        "patch",
        "clusterrole",
        "selvedge-cloud",
        "--type=json",
        "--patch",
        "[{ op: replace, path: /rules/3/resources, value: [communities] }]");
    await()
        .untilAsserted(() ->
            assertThatThrownBy(() ->
                    kubectl(
                        "auth",
                        "can-i",
                        "list",
                        "clusters.fabedge.io",
                        "--as=system:serviceaccount:selvedge:cloud"))
                .hasMessageContaining("no"));
    try (var source = source(1)) {
      source.start(updates::add);
      await().until(() -> rejected() == 1);
      assertThat(last().toString()).contains("list and watch clusters.fabedge.io");

      kubectl("apply", "-f", ChartDeployer.CHART_DIRECTORY.resolve("rbac").toString());
      await().until(() -> edges(last()) == 1);
    }
  }

  @Test
  void reportsForbiddenForUnauthorizedServiceAccount() throws Exception {
    var unauthorized = KUBERNETES.get().kubeconfigOf("default", "default");
    try (var source = source(new KubeApiConnectionConfig(unauthorized))) {
      source.start(updates::add);
      await().until(() -> last().toString().contains("forbidden"));
    }
  }
}
