// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.select;

import io.selvedge.model.IpAddress;
import io.selvedge.model.RemoteClusterRoutes;
import io.selvedge.model.RemoteClusterRoutes.Route;
import io.selvedge.model.RemoteClusterRoutes.State;
import io.selvedge.paths.IkeDaemonAction;
import io.selvedge.paths.IkeEndpoint;
import io.selvedge.paths.IkeSa;
import io.selvedge.paths.IkeSaAndRouteSnapshot;
import io.selvedge.paths.PeerIkeSas;
import io.selvedge.paths.RemoteClusterPath;
import io.selvedge.paths.RemoteClusterPathSelection;
import io.selvedge.paths.RemoteClusterProbeKind;
import io.selvedge.paths.liveness.RemoteClusterProbeHistory;
import io.selvedge.paths.sa.RemoteClusterSaManager;
import io.selvedge.plan.ConnectorRanker;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.KernelIpResource;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.PeerTunnelPlan;
import io.selvedge.plan.PlanEntryExplanation;
import io.selvedge.plan.PlannedHostResource;
import io.selvedge.plan.RemoteClusterPathPlan.RemoteCluster;
import io.selvedge.plan.RemoteClusterPathPlan.Tunnel;
import io.selvedge.replication.trust.TrustedClusterSetView;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Selects the path from one node to each remote cluster, and maintains a connector's tunnels to
 * remote connectors.
 *
 * <p>A connector uses the first of these paths that works: its own tunnel, another connector of its
 * cluster that has a tunnel, a connector of the host as a relay, and another connector of its
 * cluster that uses such a relay. It publishes only the paths that need no other connector of its
 * cluster, so two connectors do not forward to each other. Every other node sends to its active
 * connector, unless only another connector reaches the cluster.
 *
 * <p>After a restart, a connector starts from the paths that it has published, so its routes do not
 * change. Not thread-safe. Times are milliseconds on a monotonic clock.
 */
public final class RemoteClusterPathSelector {
  private static final Route NEVER_REACHED = new Route(State.DOWN, "", 0);

  /** The state for each remote connector, by control address. */
  private Map<IpAddress, RemoteConnectorState> links = Map.of();

  /** The path MTU of the tunnels that have one, by control address. */
  private final Map<IpAddress, Integer> mtus = new HashMap<>();

  private @Nullable RemoteClusterRoutes report;

  /** The state of the tunnel and of the relayed path to one remote connector. */
  private record RemoteConnectorState(
      String id,
      RemoteClusterSaManager sas,
      RemoteClusterProbeHistory direct,
      RemoteClusterProbeHistory relayed) {}

  /** The outer addresses with which the overlay reaches the next node of a path. */
  private record OverlayHop(IpAddress from, IpAddress to, String name) {}

  /**
   * Computes the routes and actions that are needed now.
   *
   * @param active the connector that relays this node's traffic; null on a connector
   * @param unresponsive the fabric addresses of peers whose tunnels are unresponsive
   * @param epochSeconds the time of the wall clock, which is only displayed
   */
  public RemoteClusterPathSelection step(
      NodeNetworkPlan plan,
      IkeSaAndRouteSnapshot observed,
      @Nullable PeerTunnelPlan active,
      Set<IpAddress> unresponsive,
      long now,
      long epochSeconds) {
    return new SelectionStep(plan, observed, unresponsive, now, epochSeconds).decide(active);
  }

  /**
   * Sets the path MTU to a remote connector, in bytes, or removes the limit if it is 0. Larger
   * packets of the overlay are fragmented before they are encrypted.
   */
  public void setPathMtu(IpAddress address, int mtu) {
    if (links.containsKey(address)) {
      mtus.put(address, mtu);
    }
  }

  /** Records a probe result, and returns whether the next step should run immediately. */
  public boolean onProbe(
      RemoteClusterProbeKind kind, IpAddress address, boolean answered, long now) {
    var link = links.get(address);
    if (link == null) {
      return false;
    }
    var history = kind == RemoteClusterProbeKind.RELAYED ? link.relayed() : link.direct();
    return answered ? history.answered(now) : history.timedOut(now);
  }

  /** The inputs and the growing result of one step. */
  private final class SelectionStep {
    private final NodeNetworkPlan plan;
    private final IkeSaAndRouteSnapshot observed;
    private final Set<IpAddress> unresponsive;
    private final long now;
    private final long epochSeconds;

