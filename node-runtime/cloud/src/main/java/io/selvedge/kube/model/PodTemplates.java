// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.model;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.selvedge.intent.IntentAssembler;
import io.selvedge.intent.manifest.NodeManifestParser;
import io.selvedge.kube.model.OperatorInputs.AgentPodSettings;
import io.selvedge.kube.model.OperatorInputs.NodeFacts;
import io.selvedge.model.TextFormatting;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Gatherers;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;

/**
 * Builds the operator's pods and DaemonSets, all derived from {@code
 * deploy/chart/operator/cloud.yaml}.
 */
final class PodTemplates {

  static final String CLOUD = "cloud";
  static final String CLOUD_AGENT = "cloud-agent";
  static final String CONNECTOR = "connector";
  static final String EDGE = "edge";

  static final String COMPONENT = "app.kubernetes.io/component";
  static final String PLACEMENT = "selvedge.io/placement";
  static final String AFFINITY =
      "/spec/affinity/nodeAffinity/requiredDuringSchedulingIgnoredDuringExecution";

  static final String INVITATION = "invitation";

  private static final String CONTAINER = "/spec/containers/0";
  private static final String SETTINGS = "SELVEDGE_SETTINGS";

  /** The field of the workloads that overrides the host directory of a volume, by volume name. */
  private static final Map<String, String> CNI_VOLUMES =
      Map.of("conflists", "cniConfDir", "plugins", "cniBinDir");

  /** Linux limits the length of an argument to 128 KiB. */
  private static final int NAMES_PER_ARGUMENT = 400;

  private static final int NODE_NAME_MAX = 40;
  private static final ObjectNode BASE_DAEMON_SET = loadBase();

  private PodTemplates() {}

  /**
   * Returns the pod template for edges, cloud agents or connectors that join with a projected
   * service account token.
   */
  static ObjectNode withToken(String component, AgentPodSettings workloads, JoinConfig joinConfig) {
    var pod = withRootKey(joinConfig, agent(component, workloads));
    var roles =
        pod.withObject(AFFINITY)
            .putArray("nodeSelectorTerms")
            .addObject()
            .putArray("matchExpressions");
    if (component.equals(EDGE)) {
      roles.addObject().put("key", NodeManifestParser.EDGE).put("operator", "Exists");
      roles
          .addObject()
          .put("key", AgentPodKind.LABEL)
          .put("operator", "NotIn")
          .putArray("values")
          .add(AgentPodKind.SYSTEMD);
    } else if (component.equals(CONNECTOR)) {
      roles
          .addObject()
          .put("key", IntentAssembler.CONNECTOR_LABEL)
          .put("operator", "In")
          .putArray("values")
          .add(NodeManifestParser.AS_AGENT);
      addSetting(pod, "selvedge.node.join-relay=on");
    } else {
      roles.addObject().put("key", NodeManifestParser.CLOUD_AGENT).put("operator", "Exists");
      List.of(
              NodeManifestParser.EDGE,
              IntentAssembler.CONNECTOR_LABEL,
              NodeManifestParser.AUTHORITY)
          .forEach(role -> roles.addObject().put("key", role).put("operator", "DoesNotExist"));
    }
    addEnvFrom(pod, "configMapKeyRef", JoinConfig.JOIN_ENDPOINT, JoinConfig.JOIN_ENDPOINT)
        .put(
            "key",
            component.equals(CONNECTOR) ? JoinConfig.PRIVATE_ENDPOINT : JoinConfig.JOIN_ENDPOINT);
    pod.withArray(CONTAINER + "/volumeMounts")
        .addObject()
        .put("name", "token")
        .put("mountPath", "/var/run/secrets/selvedge");
    pod.withArray("/spec/volumes")
        .addObject()
        .put("name", "token")
        .withArray("/projected/sources")
        .addObject()
        .putObject("serviceAccountToken")
        .put("path", "token")
        .put("audience", joinConfig.audience());
    return KubernetesObjectDiff.hashed(pod);
  }

  /**
   * Returns the template for an edge's bare pod (a pod without a DaemonSet). Once the edge has
   * joined, the template references no Secret or ConfigMap, so the kubelet can start the pod
   * without the API server.
   */
  static ObjectNode ofBareEdge(NodeFacts node, AgentPodSettings workloads, JoinConfig joinConfig) {
    var pod = withRootKey(joinConfig, agent(EDGE, workloads));
    pod.withObject("/metadata/labels").put(PLACEMENT, "Pods");
    pod.withObject("/spec").put("nodeName", node.name()).remove("affinity");
    if (joinConfig.invitations().containsKey(node.name())) {
      addEnvFrom(pod, "secretKeyRef", invitationSecretName(node), INVITATION);
    }
    return KubernetesObjectDiff.hashed(pod);
  }

