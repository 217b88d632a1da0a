// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.install;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.selvedge.intent.KubeObjects;
import java.util.ArrayList;
import java.util.List;

/** Builds the facts of a cluster from short YAML descriptions. */
final class InstallFixture {
  private final List<ObjectNode> objects = new ArrayList<>();
  private String version = "v1.34.3";

  /** Returns a kubeadm cluster with Flannel, kube-proxy, two cloud nodes and one edge. */
  static InstallFixture typical() {
    return withoutCni().daemonSet("kube-flannel-ds", "{ tolerations: [{ operator: Exists }] }");
  }

  static InstallFixture withoutCni() {
    return new InstallFixture()
        .node(
            "cloud1",
            "{ node-role.kubernetes.io/control-plane: '' }",
            "status: { addresses: [{ type: ExternalIP, address: 203.0.113.9 }] }")
        .node("cloud2", "{}", "status: { addresses: [{ type: InternalIP, address: 10.245.0.2 }] }")
        .node(
            "edge1", "{ node-role.kubernetes.io/edge: '' }", "spec: { podCIDRs: [10.244.1.0/24] }")
        .daemonSet("kube-proxy", "{}")
        .add(
            "ConfigMap",
            "kubeadm-config",
            "data: { ClusterConfiguration: '{ clusterName: beijing, networking: { podSubnet:"
                + " 10.244.0.0/16, serviceSubnet: 10.96.0.0/12 } }' }");
  }

  InstallFixture version(String text) {
    version = text;
    return this;
  }

  /** Adds an object, and replaces any object of the same kind and name. */
  InstallFixture add(String kind, String name, String fields) {
    var object = ((ObjectNode) ChartValues.parse("{ " + fields + " }")).put("kind", kind);
    object
        .withObject("/metadata")
        .put("name", name)
        .putIfAbsent("namespace", object.textNode("kube-system"));
    objects.removeIf(
        each -> each.path("kind").asText().equals(kind) && KubeObjects.name(each).equals(name));
    objects.add(object);
    return this;
  }

  InstallFixture node(String name, String labels, String fields) {
    return add("Node", name, "metadata: { labels: %s }, %s".formatted(labels, fields));
  }

  InstallFixture daemonSet(String name, String podSpec) {
    return add("DaemonSet", name, "spec: { template: { spec: %s } }".formatted(podSpec));
  }

  KubernetesClusterFacts facts() {
    return new KubernetesClusterFacts(
        version, "https://10.0.0.1:6443", "arn:aws:eks:cluster/Shop_1", objects);
  }

  /** Plans an installation with values that the user has set, given as YAML. */
  InstallPlan plan(String given) {
    return plan(given, new HelmValueDetector.InstallOptions(null, null, false, false));
  }

  InstallPlan plan(String given, HelmValueDetector.InstallOptions choices) {
    var values = new ChartValues();
    values.set("image.registry", "registry.example", "--registry");
    values.override(ChartValues.parse(given), "--values");
    return new HelmValueDetector(facts(), values, choices)
        .plan(each -> PackagedChart.document("frameworks/" + each + ".yaml"));
  }

  /** Returns a k3s server with its default settings and a private address. */
  static InstallFixture singleNodeK3s() {
    return new InstallFixture()
        .version("v1.33.1+k3s1")
        .node(
            "till",
            "{ node-role.kubernetes.io/control-plane: 'true' }",
            """
            spec: { podCIDRs: [10.42.0.0/24] },
            status: { addresses: [{ type: InternalIP, address: 192.168.1.20 }] }\
            """);
  }
}
