// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.Cidr;
import io.selvedge.model.CloudPodNetworkSettings;
import io.selvedge.model.CloudPodNetworkSettings.Cni;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload.FabricSettings;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.PersistentSortedMap;
import io.selvedge.plan.KernelIpResource.Route;
import io.selvedge.plan.KernelIpResource.Rule;
import io.selvedge.replication.trust.TrustedFabricView.TrustedPayload;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The part of a node's plan that does not depend on its peers: fail-closed rules for all prefixes
 * of the fabric, and the addresses, routes and CNI configuration that follow from the node's own
 * grant.
 */
record PeerIndependentNodePlan(
    PersistentSortedMap<String, PlannedHostResource<KernelIpResource>> ip,
    PersistentSortedMap<String, PlannedHostResource<PacketFilterResource>> filter,
    PersistentSortedMap<String, PlannedHostResource<CniConflist>> cni) {

  static PeerIndependentNodePlan of(
      TrustedPayload<FabricSettings> settings,
      @Nullable TrustedPayload<NodeGrant> own,
      SortedSet<IpAddress> rateLimitExempt,
      HostNetworkSettings hostConfig) {
    var ip = new ArrayList<PlannedHostResource<KernelIpResource>>();
    var filter = new ArrayList<PlannedHostResource<PacketFilterResource>>();
    var cni = new ArrayList<PlannedHostResource<CniConflist>>();
    var cloud = settings.payload().cloud();
    boolean otherCni = usesOtherCni(cloud, own == null ? null : own.payload(), hostConfig);
    var config = otherCni && cloud.cni() == Cni.CALICO ? hostConfig.forCalico() : hostConfig;
    boolean connector = own != null && own.payload().isConnector();
    addFailClosedRules(
        settings,
        own,
        config,
        connector,
        otherCni ? new TreeSet<>() : prefixes(settings.payload()),
        rateLimitExempt,
        ip,
        filter);
    if (otherCni) {
      addForOtherCni(settings, own, config, ip);
    } else {
      addPodAndServiceGuards(settings, config, ip, filter);
    }
    if (own != null) {
      ip.add(
          new PlannedHostResource<>(
              new KernelIpResource.Address(own.payload().fabricAddress(), config.ownDevice()),
              grantReason(own)));
      if (!otherCni) {
        addGrantedResources(own, config, ip, filter);
      }
      if (own.payload().isConnector()) {
        addConnectorAddresses(settings, own, config, ip);
      }
      if (connector && settings.payload().hasStandby()) {

        addForwarding(settings, config, ip);
      }
      addPathRules(settings, own, config, ip);
      if (!otherCni && !own.payload().podCidrs().isEmpty()) {
        cni.add(
            new PlannedHostResource<>(
                new CniConflist(
                    HostNetworkSettings.NETWORK,
                    config.bridge(),
                    settings.payload().mtu(),
                    own.payload().podCidrs()),
                grantReason(own)));
      }
    }
    return new PeerIndependentNodePlan(
        NodeNetworkPlan.byKey(ip), NodeNetworkPlan.byKey(filter), NodeNetworkPlan.byKey(cni));
  }

  /** Returns whether a node's pods use another CNI plugin, even while the node has no grant. */
  static boolean usesOtherCni(
      CloudPodNetworkSettings cloud, @Nullable NodeGrant own, HostNetworkSettings config) {
    return own == null
        ? cloud.cni() != Cni.SELVEDGE && config.inCloud()
        : cloud.usesForeignCni(own);
  }

  private static SortedSet<Cidr> prefixes(FabricSettings payload) {
    var all = new TreeSet<>(payload.clusterCidrs());
    all.addAll(payload.serviceCidrs());
    all.add(payload.fabricCidr());
    return all;
  }

  /**
   * Adds the basic forwarding and fail-closed resources. They come first and do not require a
   * grant.
   */
  private static void addFailClosedRules(
      TrustedPayload<FabricSettings> settings,
      @Nullable TrustedPayload<NodeGrant> own,
      HostNetworkSettings config,
      boolean connector,
      SortedSet<Cidr> protectedCidrs,
      SortedSet<IpAddress> rateLimitExempt,
      List<PlannedHostResource<KernelIpResource>> ip,
      List<PlannedHostResource<PacketFilterResource>> filter) {
    var reason = failClosedReason(settings);
    var payload = settings.payload();
    HostNetworkSettings.SYSCTLS.forEach(sysctl ->
        ip.add(
            new PlannedHostResource<>(
                sysctl, new PlanEntryExplanation("nodes must forward packets", List.of()))));
    var forwards = new PlanEntryExplanation("pod traffic must be forwarded", List.of());
    var tunnels = config.tunnelDevices();
    if (connector && payload.ports().workers()) {
      tunnels.addAll(IkeWorkerDaemon.DEVICES);
    }
    if (connector && payload.hasStandby()) {
      tunnels.add(HostNetworkSettings.FORWARDING_DEVICE);
    }
    Stream.concat(config.forwardingDevices().stream(), tunnels.stream())
        .forEach(device ->
            ip.add(
                new PlannedHostResource<>(
                    new KernelIpResource.DeviceForwarding(device), forwards)));
    if (payload.hasV6()) {
      ip.add(new PlannedHostResource<>(HostNetworkSettings.FORWARDING_V6, forwards));
    }
    ip.add(
        new PlannedHostResource<>(new KernelIpResource.FabricDevice(config.ownDevice()), reason));
    filter.add(
        new PlannedHostResource<>(
            new PacketFilterResource.FixedRules(
                tunnels,
                config.localDevices(),
                config.controlPort(),
                config.gatewayPort(),
                config.clusterPort(),
                config.authorityPorts(),
                connector && payload.hasStandby(),
                protectedCidrs,
                rateLimitExempt,
                false,
                null,
                own == null ? List.of() : payload.cloud().probeAddresses(own.payload())),
            reason));

    if (config.supports(payload.fabricCidr())) {
      ip.add(new PlannedHostResource<>(Route.unreachable(payload.fabricCidr()), reason));
      filter.add(
          new PlannedHostResource<>(
              new PacketFilterResource.FabricCidr(payload.fabricCidr()), reason));
    }
  }

  private static PlanEntryExplanation failClosedReason(TrustedPayload<FabricSettings> settings) {
    return new PlanEntryExplanation(
        "fail closed: no traffic outside a tunnel", List.of(settings.record()));
  }

  /**
   * Adds the resources for a node whose pods use another CNI plugin. They include the gateway
   * address, which probes and routes need even while the plugin has not assigned it. Flannel
   * assigns the address only with the first pod, and Calico only while Felix's device exists.
   */
  private static void addForOtherCni(
      TrustedPayload<FabricSettings> settings,
      @Nullable TrustedPayload<NodeGrant> own,
      HostNetworkSettings config,
      List<PlannedHostResource<KernelIpResource>> ip) {
    for (var cluster : settings.payload().clusterCidrs()) {
      ip.add(
          new PlannedHostResource<>(
              Rule.toTable(
                  cluster.isV6(),
                  HostNetworkSettings.EDGE_TABLE,
                  HostNetworkSettings.EDGE_PRIORITY),
              failClosedReason(settings)));
      // Without an overlay network, traffic within the cloud may need the default route.
      if (own == null
          || !own.payload().podCidrs().isEmpty()
          || !cluster.overlapsAny(settings.payload().cloud().pods())) {
        ip.add(new PlannedHostResource<>(Route.unreachable(cluster), failClosedReason(settings)));
      }
    }
    if (own != null) {
      for (var pods : own.payload().podCidrs()) {
        // Only a single address is Calico's tunnel address. A pod may have any other
        // address.
        if (settings.payload().cloud().cni() == Cni.FLANNEL
            || pods.length() == pods.base().bits()) {
          ip.add(
              new PlannedHostResource<>(
                  new KernelIpResource.Address(pods.gateway(), config.ownDevice()),
                  grantReason(own)));
        }
      }
    }
  }

  /**
   * Adds the fail-closed rules and routes for all pod and service CIDRs. Used on nodes where
   * Selvedge is the CNI plugin and therefore handles all of this traffic.
   */
  private static void addPodAndServiceGuards(
      TrustedPayload<FabricSettings> settings,
      HostNetworkSettings config,
      List<PlannedHostResource<KernelIpResource>> ip,
      List<PlannedHostResource<PacketFilterResource>> filter) {
    var reason = failClosedReason(settings);
    var payload = settings.payload();
    for (var cidr : payload.clusterCidrs()) {
      ip.add(new PlannedHostResource<>(Route.unreachable(cidr), reason));
      filter.add(new PlannedHostResource<>(new PacketFilterResource.ClusterCidr(cidr), reason));
    }
    var tunnelled = new TreeSet<>(payload.clusterCidrs());
    tunnelled.add(payload.fabricCidr());
    for (var cidr : config.supported(tunnelled)) {
      ip.add(new PlannedHostResource<>(new KernelIpResource.ForeignRuleBypass(cidr), reason));
      ip.add(
          new PlannedHostResource<>(Rule.toMain(cidr, HostNetworkSettings.LAST_PRIORITY), reason));
    }
    for (var cidr : payload.serviceCidrs()) {
      ip.add(new PlannedHostResource<>(Route.toDevice(cidr, config.ownDevice()), reason));
      filter.add(new PlannedHostResource<>(new PacketFilterResource.ServiceCidr(cidr), reason));
    }
  }

  private static PlanEntryExplanation grantReason(TrustedPayload<NodeGrant> own) {
    return new PlanEntryExplanation("granted to this node", List.of(own.record()));
  }

  private static void addGrantedResources(
      TrustedPayload<NodeGrant> own,
      HostNetworkSettings config,
      List<PlannedHostResource<KernelIpResource>> ip,
      List<PlannedHostResource<PacketFilterResource>> filter) {
    var reason = grantReason(own);
    var device = config.ownDevice();

    var podCidrs = own.payload().podCidrs();
    if (!podCidrs.isEmpty()) {
      ip.add(
          new PlannedHostResource<>(
              new KernelIpResource.PodBridge(config.bridge(), podCidrs), reason));
    }
    for (var server : podCidrs.isEmpty() ? List.<IpAddress>of() : config.nameServers()) {
      ip.add(
          new PlannedHostResource<>(
              new KernelIpResource.Address(server, device),
              new PlanEntryExplanation("DNS server address for pods", List.of())));
    }
    var probed =
        podCidrs.stream()
            .filter(cidr -> cidr.probeAddress() != null)
            .collect(Collectors.toCollection(TreeSet::new));
    if (!probed.isEmpty()) {
      ip.add(
          new PlannedHostResource<>(
              new KernelIpResource.ProbeNetns(config.bridge(), probed), reason));
    }
    for (var pods : podCidrs) {
      ip.add(
          new PlannedHostResource<>(new KernelIpResource.Address(pods.gateway(), device), reason));
      ip.add(
          new PlannedHostResource<>(Rule.toMain(pods, HostNetworkSettings.FIRST_PRIORITY), reason));
      filter.add(new PlannedHostResource<>(new PacketFilterResource.LocalPodCidr(pods), reason));
      for (var other : podCidrs) {
        if (other.hasFamilyOf(pods)) {
          filter.add(
              new PlannedHostResource<>(
                  new PacketFilterResource.AllowedCidrPair(pods, other), reason));
        }
      }
    }
  }

  /**
   * Gives a connector an address in each cluster CIDR in which it has no pods. The connector's
   * traffic selectors cover every cluster CIDR, and userspace ESP installs a tunnel only if each
   * selector contains a local address. The first address of the CIDR is used because no pod has it.
   */
  private static void addConnectorAddresses(
      TrustedPayload<FabricSettings> settings,
      TrustedPayload<NodeGrant> own,
      HostNetworkSettings config,
      List<PlannedHostResource<KernelIpResource>> ip) {
    var reason =
        new PlanEntryExplanation(
            "a connector relays for all pods", List.of(settings.record(), own.record()));
    ip.add(
        new PlannedHostResource<>(
            new KernelIpResource.Address(
                settings.payload().fabricCidr().base(), config.ownDevice()),
            new PlanEntryExplanation("answers the probes of trial tunnels", reason.records())));
    for (var cluster : settings.payload().clusterCidrs()) {
      if (own.payload().podCidrs().stream().noneMatch(cluster::contains)) {
        var address = new KernelIpResource.Address(cluster.base(), config.ownDevice());
        ip.add(new PlannedHostResource<>(address, reason));
      }
    }
  }

  /**
   * Adds the device and the rules for {@link TunnelPlanner#forwardingRoutes}. For relayed packets,
   * these routes take precedence over a tunnel, which may not cover such packets. The connector's
   * own packets, such as replies to probes, prefer the tunnel.
   */
  private static void addForwarding(
      TrustedPayload<FabricSettings> settings,
      HostNetworkSettings config,
      List<PlannedHostResource<KernelIpResource>> ip) {
    var reason =
        new PlanEntryExplanation("connectors forward for each other", List.of(settings.record()));
    var added =
        new ArrayList<KernelIpResource>(List.of(KernelIpResource.OverlayDevice.BETWEEN_CONNECTORS));
    var devices = new ArrayList<>(List.of(config.relayDevice()));
    devices.addAll(settings.payload().ports().workers() ? IkeWorkerDaemon.DEVICES : List.of());
    for (boolean v6 : settings.payload().hasV6() ? List.of(false, true) : List.of(false)) {
      added.add(
          Rule.toTable(
              v6, HostNetworkSettings.FORWARDING_TABLE, HostNetworkSettings.PATH_PRIORITY + 1));
      for (var device : devices) {
        for (int table :
            List.of(HostNetworkSettings.FORWARDING_TABLE, HostNetworkSettings.CONNECTOR_TABLE)) {
          added.add(Rule.fromDevice(v6, device, table, HostNetworkSettings.PATH_PRIORITY - 1));
        }
      }
    }
    added.forEach(each -> ip.add(new PlannedHostResource<>(each, reason)));
  }

  private static void addPathRules(
      TrustedPayload<FabricSettings> settings,
      TrustedPayload<NodeGrant> own,
      HostNetworkSettings config,
      List<PlannedHostResource<KernelIpResource>> ip) {
    var reason =
        new PlanEntryExplanation("routes select the direct or relayed path", List.of(own.record()));
    ip.add(new PlannedHostResource<>(pathRule(false), reason));
    if (settings.payload().hasV6()) {
      ip.add(new PlannedHostResource<>(pathRule(true), reason));
    }
    var from = own.payload().fabricAddress();
    var rules = new ArrayList<>(probeRules(from, config));
    if (!own.payload().isConnector()) {
      rules.addAll(probeRules(from, config.relayDevice(), HostNetworkSettings.RELAY_TABLE));
    }
    rules.forEach(rule -> ip.add(new PlannedHostResource<>(rule, reason)));
  }

  /** Returns the rules that keep the probes from a local address within the direct tunnels. */
  static List<KernelIpResource> probeRules(IpAddress from, HostNetworkSettings config) {
    var rules =
        new ArrayList<>(probeRules(from, config.directDevice(), HostNetworkSettings.PROBE_TABLE));
    rules.add(Rule.rejectProbes(from, HostNetworkSettings.PROBE_PRIORITY + 1));
    return rules;
  }

  private static List<KernelIpResource> probeRules(IpAddress from, String device, int table) {
    int priority = HostNetworkSettings.PROBE_PRIORITY;
    var rule = Rule.probes(from, table, priority);
    return from.isV6()
        ? List.of(rule, Rule.probeReplies(from, device, table, priority))
        : List.of(rule);
  }

  static KernelIpResource pathRule(boolean v6) {
    return Rule.toTable(v6, HostNetworkSettings.PATH_TABLE, HostNetworkSettings.PATH_PRIORITY);
  }
}
