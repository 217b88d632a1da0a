// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.selvedge.cli.Selvedge;
import io.selvedge.kube.client.KubeApiClient;
import io.selvedge.kube.client.KubeApiConnectionConfig;
import io.selvedge.lab.ProcessRunner;
import io.selvedge.lab.kubernetes.KubernetesBinaries;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Installs and changes several authority nodes with the real Helm, API server and scheduler. The
 * kubelets are fakes, which run only the hook's check of the layout.
 */
@Tag("kubernetes")
class AuthorityNodesInstallIT {
  /** Only checks that a control plane can run on this host. The tests start their own. */
  @RegisterExtension
  static final BeforeAllCallback KUBERNETES = KubernetesServer.availabilityCheck();

  private static final String INSTALL =
      "install --registry=registry.example --name=beijing --connector=cloud1 --edges= --cni=flannel"
          + " --connector-address=203.0.113.9 --pod-cidr=10.244.0.0/16 --service-cidr=10.96.0.0/16"
          + " --skip-check=cni,kube-proxy";

  private final ControlPlane cluster = ControlPlane.start();
  private final KubernetesClient admin =
      new KubernetesClientBuilder()
          .withConfig(new KubeApiConnectionConfig(cluster.kubeconfig()).config())
          .build();

  /** The nodes on which the last command has run hooks. */
  private final Set<String> hookNodes = new TreeSet<>();

  private String databaseError = "";
  @TempDir private Path directory = Path.of("");

  AuthorityNodesInstallIT() throws Exception {
    for (var node : List.of("cloud1", "cloud2", "cloud3", "cloud4", "cloud5")) {
      cluster.apply(
          """
          apiVersion: v1
          kind: Node
          metadata: { name: %s, labels: { kubernetes.io/os: linux } }
          status: { allocatable: { cpu: "4", memory: 8Gi, pods: "100" } }
          """
              .formatted(node));
    }
  }

  @AfterEach
  void stop() throws Exception {
    admin.close();
    cluster.close();
  }

  @Test
  void testsTheDatabaseBeforeAnInstallationChangesAnything() throws Exception {
    var keys = directory.resolve("keys");
    var install = INSTALL + " --keys=%s --authority-node=cloud2,cloud3".formatted(keys);
    var complete = install + ",cloud4 --database-secret=db";
    assertThat(run(1, install)).contains("one of two is not a majority");
    assertThat(run(1, install + ",cloud4")).contains("cluster.databaseSecret is missing");
    assertThat(run(2, complete)).contains("the Secret selvedge/db does not exist");
    createSecret();
    databaseError = "the certificate is not trusted";
    assertThat(run(1, complete)).containsOnlyOnce(databaseError).contains("nothing was changed");
    assertThat(keys).doesNotExist();
    assertThat(cluster.kubectl("get", "nodes", "--show-labels")).doesNotContain("node-role");
    assertThat(cluster.kubectl("get", "crds", "-o", "name")).isEmpty();

    databaseError = "";
    run(0, complete);
    assertThat(hookNodes).containsExactly("cloud2", "cloud3", "cloud4");
    assertThat(labeled("selvedge-authority")).isEqualTo("cloud2 cloud3 cloud4");
    assertThat(labeled("connector=agent")).isEqualTo("cloud1");
    assertThat(get("pdb/cloud", "{.spec.minAvailable}")).isEqualTo("2");
    assertThat(get("daemonset/cloud", "{.spec.template.spec}"))
        .contains("ClusterFirstWithHostNet", "SELVEDGE_DATABASE");
  }

  @Test
  void growsStepByStepAndSurvivesADeadNode() throws Exception {
    run(0, INSTALL + " --keys=" + directory.resolve("keys"));
    createSecret();
    assertThat(run(1, "upgrade --database-secret=db --authority-node=cloud1,cloud2,cloud3"))
        .contains("must move to PostgreSQL before");
    assertThat(labeled("selvedge-authority")).isEmpty();
    run(0, "upgrade --database-secret=db");
    assertThat(run(1, "upgrade --set=cluster.databaseSecret=")).contains("cannot clear");
    assertThat(run(2, "upgrade --authority-node=cloud2,cloud3,cloud4")).contains("in one step");
    assertThat(run(2, "upgrade --authority-node=cloud1,cloud2,typo")).contains("run on typo");

    var hash = get("fabric/beijing", "{.spec.workloads.authorityHash}");
    run(0, "upgrade --authority-node=cloud2,cloud1,cloud3,cloud4");
    assertThat(labeled("selvedge-authority")).isEqualTo("cloud2 cloud3 cloud4");
    assertThat(get("fabric/beijing", "{.spec.workloads.authorityHash}")).isEqualTo(hash);
    run(0, "upgrade --authority-node=cloud2,cloud3,cloud4");
    assertThat(labeled("connector=agent")).isEqualTo("cloud1");
    assertThat(run(1, "upgrade --authority-node=cloud1,cloud2,cloud3"))
        .contains("cannot clear cluster.authorityNode");
    assertThat(run(2, "rollback 1")).contains("key to the connector again");
    assertThat(labeled("connector=agent")).isEqualTo("cloud1");

    cluster.kubectl("taint", "node", "cloud2", "node.kubernetes.io/unreachable:NoExecute");
    run(0, "upgrade --tag=next");
    assertThat(hookNodes).containsExactly("cloud3", "cloud4");
    var revision = admin.secrets().inNamespace("selvedge").withLabel("status", "deployed").list();
    run(0, "upgrade --authority-node=cloud5,cloud3,cloud4");
    assertThat(labeled("selvedge-authority")).isEqualTo("cloud3 cloud4 cloud5");
    run(0, "rollback " + revision.getItems().getFirst().getMetadata().getLabels().get("version"));
    assertThat(labeled("selvedge-authority")).isEqualTo("cloud2 cloud3 cloud4");
    assertThat(labeled("cloud-agent")).contains("cloud5");

    assertThat(run(0, "uninstall --purge --yes")).contains("PostgreSQL database of the authority");
    assertThat(hookNodes).hasSize(1).doesNotContain("cloud2");
  }

