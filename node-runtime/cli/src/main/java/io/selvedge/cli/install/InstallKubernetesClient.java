// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.install;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.Resource;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.selvedge.intent.KubeObjects;
import io.selvedge.intent.WatchedKubernetesKind;
import io.selvedge.kube.client.KubeApiClient;
import io.selvedge.kube.client.KubeApiConnectionConfig;
import io.selvedge.kube.model.AgentPod;
import io.selvedge.kube.model.RolloutState;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The requests with which the installation reads and changes a cluster. All methods block. */
record InstallKubernetesClient(KubeApiClient client) {
  static final String NAMESPACED = "/api/v1/namespaces/selvedge/";
  static final String DAEMON_SETS = "/apis/apps/v1/namespaces/selvedge/daemonsets";

  private static final String MANAGER = "selvedge-install";
  private static final Duration KUBELET_TIMEOUT = Duration.ofSeconds(4);
  private static final int MAX_KUBELET_REQUESTS = 32;

  /** The permissions that an installation needs, as verb, API group, resource and namespace. */
  private static final List<String> PERMISSIONS =
      List.of(
          "patch//nodes/",
          "patch//namespaces/",
          "patch//configmaps/kube-system",
          "create//secrets/selvedge",
          "patch//secrets/selvedge",
          "create//pods/selvedge",
          "delete//pods/selvedge",
          "create/apps/daemonsets/selvedge",
          "patch/apiextensions.k8s.io/customresourcedefinitions/",
          "create/rbac.authorization.k8s.io/clusterroles/",
          "create/rbac.authorization.k8s.io/clusterrolebindings/",
          "create/admissionregistration.k8s.io/validatingadmissionpolicies/",
          "create/selvedge.io/fabrics/");

  private record ObjectKind(String apiVersion, String kindName, @Nullable String namespace)
      implements WatchedKubernetesKind {
    @Override
    public String plural() {
      return kindName.toLowerCase(Locale.ROOT) + "s";
    }

    @Override
    public boolean isNamespaced() {
      return namespace != null;
    }
  }

  /** Reads the objects for the detection of values and for the preflight checks. */
  KubernetesClusterFacts readFacts() throws IOException {
    var version = get("/version").path("gitVersion").asText();
    var objects = new ArrayList<ObjectNode>();
    for (var path :
        List.of(
            "/api/v1/nodes",
            "/apis/selvedge.io/v1alpha1/fabrics",
            "/apis/apps/v1/daemonsets",
            "/apis/crd.projectcalico.org/v1/ippools",
            "/apis/apps/v1/deployments?fieldSelector=metadata.name%3Dfabedge-operator",
            "/apis/apps/v1/deployments?fieldSelector=metadata.name%3Dcloudcore",
            "/api/v1/configmaps?fieldSelector=metadata.name%3Dkube-flannel-cfg")) {
      objects.addAll(client.list(path));
    }
    var serviceCidrs = client.list("/apis/networking.k8s.io/v1/servicecidrs");
    objects.addAll(
        serviceCidrs.isEmpty()
            ? client.list("/apis/networking.k8s.io/v1beta1/servicecidrs")
            : serviceCidrs);
    for (var path :
        List.of(
            "/api/v1/namespaces/selvedge",
            "/api/v1/namespaces/kube-system",
            "/api/v1/namespaces/kube-system/configmaps/kubeadm-config",
            "/api/v1/namespaces/kube-system/configmaps/kube-proxy",
            "/api/v1/namespaces/kube-system/services/kube-dns",
            "/api/v1/namespaces/kube-public/configmaps/cluster-info",
            "/api",
            "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices/kubernetes",
            FabricKeyDirectory.RECORD_PATH)) {
      if (get(path) instanceof ObjectNode object) {
        objects.add(object);
      }
    }
    readRelevantPods(objects);
    var config = client.fabric8().getConfiguration();
    var context = config.getCurrentContext();
    return new KubernetesClusterFacts(
        version,
        config.getMasterUrl().replaceFirst("/$", ""),
        context == null ? "" : context.getContext().getCluster(),
        objects);
  }

  private void readRelevantPods(List<ObjectNode> objects) throws IOException {
    var next = "";
    do {
      var page =
          get(
              "/api/v1/pods?limit=500&fieldSelector=status.phase%3DRunning&continue="
                  + URLEncoder.encode(next, StandardCharsets.UTF_8));
      for (var pod : page.path("items")) {
        if (!KubernetesClusterFacts.hostPorts(pod.path("spec")).isEmpty()
            || PreflightChecks.isFabEdgePod(pod)
            || AgentPod.isMirror(pod)
            || KubeObjects.label(pod, "tier").equals("control-plane")) {
          objects.add(((ObjectNode) pod).put("kind", "Pod"));
        }
      }
      next = page.at("/metadata/continue").asText();
    } while (!next.isEmpty());
  }

