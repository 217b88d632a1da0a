// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kubernetes;

import io.selvedge.lab.kubernetes.KubernetesBinaries;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The real application controller and repository server of Argo CD, which manage a test cluster.
 */
final class ArgoCd implements AutoCloseable {
  private static final String CRD =
"""
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: %2$s.argoproj.io }
spec:
  group: argoproj.io
  scope: Namespaced
  names: { kind: %1$s, plural: %2$s }
  versions:
  - { name: v1alpha1, served: true, storage: true, schema: { openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true } } }
""";

  private static final String SETTINGS =
"""
{ apiVersion: v1, kind: Namespace, metadata: { name: argocd } }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: argocd-cm, namespace: argocd, labels: { app.kubernetes.io/part-of: argocd } }
---
apiVersion: v1
kind: Secret
metadata: { name: argocd-secret, namespace: argocd, labels: { app.kubernetes.io/part-of: argocd } }
stringData: { server.secretkey: test }
---
apiVersion: argoproj.io/v1alpha1
kind: AppProject
metadata: { name: default, namespace: argocd }
spec:
  sourceRepos: ["*"]
  destinations: [{ server: "*", namespace: "*" }]
  clusterResourceWhitelist: [{ group: "*", kind: "*" }]
""";

  private final List<ServerProcess> servers = new ArrayList<>();

  /** Starts Argo CD, which keeps its files and logs in the directory. */
  ArgoCd(ControlPlane cluster, Path directory) throws IOException, KubernetesBinaries.Unavailable {
    var programs = KubernetesBinaries.find(Path.of("../.."), "argocd", "redis-server", "helm3");
    cluster.apply(
        CRD.formatted("Application", "applications") + CRD.formatted("AppProject", "appprojects"));
    cluster.kubectl("wait", "--for=condition=Established", "crd", "--all");
    cluster.apply(SETTINGS);
    Files.createSymbolicLink(directory.resolve("helm"), Path.of(programs.path("helm3")));
    int redis = ControlPlane.freePort();
    int repository = ControlPlane.freePort();
    servers.add(
        ServerProcess.start(
            directory,
            List.of(programs.path("redis-server"), "--bind", "127.0.0.1", "--port", "" + redis)));
    for (var component :
        List.of(
            "repo-server --disable-tls --address=127.0.0.1 --metrics-address=127.0.0.1 --port="
                + repository,
            "application-controller --namespace=argocd --app-resync=5 --app-resync-jitter=0"
                + " --persist-resource-health --repo-server-plaintext --repo-server=127.0.0.1:"
                + repository)) {
      var words = List.of(component.split(" ", -1));
      var command =
          new ArrayList<>(
              List.of(
                  "env",
                  "PATH=" + directory + ":" + System.getenv("PATH"),
                  "TMPDIR=" + directory,
                  "KUBECONFIG=" + cluster.kubeconfig(),
                  "ARGOCD_FAKE_IN_CLUSTER=true",
                  "ARGOCD_GPG_ENABLED=false",
                  "ARGOCD_BINARY_NAME=argocd-" + words.getFirst(),
                  programs.path("argocd"),
                  "--redis=127.0.0.1:" + redis,
                  "--metrics-port=" + ControlPlane.freePort()));
      command.addAll(words.subList(1, words.size()));
      servers.add(ServerProcess.start(directory, command));
    }
  }

  String logTail() {
    return servers.getLast().logTail();
  }

  @Override
  public void close() {
    servers.reversed().forEach(ServerProcess::close);
  }
}
