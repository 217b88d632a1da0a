// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.world;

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
import io.selvedge.model.PolicyIntent;
import io.selvedge.model.TransportProtocol;
import io.selvedge.sim.scenario.NetworkPolicyGenerator;
import io.selvedge.sim.scenario.ScenarioEvent;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Simulates the users who change network policies, and the kubelets that report pods. Both write to
 * the API server only while it has its data and the authority watches it, and wait otherwise.
 */
public final class SimPolicyChangeGenerator {
  /** The TCP ports that the policies and the pods use. */
  public static final List<Integer> PORTS = List.of(80, 8080);

  static final List<String> NAMESPACES = List.of("shop", "office");
  static final String PORT_NAME = "http";

  private static final long POLL_MILLIS = 250;
  private static final Cidr MARKER_RANGE = Cidr.parse("198.18.0.0/16");

  private final SimulatedFabric world;
  private final boolean used;
  private final SortedMap<String, NetworkPolicy> policies = new TreeMap<>();
  private final List<PolicyIntent> versions = new ArrayList<>(List.of(PolicyIntent.EMPTY));
  private final List<IpAddress> markers = new ArrayList<>(List.of(MARKER_RANGE.address(1)));
  private @Nullable SimApiServer api;
  private @Nullable SimNodeAgentProcess watcher;
  private PolicyIntent written = PolicyIntent.EMPTY;
  private boolean dataLost;
  private boolean mustList;
  private long repairAt;

  SimPolicyChangeGenerator(SimulatedFabric world) {
    this.world = world;
    this.used = world.scenario().hasPolicies();
  }

  /** Returns whether the scenario simulates network policies. */
  public boolean isUsed() {
    return used;
  }

  /** Returns each set of policies that the users have written to the API server, oldest first. */
  public List<PolicyIntent> versions() {
    return Collections.unmodifiableList(versions);
  }

  /**
   * Returns addresses outside the fabric. Each revision of a policy has a rule for its own address,
   * so the verdicts for these addresses show which revisions a table enforces.
   */
  public List<IpAddress> markers() {
    return Collections.unmodifiableList(markers);
  }

  /** Returns whether the API server has all changes of the users. */
  public boolean isWritten() {
    return !dataLost && policies.equals(written.policies());
  }

  /** Returns whether the API server lists a pod of a namespace on a node. */
  public boolean isListed(SimNode node, String namespace) {
    var pods = written.podsByNode().get(SimAuthority.name(node.number()));
    return pods != null
        && pods.values().stream().anyMatch(pod -> pod.namespace().equals(namespace));
  }

  void start() {
    if (used) {
      api = new SimApiServer();
      world.timeline().after(0, this::poll);
    }
  }

  void apply(int number, int variant) {
    var marker = MARKER_RANGE.address(markers.size() + 1L);
    markers.add(marker);
    var policy = policy(number, new SplittableRandom(variant), marker);
    policies.put(policy.id(), policy);
  }

  void delete(int number) {
    policies.values().removeIf(policy -> policy.name().equals(name(number)));
  }

  void loseData(ScenarioEvent.DataLoss kind, long millis) {
    if (versions.size() > 1 && !dataLost) {
      Objects.requireNonNull(api).loseData(kind);
      dataLost = true;
      mustList = true;
      repairAt = world.timeline().now() + millis;
    }
  }

  void stopFaults() {
    repairAt = 0;
  }

  private void poll() {
    world.timeline().after(POLL_MILLIS, this::poll);
    world.nodes().forEach(node -> node.policyHost().startPendingPods());
    var process = world.nodes().getFirst().process();
    if (process != null && updateApi(process)) {
      var read = Objects.requireNonNull(api).read();
      world.observer().onPoliciesRead(read, dataLost);
      world.simAuthority().setPolicies(read);
      world.intentChanged();
    }
  }

