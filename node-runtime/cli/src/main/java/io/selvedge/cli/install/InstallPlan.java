// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.install;

import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;

/**
 * The values and Node labels of an installation.
 *
 * @param framework the edge framework, or {@code none}
 * @param edges the names of the edge nodes
 * @param labels the label to add to each Node that lacks its role, as {@code KEY=VALUE}
 * @param notes the decisions that the user should review
 * @param problems the values that could not be determined, each with the option that provides it
 */
record InstallPlan(
    ChartValues values,
    String framework,
    SortedSet<String> edges,
    SortedMap<String, String> labels,
    List<String> notes,
    List<String> problems) {
  String name() {
    return values.text("cluster.name");
  }

  String connector() {
    return values.text("cluster.connectorNode");
  }

  /** Returns the names of the Nodes that store the authority's keys. */
  List<String> authorityNodes() {
    return HelmValueDetector.authorityNodes(values);
  }

  /** Describes what starts on an edge that boots without a connection to the API server. */
  String offlineReboot(KubernetesClusterFacts facts) {
    if (framework.equals("none") || framework.equals("k3s")) {
      return "an edge that reboots offline starts no pods, including Selvedge's, until it reaches"
          + " the API server; to change that, run KubeEdge, OpenYurt or SuperEdge";
    }
    if (!values.text("agent.placement").equals("Pods")) {
      return "Selvedge may not start on an edge that reboots offline: pass --set"
          + " agent.placement=Pods";
    }
    return facts.daemonSets(".*multus.*").isEmpty()
        ? "an edge with %s starts Selvedge and the prepared workloads after an offline reboot; an edge with a plain kubelet starts no pods"
            .formatted(framework)
        : "an edge that reboots offline starts only host-network pods, because Multus needs the API"
            + " server";
  }

  /** Returns one {@code kubectl label} command for each label to add. */
  List<String> labelCommands() {
    var nodes = new TreeMap<String, List<String>>();
    labels.forEach((node, label) -> nodes.computeIfAbsent(label, _ -> new ArrayList<>()).add(node));
    return nodes.entrySet().stream()
        .map(each ->
            "kubectl label --overwrite node %s %s"
                .formatted(String.join(" ", each.getValue()), each.getKey()))
        .toList();
  }
}