    /** The IKE SA in use for each established tunnel, by control address. */
    private final Map<IpAddress, IkeSa> established = new HashMap<>();

    private final SortedMap<String, PlannedHostResource<KernelIpResource>> routes = new TreeMap<>();
    private final List<IkeDaemonAction> actions = new ArrayList<>();
    private final Map<RemoteClusterProbeKind, SortedSet<IpAddress>> probes =
        new EnumMap<>(RemoteClusterProbeKind.class);
    private final SortedSet<IpAddress> reachable = new TreeSet<>();
    private final SortedMap<String, Route> ownRoutes = new TreeMap<>();
    private final SortedMap<String, RemoteClusterPath> paths = new TreeMap<>();

    /** The hop to the host's connector that can relay, once the host has been evaluated. */
    private @Nullable OverlayHop relay;

    SelectionStep(
        NodeNetworkPlan plan,
        IkeSaAndRouteSnapshot observed,
        Set<IpAddress> unresponsive,
        long now,
        long epochSeconds) {
      this.plan = plan;
      this.observed = observed;
      this.unresponsive = unresponsive;
      this.now = now;
      this.epochSeconds = epochSeconds;
    }

    RemoteClusterPathSelection decide(@Nullable PeerTunnelPlan active) {
      var planned = plan.clusterPaths();
      updateLinks();
      planned.clusters().values().stream()
          .sorted(Comparator.comparing(cluster -> !cluster.host()))
          .forEach(cluster -> {
            if (planned.connector()) {
              selectOnConnector(cluster);
            } else {
              selectOwnConnector(cluster, active);
            }
          });
      planned
          .problems()
          .forEach((name, problem) ->
              paths.put(
                  name,
                  new RemoteClusterPath(
                      name, NEVER_REACHED, null, problem.message(), List.of(), List.of())));
      if (report != null || !ownRoutes.isEmpty()) {
        report = new RemoteClusterRoutes(ownRoutes);
      }
      return new RemoteClusterPathSelection(routes, actions, probes, reachable, report, paths);
    }

    /** Updates the health of all tunnels, and adds their IKE actions, probes and routes. */
    private void updateLinks() {
      var clusters = plan.clusterPaths().clusters().values();
      boolean needsRelay =
          clusters.stream()
              .anyMatch(each -> each.partner() && previous(each).state() != State.DIRECT);
      var next = new HashMap<IpAddress, RemoteConnectorState>();
      for (var cluster : clusters) {
        var kind =
            cluster.partner() || (cluster.host() && needsRelay)
                ? RemoteClusterProbeKind.FAST
                : RemoteClusterProbeKind.SLOW;
        for (var tunnel : cluster.tunnels()) {
          var sas = observed.withRemoteConnector(tunnel);
          var usable = RemoteClusterSaManager.usable(tunnel, sas);
          var link = links.get(tunnel.address());
          if (link == null || !link.id().equals(tunnel.id())) {
            link = newLink(cluster, tunnel, !usable.isEmpty());
          }
          next.put(tunnel.address(), link);
          link.direct().update(usable.isEmpty() ? null : kind, now);
          link.sas().step(tunnel, sas, link.direct().isHealthy(), now, actions);
          if (!usable.isEmpty()) {
            established.put(tunnel.address(), usable.getLast());
            probe(kind, tunnel);
            add(
                KernelIpResource.Route.path(
                        tunnel.address().asCidr(),
                        HostNetworkSettings.RELAY_DEVICE,
                        controlAddress())
                    .withMtu(mtus.getOrDefault(tunnel.address(), 0)),
                "the tunnel to %s is established".formatted(tunnel.id()));
          }
          if (link.direct().isHealthy()) {
            reachable.add(tunnel.address());
          }
        }
      }
      links = next;
      mtus.keySet().retainAll(next.keySet());
    }

    private RemoteConnectorState newLink(RemoteCluster cluster, Tunnel tunnel, boolean hasSa) {
      var before = previous(cluster);
      boolean wasUsed = report == null && before.connector().equals(tunnel.connector());
      return new RemoteConnectorState(
          tunnel.id(),
          new RemoteClusterSaManager(),
          new RemoteClusterProbeHistory(wasUsed && hasSa && before.state() == State.DIRECT, now),
          new RemoteClusterProbeHistory(wasUsed && before.state() == State.RELAYED, now));
    }

