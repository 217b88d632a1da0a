// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import io.selvedge.driver.CommandRunner;
import io.selvedge.driver.nft.FirewallDropExplainer;
import io.selvedge.driver.nft.NftHookCounters;
import io.selvedge.driver.nft.NftHookCounters.PacketSelector;
import io.selvedge.driver.nft.NftPacketTracer;
import io.selvedge.driver.nft.NftPacketTracer.Flow;
import io.selvedge.driver.nft.NftTableName;
import io.selvedge.model.Cidr;
import io.selvedge.model.Problem;
import io.selvedge.plan.FilterResource.AllowedCidrPair;
import io.selvedge.plan.FilterResource.OverlappingUnderlayPrefix;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.IpResource;
import io.selvedge.plan.Plan;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Checks that no routing rule or firewall of this host blocks the pods of another cluster, which no
 * health probe reaches. No packet leaves the host, so only the outbound direction is tested. The
 * firewall is tested only on nodes that have a probe pod.
 */
final class RemoteClusterCheck implements HostCheck {
  private static final int MAX_TARGETS = 32;
  private static final int DISCARD_PORT = 9;
  private static final int ROUND_MILLIS = 250;

  private final CommandRunner host;
  private final CommandRunner pod;
  private final LongSupplier firewall;
  private final LongSupplier network;

  /** The state for which the packets last passed, so that an idle node sends none. */
  private @Nullable Object lastPassed;

  /** The traffic from the local pods to some pods of another cluster. */
  record Target(Cidr local, Cidr remote, Flow flow) {}

  RemoteClusterCheck(
      CommandRunner host, CommandRunner pod, LongSupplier firewall, LongSupplier network) {
    this.host = host;
    this.pod = pod;
    this.firewall = firewall;
    this.network = network;
  }

  @Override
  public Object inputs(Plan plan) {
    var clusters = plan.clusterPaths().clusters().keySet();
    return clusters.isEmpty()
        ? clusters
        : List.of(clusters, firewall.getAsLong(), network.getAsLong());
  }

  @Override
  public boolean mayBeIntended() {
    return true;
  }

  @Override
  public @Nullable Problem run(Plan plan) throws IOException {
    var clusters = plan.clusterPaths().clusters().values();
    if (clusters.isEmpty()) {
      return null;
    }
    var routed = clusters.stream().flatMap(each -> each.prefixes().stream()).toList();
    var pairs = plan.resources(AllowedCidrPair.class);
    var probe = plan.first(IpResource.ProbeNetns.class);
    var sources =
        probe == null
            ? plan.cloud().gateways()
            : probe.podCidrs().stream()
                .map(cidr -> Objects.requireNonNull(cidr.probeAddress()))
                .toList();
    var targets = new ArrayList<Target>();
    for (var source : sources) {
      var remotes = new TreeSet<>(plan.cloud().connectorsByRemotePrefix().keySet());
      var local = source.asCidr();
      for (var pair : pairs) {
        if (pair instanceof AllowedCidrPair(var from, var to)
            && from.contains(source)
            && to.overlapsAny(routed)) {
          local = from;
          remotes.add(to);
        }
      }
      for (var remote : remotes) {
        if (source.hasFamilyOf(remote) && targets.size() < MAX_TARGETS) {
          targets.add(new Target(local, remote, new Flow(source, remote.gateway())));
        }
      }
    }
    // Where a LAN overlaps another cluster, Selvedge itself routes to the LAN and reports that.
    for (var lan : plan.resources(OverlappingUnderlayPrefix.class)) {
      targets.removeIf(each -> lan.cidr().contains(each.flow().to()));
    }
    return run(targets, probe == null ? null : probe.bridge());
  }

  /**
   * Checks the targets to which Selvedge currently has a route.
   *
   * @param bridge the device of the probe pod, or null if the flows start at this host
   */
  @Nullable Problem run(List<Target> targets, @Nullable String bridge) throws IOException {
    long revision = firewall.getAsLong();
    var queries = targets.stream().map(each -> each.flow().routeGet(bridge)).toList();
    var routes = RouteLookupResult.of(host, queries).iterator();
    var routed = new ArrayList<Target>();
    for (var target : targets) {
      var route = routes.next();
      if (route.device() != null && isManaged(route.table())) {
        routed.add(target);
      } else if (hasManagedRoute(target)) {
        return Problem.error(
            "pods cannot reach %s in another cluster, because %s"
                .formatted(
                    target.remote(),
                    route.device() == null
                        ? "a routing rule of this host rejects the packets"
                        : "table %s routes the packets to %s"
                            .formatted(route.table(), route.device())),
            "run 'ip rule' and '%s' to find the routing rule, and remove it"
                .formatted(route.command()));
      }
    }
    var state = List.of(revision, routed);
    var fault =
        bridge == null || routed.isEmpty() || state.equals(lastPassed)
            ? null
            : findFirewallFault(routed);
    lastPassed = fault == null ? state : null;
    return fault;
  }

  private static boolean isManaged(String table) {
    return table.equals("" + HostNetworkSettings.PATH_TABLE)
        || table.equals("" + HostNetworkSettings.EDGE_TABLE);
  }

  /** Returns false while the cluster is down, when Selvedge itself rejects the packets. */
  private boolean hasManagedRoute(Target target) throws IOException {
    var to = target.flow().to();
    var family = to.isV6() ? "-6" : "-4";
    return host.run("", "ip", "-o", family, "route", "show", "table", "all", "match", "" + to)
        .lines()
        .map(line -> RouteLookupResult.parse("", line))
        .anyMatch(route ->
            route.device() != null && !route.device().equals("lo") && isManaged(route.table()));
  }

  private @Nullable Problem findFirewallFault(List<Target> targets) throws IOException {
    var selectors = targets.stream().map(RemoteClusterCheck::selector).toList();
    try (var checkpoints =
        NftHookCounters.open(host, NftTableName.CLUSTER_CHECK, selectors, List.of())) {
      send(targets, 1);
      var counts = checkpoints.read();
      for (var target : targets) {
        var count = Objects.requireNonNull(counts.get(selector(target)));
        if (count.entered() == 0) {
          throw new IOException("the probe pod sent no packet to " + target.remote());
        }
        if (count.unchanged() + count.translated() == 0) {
          var drop =
              new NftPacketTracer(host)
                  .trace(List.of(target.flow()), () -> send(List.of(target), 4))
                  .of(target.flow())
                  .dropped();
          if (drop == null || !drop.isManaged()) {
            return describeDrop(target, drop);
          }
        }
      }
    }
    return null;
  }

  private Problem describeDrop(Target target, NftPacketTracer.@Nullable Drop drop)
      throws IOException {
    var packets = "packets from pods to %s in another cluster".formatted(target.remote());
    var problem =
        new FirewallDropExplainer(host)
            .explain(packets, drop, target.remote(), target.local(), true);
    if (problem == null) {
      throw new IOException(packets + " are lost on this host, but no rule drops them");
    }
    return problem;
  }

  private static PacketSelector selector(Target target) {
    var flow = target.flow();
    return new PacketSelector(flow.from().asCidr(), flow.to().asCidr(), "udp", DISCARD_PORT, true);
  }

  private void send(List<Target> targets, int rounds) {
    var ports =
        targets.stream()
            .map(each -> new PortChecker.Port(false, each.flow().to(), DISCARD_PORT))
            .toList();
    try {
      for (int round = 0; round < rounds; round++) {
        var _ = PortChecker.unanswered(pod, ports, ROUND_MILLIS);
      }
    } catch (IOException unsent) {
      // The counters then show that no packet was sent.
    }
  }
}
