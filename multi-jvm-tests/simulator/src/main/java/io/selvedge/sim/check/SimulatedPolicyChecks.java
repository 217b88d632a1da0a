// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.check;

import io.selvedge.driver.memory.MemoryPolicyTable;
import io.selvedge.model.Bytes;
import io.selvedge.model.IpAddress;
import io.selvedge.model.NetworkPolicy.Direction;
import io.selvedge.model.PolicyIntent;
import io.selvedge.model.TransportProtocol;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.policy.CompiledPolicyPart;
import io.selvedge.plan.policy.PolicyEvaluatedFlow;
import io.selvedge.plan.policy.PolicyEvaluatedFlow.End;
import io.selvedge.plan.policy.PolicyEvaluator;
import io.selvedge.plan.policy.PolicyPodAttributes;
import io.selvedge.sim.ike.OverlayPacket;
import io.selvedge.sim.net.LinkFaults;
import io.selvedge.sim.scenario.ScenarioEvent;
import io.selvedge.sim.world.InvariantViolation;
import io.selvedge.sim.world.SimHostPolicyTable;
import io.selvedge.sim.world.SimHostPolicyTable.Sandbox;
import io.selvedge.sim.world.SimNode;
import io.selvedge.sim.world.SimPolicyChangeGenerator;
import io.selvedge.sim.world.SimulatedFabric;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Compares the policy tables of the simulated hosts with the reference evaluator. The expected
 * verdicts come from the policies that the users wrote and the pods that actually run, never from a
 * node's records.
 */
public final class SimulatedPolicyChecks {
  /**
   * The time limit for a running node agent to open a new pod, also without its uplink. It allows
   * for the grace period and for the backoff after injected failures of the table.
   */
  private static final long OPEN_TIMEOUT_MILLIS = 8_000;

  private final SimulatedFabric world;
  private final List<TrackedTable> tables = new ArrayList<>();
  private final Map<Version, PolicyEvaluator> evaluators = new HashMap<>();

  /** The versions of the policies of the cluster and of the namespaces. */
  private record Version(int cluster, int namespace) {}

  /** The state that the checks track for the table of one host. */
  private static final class TrackedTable {
    /** The oldest version of the policies that the table may still enforce, by namespace. */
    private final Map<String, Integer> oldestVersions = new HashMap<>();

    /** The namespaces in which the node has opened a pod, and which it still needs. */
    private final Set<String> namespaces = new HashSet<>();

    /** Whether the node has lost records, and has not changed its table since. */
    private boolean lostRecords;

    private List<Sandbox> closed = List.of();
    private long closedSince;
    private long changes;
    private Set<CompiledPolicyPart> resources = Set.of();
    private List<Sandbox> open = List.of();
  }

  /** A TCP connection of a local pod, in the direction as seen from that pod. */
  private record Flow(End local, End peer, Direction direction, int port) {
    PolicyEvaluatedFlow connection() {
      return direction == Direction.EGRESS
          ? new PolicyEvaluatedFlow(local, peer, TransportProtocol.TCP, port)
          : new PolicyEvaluatedFlow(peer, local, TransportProtocol.TCP, port);
    }

    boolean passes(MemoryPolicyTable table) {
      var connection = connection();
      return table.allows(
          Objects.requireNonNull(connection.client().address()),
          Objects.requireNonNull(connection.server().address()),
          TransportProtocol.TCP,
          port);
    }

    /** Returns the verdict of the local node, which evaluates both ends if both are local. */
    boolean isAllowed(PolicyEvaluator evaluator, boolean peerIsLocal) {
      return peerIsLocal
          ? evaluator.allows(connection())
          : evaluator.evaluate(connection(), direction).allowed();
    }

    Flow withPeer(@Nullable PolicyPodAttributes pod) {
      return new Flow(local, new End(pod, peer.address()), direction, port);
    }
  }

  SimulatedPolicyChecks(SimulatedFabric world) {
    this.world = world;
    world.nodes().forEach(_ -> tables.add(new TrackedTable()));
  }

  /** Lets a node that has lost records return to the policies of its enrollment. */
  void onDiskLost(SimNode node) {
    tables.get(node.number()).oldestVersions.clear();
    tables.get(node.number()).lostRecords = true;
    tables.get(node.number()).namespaces.clear();
  }

