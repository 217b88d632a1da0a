// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.PersistentSortedMap;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.plan.IpsecResource.Connection;
import io.selvedge.plan.KernelIpResource.Route;
import io.selvedge.plan.KernelIpResource.Rule;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The selection of uplinks through which a node's tunnels leave the site. Selecting another uplink
 * produces new IKE connections, which are established and verified before the old ones are removed.
 *
 * @param selected the selected uplink, optionally followed by one of the other IP family for peers
 *     that lack the first family
 * @param managed the uplinks listed in the node's settings; packets with the source address of such
 *     an uplink are routed through it
 * @param nat64 the NAT64 prefix; null if there is none
 * @param exhausted whether no uplink may be used, because all have exhausted their data budgets
 * @param barred the addresses of the uplinks that have exhausted their budgets; tunnels on them are
 *     removed even if there is no replacement
 */
public record SelectedUplinks(
    List<Uplink> selected,
    List<Uplink> managed,
    @Nullable Nat64Prefix nat64,
    boolean exhausted,
    List<IpAddress> barred) {
  /** The choice that selects no uplink, so that tunnels follow the host's routes. */
  public static final SelectedUplinks HOST_ROUTES =
      new SelectedUplinks(List.of(), List.of(), null, false, List.of());

  /**
   * The priority of the first uplink routing rule, just before the main table's rule. The
   * non-default routes of the main table still take precedence.
   */
  private static final int PRIORITY = 32_000;

  public SelectedUplinks {
    selected = List.copyOf(selected);
    managed = List.copyOf(managed);
    barred = List.copyOf(barred);
  }

  /**
   * Returns the first of a peer's addresses that is reachable through the uplink, translated by
   * NAT64 if necessary, or null if there is none.
   */
  public static @Nullable IpAddress reachableAddress(
      List<IpAddress> addresses, Uplink uplink, @Nullable Nat64Prefix nat64) {
    boolean v6 = uplink.address().isV6();
    return Stream.concat(
            addresses.stream().filter(each -> each.isV6() == v6),
            addresses.stream()
                .filter(_ -> v6)
                .flatMap(each -> Stream.ofNullable(nat64).map(all -> all.embed(each))))
        .findFirst()
        .orElse(null);
  }

  /**
   * Returns the plan with its tunnels moved to the selected uplinks. Returns the same plan if the
   * host's routes already give that result.
   */
  public NodeNetworkPlan applyTo(NodeNetworkPlan plan, UnderlayPrefixesAndRoutes host) {
    if (selected.isEmpty() && managed.isEmpty() && !exhausted) {
      return plan;
    }
    var preferred = inOrderOfUse(plan);
    var moved =
        plan.withRemoteEdgesAsPeers().peers().values().stream()
            .filter(peer -> usesDefaultRoute(peer, host))
            .filter(peer ->
                exhausted
                    || !managed.isEmpty()
                    || !Objects.equals(peer.connection(), connectionOnUplink(peer, preferred)))
            .toList();
    if (moved.isEmpty() && managed.isEmpty()) {
      return plan;
    }
    // These maps collect the changes to the plan, with null for a removal.
    var ip = new TreeMap<String, PlannedHostResource<KernelIpResource>>();
    var peers = new TreeMap<RecordSubjectId, @Nullable PeerTunnelPlan>();
    var relay = new TreeMap<String, @Nullable PlannedHostResource<IpsecResource>>();
    var direct = new TreeMap<String, @Nullable PlannedHostResource<IpsecResource>>();
    var edges = new TreeMap<RecordSubjectId, @Nullable PeerTunnelPlan>();
    var relayedEdges = new TreeMap<>(plan.clusterPaths().relayedEdges());
    for (var peer : moved) {
      var planned = peer.isRemoteEdge() ? edges : peers;
      boolean isRelay = peer.daemon() == PeerTunnelPlan.IkeDaemon.RELAY;
      var daemon = isRelay ? relay : direct;
      var key = peer.connection() == null ? null : peer.connection().key();
      var previous = (isRelay ? plan.relay() : plan.direct()).get(key);
      if (key != null) {
        daemon.put(key, null);
      }
      var trial = peer.trial();
      if (exhausted && trial != null) {
        daemon.put(Objects.requireNonNull(trial.connection()).key(), null);
      }
      var connection = connectionOnUplink(peer, preferred);
      // Drop the tunnel if no selected uplink reaches the peer. It would otherwise follow the
      // host's routes, possibly through an uplink whose data budget is exhausted.
      if (exhausted
          || (!barred.isEmpty()
              && connection != null
              && connection.localAddress() == null
              && peer.alternates().endpoints() == null)) {
        planned.put(
            peer.peer(),
            exhausted || peer.relayed().endToEnd() == null ? null : peer.onlyRelayed());
        if (peer.isRemoteEdge()) {
          relayedEdges.put(peer.peer(), "no uplink with a remaining data budget reaches it");
        }
      } else if (previous != null && connection != null) {
        daemon.put(connection.key(), new PlannedHostResource<>(connection, previous.reason()));
        planned.put(peer.peer(), peer.with(connection, peer.alternates().withBarred(barred)));
        addPeerRoutes(peer.with(connection, peer.alternates()), ip);
      }
    }
    rules().forEach(each -> put(each, "uplinks are listed in the node's settings", ip));
    return plan.withTunnels(
        plan.ip().withAll(ip),
        plan.relay().withAll(relay),
        plan.direct().withAll(direct),
        plan.peers().withAll(peers),
        plan.clusterPaths()
            .withEdges(
                PersistentSortedMap.copyOf(plan.clusterPaths().edges()).withAll(edges),
                relayedEdges));
  }

  /**
   * Returns whether traffic to the peer uses a default route, as far as the local node can
   * determine.
   */
  public static boolean usesDefaultRoute(PeerTunnelPlan peer, UnderlayPrefixesAndRoutes host) {
    var first = peer.alternates().endpoints() == null ? 1 : Integer.MAX_VALUE;
    return peer.via() != PeerTunnelPlan.PathType.LAN
        && (peer.remoteAddresses().isEmpty()
            || !peer.remoteAddresses().stream().limit(first).allMatch(host::hasSpecificRoute));
  }

  /** Returns the selected uplinks, starting with the IP family in which a connector is reached. */
  private List<Uplink> inOrderOfUse(NodeNetworkPlan plan) {
    var used =
        plan.assignment().preferred().stream()
            .map(plan.peers()::get)
            .filter(Objects::nonNull)
            .flatMap(connector -> connector.remoteAddresses().stream().limit(1))
            .toList();
    return selected.stream()
        .sorted(Comparator.comparing(each -> used.stream().noneMatch(each.address()::hasFamilyOf)))
        .toList();
  }

  private @Nullable Connection connectionOnUplink(PeerTunnelPlan peer, List<Uplink> preferred) {
    var connection = peer.connection();
    // The planner has chosen the uplink to a connector, or found none.
    if (connection == null
        || (peer.kind() == PeerTunnelPlan.PeeringReason.CONNECTOR && connection.trial() == null)) {
      return connection;
    }
    if (!connection.initiator() && !barred.isEmpty() && !selected.isEmpty()) {
      return connection.withAddresses(selected.getFirst().address(), connection.remoteAddresses());
    }
    for (var uplink : preferred) {
      var first = reachableAddress(connection.remoteAddresses(), uplink, nat64);
      if (first != null) {
        var all = new LinkedHashSet<>(List.of(first));
        all.addAll(connection.remoteAddresses());
        return connection.withAddresses(
            managed.isEmpty() ? null : uplink.address(), List.copyOf(all));
      }
    }
    return connection;
  }

  /**
   * Adds routes to the peer's addresses through the selected uplinks. IKE probes, STUN, hole
   * punching and forwarded tunnels do not bind to a source address, so they need these routes.
   */
  private void addPeerRoutes(
      PeerTunnelPlan peer, Map<String, PlannedHostResource<KernelIpResource>> ip) {
    var punch = peer.alternates().punch();
    Stream.concat(
            peer.remoteAddresses().stream(),
            Stream.ofNullable(punch).map(mappings -> mappings.remote().address()))
        .forEach(to ->
            selected.stream()
                .filter(managed::contains)
                .filter(uplink -> uplink.address().hasFamilyOf(to))
                .forEach(uplink ->
                    put(
                        Route.uplink(to.asCidr(), HostNetworkSettings.UPLINK_TABLE, uplink),
                        "tunnels use the uplink " + uplink.device(),
                        ip)));
  }

  private List<KernelIpResource> rules() {
    var rules = new ArrayList<KernelIpResource>();
    for (var uplink : managed) {
      boolean v6 = uplink.address().isV6();
      int table = HostNetworkSettings.uplinkTable(uplink.device());
      rules.add(Rule.nonDefaultRoutes(v6, PRIORITY));
      rules.add(Route.uplink(Cidr.of(uplink.address(), 0), table, uplink));
      rules.add(Rule.fromSource(uplink.address(), table, PRIORITY + 1));
      rules.add(Rule.toTable(v6, HostNetworkSettings.UPLINK_TABLE, PRIORITY + 2));
    }
    return rules;
  }

  private static void put(
      KernelIpResource resource,
      String why,
      Map<String, PlannedHostResource<KernelIpResource>> ip) {
    ip.put(
        resource.key(),
        new PlannedHostResource<>(resource, new PlanEntryExplanation(why, List.of())));
  }
}
