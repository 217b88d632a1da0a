// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.Cidr;
import io.selvedge.model.CloudPodNetworkSettings.Cni;
import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.ImmutableCopies;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.PersistentSortedMap;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RemoteClusterRoutes;
import io.selvedge.plan.KernelIpResource.Route;
import io.selvedge.plan.KernelIpResource.Rule;
import io.selvedge.plan.PacketFilterResource.AllowedCidrPair;
import io.selvedge.plan.PacketFilterResource.AllowedOverlaySender;
import io.selvedge.plan.PacketFilterResource.CommunityCidr;
import io.selvedge.plan.PacketFilterResource.CommunityCidr.Side;
import io.selvedge.replication.trust.TrustedClusterSetView;
import io.selvedge.replication.trust.TrustedFabricView.TrustedPayload;
import io.selvedge.replication.trust.TrustedMemberCluster;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The resources that one node needs for traffic between clusters, apart from the tunnels and the
 * routes that depend on their health.
 *
 * <p>Every node fails closed for the prefixes of other clusters. Connectors, and nodes with pods in
 * a shared Community, also get the overlay and the filter elements that permit its packets. A cloud
 * node that runs another CNI plugin instead routes the permitted prefixes to a connector.
 */
final class ClusterSetHostResources {
  private static final List<Cidr> ANY_SOURCE = List.of(Cidr.parse("0.0.0.0/0"), Cidr.parse("::/0"));

  private final ClusterSetPlanner.Inputs in;
  private final TrustedClusterSetView set;
  private final HostNetworkSettings config;
  private final boolean otherCni;

  /** The resources that are being planned, until they move to the maps below. */
  private final Map<String, PlannedHostResource<KernelIpResource>> ip = new TreeMap<>();

  private final Map<String, PlannedHostResource<PacketFilterResource>> filter = new TreeMap<>();
  private final PerNodeMapMerger<String, PlannedHostResource<KernelIpResource>> allIp;
  private final PerNodeMapMerger<String, PlannedHostResource<PacketFilterResource>> allFilter;
  private PersistentSortedMap<RecordSubjectId, TrustedPayload<NodeGrant>> grants =
      PersistentSortedMap.empty();
  private final SortedMap<Cidr, List<IpAddress>> connectorsByPrefix = new TreeMap<>();

  /** The IP families of the allowed traffic: true for IPv6, false for IPv4. */
  private final SortedSet<Boolean> families = new TreeSet<>();

  ClusterSetHostResources(ClusterSetPlanner.Inputs in, HostNetworkSettings hostConfig) {
    this.in = in;
    this.set = in.set();
    var own = in.own();
    var cloud = in.settings().cloud();
    this.otherCni = PeerIndependentNodePlan.usesOtherCni(cloud, own, hostConfig);
    this.config = otherCni && cloud.cni() == Cni.CALICO ? hostConfig.forCalico() : hostConfig;
    var home = set.own();
    if (own != null && home != null) {
      if (own.isConnector()) {
        planConnector(own, home);
      } else if (otherCni) {
        planCloudAgent(own, home);
      } else {
        planEndpoint(own, home);
      }
    }
    failClosed();
    allIp = new PerNodeMapMerger<>(ip);
    allFilter = new PerNodeMapMerger<>(filter);
    ip.clear();
    filter.clear();
  }

  /** Replans the local nodes whose grants have changed. Only a connector plans any. */
  void update(PersistentSortedMap<RecordSubjectId, TrustedPayload<NodeGrant>> newGrants) {
    var own = in.own();
    var home = set.own();
    if (own == null || home == null || !own.isConnector()) {
      return;
    }
    for (var node : newGrants.changedKeys(grants)) {
      if (!node.equals(in.self())) {
        var grant = newGrants.get(node);
        if (grant != null) {
          addLocalNode(grant.payload(), grant.record(), own, home);
        }
        allIp.put(node, ip);
        allFilter.put(node, filter);
        ip.clear();
        filter.clear();
      }
    }
    grants = newGrants;
  }