  /**
   * Returns a pod whose name includes a hash of its content. A repeated request therefore creates
   * no duplicate, and KubeEdge never sees a changed pod under an old name.
   */
  static ObjectNode pod(NodeFacts node, ObjectNode template, AgentPodSettings workloads) {
    var pod =
        withArguments(template, workloads, List.of(node))
            .put("apiVersion", "v1")
            .put("kind", "Pod");
    pod.withObject("/metadata")
        .put("name", name("agent", node, pod.toString()))
        .put("namespace", ManagedResourceKind.NAMESPACE);
    return pod;
  }

  /**
   * Returns a pod that a DaemonSet accepts as its own. The scheduler places it when the previous
   * pod has released the host port, and only if the node still has its role.
   */
  static ObjectNode successor(
      AgentPod previous,
      NodeFacts node,
      ObjectNode template,
      AgentPodSettings workloads,
      JsonNode set) {
    var pod = pod(node, template, workloads);
    if (previous.isCloudPod()) {
      pod.withObject(CONTAINER).remove("args"); // Its template has all its settings.
    }
    pod.withObject("/metadata").put("name", name(previous.component(), node, previous.uid()));
    for (var term : pod.withArray(AFFINITY + "/nodeSelectorTerms")) {
      term.withArrayProperty("matchFields")
          .insertObject(0)
          .put("key", "metadata.name")
          .put("operator", "In")
          .putArray("values")
          .add(node.name());
    }
    return ownedBy(
        pod, "apps/v1", "DaemonSet", previous.component(), set.at("/metadata/uid").asText());
  }

  /**
   * Returns a DaemonSet for the template. Per-node arguments are not part of the template hash, so
   * changing them restarts only that node's pod.
   */
  static ObjectNode daemonSet(
      String component,
      ObjectNode template,
      AgentPodSettings workloads,
      Collection<NodeFacts> nodes) {
    var set = ManagedResourceKind.DAEMON_SET.newObject(component);
    set.set("spec", BASE_DAEMON_SET.path("spec").deepCopy());
    set.withObject("/spec/selector/matchLabels").put(COMPONENT, component);
    set.withObject("/spec").set("template", withArguments(template, workloads, nodes));
    return set;
  }

  static String invitationSecretName(NodeFacts node) {
    return name(INVITATION, node, "");
  }

  static ObjectNode ownedBy(
      ObjectNode object, String apiVersion, String kind, String name, String uid) {
    object
        .withArray("/metadata/ownerReferences")
        .addObject()
        .put("apiVersion", apiVersion)
        .put("kind", kind)
        .put("name", name)
        .put("uid", uid)
        .put("controller", true);
    return object;
  }

  private static String name(String prefix, NodeFacts node, String content) {
    var nodePart = TextFormatting.truncate(node.name(), NODE_NAME_MAX).replace('.', '-');
    return prefix + "-" + nodePart + "-" + KubernetesObjectDiff.digest(node.uid() + content);
  }

  /** Returns the settings in which a node differs from its template, sorted, as NAME=VALUE. */
  static List<String> arguments(NodeFacts node, AgentPodSettings workloads) {
    var arguments = new TreeSet<>(AgentAnnotationTranslator.settings(node.arguments()));
    var settings = workloads.nodeSettings(node.labels());
    if (!settings.equals(workloads.nodeSettings(commonLabels(node.edge())))) {
      arguments.add("selvedge.settings=" + settings);
    }
    return List.copyOf(arguments);
  }

  /** Returns the labels that all nodes of a template have, whose settings need no list of nodes. */
  private static Map<String, String> commonLabels(boolean edge) {
    return edge ? Map.of(NodeManifestParser.EDGE, "") : Map.of();
  }

