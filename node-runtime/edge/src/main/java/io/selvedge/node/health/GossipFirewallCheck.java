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
import io.selvedge.model.IpAddress;
import io.selvedge.model.Problem;
import io.selvedge.node.status.StatusRegistry;
import io.selvedge.paths.PathHealth;
import io.selvedge.paths.PeerPath;
import io.selvedge.plan.FilterResource;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.PeerPlan;
import io.selvedge.plan.Plan;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks that this host lets gossip pass between fabric addresses. Health probes do not show this,
 * because they use pod addresses and the forward hook. The check requests a gossip exchange and
 * observes it, after a firewall change and when no gossip has arrived for a while.
 */
final class GossipFirewallCheck implements HostCheck {

  /** The time without gossip after which the check runs. An idle node polls every 20 s. */
  private static final long QUIET_MILLIS = 35_000;

  /** The time for which datagrams are counted. */
  private static final Duration WINDOW = Duration.ofMillis(2_500);

  private static final int MAX_PEERS = 16;

  private final CommandRunner host;
  private final StatusRegistry status;
  private final LongSupplier firewall;
  private final LongSupplier millis;
  private long received = -1;
  private long receivedAt;
  private volatile boolean quiet;

  GossipFirewallCheck(
      CommandRunner host, StatusRegistry status, LongSupplier firewall, LongSupplier millis) {
    this.host = host;
    this.status = status;
    this.firewall = firewall;
    this.millis = millis;
  }

  @Override
  public Object inputs(Plan plan) {
    long total = status.replication().gossipStats().received();
    if (total != received
        || status.tunnels().health().values().stream()
            .noneMatch(each -> each.health() == PathHealth.HEALTHY)) {
      received = total;
      receivedAt = millis.getAsLong();
    }
    quiet = millis.getAsLong() - receivedAt >= QUIET_MILLIS;
    return List.of(firewall.getAsLong(), quiet);
  }

  @Override
  public long intervalMillis() {
    return quiet ? HostCheckRunner.FAULTY_INTERVAL_MILLIS : IDLE_INTERVAL_MILLIS;
  }

  @Override
  public @Nullable Problem run(Plan plan) throws IOException {
    var own = plan.ownAddress();
    var fabric = plan.first(FilterResource.FabricCidr.class);
    var rules = plan.first(FilterResource.FixedRules.class);
    var paths = status.paths().peers();
    var peers =
        plan.peers().values().stream()
            .filter(peer -> {
              var path = paths.get(peer.name());
              return path != null && path.state() == PeerPath.State.UP;
            })
            .sorted(Comparator.comparing(PeerPlan::kind))
            .limit(MAX_PEERS)
            .map(PeerPlan::address)
            .toList();
    var fault =
        own == null || fabric == null || rules == null || peers.isEmpty()
            ? null
            : run(own, fabric.cidr(), rules.controlPort(), peers);
    // Without a local cause this is only a warning, because a node works without its peers'
    // agents.
    return fault == null && quiet
        ? Problem.warning(
            "this node receives no records although a tunnel is healthy, and this host does not"
                + " drop them",
            "check that the agent runs on the connector, and run selvedge doctor there")
        : fault;
  }

  /** Checks the gossip with peers to which a tunnel is established. */
  @Nullable Problem run(IpAddress own, Cidr fabric, int port, List<IpAddress> peers)
      throws IOException {
    var flows = peers.stream().map(peer -> new Flow(own, peer)).toList();
    var routes =
        RouteLookupResult.of(host, flows.stream().map(each -> each.routeGet(null)).toList());
    for (var route : routes) {
      var device = route.device();
      if (device == null ? quiet : !HostNetworkSettings.TUNNEL_DEVICES.contains(device)) {
        return Problem.error(
            "this node cannot exchange records, because %s"
                .formatted(
                    device == null
                        ? "the kernel rejects packets to fabric addresses"
                        : "table %s routes fabric addresses to %s instead of a tunnel"
                            .formatted(route.table(), device)),
            "find the routing rule with 'ip rule' and '%s', and give it a priority above %d"
                .formatted(route.command(), HostNetworkSettings.LAST_PRIORITY));
      }
    }
    var inbound = new PacketSelector(fabric, own.asCidr(), "udp", port, false);
    var outbound = new PacketSelector(own.asCidr(), fabric, "udp", port, false);
    var selectors = List.of(inbound, outbound);
    Map<PacketSelector, NftHookCounters.CheckpointCounts> counts;
    try (var checkpoints =
        NftHookCounters.open(host, NftTableName.GOSSIP_CHECK, selectors, List.of())) {
      status.gossipRequested().set(true);
      LockSupport.parkNanos(WINDOW.toNanos());
      counts = checkpoints.read();
    }
    for (var selector : selectors) {
      var count = Objects.requireNonNull(counts.get(selector));
      if (count.unchanged() < count.entered()) {
        boolean in = selector.equals(inbound);
        var packets =
            "this node cannot %s records, because gossip packets (UDP port %d) %s the fabric addresses %s"
                .formatted(in ? "receive" : "request or send", port, in ? "from" : "to", fabric);
        var cause =
            findCause(
                packets,
                in ? flows.stream().map(Flow::reversed).toList() : flows,
                own,
                fabric,
                count.unchanged() == 0);
        if (cause != null) {
          return cause;
        }
      }
    }
    return null;
  }

  /**
   * Returns the rule that drops the flows, with the fix. Returns null if Selvedge's own rate limits
   * may be the cause.
   */
  private @Nullable Problem findCause(
      String packets, List<Flow> flows, IpAddress own, Cidr fabric, boolean allDropped)
      throws IOException {
    var tracer = new NftPacketTracer(host);
    var drops = List.<NftPacketTracer.Drop>of();
    for (int attempt = 0; attempt < 3 && drops.isEmpty(); attempt++) {
      var trace = tracer.trace(flows, () -> {});
      drops = flows.stream().flatMap(flow -> Stream.ofNullable(trace.of(flow).dropped())).toList();
    }
    for (var drop : drops) {
      if (!drop.isManaged()) {
        return FirewallDropExplainer.byRule(packets, drop, fabric, own.asCidr());
      }
    }
    if (!allDropped || !drops.isEmpty()) {
      return null;
    }
    var legacy =
        new FirewallDropExplainer(host).explain(packets, null, fabric, own.asCidr(), false);
    return legacy != null
        ? legacy
        : FirewallDropExplainer.dropped(
            packets,
            "a firewall or NAT rule",
            "search 'nft list ruleset' for the port and these addresses, and exempt them");
  }
}
