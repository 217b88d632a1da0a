// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.check;

import io.selvedge.model.RecordSlotKey;
import io.selvedge.model.ReplicationScope;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.PeerTunnelPlan;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.sim.world.PacketVerdict;
import io.selvedge.sim.world.SimCluster;
import io.selvedge.sim.world.SimNode;
import io.selvedge.sim.world.SimulatedFabric;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The conditions that a simulated fabric must eventually satisfy after faults have stopped. Each
 * check returns a description of the first problem that it finds, or null if the condition is
 * satisfied.
 */
public final class SimulationLivenessChecks {
  private final SimulatedFabric world;
  private final PacketInvariants packetChecks;

  public SimulationLivenessChecks(SimulatedFabric world) {
    this.world = world;
    this.packetChecks = new PacketInvariants(world);
  }

  /**
   * Checks that each node has noticed when one of its drivers reported success without applying a
   * change (an injected fault). Returns a description of the first undetected case, or null if
   * there is none.
   */
  public @Nullable String checkDrivers() {
    for (var node : world.declaredNodes()) {
      if (node.host().hasUndetectedFault()) {
        return ("a driver of node %d falsely reported success, and the node has not"
                + " detected it")
            .formatted(node.number());
      }
    }
    return null;
  }

  /**
   * Checks that replication has converged: all nodes that subscribe to a scope (a group of records)
   * store the same records for it, including the authority's latest policy records. Returns a
   * description of the first difference, or null if there is none.
   */
  public @Nullable String checkRecordsConverged() {
    var byCluster = new HashMap<SimCluster, Map<ReplicationScope, SimNode>>();
    for (var node : world.declaredNodes()) {
      var replicas = byCluster.computeIfAbsent(node.cluster(), _ -> new TreeMap<>());
      var replica = node.replica();
      if (replica == null) {
        return "the record store of node %d is not open".formatted(node.number());
      }
      var scopes = new TreeSet<>(replica.records().scopes());
      var subscribed = replica.view().subscriptions(node.subject());
      scopes.addAll(subscribed.all() ? replicas.keySet() : subscribed.scopes());
      if (!subscribed.all() && !world.signatures().isHonest(node.signer().key())) {
        // Compare only the scopes (groups of records) to which a hostile node subscribes.
        // It may also store its own unauthorized records in other scopes, and those never
        // converge.
        scopes.retainAll(subscribed.scopes());
      }
      for (var scope : scopes) {
        var other = replicas.putIfAbsent(scope, node);
        if (other != null && !isEqual(scope, node, other)) {
          return "scope %s differs: node %d stores %s, but node %d stores %s"
              .formatted(
                  scope,
                  node.number(),
                  honestRecords(node, scope).values(),
                  other.number(),
                  honestRecords(other, scope).values());
        }
      }
    }
    return world.policies().isUsed() ? checkPolicyRecordsStored() : null;
  }

  /**
   * Checks that the authority's node stores the policy records that the authority has signed. A
   * record that did not fit on that node's disk is missing on all nodes until it is republished, so
   * a comparison of the nodes cannot detect the loss.
   */
  private @Nullable String checkPolicyRecordsStored() {
    var replica = world.nodes().getFirst().replica();
    if (replica == null) {
      return "the record store of node 0 is not open";
    }
    for (var record : world.clusters().getFirst().authority().published()) {
      if (record.header().type().isPolicy()
          && !replica.view().isGarbage(record)
          && !replica.records().records(record.slot()).contains(record)) {
        return "node 0 does not store the authority's record " + record;
      }
    }
    return null;
  }

  /**
   * Checks that each node's endpoint record, which lists its IKE addresses, has been accepted by
   * the node itself and by all nodes that replicate it. Returns the problem, or null if there is
   * none.
   */
  public @Nullable String checkEndpointsTrusted() {
    for (var node : world.declaredNodes()) {
      var own = node.replica();
      if (own == null || !world.signatures().isHonest(node.signer().key())) {
        continue;
      }
      var endpoint = own.view().endpoint(node.subject());
      var scope = new ReplicationScope.OfNode(node.subject());
      if (endpoint == null) {
        return "node %d has no trusted endpoint record for itself".formatted(node.number());
      }
      for (var other : world.declaredNodes()) {
        var replica = other.replica();
        if (replica != null
            && other.cluster().equals(node.cluster())
            && replica.view().subscriptions(other.subject()).covers(scope)
            && !endpoint.equals(replica.view().endpoint(node.subject()))) {
          return ("node %d disagrees with node %d about that node's endpoint, and" + " trusts %s")
              .formatted(other.number(), node.number(), replica.view().endpoint(node.subject()));
        }
      }
    }
    return null;
  }

