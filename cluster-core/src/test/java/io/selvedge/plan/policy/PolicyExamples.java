// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.policy;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.LabelSelector;
import io.selvedge.model.NetworkPolicy;
import io.selvedge.model.NetworkPolicy.Action;
import io.selvedge.model.NetworkPolicy.Direction;
import io.selvedge.model.NetworkPolicy.Peer;
import io.selvedge.model.NetworkPolicy.Port;
import io.selvedge.model.NetworkPolicy.Rule;
import io.selvedge.model.NetworkPolicy.Tier;
import io.selvedge.model.PodIdentity;
import io.selvedge.model.PodSelector;
import io.selvedge.model.TransportProtocol;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Builds the pods and policies of the example tests. Each pod has at most the label "app". */
final class PolicyExamples {
  static final PodSelector ALL_PODS = new PodSelector(LabelSelector.ALL, LabelSelector.ALL);

  private PolicyExamples() {}

  static PodIdentity pod(String namespace, String app, String address, int httpPort) {
    return new PodIdentity(
        namespace,
        app,
        "uid-1",
        new TreeMap<>(Map.of("app", app)),
        List.of(new PodIdentity.NamedPort("http", TransportProtocol.TCP, httpPort)),
        List.of(IpAddress.parse(address)));
  }

  static SortedMap<String, PodIdentity> byId(PodIdentity... pods) {
    var byId = new TreeMap<String, PodIdentity>();
    Stream.of(pods).forEach(pod -> byId.put(pod.id(), pod));
    return byId;
  }

  static Peer app(String namespace, String app) {
    return new Peer.PodSelectorPeer(
        PodSelector.inNamespace(namespace, LabelSelector.of(Map.of("app", app))));
  }

  static Peer network(String cidr, String... except) {
    return new Peer.CidrPeer(
        Cidr.parse(cidr), new TreeSet<>(Stream.of(except).map(Cidr::parse).toList()));
  }

  static Rule rule(Action action, Peer... peers) {
    return new Rule("", action, List.of(peers), List.of());
  }

  static Rule allowPort(Port port) {
    return new Rule("", Action.ACCEPT, List.of(), List.of(port));
  }

  /** Returns a NetworkPolicy for all pods of a namespace. */
  static NetworkPolicy policy(String namespace, String name, Direction direction, Rule... rules) {
    return new NetworkPolicy(
        Tier.NAMESPACE,
        namespace,
        name,
        0,
        PodSelector.inNamespace(namespace, LabelSelector.ALL),
        new TreeMap<>(Map.of(direction, List.of(rules))));
  }

  /** Returns a ClusterNetworkPolicy for all pods. */
  static NetworkPolicy clusterPolicy(Tier tier, int priority, Direction direction, Rule... rules) {
    return new NetworkPolicy(
        tier,
        "",
        tier + "-" + (1000 - priority),
        priority,
        ALL_PODS,
        new TreeMap<>(Map.of(direction, List.of(rules))));
  }
}
