// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab.demo;

import io.selvedge.lab.LabFabricDescription;
import io.selvedge.lab.LabTopology;
import io.selvedge.lab.NetworkPartition;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Selects the pairs of nodes between which the demo tests connectivity, based on the nodes'
 * Communities and sites.
 */
record DemoNodePairs(LabTopology topology, LabFabricDescription fabric) {

  /** Two nodes, in the order in which the Lab document lists them. */
  record Pair(String a, String b) {
    NetworkPartition cut() {
      return NetworkPartition.of(a, b);
    }

    @Override
    public String toString() {
      return a + "-" + b;
    }
  }

  /** Returns all node pairs whose pods are allowed to communicate. */
  List<Pair> allowed() {
    var pairs = new ArrayList<Pair>();
    var names = topology.nodeNames();
    for (int i = 0; i < names.size(); i++) {
      for (int j = i + 1; j < names.size(); j++) {
        if (fabric.allows(names.get(i), names.get(j))) {
          pairs.add(new Pair(names.get(i), names.get(j)));
        }
      }
    }
    return pairs;
  }

  /**
   * Returns the allowed pairs of edge nodes that can connect without the cloud, because they share
   * a LAN or at least one of them is not behind NAT.
   */
  List<Pair> direct() {
    return allowed().stream()
        .filter(this::isBetweenEdges)
        .filter(this::canConnectDirectly)
        .toList();
  }

  /** Returns a pair of edge nodes whose pods are not allowed to communicate, if there is one. */
  Optional<Pair> isolatedPair() {
    return edges().stream()
        .flatMap(a -> edges().stream().map(b -> new Pair(a, b)))
        .filter(pair -> !pair.a().equals(pair.b()) && !fabric.allows(pair.a(), pair.b()))
        .findFirst();
  }

  /**
   * Returns the path that a directly connected pair is expected to use: {@code lan} within a site,
   * otherwise {@code direct}.
   */
  String expectedPath(Pair pair) {
    return sameSite(pair) ? "lan" : "direct";
  }

  List<String> edges() {
    return topology.nodeNames().stream().filter(name -> fabric.member(name).isEdge()).toList();
  }

  List<String> cloudNodes() {
    return topology.nodeNames().stream().filter(name -> !fabric.member(name).isEdge()).toList();
  }

  /** Returns the names of the sites that contain cloud nodes. */
  List<String> cloudSites() {
    return cloudNodes().stream().map(name -> topology.node(name).site()).distinct().toList();
  }

  private boolean isBetweenEdges(Pair pair) {
    return fabric.member(pair.a()).isEdge() && fabric.member(pair.b()).isEdge();
  }

  private boolean canConnectDirectly(Pair pair) {
    return sameSite(pair) || !nat(pair.a()) || !nat(pair.b());
  }

  private boolean sameSite(Pair pair) {
    return topology.node(pair.a()).site().equals(topology.node(pair.b()).site());
  }

  private boolean nat(String node) {
    return topology.site(topology.node(node).site()).nat();
  }
}
