// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.selvedge.intent.IntentAssembler;
import io.selvedge.intent.IntentObjectKind;
import io.selvedge.intent.IntentSourceReadResult;
import io.selvedge.intent.LastGoodManifestObjects;
import io.selvedge.intent.kubernetes.KubernetesIntentSource;
import io.selvedge.intent.kubernetes.ResourceVersionCheckpointFile;
import io.selvedge.kube.client.KubeApiConnectionConfig;
import io.selvedge.kube.control.ControlLoopClock;
import io.selvedge.kube.operator.Operator;
import io.selvedge.kube.operator.OperatorObjectCache;
import io.selvedge.kube.status.KubeStatusWriter;
import io.selvedge.lab.ProcessRunner;
import io.selvedge.node.diagnostics.ApiResponse;
import io.selvedge.node.diagnostics.FabricHealth;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Follows the GitOps guide with the real Argo CD, control plane, operator and status writer. The
 * kubelets are fakes, which run only the hook's check of the layout.
 */
@Tag("kubernetes")
class GitOpsIT {
  /** Only checks that a control plane can run on this host. The tests start their own. */
  @RegisterExtension
  static final BeforeAllCallback KUBERNETES = KubernetesServer.availabilityCheck();

  private static final String VALUES =
"""
cluster:
  name: beijing
  connectorNode: cloud1
  connectorPublicAddresses: [203.0.113.9]
  clusterCIDR: [10.244.0.0/16]
  serviceClusterIPRange: [10.96.0.0/16]
  cniType: flannel
""";
  private static final String SEPARATE = "  authorityNode: cloud2\n";

  private static final String NODE =
"""
apiVersion: v1
kind: Node
metadata: { name: %s, labels: { kubernetes.io/os: linux, node-role.kubernetes.io/%s } }
spec: { podCIDRs: [10.244.%d.0/24] }
status: { capacity: { pods: "9", cpu: "2", memory: 2Gi }, conditions: [{ type: Ready, status: "True" }] }
""";

  private final ControlPlane cluster = ControlPlane.start();
  private final KubernetesClient admin =
      new KubernetesClientBuilder()
          .withConfig(new KubeApiConnectionConfig(cluster.kubeconfig()).config())
          .build();
  private final FakeNodes nodes = new FakeNodes(admin);
  private final List<AutoCloseable> running = new ArrayList<>(List.of(cluster, admin));
  private int hookRuns;
  @TempDir private Path directory = Path.of("");

  GitOpsIT() throws Exception {}

