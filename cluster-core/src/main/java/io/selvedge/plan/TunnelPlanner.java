// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload;
import io.selvedge.model.Payload.FabricSettings;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.plan.IpsecResource.Connection;
import io.selvedge.plan.IpsecResource.TrafficSelectors;
import io.selvedge.plan.KernelIpResource.Route;
import io.selvedge.plan.PeerTunnelPlan.PathType;
import io.selvedge.plan.PeerTunnelPlan.PeeringReason;
import io.selvedge.plan.TunnelFallbackOptions.Relayed;
import io.selvedge.replication.trust.TrustedFabricView;
import io.selvedge.replication.trust.TrustedFabricView.TrustedPayload;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Plans the tunnel between two nodes from the perspective of one of them. The result depends only
 * on the arguments, and swapping the two ends gives the matching plan for the other node.
 */
record TunnelPlanner(
    TrustedPayload<FabricSettings> settings,
    HostNetworkSettings config,
    LocalConditions conditions) {
  PeerTunnelPlan plan(
      NodePeerRelationship peering, TunnelEndpointNode here, TunnelEndpointNode there) {
    return switch (peering.kind()) {
      case CONNECTOR -> viaConnector(peering, here, there);
      case COMMUNITY -> direct(peering, here, here.prefixes(), there, there.prefixes());
      case BACKBONE -> direct(peering, here, here.address(), there, there.address());
      case REMOTE_EDGE, END_TO_END ->
          throw new IllegalArgumentException("not a peering of two grants");
    };
  }

  /**
   * Plans one end of the tunnel between a connector and another node, which is the initiator. With
   * several connectors, the first CHILD_SA covers only the two nodes, so that each connector can be
   * probed separately, and relayed traffic uses a second CHILD_SA. Two connectors need none,
   * because they use {@link #forwardingRoutes}.
   */
  private PeerTunnelPlan viaConnector(
      NodePeerRelationship peering, TunnelEndpointNode here, TunnelEndpointNode there) {
    var fabric = settings.payload();
    boolean mesh = isConnector(here) && isConnector(there);
    boolean initiator = mesh ? here.node().compareTo(there.node()) < 0 : isConnector(there);
    boolean controlOnly =
        !mesh && fabric.cloud().usesForeignCni((initiator ? here : there).payload());
    boolean bothUseOtherCni =
        fabric.cloud().usesForeignCni(here.payload())
            && fabric.cloud().usesForeignCni(there.payload());
    var local = bothUseOtherCni ? here.address() : here.prefixes();
    var remote = bothUseOtherCni ? there.address() : there.prefixes();
    var all = new TreeSet<Cidr>(controlOnly ? List.of() : fabric.clusterCidrs());
    all.add(fabric.fabricCidr());
    var wide =
        TrafficSelectors.ofCommonFamilies(
            isConnector(here) ? all : local, isConnector(there) ? all : remote);
    int configuredPort =
        there.payload().publicPort() == 0 ? fabric.ports().udp() : there.payload().publicPort();
    int port = configuredPort == 0 || !initiator ? Connection.IKE_PORT : configuredPort;
    var worker =
        fabric.ports().workers() && !mesh
            ? IkeWorkerDaemon.of((initiator ? here : there).payload().fabricAddress())
            : null;
    var hosts = fabric.ports().hosts().getOrDefault(there.payload().name(), List.of());
    var choice =
        conditions.connectors().getOrDefault(there.payload().name(), ConnectorChoice.DEFAULT);
    var candidates =
        initiator
            ? ConnectorEndpoints.candidates(
                fabric,
                fabric.connectors().getOrDefault(there.node(), List.of()),
                hosts,
                port,
                worker,
                choice,
                conditions)
            : List.<ConnectorEndpoint>of();
    var target = new RemoteTunnelEndpoint(List.of(), port, !candidates.isEmpty());
    var connection =
        fabric.hasStandby()
            ? connection(here, there, target, TrafficSelectors.ofCommonFamilies(local, remote))
                .withTransit(mesh ? null : wide)
            : connection(here, there, target, wide);
    var trialAddress = new TreeSet<>(List.of(fabric.fabricCidr().base().asCidr()));
    var reason =
        new PlanEntryExplanation(
            peering.rule(),
            List.of(settings.record(), here.grant().record(), there.grant().record()));
    ConnectorEndpoints endpoints = null;
    if (!candidates.isEmpty()) {
      var current = Objects.requireNonNullElse(choice.current(), candidates.getFirst());
      PeerTunnelPlan trial = null;
      if (choice.trial() != null) {
        var narrow = connection.forTrial(new TrafficSelectors(here.address(), trialAddress));
        trial =
            new PeerTunnelPlan(
                there.node(),
                narrow.remoteId(),
                peering.kind(),
                fabric.fabricCidr().base(),
                List.of(),
                PathType.DIRECT,
                through(choice.trial(), narrow),
                List.of(),
                new PlanEntryExplanation(
                    "tests %s of %s".formatted(choice.trial(), there.payload().name()), List.of()),
                Relayed.NONE);
      }
      connection = through(current, connection);
      var source =
          current.transport() == ConnectorEndpoint.Transport.PROXY
              ? null
              : conditions.source(current.address());
      endpoints = new ConnectorEndpoints(candidates, hosts, current, source, trial);
    } else if (!initiator && !mesh) {
      connection = connection.withTrial(new TrafficSelectors(trialAddress, there.address()));
    }
    boolean usesOtherConnector =
        fabric.hasStandby()
            && !isConnector(there)
            && there.connectors().stream().anyMatch(each -> fabric.connectors().containsKey(each))
            && !there.connectors().contains(here.node());
    return peer(
        peering.kind(),
        here,
        there,
        PathType.DIRECT,
        connection,
        isConnector(here) ? routes(here, remote, config.relayDevice()) : relayRoutes(here, all),
        reason,
        new TunnelFallbackOptions.ToConnector(
            usesOtherConnector, fabric.ports().tcp(), endpoints, worker, List.of()));
  }

  private Connection through(ConnectorEndpoint endpoint, Connection connection) {
    var to = List.of(endpoint.ikeAddress());
    return connection
        .withRemote(to, endpoint.ikePorts().getFirst())
        .withAddresses(endpoint.isForwarded() ? null : conditions.source(endpoint.address()), to);
  }

  /** Returns the routes through a connector, with an MTU that also fits if it forwards. */
  private List<Route> relayRoutes(TunnelEndpointNode here, SortedSet<Cidr> all) {
    return routes(here, all, config.relayDevice()).stream()
        .map(route ->
            !settings.payload().hasStandby()
                    || route.keepsMtuWhenForwarded(here.payload().fabricAddress())
                ? route
                : route.withMtu(HostNetworkSettings.OVERLAY_MTU))
        .toList();
  }

  /**
   * Returns the routes with which a connector forwards packets for another connector, or for a node
   * that reports only other connectors as active.
   */
  Map<String, PlannedHostResource<KernelIpResource>> forwardingRoutes(
      TunnelEndpointNode here, RecordSubjectId node, TrustedFabricView view) {
    if (!isConnector(here) || !settings.payload().hasStandby()) {
      return Map.of();
    }
    var there = TunnelEndpointNode.withoutEndpoints(view, node);
    boolean mesh = isConnector(there);
    if (!mesh && there.connectors().contains(here.node())) {
      return Map.of();
    }
    var hop =
        (mesh ? List.of(node) : there.connectors())
            .stream()
                .filter(each -> view.grant(each) != null)
                .map(each -> TunnelEndpointNode.withoutEndpoints(view, each))
                .filter(this::isConnector)
                .findFirst()
                .orElse(null);
    if (hop == null) {
      return Map.of();
    }
    var outer =
        new KernelIpResource.Encapsulation(
            here.payload().fabricAddress(), hop.payload().fabricAddress());
    var reason =
        new PlanEntryExplanation(
            "connector %s delivers the packets".formatted(hop.payload().name()), List.of());
    // The other CNI plugin leads to the pods of a cloud agent.
    var prefixes =
        !mesh && settings.payload().cloud().usesForeignCni(there.payload())
            ? there.address()
            : there.prefixes();
    var routes = new HashMap<String, PlannedHostResource<KernelIpResource>>();
    for (var path : routes(here, config.supported(prefixes), config.relayDevice())) {
      var route =
          path.forwarded(
              mesh ? HostNetworkSettings.CONNECTOR_TABLE : HostNetworkSettings.FORWARDING_TABLE,
              outer);
      routes.put(route.key(), new PlannedHostResource<>(route, reason));
    }
    return routes;
  }

  private boolean isConnector(TunnelEndpointNode end) {
    return end.payload().isConnector() && settings.payload().connectors().containsKey(end.node());
  }

  private PeerTunnelPlan direct(
      NodePeerRelationship peering,
      TunnelEndpointNode here,
      SortedSet<Cidr> local,
      TunnelEndpointNode there,
      SortedSet<Cidr> remote) {
    var records = new LinkedHashSet<>(peering.records());
    boolean community = peering.kind() == PeeringReason.COMMUNITY;
    if (!community) {
      records.addAll(List.of(here.grant().record(), there.grant().record()));
    }
    var routes = routes(here, remote, config.directDevice());
    var relayed =
        community
            ? new Relayed(
                routes(here, there.address(), config.directDevice()),
                endToEnd(peering, here, there))
            : Relayed.NONE;
    var plain = DirectPath.between(here, there);
    var path = plain == null && community ? DirectPath.withHolePunching(here, there) : plain;
    if (path == null) {
      var reason =
          new PlanEntryExplanation(
              peering.rule() + "; relayed because no direct path is known", List.copyOf(records));
      return peer(peering.kind(), here, there, PathType.RELAY, null, List.of(), reason, relayed);
    }
    boolean initiator = path.initiator().equals(here.node());
    var target =
        initiator
            ? new RemoteTunnelEndpoint(path.addresses(), path.port(), true)
            : new RemoteTunnelEndpoint(List.of(), Connection.IKE_PORT, false);
    var transit = community && plain != null ? transitSelectors(here, there) : null;
    var punch =
        plain != null
            ? null
            : DirectPath.NodePublicEndpoint.of(here)
                .holePunchTo(DirectPath.NodePublicEndpoint.of(there));
    boolean relays = transit != null && there.payload().isRelay();
    records.addAll(path.reason().records());
    return peer(
        peering.kind(),
        here,
        there,
        path.via(),
        connection(here, there, target, TrafficSelectors.ofCommonFamilies(local, remote))
            .withTransit(transit),
        routes,
        new PlanEntryExplanation(
            peering.rule() + "; " + path.reason().rule(), List.copyOf(records)),
        new TunnelFallbackOptions.Direct(punch, relays, relayed, List.of()));
  }

  /**
   * Returns the traffic selectors with which a relay edge forwards packets between fabric
   * addresses. Returns null unless exactly one of the two edges is a relay.
   */
  private @Nullable TrafficSelectors transitSelectors(
      TunnelEndpointNode here, TunnelEndpointNode there) {
    if (here.payload().isRelay() == there.payload().isRelay()) {
      return null;
    }
    var fabric = new TreeSet<>(List.of(settings.payload().fabricCidr()));
    return here.payload().isRelay()
        ? new TrafficSelectors(fabric, there.address())
        : new TrafficSelectors(here.address(), fabric);
  }

  /**
   * Plans the tunnel that hides the pod traffic of two edges from relays, or returns null if they
   * can have none.
   */
  private @Nullable PeerTunnelPlan endToEnd(
      NodePeerRelationship peering, TunnelEndpointNode here, TunnelEndpointNode there) {
    var pods = endToEndPods(here.payload(), there.payload());
    if (pods.local().isEmpty()) {
      return null;
    }
    var address = there.payload().fabricAddress();
    var target =
        new RemoteTunnelEndpoint(
            List.of(address),
            HostNetworkSettings.END_TO_END_PORT,
            here.node().compareTo(there.node()) < 0);
    return peer(
        PeeringReason.END_TO_END,
        here,
        there,
        PathType.RELAY,
        connection(here, there, target, pods)
            .withAddresses(here.payload().fabricAddress(), target.addresses()),
        endToEndRoutes(here, pods.remote(), HostNetworkSettings.END_TO_END_DEVICE),
        new PlanEntryExplanation(peering.rule(), peering.records()),
        Relayed.NONE);
  }

  /** Returns the pod CIDRs of the end-to-end tunnel between two members of a Community, if any. */
  static TrafficSelectors endToEndPods(Payload.NodeGrant here, Payload.NodeGrant there) {
    return TrafficSelectors.ofCommonFamilies(
        here.podCidrs(), here.isEdge() && there.isEdge() ? there.podCidrs() : new TreeSet<>());
  }

  List<Route> endToEndRoutes(TunnelEndpointNode here, SortedSet<Cidr> pods, String device) {
    var address = here.payload().fabricAddress();
    // Connectors forward for each other routinely if there are many, and cannot fragment IPv6.
    int outerMtu =
        settings.payload().connectors().size() > (address.isV6() ? 1 : ConnectorRanker.PER_EDGE)
            ? HostNetworkSettings.OVERLAY_MTU
            : HostNetworkSettings.TUNNEL_MTU;
    return routes(here, pods, device).stream()
        .map(route -> route.withRoomForEsp(outerMtu, address))
        .toList();
  }

  /** The remote addresses and port of a tunnel. The address list is empty on the responder. */
  private record RemoteTunnelEndpoint(List<IpAddress> addresses, int port, boolean initiator) {}

  private Connection connection(
      TunnelEndpointNode here,
      TunnelEndpointNode there,
      RemoteTunnelEndpoint target,
      TrafficSelectors selectors) {
    return new Connection(
            here.payload().name(),
            here.payload().ikeKey(),
            there.payload().name(),
            there.payload().ikeKey(),
            target.addresses(),
            target.port(),
            target.initiator(),
            selectors.local(),
            selectors.remote())
        .requiringPostQuantum(settings.payload().requirePostQuantum());
  }

  private PeerTunnelPlan peer(
      PeeringReason kind,
      TunnelEndpointNode here,
      TunnelEndpointNode there,
      PathType via,
      @Nullable Connection connection,
      List<Route> routes,
      PlanEntryExplanation reason,
      TunnelFallbackOptions alternates) {
    return new PeerTunnelPlan(
        there.node(),
        there.payload().name(),
        kind,
        there.payload().fabricAddress(),
        kind == PeeringReason.BACKBONE || here.payload().isIsolatedFrom(there.payload())
            ? List.of()
            : settings.payload().cloud().probeAddresses(there.payload()),
        via,
        connection,
        routes,
        reason,
        alternates);
  }

  private List<Route> routes(TunnelEndpointNode here, SortedSet<Cidr> remote, String device) {
    var routes = new ArrayList<Route>();
    for (var cidr : remote) {
      var source = source(here, cidr);
      if (source.hasFamilyOf(cidr)) {
        routes.add(Route.path(cidr, device, source));
      }
    }
    return routes;
  }

  /**
   * Returns the source address for a route. Routes to pods use a local pod gateway address, so that
   * the host itself can reach those pods. A connector without pods of that IP family uses its
   * address in the cluster CIDR. All other routes use the fabric address.
   */
  private IpAddress source(TunnelEndpointNode here, Cidr remote) {
    var fabric = settings.payload().fabricCidr();
    if (fabric.contains(remote.gateway()) || fabric.equals(remote)) {
      return here.payload().fabricAddress();
    }
    var clusters =
        settings.payload().clusterCidrs().stream()
            .filter(_ -> here.payload().isConnector())
            .filter(cluster -> cluster.contains(remote))
            .map(Cidr::base);
    return Stream.concat(here.payload().podCidrs().stream().map(Cidr::gateway), clusters)
        .filter(remote::hasFamilyOf)
        .findFirst()
        .orElse(here.payload().fabricAddress());
  }
}
