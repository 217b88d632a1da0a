// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.world;

import io.selvedge.actors.allocation.NodeKeys;
import io.selvedge.actors.authority.InMemoryAuthority;
import io.selvedge.actors.behavior.InMemoryEntityClient;
import io.selvedge.actors.behavior.IntentReconciler;
import io.selvedge.authority.OfflineAuthorityRunner;
import io.selvedge.model.Cidr;
import io.selvedge.model.CloudPodNetworkSettings;
import io.selvedge.model.CloudToEdgeAccessSettings;
import io.selvedge.model.ClusterSetIntent;
import io.selvedge.model.ConnectorPorts;
import io.selvedge.model.FabricDnsSettings;
import io.selvedge.model.Intent;
import io.selvedge.model.Intent.CommunityIntent;
import io.selvedge.model.Intent.FabricIntent;
import io.selvedge.model.Intent.NodeIntent;
import io.selvedge.model.IpAddress;
import io.selvedge.model.NodeRole;
import io.selvedge.model.PolicyIntent;
import io.selvedge.model.RecordSlotKey;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.sim.net.SimConnectorAccess;
import io.selvedge.sim.net.SimUnderlay;
import io.selvedge.sim.scenario.SimulationScenario;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The desired state of a simulated fabric, and the authority that turns it into signed records. The
 * authority's journal survives a crash of the node on which it runs.
 */
public final class SimAuthority {
  static final String CLUSTER = "sim";

  /** The prefix from which a member's nodes get a second pod CIDR. No admission includes it. */
  private static final Cidr UNADMITTED_CIDR = Cidr.parse("10.250.0.0/16");

  private final SimulationScenario scenario;
  private final SimUnderlay underlay;
  private final int cluster;
  private final InMemoryAuthority authority;
  private final InMemoryEntityClient entities;
  private final IntentReconciler reconciler;
  private final List<SignedRecord> history = new ArrayList<>();
  private final TreeMap<RecordSlotKey, SignedRecord> published = new TreeMap<>();
  private final FakeSigner signatures;
  private final SimTrustRoot trustRoot;
  private final TreeMap<String, NodeIntent> nodes = new TreeMap<>();
  private final TreeMap<String, NodeKeys> keys = new TreeMap<>();
  private final List<SortedSet<Integer>> communities = new ArrayList<>();
  private final SortedMap<String, List<IpAddress>> connectors = new TreeMap<>();
  private final Set<Integer> drained = new HashSet<>();
  private FabricIntent fabric;
  private SortedMap<String, Intent.ServiceIntent> services = new TreeMap<>();
  private PolicyIntent policies = PolicyIntent.EMPTY;
  private int eventsRead;

  SimAuthority(
      SimulationScenario scenario,
      SimUnderlay underlay,
      FakeSigner signatures,
      SimTrustRoot trustRoot,
      int cluster) {
    this.scenario = scenario;
    this.underlay = underlay;
    this.cluster = cluster;
    this.signatures = signatures;
    this.trustRoot = trustRoot;
    var random = new SplittableRandom(scenario.seed());
    this.authority = new InMemoryAuthority(SimCluster.name(cluster), trustRoot.authority(), random);
    this.entities = new InMemoryEntityClient(authority);
    this.reconciler = new IntentReconciler(entities, SimCluster.name(cluster), random);
    scenario.communities().forEach(each -> communities.add(new TreeSet<>(each)));
    scenario.nodesOf(cluster).forEach(this::add);
    this.fabric = fabric(scenario.podCidr(cluster).toString());
  }

  /** Declares the current underlay address of each connector, as an operator would. */
  void updateConnectorAddresses() {
    scenario.nodesOf(cluster).stream().filter(scenario::isConnector).forEach(this::add);
    fabric =
        new FabricIntent(
            fabric.cluster(),
            fabric.clusterCidrs(),
            fabric.serviceCidrs(),
            connectors,
            new TreeSet<>(),
            null,
            CloudPodNetworkSettings.NONE,
            ports(),
            FabricDnsSettings.DEFAULT,
            false);
  }

