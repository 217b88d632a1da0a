// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.policy;

import io.selvedge.model.Bytes;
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
import io.selvedge.model.NodePods;
import io.selvedge.model.PodAddresses;
import io.selvedge.model.PodIdentity;
import io.selvedge.model.PodSelector;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.TransportProtocol;
import io.selvedge.plan.service.RunningPod;
import io.selvedge.replication.policy.TrustedPolicies;
import io.selvedge.replication.policy.TrustedPolicies.Snapshot;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * A small random cluster with network policies, as one edge knows it, for property tests. It has
 * both address families, unknown pods and namespaces, and addresses that several pods claim.
 */
public final class RandomPolicyWorld {
  /** The node that compiles the policies. Its pod CIDRs are 10.244.1.0/24 and fd00:1::/64. */
  public static final RecordSubjectId SELF = node(1);

  /** The ports at which verdicts can differ. */
  public static final List<Integer> PORTS = List.of(79, 80, 81, 82, 83);

  private static final int CLOUD = 9;
  private static final int HOSTS = 4;
  private static final List<String> NAMESPACES = List.of("x", "y", "z");
  private static final List<String> PORT_NAMES = List.of("http", "dns");
  private static final List<Cidr> CIDRS =
      Stream.of(
              "0.0.0.0/0",
              "10.244.0.0/16",
              "10.244.1.0/24",
              "10.244.1.2/31",
              "10.244.2.0/30",
              "10.244.9.3/32",
              "::/0",
              "fd00::/16",
              "fd00:1::/64",
              "fd00:2::2/127",
              "fd00:9::3/128")
          .map(Cidr::parse)
          .toList();

  private final SplittableRandom random;
  private final Map<String, NetworkPolicy> policies = new TreeMap<>();
  private final Map<String, SortedMap<String, String>> namespaces = new TreeMap<>();
  private final Map<String, PodIdentity> cloudPods = new TreeMap<>();
  private final Map<RecordSubjectId, NodePods> nodePods = new TreeMap<>();
  private final Map<RecordSubjectId, PodAddresses> podAddresses = new TreeMap<>();
  private final Map<RecordSubjectId, PolicyCompilerInputs.NodeCidrs> nodes = new TreeMap<>();
  private final Map<Integer, PodBridgeAttachment> attachments = new TreeMap<>();
  private final Map<Integer, RunningPod> running = new TreeMap<>();
  private boolean listsAllPods;

  public RandomPolicyWorld(long seed) {
    random = new SplittableRandom(seed);
    listsAllPods = random.nextBoolean();
    for (int node = 1; node <= 3; node++) {
      nodes.put(node(node), cidrs(node));
    }
    for (int i = 10 + random.nextInt(50); i > 0; i--) {
      mutate();
    }
  }

  public static RecordSubjectId node(int number) {
    return new RecordSubjectId("test", "node-" + number);
  }

  public static PolicyCompilerInputs.NodeCidrs cidrs(int node) {
    var both = Set.of(Cidr.of(address(node, 0, false), 24), Cidr.of(address(node, 0, true), 64));
    return new PolicyCompilerInputs.NodeCidrs(true, new TreeSet<>(both));
  }

  public static IpAddress address(int node, int host, boolean v6) {
    return IpAddress.parse(v6 ? "fd00:" + node + "::" + host : "10.244." + node + "." + host);
  }

  /** Returns every address of a family that a pod can have, and some that are not pods. */
  public static List<IpAddress> addresses(boolean v6) {
    var addresses = new ArrayList<IpAddress>();
    for (int node : List.of(1, 2, 3, CLOUD)) {
      for (int host = node == 1 ? 2 : 1; host < 2 + HOSTS; host++) {
        addresses.add(address(node, host, v6));
      }
    }
    addresses.add(IpAddress.parse(v6 ? "2001:db8::1" : "192.0.2.1"));
    return addresses;
  }

  public Snapshot snapshot() {
    return new Snapshot(
        true,
        listsAllPods,
        0,
        new TreeMap<>(policies),
        new TreeMap<>(namespaces),
        new TreeMap<>(cloudPods),
        Set.of());
  }

