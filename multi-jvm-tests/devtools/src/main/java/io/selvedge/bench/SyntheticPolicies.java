// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.model.IpAddress;
import io.selvedge.model.LabelSelector;
import io.selvedge.model.NetworkPolicy;
import io.selvedge.model.NetworkPolicy.Direction;
import io.selvedge.model.NetworkPolicy.Peer;
import io.selvedge.model.NetworkPolicy.Port;
import io.selvedge.model.NetworkPolicy.Rule;
import io.selvedge.model.PodIdentity;
import io.selvedge.model.PodSelector;
import io.selvedge.model.PolicyIntent;
import io.selvedge.model.TransportProtocol;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Generates the policies and pods of the policy benchmark. The policies select the pods of the
 * measured edge, and every cloud pod is a peer in some policy, so the edge needs all of them.
 *
 * <p>The first local pods have roles: a client, a server, and four pods that restart. Two of those
 * may send to the server's restricted port, the third is denied by the server's ingress policy, and
 * the fourth by its own egress policy. Not thread-safe.
 */
final class SyntheticPolicies {
  static final String EDGE = "edge1";
  static final String PEER_EDGE = "edge3";
  static final String PEER = "peer";

  /** The node of the cloud pods, which exists only in the generated intent. */
  static final String CLOUD_NODE = "far";

  static final int CLIENT = 0;
  static final int SERVER = 1;
  static final int FIRST_RESTARTING_POD = 2;
  static final int DENIED_BY_INGRESS = 4;
  static final int DENIED_BY_EGRESS = 5;
  static final int FIRST_IDLE_POD = 6;

  /** The UDP port of the server that only some pods may use. */
  static final int RESTRICTED_PORT = 9000;

  /** The UDP and TCP port of the server that all pods may use. */
  static final int OPEN_PORT = 9001;

  private static final int NAMESPACES = 20;
  private static final Map.Entry<String, String> TEMPLATE_LABEL =
      Map.entry("pod-template-hash", "7d9c5b6f48");
  private static final int FIRST_MARKER_PORT = 10_000;

  private final SortedMap<String, NetworkPolicy> policies = new TreeMap<>();
  private final SortedMap<String, SortedMap<String, String>> namespaces = new TreeMap<>();
  private final SortedMap<String, PodIdentity> localPods = new TreeMap<>();
  private final SortedMap<String, PodIdentity> cloudPods = new TreeMap<>();
  private final int cloudPodCount;
  private final int groups;
  private int markerPort;
  private int podChanges;

  /** A kind of change. Every change requires one nftables transaction on the edge. */
  enum Change {
    POLICY_EDIT("policyEdit", "edited policy"),
    POLICY_ADD_OR_DELETE("policyAddOrDelete", "added or deleted policy"),
    CLOUD_POD_ADDRESS("podAddress", "new address of a cloud pod"),
    LOCAL_POD_LABEL("podLabel", "changed label of a local pod");

    final String key;
    final String label;

    Change(String key, String label) {
      this.key = key;
      this.label = label;
    }
  }

  /**
   * Generates the given numbers of policies and pods.
   *
   * @param previousMarkerPort the {@link #markerPort} of the state that this state replaces, or 0
   */
  SyntheticPolicies(int policyCount, int podCount, int localPodCount, int previousMarkerPort) {
    markerPort = Math.max(FIRST_MARKER_PORT, previousMarkerPort);
    for (int i = 0; i < NAMESPACES; i++) {
      namespaces.put(
          namespace(i), new TreeMap<>(Map.of(PodSelector.NAMESPACE_NAME_LABEL, namespace(i))));
    }
    for (int i = 0; i < localPodCount; i++) {
      var role = i == DENIED_BY_INGRESS || i >= FIRST_IDLE_POD ? "other" : "allowed";
      var pod = pod(i, name(EDGE, i), Map.of("app", "a" + i, "role", role), List.of());
      localPods.put(pod.id(), pod);
    }
    addRolePolicies();
    groups = policyCount - policies.size();
    for (int i = 0; i < groups; i++) {
      var direction = i / localPodCount % 2 == 0 ? Direction.INGRESS : Direction.EGRESS;
      var port = port(TransportProtocol.TCP, 1_000 + i % 5_000);
      add("p" + i, i % localPodCount, direction, rule(labeled("group", "g" + i), port));
    }
    cloudPodCount = podCount - localPodCount - 1;
    for (int i = 0; i < cloudPodCount; i++) {
      putCloudPod(i, address(64, i));
    }
  }

  private void addRolePolicies() {
    var openUdp = port(TransportProtocol.UDP, OPEN_PORT);
    add(
        "server",
        SERVER,
        Direction.INGRESS,
        rule(labeled("role", "allowed"), port(TransportProtocol.UDP, RESTRICTED_PORT)),
        rule(labeled("role", "allowed"), port(TransportProtocol.TCP, OPEN_PORT)),
        rule(List.of(), openUdp));
    editPolicy();
    add(
        "canary",
        namespace(FIRST_IDLE_POD),
        Map.of("track", "canary"),
        Direction.INGRESS,
        rule(labeled("app", "a" + SERVER)));
    for (int pod = FIRST_RESTARTING_POD; pod < FIRST_IDLE_POD; pod++) {
      add("deny-all", pod, Direction.INGRESS);
    }
    for (int pod = 0; pod < FIRST_IDLE_POD; pod++) {
      if (pod == DENIED_BY_EGRESS) {
        add("to-server", pod, Direction.EGRESS, rule(List.of(), openUdp));
      } else if (pod != SERVER) {
        // The client may send to every pod, so that only their ingress policies stop it.
        var peers = pod == CLIENT ? List.<Peer>of() : labeled("app", "a" + SERVER);
        add("to-server", pod, Direction.EGRESS, rule(peers));
      }
    }
  }