  /** Checks that the authority reads exactly the policies that the users wrote last. */
  void checkRead(PolicyIntent read, boolean dataLost) {
    var written = world.policies().versions().getLast();
    SafetyInvariants.check(
        read.enabled()
            && read.policies().equals(written.policies())
            && read.namespaces().equals(written.namespaces()),
        dataLost
            ? "an emptied or restored API server changes no policy"
            : "an observed policy change applies at once",
        () -> "the users wrote %s, but the authority reads %s".formatted(written, read));
  }

  /** Checks the hosts whose table or pods have changed. */
  void afterEvent() {
    if (!world.policies().isUsed()) {
      return;
    }
    for (var node : world.nodes()) {
      var tracked = tables.get(node.number());
      var host = node.policyHost();
      if (tracked.changes != host.changes()) {
        tracked.changes = host.changes();
        checkPorts(node);
        var resources = host.table().resources();
        var open = host.sandboxes().stream().filter(each -> isOpen(host, each)).toList();
        if (!resources.equals(tracked.resources) || !open.equals(tracked.open)) {
          tracked.lostRecords &= resources.equals(tracked.resources);
          tracked.resources = resources;
          tracked.open = open;
          for (var namespace :
              open.stream().map(each -> each.pod().namespace()).distinct().toList()) {
            checkVersion(node, tracked, namespace);
            if (!tracked.lostRecords
                && !resources.isEmpty()
                && world.policies().isListed(node, namespace)) {
              tracked.namespaces.add(namespace);
            }
          }
        }
        tracked.closed = host.sandboxes().stream().filter(each -> !open.contains(each)).toList();
      }
      checkPodsStart(node, tracked);
    }
  }

  /** Checks that a node opens new pods in the namespaces that it uses, whatever it can reach. */
  private void checkPodsStart(SimNode node, TrackedTable tracked) {
    long now = world.timeline().now();
    tracked.namespaces.removeIf(namespace -> !world.policies().isListed(node, namespace));
    boolean waits =
        tracked.closed.stream()
            .anyMatch(each -> tracked.namespaces.contains(each.pod().namespace()));
    var plan = waits ? appliedPlan(node) : null;
    if (plan == null || plan.cni().isEmpty()) {
      tracked.closedSince = now;
    } else if (now - tracked.closedSince >= OPEN_TIMEOUT_MILLIS) {
      throw new InvariantViolation(
          "pods start with the last known policies",
          "node %d has had closed pods since %d ms".formatted(node.number(), tracked.closedSince));
    }
  }

  private boolean hasFaults() {
    return !world.scenario().links().equals(LinkFaults.NONE)
        || !world.scenario().events().stream()
            .allMatch(each ->
                each instanceof ScenarioEvent.PolicyApplied
                    || each instanceof ScenarioEvent.PolicyDeleted
                    || each instanceof ScenarioEvent.SandboxStarted);
  }

  private static boolean isOpen(SimHostPolicyTable host, Sandbox sandbox) {
    return host.table().isOpen(sandbox.port(), sandbox.address());
  }

  private static void checkPorts(SimNode node) {
    var host = node.policyHost();
    for (var resource : host.table().resources()) {
      if (resource instanceof CompiledPolicyPart.AllowedBridgePort open) {
        SafetyInvariants.check(
            host.history().stream().anyMatch(each -> openPort(each).equals(open)),
            "a port is open only for its pod's address",
            () -> "node %d has %s".formatted(node.number(), open));
      }
    }
    var flushed = host.table().forgottenAddresses();
    for (var sandbox : host.sandboxes()) {
      boolean open = isOpen(host, sandbox);
      SafetyInvariants.check(
          open || !host.isAcknowledged(sandbox),
          "a running pod stays open",
          () -> "node %d has closed %s".formatted(node.number(), sandbox));
      SafetyInvariants.check(
          !open
              || sandbox.flushesBefore() < 0
              || flushed.lastIndexOf(sandbox.address()) >= sandbox.flushesBefore(),
          "a new pod inherits no connections",
          () -> "node %d has opened %s".formatted(node.number(), sandbox));
    }
  }

  private static CompiledPolicyPart.AllowedBridgePort openPort(Sandbox sandbox) {
    return new CompiledPolicyPart.AllowedBridgePort(sandbox.port(), sandbox.address(), Bytes.EMPTY);
  }