  PersistentSortedMap<String, PlannedHostResource<KernelIpResource>> ip() {
    return allIp.union();
  }

  PersistentSortedMap<String, PlannedHostResource<PacketFilterResource>> filter() {
    return allFilter.union();
  }

  boolean hasOverlay() {
    return ip().containsKey(KernelIpResource.OverlayDevice.BETWEEN_CLUSTERS.key());
  }

  /** Returns the addresses that this node rewrites in the overlay, or null if there are none. */
  @Nullable OverlayAddressTranslation translation() {
    var own = in.own();
    var home = set.own();
    return own != null && own.isConnector() && home != null && set.translation().translates()
        ? new OverlayAddressTranslation(set.translation(), home.published().podCidrs())
        : null;
  }

  /** Returns the cloud plan with the routes and the NAT that another CNI plugin requires. */
  CloudEdgeAccessPlan addTo(CloudEdgeAccessPlan cloud) {
    return otherCni
        ? new CloudEdgeAccessPlan(
            cloud.gateways(),
            cloud.connectorAddresses(),
            cloud.connectorsByPrefix(),
            connectorsByPrefix,
            cloud.hosts().withOtherClusters(config.supported(set.remoteCidrs())))
        : cloud;
  }

  private void failClosed() {
    var reason = new PlanEntryExplanation("fail closed: other clusters need a tunnel", List.of());
    // Other clusters know this cluster's pods by their exposed addresses, and may pass them on.
    var blocked = ImmutableCopies.union(set.remoteCidrs(), in.exposed());
    var remote = config.supported(blocked);
    remote.forEach(cidr -> add(new PacketFilterResource.RemoteClusterCidr(cidr), reason));
    for (var cidr :
        Stream.concat(remote.stream(), Stream.of(ClusterSetAdmission.CONTROL_RANGE)).toList()) {
      add(Route.unreachable(cidr), reason);
      // A cloud agent's packets leave through the other CNI plugin. The connector filters
      // them.
      if (!cidr.overlapsAny(connectorsByPrefix.keySet())) {
        add(new PacketFilterResource.ClusterCidr(cidr), reason);
      }
      if (!otherCni) {
        add(new KernelIpResource.ForeignRuleBypass(cidr), reason);
        add(Rule.toMain(cidr, HostNetworkSettings.LAST_PRIORITY), reason);
      }
    }
  }

  /** Plans an edge, or a cloud node whose CNI plugin is Selvedge. */
  private void planEndpoint(NodeGrant own, TrustedMemberCluster home) {
    for (var community : communitiesOf(own, home)) {
      allowPartners(
          community, Cidr.intersection(own.podCidrs(), home.podCidrs(community)), own, home);
    }
    if (!families.isEmpty()) {
      var reason = new PlanEntryExplanation("is in a shared Community", home.records());
      addOverlay(reason);
      in.connectors()
          .values()
          .forEach(grant -> allowSender(grant.payload().fabricAddress(), ANY_SOURCE, reason));
    }
  }

  private void planCloudAgent(NodeGrant own, TrustedMemberCluster home) {
    var communities = communitiesOf(own, home);
    for (var partner : set.partners()) {
      var prefixes = new TreeSet<Cidr>();
      communities.forEach(community -> prefixes.addAll(partner.podCidrs(community)));
      var connectors = connectorsTo(partner.name());
      var reason =
          new PlanEntryExplanation(
              "cluster %s is reachable only through a connector".formatted(partner.name()),
              partner.records());
      for (var prefix : config.supported(Cidr.merged(prefixes))) {
        add(Route.edge(prefix, null), reason);
        connectorsByPrefix.put(prefix, connectors);
      }
    }
  }