  /** Reads the objects for {@link InstallProgress}. */
  KubernetesClusterFacts readProgress() throws IOException {
    var objects = new ArrayList<ObjectNode>();
    for (var path :
        List.of(
            "/apis/selvedge.io/v1alpha1/fabrics",
            NAMESPACED + "configmaps?fieldSelector=metadata.name%3Doperator",
            DAEMON_SETS,
            NAMESPACED + "pods",
            NAMESPACED + "events?fieldSelector=reason%3DFailedCreate",
            "/api/v1/nodes")) {
      objects.addAll(client.list(path));
    }
    objects.removeIf(each -> KubeObjects.kind(each).equals("Pod") && AgentPod.isMirror(each));
    return new KubernetesClusterFacts("", "", "", objects);
  }

  /** Deletes the {@linkplain InstallProgress#failingOutdatedPods pods} that block an update. */
  void deleteFailingOutdatedPods(KubernetesClusterFacts facts, Consumer<String> report)
      throws IOException {
    for (var pod : InstallProgress.failingOutdatedPods(facts)) {
      delete(NAMESPACED + "pods/" + pod);
      report.accept("deleted the outdated pod " + pod);
    }
  }

  /** Returns the last agent image that reached the whole fleet, or an empty string. */
  String readProvenImage() throws IOException {
    return RolloutState.read(get(NAMESPACED + "configmaps/operator").path("data")).provenImage();
  }

  HelmRelease readRelease() throws IOException {
    return HelmRelease.of(
        client.list(NAMESPACED + "secrets?labelSelector=owner%3Dhelm,name%3Dselvedge"));
  }

  /** Returns the actions that the account may not perform, such as "patch nodes". */
  List<String> deniedActions() throws IOException {
    var denied = new ArrayList<String>();
    for (var permission : PERMISSIONS) {
      var parts = permission.split("/", -1);
      var review = KubeObjects.create("authorization.k8s.io/v1", "SelfSubjectAccessReview", "");
      review
          .withObject("/spec/resourceAttributes")
          .put("verb", parts[0])
          .put("group", parts[1])
          .put("resource", parts[2])
          .put("namespace", parts[3]);
      if (!client
          .send("POST", "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews", review)
          .at("/status/allowed")
          .asBoolean()) {
        denied.add(parts[0] + " " + parts[2] + (parts[3].isEmpty() ? "" : " in " + parts[3]));
      }
    }
    return denied;
  }

  /**
   * Returns the setting {@code clusterDNS} of the kubelets that respond within a few seconds. The
   * API server cannot reach a kubelet behind NAT.
   */
  Map<String, List<String>> readClusterDns(Collection<String> nodes) throws InterruptedException {
    var servers = new ConcurrentHashMap<String, List<String>>();
    var requests = new ArrayList<Callable<Boolean>>();
    for (var node : nodes) {
      requests.add(() -> {
        var config = get("/api/v1/nodes/" + node + "/proxy/configz").path("kubeletconfig");
        return config.isObject()
            && servers.put(node, KubeObjects.texts(config.path("clusterDNS"))) == null;
      });
    }
    var threads = Executors.newFixedThreadPool(MAX_KUBELET_REQUESTS, Thread.ofVirtual().factory());
    try {
      var _ = threads.invokeAll(requests, KUBELET_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    } finally {
      threads.shutdownNow();
    }
    return Map.copyOf(servers);
  }

  JsonNode get(String path) throws IOException {
    return client.get(path);
  }

  /** Deletes an object if it exists. */
  void delete(String path) throws IOException {
    client.delete(path);
  }

  /** Creates or updates an object with a server-side apply. */
  void apply(JsonNode object) throws IOException {
    write(object, resource -> resource.patch(KubeApiClient.applyAs(MANAGER)));
  }

  void patch(JsonNode object, PatchType type, JsonNode patch) throws IOException {
    write(object, resource -> resource.patch(PatchContext.of(type), patch.toString()));
  }

  private void write(JsonNode object, SingleObjectWrite request) throws IOException {
    var namespace = KubeObjects.namespace(object);
    var kind =
        new ObjectKind(
            object.path("apiVersion").asText(),
            KubeObjects.kind(object),
            namespace.isEmpty() ? null : namespace);
    try {
      var _ = request.send(client.resource(kind, object));
    } catch (KubernetesClientException failed) {
      throw new IOException(
          "failed to write the %s %s: %s"
              .formatted(
                  kind.kindName(),
                  KubeObjects.name(object),
                  KubeApiConnectionConfig.describe(
                      failed, "use the kubeconfig of a cluster administrator")),
          failed);
    }
  }

  private interface SingleObjectWrite {
    GenericKubernetesResource send(Resource<GenericKubernetesResource> resource);
  }
}