  private boolean isEqual(ReplicationScope scope, SimNode a, SimNode b) {
    return a.records().digest(scope).equals(b.records().digest(scope))
        || honestRecords(a, scope).equals(honestRecords(b, scope));
  }

  /**
   * Returns the records that a node stores in a scope, except those signed by hostile nodes. A
   * hostile node may exceed its storage quota, and each node may then store a different subset of
   * its records.
   */
  private Map<RecordSlotKey, Set<String>> honestRecords(SimNode node, ReplicationScope scope) {
    var honestRecords = new TreeMap<RecordSlotKey, Set<String>>();
    for (SignedRecord record : node.records().records(scope)) {
      if (world.signatures().isHonest(record.header().writer())) {
        honestRecords
            .computeIfAbsent(record.slot(), _ -> new TreeSet<>())
            .add(record + " #" + record.hash().hex().substring(0, 8));
      }
    }
    return honestRecords;
  }

  /**
   * Checks that every node has applied its plan (its desired host configuration), and that the two
   * ends of each tunnel have matching keys and traffic selectors. Returns the problem, or null if
   * there is none.
   */
  public @Nullable String checkPlansSymmetric() {
    var plans = new ArrayList<NodeNetworkPlan>();
    for (var node : world.declaredNodes()) {
      var process = node.process();
      var plan = process == null ? null : process.latestPlan();
      if (process == null || plan == null || !plan.equals(process.appliedPlan())) {
        return "node %d has not applied its plan".formatted(node.number());
      }
      plans.add(plan);
    }
    for (var a : plans) {
      for (var b : plans) {
        var forward = a.peers().get(b.self());
        var reverse = b.peers().get(a.self());
        boolean onDemand = a.onDemand().contains(b.self());
        if (onDemand != b.onDemand().contains(a.self())
            || a.onDemand().neighbours().contains(b.self())
                != b.onDemand().neighbours().contains(a.self())) {
          return "%s and %s disagree on when to connect".formatted(a.self(), b.self());
        }
        boolean unused = onDemand && (forward == null || reverse == null);
        if (!a.self().equals(b.self()) && !unused && !isMirrored(forward, reverse)) {
          return "%s plans %s, but the peer plans %s".formatted(a.self(), forward, reverse);
        }
      }
    }
    return null;
  }

  private static boolean isMirrored(
      @Nullable PeerTunnelPlan forward, @Nullable PeerTunnelPlan reverse) {
    if (forward == null || reverse == null) {
      return forward == null && reverse == null;
    }
    var a = forward.connection();
    var b = reverse.connection();
    if (a == null || b == null) {
      return a == null && b == null;
    }
    return forward.kind() == reverse.kind()
        && a.initiator() != b.initiator()
        && a.localSelectors().equals(b.remoteSelectors())
        && a.remoteSelectors().equals(b.localSelectors())
        && a.localKey().equals(b.remoteKey())
        && a.remoteKey().equals(b.localKey());
  }

  /**
   * Checks that pods reach each other wherever the desired state allows it. Returns the problem, or
   * null if there is none.
   */
  public @Nullable String checkPodsReachable() {
    var nodes = world.declaredNodes();
    nodes.forEach(from -> nodes.forEach(to -> world.sendPodPacket(from.number(), to.number())));
    for (var from : nodes) {
      for (var to : nodes) {
        if (from.number() != to.number() && world.mayConnect(from.number(), to.number())) {
          var packet = packetChecks.packet(from.number(), to.number());
          var verdict = world.packetTracer().send(from.number(), packet);
          if (!(verdict instanceof PacketVerdict.Delivered)) {
            return "pods of node %d cannot reach pods of node %d: %s"
                .formatted(from.number(), to.number(), verdict);
          }
        }
      }
    }
    return null;
  }

  /**
   * Returns the number of host operations that the running node agents have performed so far.
   * Removed nodes and clusters are excluded, because they may try to reconnect forever.
   */
  public long operations() {
    return world.declaredNodes().stream()
        .filter(node -> node.cluster().isJoined())
        .map(SimNode::process)
        .mapToLong(process -> process == null ? 0 : process.operations())
        .sum();
  }
}