  /** Returns the addresses of the connectors that reach a cluster, those with a tunnel first. */
  private List<IpAddress> connectorsTo(String cluster) {
    var addresses = new ArrayList<IpAddress>();
    for (var state : List.of(RemoteClusterRoutes.State.DIRECT, RemoteClusterRoutes.State.RELAYED)) {
      for (var connector : ConnectorRanker.preferred(in.self(), in.routes().keySet())) {
        var route =
            in.routes().getOrDefault(connector, RemoteClusterRoutes.NONE).clusters().get(cluster);
        var grant = in.connectors().get(connector);
        if (route != null && route.state() == state && grant != null) {
          addresses.addAll(in.settings().cloud().probeAddresses(grant.payload()));
        }
      }
    }
    return addresses;
  }

  private void planConnector(NodeGrant own, TrustedMemberCluster home) {
    var reason =
        new PlanEntryExplanation("a connector links its cluster to other clusters", home.records());
    home.connectors().stream()
        .filter(each -> each.name().equals(own.name()) && each.ikeKey().equals(own.ikeKey()))
        .map(home.admission()::controlAddress)
        .forEach(address -> add(new KernelIpResource.Address(address, config.ownDevice()), reason));
    for (var community : home.admission().communities().keySet()) {
      allowPartners(community, home.podCidrs(community), own, home);
    }
    if (set.isHost()) {
      allowRelaying();
    }
    addOverlay(reason);
    for (boolean v6 : families) {
      add(
          Rule.fromDevice(
              v6,
              HostNetworkSettings.OVERLAY_DEVICE,
              HostNetworkSettings.INBOUND_OVERLAY_TABLE,
              HostNetworkSettings.UNDERLAY_PRIORITY),
          reason);
    }
    set.clusters().values().stream()
        .filter(remote -> set.arePeers(set.self(), remote.name()))
        .forEach(this::allowRemoteConnectors);
  }

  /** Lets another node of this cluster exchange overlay packets with this connector. */
  private void addLocalNode(
      NodeGrant grant, String record, NodeGrant own, TrustedMemberCluster home) {
    var reason =
        new PlanEntryExplanation(
            "node %s uses the overlay".formatted(grant.name()), List.of(record));
    boolean hasPods =
        !in.settings().cloud().usesForeignCni(grant) && !communitiesOf(grant, home).isEmpty();
    if (grant.isConnector()) {
      allowSender(grant.fabricAddress(), ANY_SOURCE, reason);
    } else if (hasPods) {
      allowSender(grant.fabricAddress(), grant.podCidrs(), reason);
    }
    for (var pods : grant.podCidrs()) {
      if (hasPods && families.contains(pods.isV6())) {
        add(Route.inboundOverlay(pods, own.fabricAddress(), grant.fabricAddress()), reason);
      }
    }
  }

  /**
   * Lets a cluster's connectors send for its pods, and the host's also for all partners. The
   * sources have the exposed form, because they are checked before the translation.
   */
  private void allowRemoteConnectors(TrustedMemberCluster remote) {
    var sources = new TreeSet<>(remote.published().podCidrs());
    // The filter accepts only the probes of a relayed path from control addresses.
    sources.add(remote.admission().controlCidr());
    if (remote.name().equals(set.host())) {
      set.partners().forEach(partner -> sources.addAll(partner.published().podCidrs()));
      set.partners().forEach(partner -> sources.add(partner.admission().controlCidr()));
    }
    var reason =
        new PlanEntryExplanation("a connector of cluster " + remote.name(), remote.records());
    remote
        .connectors()
        .forEach(each -> allowSender(remote.admission().controlAddress(each), sources, reason));
  }

  /** Allows the traffic between members, which a connector of the host may relay. */
  private void allowRelaying() {
    var members = new TreeMap<String, List<TrustedMemberCluster>>();
    for (var cluster : set.clusters().values()) {
      if (!cluster.name().equals(set.self())) {
        cluster
            .admission()
            .communities()
            .keySet()
            .forEach(name -> members.computeIfAbsent(name, _ -> new ArrayList<>()).add(cluster));
      }
    }
    members.forEach((community, clusters) -> {
      if (clusters.size() > 1) {
        // Adjacent prefixes merge, even those of different clusters. A packet that returns
        // to its own cluster fails that cluster's source check.
        addMembers(
            community,
            Side.RELAYED,
            podCidrs(community, clusters),
            new PlanEntryExplanation("relays shared Community " + community, List.of()));
      }
    });
  }