    /** Returns this connector's route from the last step, or from before the restart. */
    private Route previous(RemoteCluster cluster) {
      return report == null
          ? cluster.reported().getOrDefault(plan.self(), NEVER_REACHED)
          : report.clusters().getOrDefault(cluster.name(), NEVER_REACHED);
    }

    private void selectOnConnector(RemoteCluster cluster) {
      var before = previous(cluster);
      boolean relayable = relay != null && cluster.partner();
      cluster
          .tunnels()
          .forEach(each ->
              link(each).relayed().update(relayable ? RemoteClusterProbeKind.RELAYED : null, now));
      var relayed = first(cluster, each -> link(each).relayed().isHealthy());
      var sibling = sibling(cluster, State.DIRECT);
      if (sibling == null && relayed == null) {
        sibling = sibling(cluster, State.RELAYED);
      }
      var direct =
          first(
              cluster,
              each ->
                  link(each).direct().isStable(now)
                      || (link(each).direct().isHealthy()
                          && before.state() == State.DIRECT
                          && before.connector().equals(each.connector())));
      if (direct == null && sibling == null && relayed == null) {
        direct = first(cluster, each -> link(each).direct().isHealthy());
      }
      var own =
          direct != null
              ? route(before, State.DIRECT, direct.connector())
              : relayed != null
                  ? route(before, State.RELAYED, relayed.connector())
                  : route(before, State.DOWN, before.connector());
      ownRoutes.put(cluster.name(), own);
      updateRelayProbes(cluster, direct != null, sibling);
      if (direct != null) {
        use(cluster, own, hop(direct), null);
        if (cluster.host()) {
          relay = hop(direct);
        }
      } else if (sibling != null) {
        use(cluster, reported(cluster, sibling), hop(sibling), sibling.name());
      } else if (relayed != null && relay != null) {
        use(cluster, own, relay, relay.name());
      } else {
        // The remote connector may only be slow, so its packets are not rejected yet.
        var last = first(cluster, each -> established.containsKey(each.address()));
        use(cluster, own, last == null ? null : hop(last), null);
      }
    }

    /**
     * Adds the probes through the host, and their routes. A member has the routes even while its
     * own tunnel works, so that it can reply to the probes of the other member.
     */
    private void updateRelayProbes(
        RemoteCluster cluster, boolean direct, @Nullable PeerTunnelPlan sibling) {
      for (var tunnel : cluster.tunnels()) {
        var hop = cluster.partner() ? relay : null;
        if (hop != null && !direct) {
          probe(RemoteClusterProbeKind.RELAYED, tunnel);
        } else {
          link(tunnel).relayed().update(null, now);
        }
        if (plan.clusterPaths().host() && link(tunnel).direct().isHealthy()) {
          hop = hop(tunnel);
        } else if (plan.clusterPaths().host() && sibling != null && !direct) {
          hop = hop(sibling);
        }
        if (hop != null && KernelIpResource.OverlayDevice.isPlanned(plan)) {
          add(
              KernelIpResource.Route.overlay(tunnel.address().asCidr(), hop.from(), hop.to(), null),
              "probes verify that the host relays to cluster " + cluster.name());
        }
      }
    }

    /** Selects the path on a node that is not a connector. */
    private void selectOwnConnector(RemoteCluster cluster, @Nullable PeerTunnelPlan active) {
      var candidates = Stream.concat(Stream.ofNullable(active), ownConnectors()).toList();
      // The records may be outdated, so the active connector gets the packets by default.
      var chosen =
          candidates.stream()
              .filter(each -> reported(cluster, each).state() != State.DOWN)
              .filter(each -> each.equals(active) || !unresponsive.contains(each.address()))
              .findFirst()
              .or(() -> candidates.stream().findFirst())
              .orElse(null);
      if (chosen == null) {
        use(cluster, NEVER_REACHED, null, null);
      } else {
        use(cluster, reported(cluster, chosen), hop(chosen), chosen.name());
      }
    }

    /** Returns the other connectors of this cluster with an established tunnel, best first. */
    private Stream<PeerTunnelPlan> ownConnectors() {
      return ConnectorRanker.preferred(plan.self(), plan.clusterPaths().ownConnectors()).stream()
          .flatMap(each -> Stream.ofNullable(plan.peers().get(each)))
          .filter(peer -> PeerIkeSas.with(peer, observed).isEstablished());
    }

    private @Nullable PeerTunnelPlan sibling(RemoteCluster cluster, State state) {
      return ownConnectors()
          .filter(peer -> reported(cluster, peer).state() == state)
          .filter(peer -> !unresponsive.contains(peer.address()))
          .findFirst()
          .orElse(null);
    }

