// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.install;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.selvedge.intent.KubeObjects;
import io.selvedge.kube.model.KubeletAddress;
import io.selvedge.model.Cidr;
import io.selvedge.model.TextFormatting;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** The objects of a cluster from which the installation derives its values and its checks. */
final class KubernetesClusterFacts {
  private final String version;
  private final String server;
  private final String contextCluster;
  private final Map<String, List<ObjectNode>> byKind = new HashMap<>();
  private final Map<String, JsonNode> byName = new HashMap<>();

  /** Indexes objects. Of the pods, only those with a host port or of the control plane matter. */
  KubernetesClusterFacts(
      String version, String server, String contextCluster, List<ObjectNode> objects) {
    this.version = version;
    this.server = server;
    this.contextCluster = contextCluster;
    for (var each : objects) {
      var kind = KubeObjects.kind(each);
      byKind.computeIfAbsent(kind, _ -> new ArrayList<>()).add(each);
      byName.putIfAbsent(kind + "/" + KubeObjects.name(each), each);
    }
  }

  /** Returns the version of the API server, such as {@code v1.34.3}. */
  String version() {
    return version;
  }

  /** Returns the URL at which the workstation reaches the API server. */
  String server() {
    return server;
  }

  /** Returns the name of the cluster in the kubeconfig. */
  String contextCluster() {
    return contextCluster;
  }

  List<ObjectNode> all(String kind) {
    return byKind.getOrDefault(kind, List.of());
  }

  /** Returns the first object of a kind with the name in any namespace, or a missing node. */
  JsonNode named(String kind, String name) {
    return byName.getOrDefault(kind + "/" + name, MissingNode.getInstance());
  }

  /** Returns the Nodes on which Selvedge can run, which are the Linux Nodes. */
  List<ObjectNode> nodes() {
    return all("Node").stream()
        .filter(node ->
            KubeObjects.labels(node).path("kubernetes.io/os").asText("linux").equals("linux"))
        .toList();
  }

  /** Returns the cluster's Fabric, or a missing node. */
  JsonNode fabric() {
    var fabrics = all("Fabric");
    return fabrics.isEmpty() ? MissingNode.getInstance() : fabrics.getFirst();
  }

  /** Returns whether an authority has run with the cluster's present Fabric. */
  boolean hasFabricRun() {
    return fabric().path("status").has("conditions");
  }

  /**
   * Returns the data of the {@linkplain FabricKeyDirectory#RECORD record} of the authority's keys.
   */
  JsonNode keyRecord() {
    return named("ConfigMap", FabricKeyDirectory.RECORD).path("data");
  }

  /** Returns the DaemonSets of a CNI plugin, which is {@code flannel} or {@code calico}. */
  List<ObjectNode> cniDaemonSets(String cni) {
    var pattern = cni.equals("calico") ? "calico-node" : "(kube-)?flannel.*|(rke2-)?canal";
    return daemonSets(pattern);
  }

  List<ObjectNode> daemonSets(String namePattern) {
    return all("DaemonSet").stream()
        .filter(each -> KubeObjects.name(each).matches(namePattern))
        .toList();
  }

  /**
   * Returns the last value of a command-line flag of a control plane pod, or an empty string. A pod
   * on another node is ignored, because any kubelet can create a pod with these labels.
   */
  String controlPlaneFlag(String component, String flag) {
    var words = new ArrayList<String>();
    for (var pod : all("Pod")) {
      if (KubeObjects.label(pod, "component").equals(component)
          && KubeObjects.namespace(pod).equals("kube-system")
          && KubeObjects.isControlPlane(named("Node", pod.at("/spec/nodeName").asText()))) {
        words.addAll(KubeObjects.texts(pod.at("/spec/containers/0/command")));
        words.addAll(KubeObjects.texts(pod.at("/spec/containers/0/args")));
      }
    }
    return last(flagValues(words, flag));
  }

  /** Returns the last value of a flag of the k3s servers, or an empty string. */
  String k3sFlag(String flag) {
    return last(k3sFlagValues(flag));
  }

  /**
   * Returns all values of a flag of the k3s servers. A list in the configuration file becomes a
   * repeated flag. Only control plane nodes count, because a kubelet can annotate its own Node.
   */
  List<String> k3sFlagValues(String flag) {
    return nodes().stream()
        .filter(KubeObjects::isControlPlane)
        .map(node -> ChartValues.parseLeniently(KubeObjects.annotation(node, "k3s.io/node-args")))
        .map(words -> flagValues(KubeObjects.texts(words), flag))
        .filter(values -> !values.isEmpty())
        .findFirst()
        .orElse(List.of());
  }

  /** Parses one YAML or JSON entry of a ConfigMap. Returns a missing node if that fails. */
  JsonNode document(String configMap, String key) {
    return ChartValues.parseLeniently(
        named("ConfigMap", configMap).path("data").path(key).asText());
  }

  private static List<String> flagValues(List<String> words, String name) {
    var values = new ArrayList<String>();
    for (int at = 0; at < words.size(); at++) {
      var word = words.get(at);
      if (word.startsWith("--" + name + "=")) {
        values.add(word.substring(word.indexOf('=') + 1));
      } else if (word.equals("--" + name)) {
        boolean hasValue = at + 1 < words.size() && !words.get(at + 1).startsWith("-");
        values.add(hasValue ? words.get(at + 1) : "true");
      }
    }
    return values;
  }

  private static String last(List<String> values) {
    return values.isEmpty() ? "" : values.getLast();
  }

  /** Returns a Node's addresses of a type, such as {@code InternalIP}. */
  static List<String> addresses(JsonNode node, String type) {
    return node.at("/status/addresses")
        .valueStream()
        .filter(each -> each.path("type").asText().equals(type))
        .map(each -> each.path("address").asText())
        .toList();
  }

  /** Returns the host ports of a pod spec, in the form {@code UDP 4500}. */
  static List<String> hostPorts(JsonNode podSpec) {
    return podSpec
        .path("containers")
        .valueStream()
        .flatMap(container -> container.path("ports").valueStream())
        .filter(port -> port.path("hostPort").asInt() > 0)
        .map(port -> port.path("protocol").asText("TCP") + " " + port.path("hostPort"))
        .toList();
  }

  /** Splits a comma-separated list, and omits empty entries. */
  static List<String> split(String list) {
    return Stream.of(list.split(",", -1))
        .map(String::strip)
        .filter(each -> !each.isEmpty())
        .toList();
  }

  /** Returns the InternalIPs of a Node as single-address CIDRs, unless they are its gateways. */
  static List<Cidr> hostCidrs(JsonNode node) {
    var kubelet = KubeletAddress.of(node);
    return kubelet.isTunneled()
        ? List.of()
        : kubelet.internal().stream().map(each -> new Cidr(each, each.bits())).toList();
  }

  /** Joins names for a message, and abbreviates a long list. */
  static String summarize(Collection<String> names) {
    return TextFormatting.abbreviate(names, 5);
  }
}
