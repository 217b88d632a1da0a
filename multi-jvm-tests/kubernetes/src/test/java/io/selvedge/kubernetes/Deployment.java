// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kubernetes;

import io.selvedge.kube.client.ApiAccess;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** What {@code deploy/} brings into a cluster, and what it may find there. */
final class Deployment {
    static final List<String> CALICO =
            List.of("ippools.crd.projectcalico.org", "ipamblocks.crd.projectcalico.org");

    static final Path DEPLOY = Path.of("../../deploy/chart");

    private Deployment() {}

    /** As people apply it; the second time it changes nothing. */
    static void apply(ControlPlane kubernetes) throws IOException {
        kubernetes.kubectl("apply", "-f", DEPLOY.resolve("crds").toString());
        kubernetes.kubectl("apply", "-f", DEPLOY.resolve("rbac").toString());
        kubernetes.kubectl("wait", "--for=condition=Established", "crd", "--all", "--timeout=60s");
        applyCalico(kubernetes);
        kubernetes.kubectl("apply", "-f", DEPLOY.resolve("admission").toString());
    }

    /** As far as it says where pods are. */
    static void applyCalico(ControlPlane kubernetes) throws IOException {
        kubernetes.kubectl("apply", "-f", "calico.yaml");
        kubernetes.kubectl("wait", "--for=condition=Established", "-f", "calico.yaml");
    }

    /** A pod of ours on a node, which no kubelet starts. */
    static void pod(ControlPlane kubernetes, String account, String node) throws IOException {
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
                        .formatted(account, node));
    }

    /** As the cloud node that reads the intent, with its rights and no others. */
    static ApiAccess cloudNode(ControlPlane kubernetes) throws IOException {
        return new ApiAccess(kubernetes.kubeconfigOf("selvedge", "cloud"));
    }
}