  private void createSecret() throws IOException {
    cluster.apply("apiVersion: v1\nkind: Namespace\nmetadata: { name: selvedge }");
    cluster.kubectl("create", "secret", "generic", "db", "-nselvedge", "--from-literal=uri=x");
  }

  private String labeled(String role) throws IOException {
    return cluster.kubectl(
        "get",
        "nodes",
        "-l",
        "node-role.kubernetes.io/" + role,
        "-ojsonpath={.items[*].metadata.name}");
  }

  private String get(String object, String path) throws IOException {
    return cluster.kubectl("get", object, "--namespace=selvedge", "-ojsonpath=" + path);
  }

  /** Runs a command while the fake kubelets complete its hooks, and returns its output. */
  private String run(int expectedCode, String command) throws Exception {
    var helm = KubernetesBinaries.find(Path.of("../.."), "helm4").path("helm4");
    var words =
        "%s --no-wait --timeout=60s --kubeconfig=%s --helm=%s"
            .formatted(command, cluster.kubeconfig(), helm)
            .split(" ", -1);
    var output = new StringWriter();
    var line =
        Selvedge.commandLine(words).setOut(new PrintWriter(output)).setErr(new PrintWriter(output));
    var exit = CompletableFuture.supplyAsync(() -> line.execute(words), Thread::startVirtualThread);
    hookNodes.clear();
    while (!exit.isDone()) {
      for (var pod : admin.pods().inNamespace("selvedge").list().getItems()) {
        if (pod.getSpec().getNodeName() != null
            && !pod.getSpec().getRestartPolicy().equals("Always")
            && pod.getStatus().getPhase().equals("Pending")) {
          complete(pod);
        }
      }
      Thread.sleep(100);
    }
    assertThat(exit.get()).as("%s", output).isEqualTo(expectedCode);
    return output.toString();
  }

  private void complete(Pod hook) throws IOException {
    hookNodes.add(hook.getSpec().getNodeName());
    var patch = KubeApiClient.JSON.createObjectNode();
    var status = patch.putObject("status").put("phase", "Succeeded");
    for (var container : hook.getSpec().getContainers()) {
      var error =
          switch (container.getName()) {
            case "database" -> databaseError;
            case "layout" -> runLayoutCheck(admin, container).err();
            default -> "";
          };
      if (!error.isEmpty()) {
        var failed =
            status.put("phase", "Failed").withArrayProperty("containerStatuses").addObject();
        failed
            .put("name", container.getName())
            .withObject("/state/terminated")
            .put("exitCode", 1)
            .put("message", error);
      }
    }
    try {
      var _ =
          admin
              .resource(hook)
              .subresource("status")
              .patch(PatchContext.of(PatchType.JSON_MERGE), patch.toString());
    } catch (KubernetesClientException failed) {
      assertThat(failed.getCode()).as("the command has deleted the pod").isEqualTo(404);
    }
  }

  /** Runs the hook's container on this host, with the environment that a kubelet would set. */
  static ProcessRunner.Result runLayoutCheck(KubernetesClient admin, Container container)
      throws IOException {
    var command = new ArrayList<>(List.of("env"));
    for (var variable : container.getEnv()) {
      var value = variable.getValue();
      if (variable.getValueFrom() != null) {
        var key = variable.getValueFrom().getConfigMapKeyRef();
        var map = admin.configMaps().inNamespace("selvedge").withName(key.getName()).get();
        value = map == null ? null : map.getData().get(key.getKey());
      }
      if (value != null) {
        command.add(variable.getName() + "=" + value);
      }
    }
    command.addAll(container.getCommand());
    command.add("PATH=/nowhere\n" + command.removeLast()); // The image has only a few programs.
    return ProcessRunner.run(command, "");
  }
}
