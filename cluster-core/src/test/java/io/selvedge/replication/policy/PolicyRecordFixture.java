// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.policy;

import io.selvedge.model.Cidr;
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
import io.selvedge.model.PolicyIntent;
import io.selvedge.model.TransportProtocol;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/** Builds policies, pods and intents for tests of the policy records. */
public final class PolicyRecordFixture {
  private PolicyRecordFixture() {}

  /** Returns a policy that accepts ingress from the pods with a value of the label "app". */
  public static NetworkPolicy allowing(String name, String app) {
    var peer =
        new Peer.PodSelectorPeer(PodSelector.inNamespace("shop", LabelSelector.of(labels(app))));
    return policy(name, Direction.INGRESS, List.of(peer), List.of());
  }

  public static NetworkPolicy policy(
      String name, Direction direction, List<Peer> peers, List<Port> ports) {
    return new NetworkPolicy(
        Tier.NAMESPACE,
        "shop",
        name,
        0,
        PodSelector.inNamespace("shop", LabelSelector.ALL),
        new TreeMap<>(Map.of(direction, List.of(new Rule("", Action.ACCEPT, peers, ports)))));
  }

  public static PodIdentity pod(int number, String app) {
    return new PodIdentity(
        "shop",
        "deployment-5d8f7c9b6d-" + number,
        "%036d".formatted(number),
        labels(app),
        List.of(new PodIdentity.NamedPort("port-" + app, TransportProtocol.TCP, 80)),
        List.of(
            Cidr.parse("10.244.0.0/16").address(number + 2),
            Cidr.parse("fd00::/64").address(number + 2)));
  }

  public static SortedMap<String, PodIdentity> byId(Collection<PodIdentity> pods) {
    var byId = new TreeMap<String, PodIdentity>();
    pods.forEach(pod -> byId.put(pod.id(), pod));
    return byId;
  }

  /** Returns an intent whose pods are on the node "cloud". */
  public static PolicyIntent intent(
      Collection<NetworkPolicy> policies, Collection<PodIdentity> pods) {
    var byId = new TreeMap<String, NetworkPolicy>();
    policies.forEach(policy -> byId.put(policy.id(), policy));
    return new PolicyIntent(
        true, false, byId, new TreeMap<>(), new TreeMap<>(Map.of("cloud", byId(pods))), false);
  }

  private static SortedMap<String, String> labels(String app) {
    return new TreeMap<>(Map.of("app", app));
  }
}
