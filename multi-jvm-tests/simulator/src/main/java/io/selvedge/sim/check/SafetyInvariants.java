// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.check;

import io.selvedge.model.Bytes;
import io.selvedge.model.PolicyIntent;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSlotKey;
import io.selvedge.model.RecordType;
import io.selvedge.model.RecordVersion;
import io.selvedge.node.core.NodeAgentEffect;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.PacketFilterResource.AllowedCidrPair;
import io.selvedge.plan.PlanEntryExplanation;
import io.selvedge.plan.PlannedHostResource;
import io.selvedge.plan.service.ServiceDnsSnapshot;
import io.selvedge.replication.gossip.GossipDatagram;
import io.selvedge.replication.node.ReplicationEffect;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.service.TrustedServiceExports;
import io.selvedge.replication.trust.TrustedFabricView;
import io.selvedge.sim.ike.SimIkeSa;
import io.selvedge.sim.world.InvariantObserver;
import io.selvedge.sim.world.InvariantViolation;
import io.selvedge.sim.world.SimNode;
import io.selvedge.sim.world.SimulatedFabric;
import io.selvedge.wire.GossipCodec;
import io.selvedge.wire.GossipMessage;
import io.selvedge.wire.MalformedRecordException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Checks the simulator's safety invariants after every event, on the nodes that the event affected.
 * Throws {@link InvariantViolation} when an invariant is violated.
 */
public final class SafetyInvariants implements InvariantObserver {
  private final SimulatedFabric world;
  private final List<PolicyOracle> oracles = new ArrayList<>();
  private final ClusterSetInvariants clusterSet;
  private final SimulatedDnsChecks dnsChecks;
  private final SimulatedPolicyChecks policyChecks;
  private final PacketInvariants packetChecks;
  private final ConnectivityInvariant connectivity;
  private final List<AddressInvariants> addresses = new ArrayList<>();
  private final List<TrackedNode> nodes = new ArrayList<>();
  private final Map<RecordPublicKey, SimNode> byKey = new HashMap<>();

  /** The state that the invariant checks track for one simulated node. */
  private static final class TrackedNode {
    /**
     * The highest version of each record that the node has ever stored on disk, keyed by the
     * record's identifier (slot).
     */
    private final Map<RecordSlotKey, RecordVersion> versions = new HashMap<>();

    private PolicyOracle.Policy policy = new PolicyOracle.Policy(Set.of(), Set.of(), Map.of());

    /**
     * The pairs of pod CIDRs between which the node may currently forward packets. A pair whose
     * authorization was withdrawn stays in the set until the node has applied the resulting
     * configuration.
     */
    private final Set<AllowedCidrPair> allowed = new HashSet<>();

    /** The other clusters whose admissions the node stores. */
    private Set<Integer> knownClusters = Set.of();

    /** The known clusters for which the node has applied a plan, and so must fail closed. */
    private final Set<Integer> protectedClusters = new HashSet<>();

    private long changes;
  }

  public SafetyInvariants(SimulatedFabric world) {
    this.world = world;
    this.clusterSet = new ClusterSetInvariants(world);
    for (var cluster : world.clusters()) {
      oracles.add(new PolicyOracle(cluster.authorityKey()));
      addresses.add(new AddressInvariants());
    }
    this.dnsChecks = new SimulatedDnsChecks(world);
    this.policyChecks = new SimulatedPolicyChecks(world);
    this.packetChecks = new PacketInvariants(world);
    this.connectivity = new ConnectivityInvariant(world, packetChecks);
    for (var node : world.nodes()) {
      nodes.add(new TrackedNode());
      byKey.put(node.signer().key(), node);
    }
  }

  @Override
  public void onStoreOpened(SimNode node) {
    var versions = new HashMap<RecordSlotKey, RecordVersion>();
    node.records().records().forEach(record -> versions.put(record.slot(), record.version()));
    trackingOf(node)
        .versions
        .forEach((slot, version) -> {
          var now = versions.get(slot);
          check(
              now != null && now.compareTo(version) >= 0,
              "record versions never decrease",
              () ->
                  ("node %d had stored %s at version %s, but has" + " version %s after its restart")
                      .formatted(node.number(), slot, version, now));
        });
    trackingOf(node).versions.putAll(versions);
  }

  @Override
  public void onDiskLost(SimNode node) {
    trackingOf(node).versions.clear();
    policyChecks.onDiskLost(node);
  }

  @Override
  public void onPoliciesRead(PolicyIntent read, boolean dataLost) {
    policyChecks.checkRead(read, dataLost);
  }

  @Override
  public void onAuthorityUpdated() {
    world
        .clusters()
        .forEach(each -> addresses.get(each.number()).check(each.authority().history()));
  }

