// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.policy;

import io.selvedge.model.Cidr;
import io.selvedge.model.CloudPodNetworkSettings;
import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload.FabricSettings;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.ServiceSpec;
import io.selvedge.model.TransportProtocol;
import io.selvedge.plan.KernelIpResource;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.policy.PolicyNatAddressMap.RelayedPort;
import io.selvedge.plan.service.DnsFallbackPlan;
import io.selvedge.replication.service.TrustedServices;
import io.selvedge.replication.trust.TrustedFabricView;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Derives a node's {@link PolicyNatAddressMap} from its records. Only changed Services are decoded
 * again. Not thread-safe.
 */
public final class PolicyNatAddressMapBuilder {
  /** The endpoints in the host network of a node, by Service. */
  private final Map<String, List<ServiceSpec.Pod>> hostEndpoints = new HashMap<>();

  private TrustedServices services = TrustedServices.NONE;
  private Set<Cidr> clusterCidrs = Set.of();

  /** Returns the substitutions of the node whose plan is given. */
  public PolicyNatAddressMap find(
      TrustedFabricView view, NodeNetworkPlan plan, TrustedServices now) {
    var settings = view.fabricSettings();
    var own = view.nodeGrant(plan.self());
    if (settings == null || own == null) {
      return PolicyNatAddressMap.NONE;
    }
    updateEndpoints(settings, now);
    var hosts = new TreeMap<IpAddress, Set<IpAddress>>();
    plan.cloud()
        .hosts()
        .remoteGateways()
        .forEach((host, gateway) -> hosts.computeIfAbsent(gateway, _ -> new TreeSet<>()).add(host));
    hostEndpoints.values().stream()
        .flatMap(List::stream)
        .forEach(pod -> {
          var node = pod.node();
          var host = pod.address();
          if (node != null && host != null && !node.equals(plan.self())) {
            gateways(view, List.of(node), host)
                .forEach(gateway -> hosts.computeIfAbsent(gateway, _ -> new TreeSet<>()).add(host));
          }
        });

    boolean isEdge = own.isEdge();
    var connectors = settings.connectors().keySet();
    var relays = new ArrayList<RelayedPort>();
    var apiServers = settings.cloud().apiServers();
    for (boolean v6 : List.of(false, true)) {
      var servers = new TreeMap<>(apiServers);
      servers.keySet().removeIf(server -> server.isV6() != v6);
      if (isEdge && !servers.isEmpty()) {
        relays.add(
            new RelayedPort(
                gateways(view, connectors, servers.firstKey()),
                TransportProtocol.TCP,
                CloudPodNetworkSettings.API_RELAY_PORT,
                servers,
                false));
      }
    }
    for (var server : dnsServers(plan)) {
      var fallbacks =
          gateways(
              view,
              isEdge ? plan.peers().keySet() : DnsFallbackPlan.cloudPeers(view, plan).toList(),
              server);
      for (var protocol : List.of(TransportProtocol.TCP, TransportProtocol.UDP)) {
        relays.add(
            new RelayedPort(fallbacks, protocol, DnsFallbackPlan.PORT, Map.of(server, 53), true));
      }
    }
    relays.removeIf(relay -> relay.gateways().isEmpty());
    return new PolicyNatAddressMap(relays, hosts);
  }

  private void updateEndpoints(FabricSettings settings, TrustedServices now) {
    if (!clusterCidrs.equals(settings.clusterCidrs())) {
      clusterCidrs = settings.clusterCidrs();
      services = TrustedServices.NONE;
      hostEndpoints.clear();
    }
    for (var id : now.changedSince(services)) {
      var service = now.get(id);
      var hosts =
          service == null
              ? List.<ServiceSpec.Pod>of()
              : service.spec().pods().stream().filter(this::isHost).toList();
      hostEndpoints.compute(id, (_, _) -> hosts.isEmpty() ? null : hosts);
    }
    services = now;
  }

  private boolean isHost(ServiceSpec.Pod pod) {
    var address = pod.address();
    return pod.node() != null
        && address != null
        && !pod.attributes().has(ServiceSpec.EndpointFlag.LAN_DEVICE)
        && !address.isWithin(clusterCidrs);
  }

  /** Returns the addresses that the node assigns to itself only for its DNS server. */
  private List<IpAddress> dnsServers(NodeNetworkPlan plan) {
    return plan.resources(KernelIpResource.Address.class).stream()
        .map(KernelIpResource.Address::address)
        .filter(each ->
            !each.equals(plan.ownAddress()) && !ClusterSetAdmission.CONTROL_RANGE.contains(each))
        .filter(each -> !each.isWithin(clusterCidrs) && !each.equals(plan.trialAddress()))
        .toList();
  }

  /** Returns the gateway addresses of some nodes in the IP family of an address. */
  private static List<IpAddress> gateways(
      TrustedFabricView view, Collection<RecordSubjectId> nodes, IpAddress family) {
    return nodes.stream()
        .flatMap(node -> Stream.ofNullable(view.grant(node)))
        .flatMap(grant -> Cidr.gatewayFor(family, grant.payload().podCidrs()).stream())
        .distinct()
        .toList();
  }
}