  static String namespace(int pod) {
    return "team" + pod % NAMESPACES;
  }

  static String name(String edge, int pod) {
    return edge + "-p" + pod;
  }

  /** Returns the one TCP port above 10,000 on which the server accepts the client. */
  int markerPort() {
    return markerPort;
  }

  /** Returns the address that the latest {@link Change#CLOUD_POD_ADDRESS} assigned. */
  IpAddress latestAddress() {
    return address(128, podChanges);
  }

  void apply(Change change) {
    switch (change) {
      case POLICY_EDIT -> editPolicy();
      case POLICY_ADD_OR_DELETE -> addOrDeletePolicy();
      case CLOUD_POD_ADDRESS -> putCloudPod(++podChanges * 7_919 % cloudPodCount, latestAddress());
      case LOCAL_POD_LABEL -> toggleLabel();
    }
  }

  /** Changes a policy of the server, so that it allows the next {@link #markerPort}. */
  private void editPolicy() {
    var port = port(TransportProtocol.TCP, ++markerPort);
    add("marker", SERVER, Direction.INGRESS, rule(labeled("app", "a" + CLIENT), port));
  }

  /** Adds or deletes a policy with its own selector, which the edge must match with all pods. */
  private void addOrDeletePolicy() {
    if (!policies.values().removeIf(policy -> policy.name().equals("extra"))) {
      var peers = labeled(Map.ofEntries(Map.entry("group", "g0"), TEMPLATE_LABEL));
      add("extra", FIRST_IDLE_POD, Direction.INGRESS, rule(peers));
    }
  }

  /** Adds or removes the label by which a further policy selects a local pod. */
  private void toggleLabel() {
    var name = name(EDGE, FIRST_IDLE_POD);
    var before = Objects.requireNonNull(localPods.get(namespace(FIRST_IDLE_POD) + "/" + name));
    var labels = new TreeMap<>(before.labels());
    if (labels.remove("track") == null) {
      labels.put("track", "canary");
    }
    localPods.put(before.id(), pod(FIRST_IDLE_POD, name, labels, List.of()));
  }

  PolicyIntent intent() {
    var peer = pod(0, PEER, Map.of("role", "allowed"), List.of());
    var pods = new TreeMap<String, SortedMap<String, PodIdentity>>();
    pods.put(EDGE, new TreeMap<>(localPods));
    pods.put(PEER_EDGE, new TreeMap<>(Map.of(peer.id(), peer)));
    pods.put(CLOUD_NODE, new TreeMap<>(cloudPods));
    return new PolicyIntent(true, true, policies, namespaces, pods, false);
  }

  private void putCloudPod(int number, IpAddress address) {
    var pod =
        pod(
            number,
            "till%d-7d9c5b6f48-x2k4p".formatted(number),
            Map.ofEntries(Map.entry("group", "g" + number % groups), TEMPLATE_LABEL),
            List.of(address));
    cloudPods.put(pod.id(), pod);
  }

  private static PodIdentity pod(
      int number, String name, Map<String, String> labels, List<IpAddress> addresses) {
    return new PodIdentity(
        namespace(number), name, "", new TreeMap<>(labels), List.of(), addresses);
  }

  private static IpAddress address(int firstBlock, int index) {
    return IpAddress.parse("10.244.%d.%d".formatted(firstBlock + index / 250, 2 + index % 250));
  }

  private void add(String name, int pod, Direction direction, Rule... rules) {
    add(name, namespace(pod), Map.of("app", "a" + pod), direction, rules);
  }

  private void add(
      String name,
      String namespace,
      Map<String, String> labels,
      Direction direction,
      Rule... rules) {
    var policy =
        new NetworkPolicy(
            NetworkPolicy.Tier.NAMESPACE,
            namespace,
            name,
            0,
            PodSelector.inNamespace(namespace, LabelSelector.of(labels)),
            new TreeMap<>(Map.of(direction, List.of(rules))));
    policies.put(policy.id(), policy);
  }

  private static Rule rule(List<Peer> peers, Port... ports) {
    return new Rule("", NetworkPolicy.Action.ACCEPT, peers, List.of(ports));
  }

  private static List<Peer> labeled(String key, String value) {
    return labeled(Map.of(key, value));
  }

  private static List<Peer> labeled(Map<String, String> labels) {
    var pods = LabelSelector.of(labels);
    return List.of(new Peer.PodSelectorPeer(new PodSelector(LabelSelector.ALL, pods)));
  }

  private static Port port(TransportProtocol protocol, int number) {
    return new Port.NumericPortRange(protocol, number, number);
  }
}