  @Override
  public void onStored(SimNode node, List<SignedRecord> records) {
    var versions = trackingOf(node).versions;
    for (var record : records) {
      var before = versions.put(record.slot(), record.version());
      check(
          before == null || record.version().compareTo(before) >= 0,
          "record versions never decrease",
          () ->
              ("node %d had stored version %s, but accepted the older" + " record %s")
                  .formatted(node.number(), before, record));
      check(
          world.signatures().isKnown(record),
          "no plan from forged records",
          () -> "node %d accepted a forged record: %s".formatted(node.number(), record));
    }
    var conflict = world.signatures().equivocation();
    check(conflict == null, "no version is signed twice", () -> String.valueOf(conflict));
  }

  /**
   * Stops checking the versions of records that the node is about to delete. This must happen
   * before the deletion, because the records may be gone even if the disk reports an error.
   */
  @Override
  public void beforeDelete(SimNode node, List<SignedRecord> records) {
    records.forEach(record -> trackingOf(node).versions.remove(record.slot()));
  }

  /**
   * Checks that a node writes each record to disk before sending it. Otherwise a crash could lose a
   * record that peers already have, and the node could then sign different content with the same
   * version.
   */
  @Override
  public void beforeSend(SimNode node, Bytes datagram) {
    var versions = trackingOf(node).versions;
    for (var record : pushedRecords(datagram)) {
      var storedVersion = versions.get(record.slot());
      check(
          storedVersion != null && storedVersion.compareTo(record.version()) >= 0,
          "records are stored before they are sent",
          () -> "node %d sent %s before storing it".formatted(node.number(), record));
    }
  }

  private static List<SignedRecord> pushedRecords(Bytes datagram) {
    try {
      if (!(GossipCodec.decode(GossipDatagram.body(datagram))
          instanceof GossipMessage.Push(var bodies))) {
        return List.of();
      }
      var records = new ArrayList<SignedRecord>();
      for (var body : bodies) {
        records.add(SignedRecord.parse(body));
      }
      return records;
    } catch (MalformedRecordException unreadable) {
      throw new InvariantViolation(
          "no malformed message is sent", String.valueOf(unreadable.getMessage()));
    }
  }

  @Override
  public void onViewUpdated(SimNode node, TrustedFabricView view) {
    var tracked = trackingOf(node);
    tracked.policy = oracles.get(node.cluster().number()).read(node.subject(), node.records());
    if (world.clusters().size() > 1) {
      var stored = clusterSet.read(node);
      tracked.policy.pairs().addAll(stored.pairs());
      tracked.knownClusters = stored.clusters();
      tracked.protectedClusters.retainAll(stored.clusters());
      clusterSet.checkLimits(node, view.clusterSet());
    }
    tracked.allowed.addAll(tracked.policy.pairs());
    AddressInvariants.check(node.number(), view);
  }

  @Override
  public void onPlanned(SimNode node, NodeNetworkPlan plan) {
    var policy = trackingOf(node).policy;
    for (var peer : plan.peers().keySet()) {
      var grant = policy.grants().get(peer);
      check(
          grant != null,
          "no revoked key is used",
          () ->
              ("the plan of node %d contains peer %s, which is revoked" + " or has no grant")
                  .formatted(node.number(), peer));
    }
    plan.ip().values().forEach(each -> checkReason(node, each));
    plan.filter().values().forEach(each -> checkReason(node, each));
    plan.cni().values().forEach(each -> checkReason(node, each));
    plan.relay().values().forEach(each -> checkReason(node, each));
    plan.direct().values().forEach(each -> checkReason(node, each));
    plan.peers().values().forEach(each -> checkReason(node, each.reason(), each.name()));
  }

  private void checkReason(SimNode node, PlannedHostResource<?> planned) {
    checkReason(node, planned.reason(), planned.resource());
  }

  /**
   * Checks that an entry in a node's plan (its desired host configuration) is derived only from
   * records whose signers were authorized to write them.
   */
  private void checkReason(SimNode node, PlanEntryExplanation reason, Object resource) {
    for (var record : reason.records()) {
      boolean authorized =
          world.signatures().writersOf(record).stream()
              .anyMatch(writer -> maySign(writer, record, node));
      check(
          authorized,
          "no plan from untrusted records",
          () ->
              ("node %d planned %s based on %s, which no authorized" + " writer has signed")
                  .formatted(node.number(), resource, record));
    }
  }

  private boolean maySign(RecordPublicKey writer, String record, SimNode reader) {
    var type = record.substring(0, record.indexOf(' ') + 1);
    if (type.equals("Endpoint ") || type.equals("NatMapping ")) {
      var node = byKey.get(writer);
      return node != null && record.startsWith(type + node.subject() + "@");
    }
    if (record.startsWith("Observation ")) {
      var node = byKey.get(writer);
      return node != null && world.scenario().isConnector(node.number());
    }
    if (type.equals(RecordType.EXPORTED_SERVICE + " ")
        || type.equals(RecordType.EXPORTED_EDGE + " ")) {
      var node = byKey.get(writer);
      return node != null
          && world.scenario().isConnector(node.number())
          && record.startsWith(type + node.cluster().name() + "/");
    }
    // ClusterSetInvariants checks the content of the records of other clusters.
    boolean fromAnyCluster =
        type.equals(RecordType.CLUSTER_ADMISSION + " ")
            || type.equals(RecordType.CLUSTER_PROFILE + " ");
    return fromAnyCluster
        ? world.clusters().stream().anyMatch(each -> each.authorityKey().equals(writer))
        : writer.equals(reader.cluster().authorityKey());
  }

