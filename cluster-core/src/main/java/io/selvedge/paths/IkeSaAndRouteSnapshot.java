// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.HostNetworkResource;
import io.selvedge.plan.IpsecResource.Connection;
import io.selvedge.plan.KernelIpResource.Route;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.PeerTunnelPlan;
import io.selvedge.plan.PeerTunnelPlan.IkeDaemon;
import io.selvedge.plan.RemoteClusterPathPlan;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** An immutable snapshot of a node's IKE SAs and installed path routes. */
public final class IkeSaAndRouteSnapshot {
  private final Map<IkeDaemon, List<IkeSa>> sas = new EnumMap<>(IkeDaemon.class);
  private final Map<IkeDaemon, Map<String, List<IkeSa>>> byPeer = new EnumMap<>(IkeDaemon.class);
  private final List<HostNetworkResource> routes;
  private final Set<Route> withoutMtu = new HashSet<>();

  /**
   * Creates a snapshot from state that was read at one point in time.
   *
   * @param sas the IKE SAs of the daemons that the node has
   * @param routes the installed path routes
   */
  public IkeSaAndRouteSnapshot(
      Map<IkeDaemon, List<IkeSa>> sas, Collection<? extends HostNetworkResource> routes) {
    sas.forEach((daemon, all) -> {
      this.sas.put(daemon, List.copyOf(all));
      byPeer.put(daemon, byPeer(all));
    });
    this.routes = List.copyOf(routes);
    for (var each : routes) {
      if (each instanceof Route route) {
        withoutMtu.add(route.withMtu(0));
      }
    }
  }

  /** Creates a snapshot of a node without the daemon for end-to-end tunnels. */
  public IkeSaAndRouteSnapshot(
      List<IkeSa> relay, List<IkeSa> direct, Collection<? extends HostNetworkResource> routes) {
    this(Map.of(IkeDaemon.RELAY, relay, IkeDaemon.DIRECT, direct), routes);
  }

  private Map<String, List<IkeSa>> byPeerOf(IkeDaemon daemon) {
    return byPeer.getOrDefault(daemon, Map.of());
  }

  private static Map<String, List<IkeSa>> byPeer(List<IkeSa> sas) {
    var byPeer = new HashMap<String, List<IkeSa>>();
    for (var sa : sas) {
      var peer = IkeSaQueries.peerOf(sa.connection());
      if (peer != null) {
        byPeer.computeIfAbsent(peer, _ -> new ArrayList<>(1)).add(sa);
      }
    }
    return byPeer;
  }

  public List<HostNetworkResource> routes() {
    return routes;
  }

  /** Returns whether the route is installed, with any MTU. */
  public boolean isInstalled(Route route) {
    return withoutMtu.contains(route.withMtu(0));
  }

  /**
   * Returns a copy in which each IKE SA that matches a planned connection has that connection's
   * name. The daemon names an incoming SA after the first matching connection, which may belong to
   * an earlier plan. The copy also has transit CHILD_SAs separated from the others, and names an
   * incoming trial tunnel as its initiator does.
   */
  public IkeSaAndRouteSnapshot matchedTo(NodeNetworkPlan plan) {
    var matched = new EnumMap<>(sas);
    matched.replaceAll((daemon, all) -> all.isEmpty() ? all : matchNames(daemon, all, plan));
    return new IkeSaAndRouteSnapshot(matched, routes);
  }

  private static List<IkeSa> matchNames(IkeDaemon daemon, List<IkeSa> sas, NodeNetworkPlan plan) {
    var planned = new HashMap<String, Connection>();
    for (var peer : plan.tunnels().toList()) {
      if (peer.daemon() == daemon && peer.connection() != null) {
        planned.put(peer.name(), peer.connection());
      }
    }
    var trialAddress = plan.trialAddress();
    var trial = trialAddress == null ? Set.<Cidr>of() : Set.of(trialAddress.asCidr());
    return sas.stream()
        .map(sa -> sa.withTransitSplit(plan.ownAddress()))
        .map(sa ->
            !sa.children().isEmpty()
                    && sa.children().stream().allMatch(child -> child.local().equals(trial))
                    && sa.transit().isEmpty()
                ? sa.withConnection(IkeSaQueries.asTrial(sa.connection()))
                : sa)
        .map(sa -> {
          var connection = planned.get(IkeSaQueries.peerOf(sa.connection()));
          return connection != null
                  && !connection.name().equals(sa.connection())
                  && IkeSaQueries.isAsPlanned(sa, connection)
              ? sa.withConnection(connection.name())
              : sa;
        })
        .toList();
  }

  /** Returns the names of the peers that have an IKE SA in the relay daemon. */
  public Stream<String> relayPeers() {
    return byPeerOf(IkeDaemon.RELAY).keySet().stream();
  }

  public boolean has(IkeDaemon daemon) {
    return sas.containsKey(daemon);
  }

  /** Returns the IKE SAs of one daemon. */
  public List<IkeSa> of(IkeDaemon daemon) {
    return sas.getOrDefault(daemon, List.of());
  }

  /** Returns the IKE SAs with one peer, from the current plan or an earlier plan. */
  public List<IkeSa> with(PeerTunnelPlan peer) {
    return Collections.unmodifiableList(
        byPeerOf(peer.daemon()).getOrDefault(peer.name(), List.of()));
  }

  /** Returns the IKE SAs of the relay daemon with the peer of the given name. */
  public List<IkeSa> named(String peer) {
    return Collections.unmodifiableList(byPeerOf(IkeDaemon.RELAY).getOrDefault(peer, List.of()));
  }

  /** Returns the IKE SAs with a connector of a remote cluster. */
  public List<IkeSa> withRemoteConnector(RemoteClusterPathPlan.Tunnel tunnel) {
    return named(tunnel.id());
  }

  /** Returns the CHILD_SAs of the relay daemon, grouped by the peer's fabric address. */
  public Map<IpAddress, List<IkeSa.ChildSa>> relayChildren(NodeNetworkPlan plan) {
    var children = new HashMap<IpAddress, List<IkeSa.ChildSa>>();
    for (var peer : plan.peers().values()) {
      for (var sa : byPeerOf(IkeDaemon.RELAY).getOrDefault(peer.name(), List.of())) {
        var all = children.computeIfAbsent(peer.address(), _ -> new ArrayList<>());
        all.addAll(sa.children());
        all.addAll(sa.transit());
      }
    }
    return children;
  }
}