  public PolicyCompilerInputs inputs() {
    return new PolicyCompilerInputs(
        SELF,
        new TreeMap<>(nodes),
        new TrustedPolicies(
            snapshot(), false, new TreeMap<>(nodePods), new TreeMap<>(podAddresses)),
        List.copyOf(attachments.values()),
        List.copyOf(running.values()),
        PolicyNatAddressMap.NONE);
  }

  /** Returns the inputs of a node that reaches some servers at gateway addresses. */
  public PolicyCompilerInputs inputs(PolicyNatAddressMap substitutions) {
    var plain = inputs();
    return new PolicyCompilerInputs(
        SELF,
        plain.nodes(),
        plain.policies(),
        plain.attachments(),
        plain.runningPods(),
        substitutions);
  }

  /** Changes one policy, pod, namespace or node at random. */
  public void mutate() {
    int remote = 2 + random.nextInt(2);
    switch (random.nextInt(16)) {
      case 0, 1, 2 -> {
        var policy = policy();
        set(policies, policy.id(), policy);
      }
      case 3 -> changeRules();
      case 4, 5 -> set(namespaces, pick(NAMESPACES), labels());
      case 6, 7 -> {
        var pod = pod(random.nextInt(6) == 0 ? remote : CLOUD);
        set(cloudPods, pod.id(), pod);
      }
      case 8, 9 -> list(remote, pod(remote));
      case 10 -> set(podAddresses, node(remote), reportedAddresses(remote));
      case 11, 12, 13 -> changeLocalPod();
      case 14 -> {
        int node = 1 + random.nextInt(3);
        set(nodes, node(node), cidrs(node));
      }
      default -> listsAllPods = random.nextBoolean();
    }
  }

  /** Returns a pod that has the known attributes of the given pod, and random other attributes. */
  PolicyPodAttributes complete(PolicyPodAttributes pod) {
    return new PolicyPodAttributes(
        pod.namespace().isEmpty() ? pick(NAMESPACES) : pod.namespace(),
        pod.name(),
        pod.labels() == null ? labels() : pod.labels(),
        pod.ports() == null ? namedPorts() : pod.ports());
  }

  /** Returns the snapshot with random labels for the namespaces whose labels are unknown. */
  Snapshot completeSnapshot() {
    var all = new TreeMap<>(namespaces);
    if (listsAllPods) {
      NAMESPACES.forEach(name -> all.putIfAbsent(name, labels()));
    }
    return new Snapshot(true, listsAllPods, 0, policies, all, cloudPods, Set.of());
  }

  private void changeRules() {
    if (!policies.isEmpty()) {
      var old = pick(List.copyOf(policies.values()));
      var rules = new TreeMap<>(old.rules());
      rules.replaceAll((_, _) -> some(3, () -> rule(old.tier())));
      policies.put(
          old.id(),
          new NetworkPolicy(
              old.tier(), old.namespace(), old.name(), old.priority(), old.subject(), rules));
    }
  }

  private void changeLocalPod() {
    int host = 2 + random.nextInt(HOSTS);
    var pod = pod(1);
    var addresses = List.of(address(1, host, false), address(1, host, true));
    boolean anonymous = random.nextInt(8) == 0;
    set(
        attachments,
        host,
        new PodBridgeAttachment(
            "veth" + host + "x" + random.nextInt(3),
            anonymous ? "" : pod.namespace(),
            anonymous ? "" : pod.name(),
            pod.uid(),
            addresses,
            Bytes.EMPTY));
    if (random.nextInt(4) > 0) {
      list(1, pod);
    }
    set(
        running,
        host,
        new RunningPod(
            pod.namespace(), pod.name(), addresses, labels(), RunningPod.Readiness.UNKNOWN));
  }

  private void list(int node, PodIdentity pod) {
    var before = nodePods.get(node(node));
    var pods = new TreeMap<>(before == null ? Map.<String, PodIdentity>of() : before.pods());
    set(pods, pod.id(), pod);
    nodePods.put(node(node), new NodePods(pods));
  }