  @Override
  public void onPlanApplied(SimNode node, NodeNetworkPlan plan) {
    var tracked = trackingOf(node);
    if (!node.host().hasFalseSuccess() && isLatest(node, plan)) {
      tracked.allowed.retainAll(tracked.policy.pairs());
      tracked.protectedClusters.addAll(tracked.knownClusters);
    }
    tracked.changes = -1;
  }

  private static boolean isLatest(SimNode node, NodeNetworkPlan plan) {
    var process = node.process();
    return process != null && plan.equals(process.latestPlan());
  }

  /**
   * Checks that a node has no usable IKE SA with a revoked peer once it has applied its latest
   * configuration and updated its tunnels.
   */
  @Override
  public void onPathsReconciled(SimNode node, NodeNetworkPlan pathPlan) {
    var process = node.process();
    if (process == null || node.host().hasFalseSuccess()) {
      return;
    }
    var plan = process.latestPlan();
    if (!pathPlan.equals(plan)
        || !pathPlan.equals(process.appliedPlan())
        || node.replica() == null) {
      return;
    }
    var revoked = trackingOf(node).policy.revoked();
    if (revoked.isEmpty()) {
      return;
    }
    var keys = new HashSet<String>();
    for (var other : world.nodes()) {
      if (revoked.contains(other.signer().key())) {
        keys.add("n" + other.number());
      }
    }
    for (var daemon : node.host().daemons()) {
      daemon.sas().forEach(sa -> checkNotRevoked(node, sa, keys));
    }
  }

  private static void checkNotRevoked(SimNode node, SimIkeSa sa, Set<String> revokedIds) {
    boolean own = revokedIds.contains("n" + node.number());
    check(
        own || !sa.isUsable() || !revokedIds.contains(sa.connection().remoteId()),
        "no revoked key is used",
        () ->
            "node %d still has an IKE SA with the revoked peer %s"
                .formatted(node.number(), sa.connection().remoteId()));
  }

  @Override
  public void onServicesReconciled(SimNode node, NodeAgentEffect.UpdateServices update) {
    new SimulatedServiceChecks(world).check(node, update);
  }

  @Override
  public void onDnsUpdated(
      SimNode node, NodeAgentEffect.UpdateServices update, ServiceDnsSnapshot facts) {
    dnsChecks.check(node, update, facts);
  }

  @Override
  public void onExportsUpdated(SimNode node, TrustedServiceExports exports) {
    clusterSet.checkLimits(node, exports);
  }

  public SimulatedDnsChecks dnsChecks() {
    return dnsChecks;
  }

  public SimulatedPolicyChecks policyChecks() {
    return policyChecks;
  }

  /** Checks that a node ignores datagrams from peers that it knows to be revoked. */
  @Override
  public void onReceived(SimNode at, int from, List<ReplicationEffect> effects) {
    if (from < 0
        || !trackingOf(at).policy.revoked().contains(world.nodes().get(from).signer().key())) {
      return;
    }
    boolean processed =
        effects.stream()
            .anyMatch(effect ->
                effect instanceof ReplicationEffect.Store
                    || effect instanceof ReplicationEffect.Send);
    check(
        !processed,
        "no revoked key is used",
        () ->
            ("node %d processed a datagram from node %d, which it knows" + " to be revoked")
                .formatted(at.number(), from));
  }

  @Override
  public void afterEvent() {
    policyChecks.afterEvent();
    boolean changed = false;
    for (var node : world.nodes()) {
      var tracked = trackingOf(node);
      long changes = node.host().changes();
      if (changes != tracked.changes) {
        tracked.changes = changes;
        changed = true;
        packetChecks.check(node, this::allows, this::protects);
      }
    }
    if (changed && connectivity.applies()) {
      connectivity.check();
    }
  }

  /**
   * Returns whether a node may forward packets between a pair of pod CIDRs. Every pair is tolerated
   * while an injected fault has made the node's filter driver report a false success, because the
   * node cannot know that outdated rules are still installed.
   */
  private boolean allows(int node, AllowedCidrPair pair) {
    return nodes.get(node).allowed.contains(pair)
        || world.nodes().get(node).host().filter().faults().hasFalseSuccess();
  }

  private boolean protects(int node, int destination) {
    int cluster = world.scenario().clusterOf(destination);
    return cluster == world.scenario().clusterOf(node)
        || nodes.get(node).protectedClusters.contains(cluster);
  }

  private TrackedNode trackingOf(SimNode node) {
    return nodes.get(node.number());
  }

  static void check(boolean condition, String invariant, Supplier<String> explanation) {
    if (!condition) {
      throw new InvariantViolation(invariant, explanation.get());
    }
  }
}