  private FabricIntent fabric(String... pods) {
    return new FabricIntent(
        SimCluster.name(cluster),
        cidrs(pods),
        cidrs("10.96.0.0/16"),
        connectors,
        new TreeSet<>(),
        null,
        CloudPodNetworkSettings.NONE,
        ports(),
        FabricDnsSettings.DEFAULT,
        false);
  }

  private ConnectorPorts ports() {
    if (!scenario.hasRestrictedNetworks()) {
      return ConnectorPorts.DEFAULT;
    }
    var hosts = new TreeMap<String, List<String>>();
    scenario.nodesOf(cluster).stream()
        .filter(scenario::isConnector)
        .forEach(node -> hosts.put(name(node), List.of(SimConnectorAccess.hostName(node))));
    return new ConnectorPorts(0, SimConnectorAccess.TCP_PORT, false, false, hosts);
  }

  private void add(int node) {
    if (scenario.isConnector(node)) {
      var addresses = new ArrayList<>(List.of(underlay.addressOf(node)));
      if (scenario.hasRestrictedNetworks()) {
        underlay.access().addConnector(node);
        if (scenario.seed() % 2 == 0) { // Otherwise, only the name leads to the second address.
          addresses.add(SimConnectorAccess.secondAddress(node));
        }
      }
      connectors.put(name(node), addresses);
    }
    var member = scenario.members().get(node);
    var roles =
        scenario.isConnector(node)
            ? drained.contains(node)
                ? List.of(NodeRole.CLOUD, NodeRole.CONNECTOR, NodeRole.DRAINING)
                : List.of(NodeRole.CLOUD, NodeRole.CONNECTOR)
            : scenario.isRelay(node)
                ? List.of(NodeRole.EDGE, NodeRole.RELAY)
                : List.of(NodeRole.EDGE);
    nodes.put(
        name(node),
        new NodeIntent(
            name(node),
            "u" + node,
            new TreeSet<>(roles),
            "s" + member.site(),
            "",
            "",
            cidrs(scenario.podCidr(cluster).block(24, node).toString()),
            member.hasPublicAddress() ? List.<IpAddress>of(underlay.addressOf(node)) : List.of(),
            new TreeSet<>(),
            CloudToEdgeAccessSettings.PODS_ONLY,
            0));
    keys.put(name(node), new NodeKeys(signatures.signer(node).key(), SimNode.ikeKey(node)));
  }

  /** Adds a second pod CIDR to the fabric, or removes it again. */
  void setExtraFabricCidr(boolean added) {
    fabric = added ? fabric("10.244.0.0/16", "10.247.0.0/16") : fabric("10.244.0.0/16");
  }

  /**
   * Adds a second pod CIDR to a node, or removes it again. Does nothing if the node has been
   * removed.
   */
  void setExtraNodeCidr(int node, boolean added) {
    var first = scenario.podCidr(cluster).block(24, node).toString();
    var second =
        cluster == 0 ? scenario.podCidr(0).block(24, 100 + node) : UNADMITTED_CIDR.block(24, node);
    var pods = added ? cidrs(first, second.toString()) : cidrs(first);
    if (cluster > 0) {
      fabric = fabric(scenario.podCidr(cluster).toString(), UNADMITTED_CIDR.toString());
    }
    nodes.computeIfPresent(
        name(node),
        (_, now) ->
            new NodeIntent(
                now.name(),
                now.uid(),
                now.roles(),
                now.site(),
                now.zone(),
                now.region(),
                pods,
                now.publicAddresses(),
                new TreeSet<>(),
                CloudToEdgeAccessSettings.PODS_ONLY,
                0));
  }

  void drain(int connector, boolean drain) {
    if (drain) {
      drained.add(connector);
    } else {
      drained.remove(connector);
    }
    add(connector);
  }