  /** Adds each argument once, as {@code NODE,NODE:NAME=VALUE}, which the entrypoint reads. */
  private static ObjectNode withArguments(
      ObjectNode template, AgentPodSettings workloads, Collection<NodeFacts> nodes) {
    var names = new TreeMap<String, List<String>>();
    for (var node : nodes) {
      for (var argument : arguments(node, workloads)) {
        names.computeIfAbsent(argument, _ -> new ArrayList<>()).add(node.name());
      }
    }
    var pod = template.deepCopy();
    names.forEach((argument, all) ->
        all.stream()
            .gather(Gatherers.windowFixed(NAMES_PER_ARGUMENT))
            .forEach(some ->
                pod.withArray(CONTAINER + "/args").add(String.join(",", some) + ":" + argument)));
    return pod;
  }

  /** Appends a node setting, as {@code NAME=VALUE}, to the pod's {@code SELVEDGE_SETTINGS}. */
  private static void addSetting(ObjectNode pod, String setting) {
    var env = pod.withArray(CONTAINER + "/env");
    for (var variable : env) {
      if (variable.path("name").asText().equals(SETTINGS)) {
        ((ObjectNode) variable).put("value", variable.path("value").asText() + " " + setting);
        return;
      }
    }
    env.addObject().put("name", SETTINGS).put("value", setting);
  }

  /** Adds a variable that is read from a Secret or ConfigMap, and returns the reference. */
  private static ObjectNode addEnvFrom(ObjectNode pod, String source, String name, String key) {
    return pod.withArray(CONTAINER + "/env")
        .addObject()
        .put("name", "SELVEDGE_" + key.toUpperCase(Locale.ROOT))
        .withObject("/valueFrom/" + source)
        .put("name", name)
        .put("key", key)
        .put("optional", true);
  }

  /**
   * Passes the fabric's root public key to the pod in {@code SELVEDGE_ROOT}, and the authority's ID
   * in {@code SELVEDGE_AUTHORITY}. The entrypoint uses both to detect that its host has the keys of
   * an earlier installation.
   */
  private static ObjectNode withRootKey(JoinConfig joinConfig, ObjectNode pod) {
    pod.withArray(CONTAINER + "/env")
        .addObject()
        .put("name", "SELVEDGE_ROOT")
        .put("value", joinConfig.root());
    if (!joinConfig.authorityId().isEmpty()) {
      pod.withArray(CONTAINER + "/env")
          .addObject()
          .put("name", "SELVEDGE_AUTHORITY")
          .put("value", joinConfig.authorityId());
    }
    return pod;
  }

  static ObjectNode agent(String component, AgentPodSettings workloads) {
    var pod = BASE_DAEMON_SET.withObject("/spec/template").deepCopy();
    pod.withObject("/metadata/labels").put(COMPONENT, component);
    pod.withObject("/spec")
        .put("serviceAccountName", "agent")
        .put("automountServiceAccountToken", false);
    pod.withObject("/spec/initContainers/0").put("image", workloads.strongswanImage());
    var container = pod.withObject(CONTAINER).put("image", workloads.image());
    for (var secret : workloads.spec().path("imagePullSecrets")) {
      pod.withArray("/spec/imagePullSecrets").addObject().set("name", secret);
    }
    for (var volume : pod.withArray("/spec/volumes")) {
      var field = CNI_VOLUMES.get(volume.path("name").asText());
      var path = field == null ? "" : workloads.spec().path(field).asText();
      if (!path.isEmpty()) {
        volume.withObject("/hostPath").put("path", path);
      }
    }
    var resources =
        workloads
            .spec()
            .path("resources")
            .path(component.equals(CLOUD_AGENT) ? "cloudAgent" : component);
    if (!resources.isEmpty()) {
      container.set(KubernetesObjectDiff.RESOURCES, resources);
    }
    if (component.equals(EDGE)) {
      AgentAnnotationTranslator.settings(workloads.arguments())
          .forEach(setting -> addSetting(pod, setting));
    }
    var settings = workloads.nodeSettings(commonLabels(component.equals(EDGE)));
    if (!settings.equals("[]")) {
      container
          .withArray("env")
          .addObject()
          .put("name", "SELVEDGE_NODE_SETTINGS")
          .put("value", settings);
    }
    if (workloads.servesMetrics()) {
      addSetting(pod, "selvedge.node.metrics.cloud-port=7951");
    }
    return pod;
  }

  private static ObjectNode loadBase() {
    try (var yaml = PodTemplates.class.getResourceAsStream("cloud.yaml")) {
      return new ObjectMapper()
          .valueToTree(new Load(LoadSettings.builder().build()).loadFromInputStream(yaml));
    } catch (IOException damaged) {
      throw new UncheckedIOException(damaged);
    }
  }
}