  /**
   * Allows the traffic between some of this cluster's prefixes and the other clusters. Only pairs
   * match connections that this node has translated, so its own pods get pairs, as do those of
   * another CNI plugin.
   */
  private void allowPartners(
      String community, SortedSet<Cidr> local, NodeGrant own, TrustedMemberCluster home) {
    var remote = podCidrs(community, set.partners());
    var reason = new PlanEntryExplanation("shared Community " + community, home.records());
    var relayed = new TreeSet<Cidr>();
    for (var prefix : local) {
      if (Stream.concat(own.podCidrs().stream(), in.settings().cloud().pods().stream())
          .anyMatch(prefix::overlaps)) {
        allow(prefix, remote, reason);
      } else if (remote.stream().anyMatch(prefix::hasFamilyOf)) {
        relayed.add(prefix);
      }
    }
    if (!relayed.isEmpty()) {
      addMembers(community, Side.LOCAL, Cidr.widest(relayed), reason);
      addMembers(community, Side.REMOTE, remote, reason);
    }
  }

  private void addMembers(
      String community, Side side, SortedSet<Cidr> prefixes, PlanEntryExplanation reason) {
    for (var prefix : config.supported(prefixes)) {
      if (side != Side.REMOTE) {
        families.add(prefix.isV6());
      }
      add(CommunityCidr.of(community, side, prefix), reason);
    }
  }

  private void allow(Cidr here, SortedSet<Cidr> there, PlanEntryExplanation reason) {
    for (var other : there) {
      if (here.hasFamilyOf(other) && config.supports(here)) {
        families.add(here.isV6());
        add(new AllowedCidrPair(here, other), reason);
        add(new AllowedCidrPair(other, here), reason);
      }
    }
  }

  private void allowSender(
      IpAddress sender, Collection<Cidr> sources, PlanEntryExplanation reason) {
    for (var source : Cidr.merged(sources)) {
      if (families.contains(source.isV6()) || source.overlaps(ClusterSetAdmission.CONTROL_RANGE)) {
        add(new AllowedOverlaySender(sender, source), reason);
      }
    }
  }

  private void addOverlay(PlanEntryExplanation reason) {
    add(KernelIpResource.OverlayDevice.BETWEEN_CLUSTERS, reason);
    add(new KernelIpResource.DeviceForwarding(HostNetworkSettings.OVERLAY_DEVICE), reason);
    // A host without IPv6 pods may still relay IPv6 between members.
    if (families.contains(true)) {
      add(HostNetworkSettings.FORWARDING_V6, reason);
      add(PeerIndependentNodePlan.pathRule(true), reason);
    }
  }

  private static SortedSet<Cidr> podCidrs(String community, List<TrustedMemberCluster> clusters) {
    return Cidr.merged(
        clusters.stream().flatMap(each -> each.podCidrs(community).stream()).toList());
  }

  /** Returns the shared Communities that include the pods of a node of this cluster. */
  private static List<String> communitiesOf(NodeGrant node, TrustedMemberCluster home) {
    // The name of the cloud member never refers to an edge, even if an edge has that name.
    if (node.isEdge() && node.name().equals(ClusterSetAdmission.CLOUD_MEMBER)) {
      return List.of();
    }
    return RemoteClusterPathPlanner.communities(node, home);
  }

  private void add(KernelIpResource resource, PlanEntryExplanation reason) {
    ip.putIfAbsent(resource.key(), new PlannedHostResource<>(resource, reason));
  }

  private void add(PacketFilterResource resource, PlanEntryExplanation reason) {
    filter.putIfAbsent(resource.key(), new PlannedHostResource<>(resource, reason));
  }
}