  static String name(int node) {
    return "n" + node;
  }

  void join(int community, int node) {
    communities.get(community).add(node);
  }

  void leave(int community, int node) {
    communities.get(community).remove(node);
  }

  void remove(int node) {
    nodes.remove(name(node));
    communities.forEach(each -> each.remove(node));
  }

  /** Sets the desired services and returns whether they have changed. */
  boolean setServices(SortedMap<String, Intent.ServiceIntent> desired) {
    boolean changed = !desired.equals(services);
    services = desired;
    return changed;
  }

  /** Sets the desired network policies and pods. */
  void setPolicies(PolicyIntent desired) {
    policies = desired;
  }

  /** Returns whether a node is still part of the desired state. */
  public boolean isDesired(int node) {
    return nodes.containsKey(name(node));
  }

  /** Returns whether two edges share a Community, so that their pods should reach each other. */
  public boolean shareCommunity(int a, int b) {
    return communities.stream().anyMatch(each -> each.contains(a) && each.contains(b));
  }

  /** Returns the nodes of each Community, including those of other clusters. */
  List<SortedSet<Integer>> communities() {
    return communities;
  }

  /** Returns the desired state, without the parts that concern other clusters. */
  Intent intent() {
    var desired = new TreeMap<String, CommunityIntent>();
    for (int i = 0; i < communities.size(); i++) {
      var members = new TreeSet<String>();
      communities.get(i).stream()
          .filter(this::isDesired)
          .forEach(node -> members.add(fabric.cluster() + "." + name(node)));
      // Only the host declares the Communities that include other clusters.
      if (cluster == 0 || members.size() == communities.get(i).size()) {
        desired.put("c" + i, new CommunityIntent("c" + i, members));
      }
    }
    return new Intent(fabric, nodes, desired, services, ClusterSetIntent.NONE, PolicyIntent.EMPTY)
        .withPolicies(policies);
  }

  /**
   * Passes a desired state to the authority and returns the records that it has signed since the
   * previous call.
   *
   * @param retry receives the delay after which deferred policy records must be reconciled
   */
  List<SignedRecord> reconcile(Intent intent, Instant now, Consumer<Duration> retry) {
    try {
      var desired = new IntentReconciler.DesiredState(intent, keys, new TreeSet<>());
      reconciler.reconcile(desired);
      var retryAfter = reconciler.reconcilePolicies(desired, false, now).retryAfter();
      if (retryAfter != null) {
        retry.accept(retryAfter);
      }
    } catch (IntentReconciler.NoReplyException journalFailure) {
      // Records that were signed before the journal failed are still published.
    } catch (InterruptedException unexpected) {
      throw new IllegalStateException(
          "unexpected interrupt: in-memory entities never block", unexpected);
    }
    var newRecords =
        authority.since(eventsRead).stream()
            .flatMap(event -> authority.published(event).stream())
            .toList();
    eventsRead = authority.eventCount();
    newRecords.forEach(record -> {
      signatures.register(record);
      history.add(record);
      published.put(record.slot(), record);
    });
    return newRecords;
  }

  /** Makes the next {@code times} writes to the authority's journal fail. */
  void failNext(int times) {
    entities.failNext(times);
  }

  /** Returns the latest record that the authority has published in each slot. */
  public List<SignedRecord> published() {
    return List.copyOf(published.values());
  }

  /** Returns every record that the authority has published, oldest first. */
  public List<SignedRecord> history() {
    return Collections.unmodifiableList(history);
  }

  List<SignedRecord> enrollment(int node) {
    var records =
        new ArrayList<>(OfflineAuthorityRunner.recordsFor(name(node), published.values()));
    if (!records.contains(trustRoot.bundle())) {
      records.add(trustRoot.bundle());
    }
    return records;
  }

  private static SortedSet<Cidr> cidrs(String... cidrs) {
    return Stream.of(cidrs).map(Cidr::parse).collect(Collectors.toCollection(TreeSet::new));
  }
}