  /** Performs the next step of the API server, and returns whether the watcher received data. */
  private boolean updateApi(SimNodeAgentProcess process) {
    var server = Objects.requireNonNull(api);
    var now = Instant.ofEpochMilli(world.timeline().now());
    if (!process.equals(watcher)) {
      watcher = process;
      mustList = false;
      server.restartWatcher(now);
      if (versions.size() > 1) {
        return true;
      }
    }
    if (mustList) {
      mustList = false;
      server.list(now);
      return true;
    }
    if (dataLost) {
      dataLost = world.timeline().now() < repairAt;
      if (!dataLost) {
        server.write(written, now);
      }
      return !dataLost;
    }
    var desired = desired();
    if (desired.equals(written)) {
      return false;
    }
    if (versions.size() == 1 || !desired.policies().equals(written.policies())) {
      world.trace(0, () -> "policy version " + versions.size() + ": " + policies.keySet());
      versions.add(desired);
    }
    written = desired;
    server.write(desired, now);
    return true;
  }

  private PolicyIntent desired() {
    var namespaces = new TreeMap<String, SortedMap<String, String>>();
    for (var name : NAMESPACES) {
      namespaces.put(
          name, new TreeMap<>(Map.of(PodSelector.NAMESPACE_NAME_LABEL, name, "team", name)));
    }
    var podsByNode = new TreeMap<>(written.podsByNode());
    for (var node : world.nodes()) {
      int number = node.number();
      if (node.host().isOn()
          && !world.underlay().isCut(number, 0)
          && !world.underlay().isCut(0, number)) {
        var pods = new TreeMap<String, PodIdentity>();
        node.policyHost().reportedPods().forEach(pod -> pods.put(pod.id(), pod));
        podsByNode.put(SimAuthority.name(number), pods);
      }
    }
    return new PolicyIntent(true, true, policies, namespaces, podsByNode, false);
  }

  private static String name(int number) {
    return "policy" + number;
  }

  private static NetworkPolicy policy(int number, SplittableRandom random, IpAddress marker) {
    var tier =
        switch (NetworkPolicyGenerator.POLICY_COUNT - number) {
          case 1 -> Tier.BASELINE;
          case 2 -> Tier.ADMIN;
          default -> Tier.NAMESPACE;
        };
    boolean namespaced = tier == Tier.NAMESPACE;
    var namespace = namespaced ? NAMESPACES.get(number % 2) : "";
    var markerRule =
        new Rule(
            "",
            namespaced ? Action.ACCEPT : Action.DENY,
            List.of(new Peer.CidrPeer(marker.asCidr(), new TreeSet<>())),
            List.of());
    var action = namespaced ? Action.ACCEPT : List.of(Action.values()).get(random.nextInt(3));
    var peer = new Peer.PodSelectorPeer(new PodSelector(teams(random), apps(random)));
    List<Port> ports =
        switch (random.nextInt(3)) {
          case 0 -> List.of(new Port.NumericPortRange(TransportProtocol.TCP, 80, 80));
          case 1 -> List.of(new Port.NamedContainerPort(TransportProtocol.TCP, PORT_NAME));
          default -> List.of();
        };
    var rules = new TreeMap<Direction, List<Rule>>();
    rules.put(
        random.nextInt(3) == 0 ? Direction.EGRESS : Direction.INGRESS,
        List.of(markerRule, new Rule("", action, List.of(peer), ports)));
    var subject =
        namespaced
            ? PodSelector.inNamespace(namespace, apps(random))
            : new PodSelector(teams(random), apps(random));
    return new NetworkPolicy(tier, namespace, name(number), 0, subject, rules);
  }

  private static LabelSelector teams(SplittableRandom random) {
    return random.nextInt(3) == 0
        ? LabelSelector.of(Map.of("team", NAMESPACES.get(random.nextInt(2))))
        : LabelSelector.ALL;
  }

  private static LabelSelector apps(SplittableRandom random) {
    if (random.nextInt(3) == 0) {
      return LabelSelector.ALL;
    }
    var operator = random.nextBoolean() ? LabelSelector.Operator.IN : LabelSelector.Operator.NOT_IN;
    var values = new TreeSet<>(Set.of(SimHostPolicyTable.app(random.nextInt(3))));
    return new LabelSelector(List.of(new LabelSelector.Requirement("app", operator, values)));
  }
}