  @AfterEach
  void stop() throws Exception {
    for (var each : running.reversed()) {
      each.close();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void argoCdInstallsSyncsUninstallsAndInstallsAgain(boolean production) throws Exception {
    cluster.apply(NODE.formatted("cloud1", "connector: " + (production ? "agent" : "''"), 0));
    cluster.apply(
        NODE.formatted("cloud2", (production ? "selvedge-authority" : "cloud-agent") + ": ''", 1));
    cluster.apply(NODE.formatted("edge1", "edge: ''", 2));
    if (production) {
      nodes.separateAuthority();
    }
    var values =
        production
            ? Files.readString(ChartDeployer.CHART_DIRECTORY.resolve("profiles/production.yaml"))
                + VALUES
                + SEPARATE
            : VALUES;
    Files.createDirectories(directory.resolve("fleet/selvedge"));
    ProcessRunner.runOrThrow(
        List.of("cp", "-r", ChartIT.CHART, directory + "/fleet/selvedge/chart"), "");
    git("init", "--initial-branch=main");
    var argo = new ArgoCd(cluster, directory);
    running.add(argo);
    running.add(() -> System.out.println(argo.logTail()));
    cluster.kubectl(
        "patch", "configmap/argocd-cm", "--namespace=argocd", "--patch", example("data:"));
    commit(values);

    install();
    checkRepeatedSyncsChangeNothing();
    checkRestoredSecretIsNotDeleted();

    commit(values + "  region: east\n");
    awaitApplication("Succeeded Synced Healthy", "east");
    commit(
        values
            + "  region: west\n"
            + "  moreConnectors: [{ node: missing, publicAddresses: [203.0.113.10] }]\n");
    awaitApplication("Succeeded Synced Degraded", "west");
    commit(values);
    awaitApplication("Succeeded Synced Healthy", "");

    checkUninstallAndReinstall();

    commit((production ? VALUES : VALUES + SEPARATE) + "  region: north\n");
    eventually(() ->
        assertThat(application("{.status.operationState}"))
            .contains(production ? "cannot clear cluster.authorityNode" : "cannot replace all"));
    assertThat(get("fabric/beijing", "{.spec.region}")).isEmpty();
  }

  /** Creates the Application, and starts the authority once the first sync has succeeded. */
  private void install() throws Exception {
    cluster.apply(
        example("kind: Application")
            .replace("https://git.example/fleet.git", "file://" + directory + "/fleet"));
    awaitApplication("Succeeded Synced Progressing", "");
    assertThat(application("{.status.conditions}{.status.operationState.retryCount}")).isEmpty();
    eventually(() ->
        assertThat(get("pods", "{.items[?(@.status.phase=='Running')].metadata.name}"))
            .contains("cloud-"));
    startAuthority();
    awaitApplication("Succeeded Synced Healthy", "");
    eventually(() -> {
      assertThat(get("configmap/operator", "{.data.state}")).contains("all pods are up to date");
      assertThat(nodes.scheduledPods())
          .hasSize(3)
          .allMatch(FakeNodes::isRunning)
          .allMatch(pod -> pod.getMetadata().getLabels().containsKey("selvedge.io/placement"));
    });
    assertThat(get("crds", "{..metadata.name}")).contains("serviceexports", "serviceimports");
    assertThat(get("crds", "{..finalizers}")).isEmpty();
  }

  private void checkRepeatedSyncsChangeNothing() throws IOException {
    var before = identities();
    for (int i = 0; i < 3; i++) {
      int runs = hookRuns;
      // Requests the sync again if Argo CD is idle and has not run the hook.
      eventually(() -> {
        if (hookRuns == runs && application("{.operation}").isEmpty()) {
          cluster.kubectl(
              "patch",
              "application/selvedge",
              "--namespace=argocd",
              "--type=merge",
              "--patch={ \"operation\": { \"sync\": { \"prune\": true } }, \"status\": {"
                  + " \"operationState\": null } }");
        }
        assertThat(hookRuns).isGreaterThan(runs);
      });
      awaitApplication("Succeeded Synced Healthy", "");
    }
    int runs = hookRuns;
    staysTrue(() -> assertThat(hookRuns).as("Argo CD starts no sync by itself").isEqualTo(runs));
    assertThat(identities()).isEqualTo(before);
    assertThat(application("{.status.conditions}")).isEmpty();
  }

  private void checkRestoredSecretIsNotDeleted() throws Exception {
    var secret =
        "{ apiVersion: v1, kind: Secret, metadata: { name: authority, namespace: selvedge }, data: { root.pub: %s } }"
            .formatted(
                Base64.getEncoder()
                    .encodeToString(
                        nodes.joinConfig(List.of()).root().getBytes(StandardCharsets.UTF_8)));
    cluster.apply("---\n" + secret);
    eventually(() -> assertThat(get("secrets", "{..metadata.name}")).doesNotContain("authority"));

    var file =
        Files.writeString(
            directory.resolve("fleet/selvedge/chart/templates/secret.yaml"), "---\n" + secret);
    commit();
    eventually(() ->
        assertThat(get("configmap/operator", "{.data.notes}")).contains("a tool restores it"));
    var uid = get("secret/authority", "{.metadata.uid}");
    staysTrue(() -> assertThat(get("secret/authority", "{.metadata.uid}")).isEqualTo(uid));
    Files.delete(file);
    commit();
    eventually(() -> assertThat(get("secrets", "{..metadata.name}")).doesNotContain("authority"));
  }

  /** The cleanup pods remain on all nodes, and occupy the port that the new pods need. */
  private void checkUninstallAndReinstall() throws Exception {
    awaitApplication("Succeeded Synced Healthy", "");
    cluster.kubectl("delete", "application/selvedge", "--namespace=argocd", "--wait=false");
    eventually(() ->
        assertThat(cluster.kubectl("get", "applications", "--namespace=argocd", "-oname"))
            .isEmpty());
    running.removeLast().close();
    // The garbage collector removes a deleted Job after its pods.
    eventually(() ->
        assertThat(
                cluster
                    .kubectl("get", "daemonsets,fabrics,jobs", "--namespace=selvedge", "-oname")
                    .lines())
            .containsExactly("daemonset.apps/uninstall"));
    assertThat(get("daemonset/uninstall", "{.status.numberReady}")).isEqualTo("3");

    install();
    eventually(() ->
        assertThat(get("daemonsets,pods", "{.items[*].metadata.name}"))
            .doesNotContain("uninstall"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "cloud2"})
  void renderingWithoutHooksIsCompleteAndCanBeAppliedRepeatedly(String authorityNode)
      throws Exception {
    cluster.kubectl("create", "namespace", "selvedge");
    cluster.kubectl("apply", "--server-side", "-f", ChartIT.CHART + "/crds");
    cluster.kubectl("wait", "--for=condition=Established", "crd", "--all");
    var manifests =
        ChartIT.helmOrFail(
            "helm4",
            "template",
            "selvedge",
            ChartIT.CHART,
            ChartIT.REQUIRED_VALUES,
            ChartIT.CIDR_VALUES,
            "--set=hooks=false,cluster.authorityNode=" + authorityNode);
    var file = Files.writeString(directory.resolve("all.yaml"), manifests).toString();

    assertThat(cluster.kubectl("apply", "--server-side", "-f", file))
        .contains("serviceexports.multicluster", "serviceimports.multicluster")
        .doesNotContain("uninstall", "clean-nodes", "try-images");
    var before = identities();
    cluster.kubectl("apply", "--server-side", "-f", file);
    assertThat(identities()).isEqualTo(before);
  }

  /** Starts the operator and the status writer as the authority's pod does. */
  private void startAuthority() throws IOException {
    var access = ChartDeployer.cloudNodeAccess(cluster);
    var objects = new OperatorObjectCache();
    var status =
        KubeStatusWriter.start(
            access,
            new KubeStatusWriter.NodeHealthSource(
                _ -> ApiResponse.ok(FabricHealth.EMPTY), Map::of, () -> 0),
            ControlLoopClock.SYSTEM);
    status.leader(true);
    nodes.onRollout(status::updateRollout);
    var source =
        new KubernetesIntentSource(
            access,
            IntentObjectKind.withoutServices(),
            _ -> List.of(),
            new ResourceVersionCheckpointFile(
                Files.createTempDirectory(directory, "state").resolve("version")),
            1,
            objects.andThen(status));
    source.start(declared -> {
      nodes.onIntent(declared);
      if (declared instanceof IntentSourceReadResult.Snapshot whole) {
        status.updateIntent(
            whole, IntentAssembler.assemble("kubernetes", whole, LastGoodManifestObjects.EMPTY));
      }
    });
    var operator = Thread.ofVirtual().start(new Operator(access, objects, nodes).loop());
    running.add(() -> {
      operator.interrupt();
      operator.join();
      source.close();
      status.close();
    });
  }

  /** Acts as the kubelets until they have nothing to do. */
  private void runPods() throws IOException {
    for (var pod : nodes.scheduledPods()) {
      if (!pod.getSpec().getRestartPolicy().equals("Always")
          && pod.getStatus().getPhase().equals("Pending")) {
        complete(pod);
      }
    }
    var _ = nodes.step();
  }

  private void complete(Pod hook) throws IOException {
    var status = "phase: Succeeded";
    for (var container : hook.getSpec().getContainers()) {
      if (container.getName().equals("layout")) {
        var result = AuthorityNodesInstallIT.runLayoutCheck(admin, container);
        hookRuns++;
        if (result.code() != 0) {
          var message = result.err().strip().replace("'", "''");
          status = "phase: Failed, message: '%s'".formatted(message);
        }
      }
    }
    cluster.kubectl(
        "patch",
        "pod",
        hook.getMetadata().getName(),
        "--namespace=selvedge",
        "--subresource=status",
        "--patch=status: { %s }".formatted(status));
  }

  private void awaitApplication(String state, String region) {
    eventually(() -> {
      assertThat(
              application(
                  "{.status.operationState.phase} {.status.sync.status}"
                      + " {.status.health.status}{.operation}"))
          .as(
              application(
                  "{.status.conditions} {.status.operationState.message} {range"
                      + " .status.resources[*]}{.name}={.status}{.health} {end}"))
          .isEqualTo(state);
      assertThat(get("fabric/beijing", "{.spec.region}")).isEqualTo(region);
    });
  }

  private void eventually(ThrowingRunnable assertion) {
    during(Duration.ZERO, assertion);
  }

  private void staysTrue(ThrowingRunnable assertion) {
    during(Duration.ofSeconds(15), assertion);
  }

  private void during(Duration time, ThrowingRunnable assertion) {
    await()
        .pollInSameThread()
        .pollInterval(Duration.ofMillis(300))
        .during(time)
        .atMost(Duration.ofMinutes(2))
        .ignoreExceptions()
        .untilAsserted(() -> {
          runPods();
          assertion.run();
        });
  }

  /** Lists the objects with values that change if an object is recreated or its spec is changed. */
  private String identities() throws IOException {
    return get(
        "pods,daemonsets,fabrics,crds,configmaps,secrets",
        "{range .items[?(@.metadata.name!='try-images')]}{.metadata.name} {.metadata.uid}"
            + " {.metadata.generation}{'\\n'}{end}");
  }

  private String application(String path) throws IOException {
    return cluster.kubectl(
        "get", "application/selvedge", "--namespace=argocd", "-ojsonpath=" + path);
  }

  private String get(String resource, String path) throws IOException {
    return cluster.kubectl("get", resource, "--namespace=selvedge", "-ojsonpath=" + path);
  }

  private void commit(String values) throws IOException {
    Files.writeString(directory.resolve("fleet/selvedge/values.yaml"), values);
    commit();
  }

  private void commit() throws IOException {
    git("add", "--all");
    git("-c", "user.name=test", "-c", "user.email=test@example.com", "commit", "--message=Change");
    cluster.kubectl(
        "annotate",
        "applications",
        "--all",
        "--namespace=argocd",
        "--overwrite",
        "argocd.argoproj.io/refresh=normal");
  }

  private void git(String... arguments) {
    var command = new ArrayList<>(List.of("git", "-C", directory + "/fleet"));
    command.addAll(List.of(arguments));
    ProcessRunner.runOrThrow(command, "");
  }

  /** Returns the guide's first YAML example that contains a text. */
  private static String example(String text) throws IOException {
    return Stream.of(Files.readString(Path.of("../../docs/how-to/install.md")).split("```", -1))
        .filter(block -> block.startsWith("yaml") && block.contains(text))
        .findFirst()
        .orElseThrow()
        .substring("yaml".length())
        .stripTrailing()
        .stripIndent();
  }
}
