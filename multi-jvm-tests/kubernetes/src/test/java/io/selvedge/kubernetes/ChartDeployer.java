// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kubernetes;

import io.selvedge.kube.client.KubeApiConnectionConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * Installs the manifests from {@code deploy/} into a test cluster, along with the Calico CRDs that
 * a cluster may already have.
 */
final class ChartDeployer {
  static final List<String> CALICO_CRDS =
      List.of("ippools.crd.projectcalico.org", "ipamblocks.crd.projectcalico.org");

  static final Path CHART_DIRECTORY = Path.of("../../deploy/chart");

  private ChartDeployer() {}

  /** Applies the CRDs, RBAC rules and admission policies with kubectl. Idempotent. */
  static void apply(ControlPlane kubernetes) throws IOException {
    kubernetes.kubectl("apply", "-f", CHART_DIRECTORY.resolve("crds").toString());
    kubernetes.kubectl("apply", "-f", CHART_DIRECTORY.resolve("mcs").toString());
    kubernetes.kubectl("apply", "-f", CHART_DIRECTORY.resolve("rbac").toString());
    kubernetes.kubectl("wait", "--for=condition=Established", "crd", "--all", "--timeout=60s");
    applyCalico(kubernetes);
    kubernetes.kubectl("apply", "-f", CHART_DIRECTORY.resolve("admission").toString());
  }

  /**
   * Applies CRDs like those of an early implementation of the Multi-Cluster Services API, which
   * serve only {@code v1alpha1} and lack the later fields of a ServiceImport.
   */
  static void applyEarlyMcsCrds(ControlPlane kubernetes) throws IOException {
    var template =
        """
        ---
        apiVersion: apiextensions.k8s.io/v1
        kind: CustomResourceDefinition
        metadata: { name: %2$s.multicluster.x-k8s.io }
        spec:
          group: multicluster.x-k8s.io
          scope: Namespaced
          names: { kind: %1$s, plural: %2$s }
          versions:
          - name: v1alpha1
            served: true
            storage: true
            subresources: { status: {} }
            schema: { openAPIV3Schema: { type: object, properties: { %3$s } } }
        """;
    var list =
        "{ type: array, items: { type: object, x-kubernetes-preserve-unknown-fields: true } }";
    var status = "status: { type: object, properties: { %s: %s } }";
    var spec =
        "spec: { type: object, properties: { type: { type: string }, ips: { type: array, items: { type: string } }, ports: %s } }, "
            .formatted(list);
    kubernetes.apply(
        template.formatted("ServiceExport", "serviceexports", status.formatted("conditions", list))
            + template.formatted(
                "ServiceImport", "serviceimports", spec + status.formatted("clusters", list)));
    kubernetes.kubectl("wait", "--for=condition=Established", "crd", "--all", "--timeout=60s");
  }

  /** Applies the Calico CRDs that describe the allocation of pod addresses. */
  static void applyCalico(ControlPlane kubernetes) throws IOException {
    kubernetes.kubectl("apply", "-f", "calico.yaml");
    kubernetes.kubectl("wait", "--for=condition=Established", "-f", "calico.yaml");
  }

  /** Creates a Selvedge pod on a node. The pod never starts, because the cluster has no kubelet. */
  static void createPod(ControlPlane kubernetes, String serviceAccount, String node)
      throws IOException {
    kubernetes.apply(
        """
        apiVersion: v1
        kind: Pod
        metadata: { name: %1$s-%2$s, namespace: selvedge, labels: { app: %1$s } }
        spec:
          serviceAccountName: %1$s
          nodeName: %2$s
          terminationGracePeriodSeconds: 0
          containers: [{ name: node, image: selvedge }]
        """
            .formatted(serviceAccount, node));
  }

  /** Returns API access with exactly the permissions of the cloud node that reads the intent. */
  static KubeApiConnectionConfig cloudNodeAccess(ControlPlane kubernetes) throws IOException {
    return new KubeApiConnectionConfig(kubernetes.kubeconfigOf("selvedge", "cloud"));
  }
}