  private PodAddresses reportedAddresses(int node) {
    var listed = nodePods.get(node(node));
    var pods = new ArrayList<>(some(2, () -> pod(node)));
    if (listed != null) {
      pods.addAll(listed.pods().values());
    }
    return new PodAddresses(
        pods.stream()
            .map(pod ->
                new PodAddresses.Entry(
                    pod.id(), pod.uid(), pod(random.nextInt(6) == 0 ? CLOUD : node).addresses()))
            .toList());
  }

  private PodIdentity pod(int node) {
    int host = (node == 1 ? 2 : 1) + random.nextInt(HOSTS);
    return new PodIdentity(
        pick(NAMESPACES),
        "pod-" + node + "-" + random.nextInt(2),
        pick(List.of("", "a", "a", "b")),
        labels(),
        namedPorts(),
        List.of(address(node, host, false), address(node, host, true)));
  }

  private List<PodIdentity.NamedPort> namedPorts() {
    return some(3, () -> new PodIdentity.NamedPort(pick(PORT_NAMES), protocol(), port()));
  }

  private NetworkPolicy policy() {
    var tier = pick(List.of(Tier.values()));
    var namespace = tier == Tier.NAMESPACE ? pick(NAMESPACES) : "";
    var rules = new TreeMap<Direction, List<Rule>>();
    for (var direction : Direction.values()) {
      set(rules, direction, some(3, () -> rule(tier)));
    }
    return new NetworkPolicy(
        tier,
        namespace,
        "policy-" + random.nextInt(4),
        tier == Tier.NAMESPACE ? 0 : random.nextInt(2),
        tier == Tier.NAMESPACE ? PodSelector.inNamespace(namespace, selector()) : podSelector(),
        rules);
  }

  private Rule rule(Tier tier) {
    return new Rule(
        "",
        tier == Tier.NAMESPACE ? Action.ACCEPT : pick(List.of(Action.values())),
        some(4, this::peer),
        some(4, this::rulePort));
  }

  private Peer peer() {
    int kind = random.nextInt(60);
    if (kind == 0) {
      return new Peer.UnsupportedPeer("domainNames");
    }
    if (kind < 40) {
      return new Peer.PodSelectorPeer(podSelector());
    }
    var cidr = pick(CIDRS);
    var inside = CIDRS.stream().filter(cidr::contains).toList();
    return new Peer.CidrPeer(cidr, new TreeSet<>(some(2, () -> pick(inside))));
  }

  private Port rulePort() {
    int first = port();
    return random.nextInt(3) > 0
        ? new Port.NumericPortRange(protocol(), first, first + random.nextInt(2))
        : new Port.NamedContainerPort(random.nextBoolean() ? null : protocol(), pick(PORT_NAMES));
  }

  private PodSelector podSelector() {
    return random.nextInt(3) == 0
        ? PodSelector.inNamespace(pick(NAMESPACES), selector())
        : new PodSelector(selector(), selector());
  }

  private LabelSelector selector() {
    return new LabelSelector(some(random.nextInt(4) == 0 ? 2 : 1, this::requirement));
  }

  private LabelSelector.Requirement requirement() {
    var operator = pick(List.of(LabelSelector.Operator.values()));
    var values = new TreeSet<String>();
    if (operator == LabelSelector.Operator.IN || operator == LabelSelector.Operator.NOT_IN) {
      values.add(pick(List.of("1", "2")));
      values.add(pick(List.of("1", "2")));
    }
    return new LabelSelector.Requirement(pick(List.of("a", "b")), operator, values);
  }

  private SortedMap<String, String> labels() {
    var labels = new TreeMap<String, String>();
    set(labels, "a", pick(List.of("1", "2")));
    set(labels, "b", pick(List.of("1", "2")));
    return labels;
  }

  private TransportProtocol protocol() {
    return pick(List.of(TransportProtocol.values()));
  }

  private int port() {
    return 80 + random.nextInt(2);
  }

  /** Usually sets an entry, and sometimes removes it. */
  private <K, V> void set(Map<K, V> map, K key, V value) {
    if (random.nextInt(5) == 0) {
      map.remove(key);
    } else {
      map.put(key, value);
    }
  }

  private <T> List<T> some(int max, Supplier<T> next) {
    return Stream.generate(next).limit(random.nextInt(max + 1)).toList();
  }

  private <T> T pick(List<T> values) {
    return values.get(random.nextInt(values.size()));
  }
}
