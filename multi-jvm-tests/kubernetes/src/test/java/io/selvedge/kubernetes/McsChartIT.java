// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kubernetes;

import static io.selvedge.kubernetes.ChartIT.CHART;
import static io.selvedge.kubernetes.ChartIT.CIDR_VALUES;
import static io.selvedge.kubernetes.ChartIT.REQUIRED_VALUES;
import static io.selvedge.kubernetes.ChartIT.helmOrFail;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that the Helm chart creates missing MCS CRDs, and never changes or deletes a CRD. */
@Tag("kubernetes")
class McsChartIT {
  /** Only checks that a control plane can run on this host. The tests start their own. */
  @RegisterExtension
  static final BeforeAllCallback KUBERNETES = KubernetesServer.availabilityCheck();

  private static final String EXPORTS = "crd/serviceexports.multicluster.x-k8s.io";
  private static final String IMPORTS = "crd/serviceimports.multicluster.x-k8s.io";

  @ParameterizedTest
  @ValueSource(strings = {"helm3", "helm4"})
  void createsOnlyMissingCrds(String program) throws Exception {
    try (var cluster = ControlPlane.start()) {
      ChartDeployer.applyEarlyMcsCrds(cluster);
      cluster.kubectl("delete", IMPORTS);
      var foreign = identity(cluster, EXPORTS);

      deploy(program, cluster, true);
      assertThat(cluster.kubectl("get", IMPORTS, "-ojsonpath={.spec.versions[*].name}"))
          .isEqualTo("v1alpha1 v1beta1");
      var created = identity(cluster, IMPORTS);

      deploy(program, cluster, false);
      assertThat(identity(cluster, EXPORTS)).isEqualTo(foreign);
      assertThat(identity(cluster, IMPORTS)).isEqualTo(created);
    }
  }

  @Test
  void leavesApiToAnotherImplementationIfDisabled() throws Exception {
    var setting = "selvedge.node.authority.mcs=off";
    String[] objects = {"name: serviceexports.multicluster.x-k8s.io", "selvedge-service-exports"};
    assertThat(helmOrFail("helm4", "template", CHART, REQUIRED_VALUES, CIDR_VALUES))
        .contains(objects)
        .doesNotContain(setting);
    assertThat(
            helmOrFail(
                "helm4",
                "template",
                CHART,
                REQUIRED_VALUES,
                CIDR_VALUES,
                "--set=globalServices.mcs=false"))
        .contains(setting)
        .doesNotContain(objects);
  }

  /** Deploys the chart. An upgrade runs no hooks, because no kubelet would complete them. */
  private static void deploy(String program, ControlPlane cluster, boolean install)
      throws Exception {
    helmOrFail(
        program,
        install ? "install" : "upgrade",
        "selvedge",
        CHART,
        "--kubeconfig=" + cluster.kubeconfig(),
        install ? "--create-namespace" : "--no-hooks",
        REQUIRED_VALUES,
        CIDR_VALUES);
  }

  private static String identity(ControlPlane cluster, String crd) throws IOException {
    return cluster.kubectl(
        "get",
        crd,
        "-ojsonpath={.metadata.uid} {.metadata.generation} {.metadata.labels}"
            + " {.metadata.annotations}");
  }
}
