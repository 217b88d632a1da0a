// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.cli.Selvedge;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests the commands of a workstation against a real API server that has no kubelets. */
@Tag("kubernetes")
class WorkstationCommandsIT {
  @RegisterExtension static final KubernetesServer KUBERNETES = new KubernetesServer();

  private static final String OBJECTS =
      """
      apiVersion: selvedge.io/v1alpha1
      kind: Fabric
      metadata: { name: beijing }
      spec:
        clusterCIDRs: [10.244.0.0/16]
        serviceCIDRs: [10.96.0.0/16]
        fabricCIDR: 100.71.0.0/16
        podPools: [{ cidr: 10.244.128.0/17, maskSize: 24 }]
        connectors: [{ node: cloud1, publicAddresses: [203.0.113.9] }]
      ---
      apiVersion: v1
      kind: Node
      metadata: { name: cloud1 }
      ---
      apiVersion: v1
      kind: Pod
      metadata:
        name: cloud-1
        namespace: selvedge
        labels: { app.kubernetes.io/component: cloud, selvedge.io/placement: DaemonSet }
      spec: { nodeName: cloud1, serviceAccountName: cloud, containers: [{ name: node, image: cloud }] }
      """;

  @TempDir Path directory;

  @BeforeAll
  static void deploy() throws IOException {
    ChartDeployer.apply(KUBERNETES.get());
    KUBERNETES.get().apply(OBJECTS);
    kubectl(
        "patch -n selvedge pod cloud-1 --subresource=status -p"
            + " {\"status\":{\"phase\":\"Running\"}}");
  }

  @Test
  void explainsForbiddenExecAndListsNodesThatCannotBeReached() throws Exception {
    kubectl("create -n selvedge serviceaccount viewer");
    kubectl("create -n selvedge role viewer --verb=list --resource=pods");
    kubectl("create -n selvedge rolebinding viewer --role=viewer --serviceaccount=selvedge:viewer");
    kubectl("create clusterrole viewer --verb=list --resource=fabrics.selvedge.io");
    kubectl(
        "create clusterrolebinding viewer --clusterrole=viewer --serviceaccount=selvedge:viewer");
    assertThat(
            selvedge(
                4, "status --kubeconfig " + KUBERNETES.get().kubeconfigOf("selvedge", "viewer")))
        .contains("permission denied", "pods/exec");

    var bundle = directory.resolve("bundle.zip");
    assertThat(selvedge(0, "support-bundle --to " + bundle))
        .contains("could not collect nodes/cloud1/")
        .doesNotContain("could not collect kubernetes/");
    try (var zip = new ZipFile(bundle.toFile())) {
      assertThat(zip.getInputStream(zip.getEntry("kubernetes/fabrics.json")))
          .asString(StandardCharsets.UTF_8)
          .contains("100.71.0.0/16");
    }
  }

  /** Runs the CLI in a new JVM, whose default kubeconfig is the administrator's. */
  private String selvedge(int expectedCode, String line) throws IOException, InterruptedException {
    var command = new ArrayList<String>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of("-XX:TieredStopAtLevel=1", "-Dselvedge.program=kubectl-selvedge"));
    command.addAll(List.of("-cp", System.getProperty("java.class.path"), Selvedge.class.getName()));
    command.addAll(List.of(line.split(" ", -1)));
    var builder = new ProcessBuilder(command).redirectErrorStream(true);
    builder
        .environment()
        .put("KUBECONFIG", directory.resolve("missing") + ":" + KUBERNETES.get().kubeconfig());
    var process = builder.start();
    var output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(output).isEqualTo(expectedCode);
    return output;
  }

  private static String kubectl(String line) throws IOException {
    return KUBERNETES.get().kubectl(line.split(" ", -1));
  }
}