    /** Returns the first matching tunnel, starting with the tunnel that was used last. */
    private @Nullable Tunnel first(RemoteCluster cluster, Predicate<Tunnel> test) {
      var last = previous(cluster).connector();
      return cluster.tunnels().stream()
          .filter(test)
          .min(Comparator.comparing(each -> !each.connector().equals(last)))
          .orElse(null);
    }

    private Route route(Route before, State state, String connector) {
      boolean unchanged =
          before.since() != 0 && (before.state() == State.DOWN) == (state == State.DOWN);
      return new Route(state, connector, unchanged ? before.since() : epochSeconds);
    }

    /** Adds the overlay routes to a cluster, and its status. */
    private void use(
        RemoteCluster cluster, Route route, @Nullable OverlayHop hop, @Nullable String via) {
      if (hop != null && KernelIpResource.OverlayDevice.isPlanned(plan)) {
        for (var prefix : cluster.prefixes()) {
          var source =
              plan.clusterPaths().sources().stream().filter(prefix::hasFamilyOf).findFirst();
          add(
              KernelIpResource.Route.overlay(prefix, hop.from(), hop.to(), source.orElse(null)),
              "cluster %s is reached through %s".formatted(cluster.name(), hop.name()));
        }
      }
      var tunnels = cluster.tunnels().stream().map(this::status).toList();
      var problem = route.state() == State.DOWN ? problem(cluster, hop != null) : null;
      paths.put(
          cluster.name(),
          new RemoteClusterPath(cluster.name(), route, via, problem, tunnels, List.of()));
    }

    private RemoteClusterPath.Tunnel status(Tunnel tunnel) {
      var sa = established.get(tunnel.address());
      return new RemoteClusterPath.Tunnel(
          tunnel.connector(),
          sa == null ? null : IkeEndpoint.at(sa),
          reachable.contains(tunnel.address()),
          sa != null && sa.postQuantum());
    }

    private String problem(RemoteCluster cluster, boolean hasTunnel) {
      if (!plan.clusterPaths().connector()) {
        return hasTunnel
            ? "no connector of this cluster reaches the cluster; check the status of the connectors"
            : "this node has no tunnel to a connector of its own cluster";
      }
      if (plan.clusterPaths().controlAddress() == null) {
        return "the profile of this cluster does not list this connector; check that the authority"
            + " is running";
      }
      if (cluster.tunnels().isEmpty()) {
        return "no profile with a connector has arrived from the cluster; check that it reaches the"
            + " host";
      }
      if (hasTunnel) {
        return "a tunnel is established, but the remote connector does not respond to probes";
      }
      var targets =
          cluster.tunnels().stream()
              .flatMap(each -> each.outbound().stream())
              .map(each -> each.remoteAddresses().getFirst() + " on UDP " + each.remotePorts())
              .collect(Collectors.joining(", "));
      var problem =
          targets.isEmpty()
              ? "the cluster has no usable public address and has not connected to this connector"
              : "no tunnel is established; check that the cluster is running and reachable at "
                  + targets;
      return cluster.host() ? problem + "; " + TrustedClusterSetView.MISSED_REMOVAL_FIX : problem;
    }

    private Route reported(RemoteCluster cluster, PeerTunnelPlan connector) {
      return cluster.reported().getOrDefault(connector.peer(), NEVER_REACHED);
    }

    private RemoteConnectorState link(Tunnel tunnel) {
      return Objects.requireNonNull(links.get(tunnel.address()));
    }

    private OverlayHop hop(Tunnel tunnel) {
      return new OverlayHop(controlAddress(), tunnel.address(), tunnel.id());
    }

    private OverlayHop hop(PeerTunnelPlan connector) {
      return new OverlayHop(
          Objects.requireNonNull(plan.ownAddress()), connector.address(), connector.name());
    }

    private IpAddress controlAddress() {
      return Objects.requireNonNull(plan.clusterPaths().controlAddress());
    }

    private void probe(RemoteClusterProbeKind kind, Tunnel tunnel) {
      probes.computeIfAbsent(kind, _ -> new TreeSet<>()).add(tunnel.address());
    }

    private void add(KernelIpResource route, String cause) {
      routes.put(
          route.key(),
          new PlannedHostResource<>(route, new PlanEntryExplanation(cause, List.of())));
    }
  }
}