  /**
   * Checks that one version explains the verdicts for a namespace, and that it is not an older
   * version. A download that a fault interrupts may combine two versions of the cluster and the
   * namespace.
   */
  private void checkVersion(SimNode node, TrackedTable tracked, String namespace) {
    var open =
        tracked.open.stream().filter(each -> each.pod().namespace().equals(namespace)).toList();
    int count = world.policies().versions().size();
    int oldest = tracked.oldestVersions.getOrDefault(namespace, 0);
    for (int first = oldest; first < count; first++) {
      for (int second = first; second < (hasFaults() ? count : first + 1); second++) {
        if (findDifference(node, open, new Version(first, second)) == null
            || (first != second
                && findDifference(node, open, new Version(second, first)) == null)) {
          tracked.oldestVersions.put(namespace, tracked.lostRecords ? 0 : first);
          return;
        }
      }
    }
    var older =
        IntStream.range(0, oldest)
            .filter(version -> findDifference(node, open, new Version(version, version)) == null)
            .max();
    String invariant;
    if (!node.policyHost().table().isInstalled() || older.orElse(-1) == 0) {
      invariant = "an isolated pod is never unfiltered";
    } else if (older.isPresent()) {
      invariant = "a node never returns to older policies";
    } else {
      invariant = "a node enforces a complete set of policies";
    }
    throw new InvariantViolation(
        invariant,
        "node %d enforces none of the versions %d to %d%s; unlike version %d, it %s"
            .formatted(
                node.number(),
                oldest,
                count - 1,
                older.isPresent() ? ", but version " + older.getAsInt() : "",
                oldest,
                findDifference(node, open, new Version(oldest, oldest))));
  }

  /**
   * Returns a verdict of a table that a version cannot explain, or null if there is none. The node
   * may lack the labels of a pod and may know an outdated owner of a remote address.
   */
  private @Nullable String findDifference(SimNode node, List<Sandbox> open, Version version) {
    var evaluator = evaluator(version);
    var table = node.policyHost().table();
    for (var sandbox : open) {
      var pod = sandbox.pod();
      var unlabelled = new PolicyPodAttributes(pod.namespace(), pod.name(), null, null);
      var difference = compareMarkers(table, evaluator, end(sandbox));
      if (difference != null
          && compareMarkers(table, evaluator, new End(unlabelled, sandbox.address())) != null) {
        return difference;
      }
    }
    for (var sandbox : open) {
      for (var owner : world.nodes()) {
        boolean local = owner.equals(node);
        for (var peer : local ? open : owner.policyHost().history()) {
          for (var flow : flows(end(sandbox), end(peer))) {
            if (flow.passes(table)
                && !flow.isAllowed(evaluator, local)
                && (local || !wasEverAllowed(flow, owner, evaluator))) {
              return "allows " + flow;
            }
          }
        }
      }
    }
    return null;
  }

  /** Returns whether a flow is allowed for an earlier or later owner of the remote address. */
  private static boolean wasEverAllowed(Flow flow, SimNode owner, PolicyEvaluator evaluator) {
    // A node that lacks the grant of the owner does not know that the address is a pod's.
    return flow.withPeer(null).isAllowed(evaluator, false)
        || owner.policyHost().history().stream()
            .filter(each -> each.address().equals(flow.peer().address()))
            .anyMatch(each ->
                flow.withPeer(PolicyPodAttributes.of(each.pod())).isAllowed(evaluator, false));
  }

  private @Nullable String compareMarkers(
      MemoryPolicyTable table, PolicyEvaluator evaluator, End local) {
    for (var marker : world.policies().markers()) {
      var difference = compare(table, evaluator, local, new End(null, marker), false);
      if (difference != null) {
        return difference;
      }
    }
    return null;
  }

  private static @Nullable String compare(
      MemoryPolicyTable table,
      PolicyEvaluator evaluator,
      End local,
      End peer,
      boolean peerIsLocal) {
    for (var flow : flows(local, peer)) {
      boolean passes = flow.passes(table);
      if (passes != flow.isAllowed(evaluator, peerIsLocal)) {
        return (passes ? "allows " : "denies ") + flow;
      }
    }
    return null;
  }

  /** Checks every verdict after the faults. Returns the problem, or null if there is none. */
  public @Nullable String checkVerdicts() {
    return world.policies().isWritten()
        ? checkVerdicts((a, b) -> world.mayConnect(a.number(), b.number()))
        : "the API server lacks changes of the users";
  }

  /**
   * Checks the verdicts for the pods of nodes that can reach each other now. Returns the problem,
   * or null if there is none.
   */
  public @Nullable String checkVerdictsOfReachableNodes() {
    return checkVerdicts((a, b) -> world.mayConnect(a.number(), b.number()) && reaches(a, b));
  }

  /** Returns whether a node has a working path to another node's fabric address. */
  private boolean reaches(SimNode from, SimNode to) {
    var source = fabricAddress(from);
    var target = fabricAddress(to);
    return source != null
        && target != null
        && world.packetTracer().wouldAnswer(from.number(), source, target, OverlayPacket.Kind.ECHO);
  }

  private static @Nullable IpAddress fabricAddress(SimNode node) {
    var plan = appliedPlan(node);
    return plan == null ? null : plan.ownAddress();
  }

  private static @Nullable NodeNetworkPlan appliedPlan(SimNode node) {
    var process = node.process();
    return process == null ? null : process.appliedPlan();
  }

  private @Nullable String checkVerdicts(BiPredicate<SimNode, SimNode> isPeer) {
    // A hostile node may have used up the quota for its records.
    var nodes =
        world.declaredNodes().stream()
            .filter(node -> world.signatures().isHonest(node.signer().key()))
            .toList();
    for (var node : nodes) {
      var peers =
          nodes.stream().filter(other -> other.equals(node) || isPeer.test(node, other)).toList();
      var problem = checkTable(node, peers);
      if (problem != null) {
        return "node %d %s".formatted(node.number(), problem);
      }
    }
    return null;
  }

  private @Nullable String checkTable(SimNode node, List<SimNode> peers) {
    var host = node.policyHost();
    var open = new HashSet<>(host.table().resources());
    open.removeIf(resource -> !(resource instanceof CompiledPolicyPart.AllowedBridgePort));
    var expected = host.sandboxes().stream().map(SimulatedPolicyChecks::openPort).toList();
    if (host.hasPendingPods() || !open.equals(new HashSet<>(expected))) {
      return "has the open ports %s for the sandboxes %s".formatted(open, host.sandboxes());
    }
    int last = world.policies().versions().size() - 1;
    var evaluator = evaluator(new Version(last, last));
    for (var sandbox : host.sandboxes()) {
      var difference = compareMarkers(host.table(), evaluator, end(sandbox));
      for (var owner : peers) {
        for (var peer : currentEnds(owner)) {
          boolean local = owner.equals(node) && !PolicyPodAttributes.UNKNOWN.equals(peer.pod());
          if (difference == null) {
            difference = compare(host.table(), evaluator, end(sandbox), peer, local);
          }
        }
      }
      if (difference != null) {
        return difference;
      }
    }
    return null;
  }

  /** Returns the running pods of a node, and an unknown pod for each released address. */
  private static Collection<End> currentEnds(SimNode node) {
    var ends = new TreeMap<IpAddress, End>();
    for (var each : node.policyHost().history()) {
      ends.put(each.address(), new End(PolicyPodAttributes.UNKNOWN, each.address()));
    }
    node.policyHost().sandboxes().forEach(each -> ends.put(each.address(), end(each)));
    return ends.values();
  }

  private PolicyEvaluator evaluator(Version version) {
    return evaluators.computeIfAbsent(
        version,
        _ -> {
          var cluster = world.policies().versions().get(version.cluster());
          var policies = new TreeMap<>(cluster.policies());
          policies.values().removeIf(each -> !each.namespace().isEmpty());
          world
              .policies()
              .versions()
              .get(version.namespace())
              .policies()
              .forEach((id, each) -> {
                if (!each.namespace().isEmpty()) {
                  policies.put(id, each);
                }
              });
          return PolicyEvaluator.of(
              new PolicyIntent(
                  cluster.enabled(), true, policies, cluster.namespaces(), new TreeMap<>(), false));
        });
  }

  private static End end(Sandbox sandbox) {
    return new End(PolicyPodAttributes.of(sandbox.pod()), sandbox.address());
  }

  private static List<Flow> flows(End local, End peer) {
    var flows = new ArrayList<Flow>();
    if (!Objects.equals(local.address(), peer.address())) {
      for (var direction : Direction.values()) {
        SimPolicyChangeGenerator.PORTS.forEach(
            port -> flows.add(new Flow(local, peer, direction, port)));
      }
    }
    return flows;
  }
}
