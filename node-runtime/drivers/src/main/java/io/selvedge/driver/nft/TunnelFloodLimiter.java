// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.driver.CommandRunner;
import io.selvedge.failure.FailureReporter;
import io.selvedge.model.IpAddress;
import io.selvedge.paths.IkeSa;
import io.selvedge.plan.IkeWorkerDaemon;
import io.selvedge.ratelimit.FloodLimits;
import io.selvedge.ratelimit.TokenBucketRate;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Rate-limits the encrypted tunnel traffic of a node that exceeds its {@link FloodLimits}, because
 * the packet filter drops a flood only after it has been decrypted.
 *
 * <p>The limit also affects the node's pods, and is lifted after one minute without flooding.
 * Packets are matched by SPI (RFC 4303), so other nodes that share the same NAT are not affected.
 * The methods block. Not thread-safe.
 */
public final class TunnelFloodLimiter {

  /**
   * The rate of dropped UDP datagrams or of echo requests, per second, above which a throttled node
   * is considered to be still flooding. The rate is measured by the throttling rules, because they
   * drop most of the flood before the packet filter can count it.
   */
  private static final int STILL_FLOODING_PER_SECOND = 40;

  static final long CHECK_INTERVAL_MILLIS = 900;

  /** The interval between checks of whether throttled nodes are still flooding. */
  private static final long RECHECK_INTERVAL_MILLIS = 10_000;

  static final long COOLDOWN_MILLIS = 60_000;

  private static final Logger LOG = LoggerFactory.getLogger(TunnelFloodLimiter.class);
  private final FailureReporter failure =
      new FailureReporter("flood-limits", "check the kernel requirements");

  private final CommandRunner commands;
  private final Map<IpAddress, Long> floodedAt = new TreeMap<>();
  private final Set<IpAddress> reportedFlooders = new HashSet<>();
  private Map<IpAddress, Long> received = Map.of();
  private final Map<IpAddress, Long> dropped = new HashMap<>();
  private Map<IpAddress, Long> throttledCounts = Map.of();
  private long nextCheckAt = Long.MIN_VALUE;
  private long nextRecheckAt = Long.MIN_VALUE;
  private boolean hasBaseline;

  /**
   * The installed throttling rules. Initially null, because a previous process may have left rules
   * behind.
   */
  private @Nullable NftTable installed;

  public TunnelFloodLimiter(CommandRunner commands) {
    this.commands = commands;
  }

  /**
   * Detects flooding nodes and updates the throttling rules. After the first call, the kernel is
   * queried only while a tunnel exceeds the per-sender rate or is throttled.
   *
   * @param tunnels supplies the CHILD_SAs, keyed by the fabric address of the peer
   * @param millis the current time from a monotonic clock, in milliseconds
   */
  public void check(Supplier<Map<IpAddress, List<IkeSa.ChildSa>>> tunnels, long millis) {
    if (millis < nextCheckAt) {
      return;
    }
    nextCheckAt = millis + CHECK_INTERVAL_MILLIS;
    try {
      var current = tunnels.get();
      reportedFlooders.addAll(flooders(busy(current)));
      for (var flooder : reportedFlooders) {
        if (floodedAt.put(flooder, millis) == null) {
          LOG.warn(
              "node {} is flooding this node, so its tunnel is"
                  + " rate-limited until the flood stops; check what runs"
                  + " on that node, or remove it with 'selvedge revoke' on a cloud node",
              flooder);
        }
      }
      reportedFlooders.clear();
      if (millis >= nextRecheckAt && !floodedAt.isEmpty()) {
        nextRecheckAt = millis + RECHECK_INTERVAL_MILLIS;
        stillFlooding().forEach(flooder -> floodedAt.replace(flooder, millis));
      }
      floodedAt.values().removeIf(lastFloodAt -> millis - lastFloodAt > COOLDOWN_MILLIS);
      install(table(current));
      failure.clear();
    } catch (IOException failed) {
      failure.retrying("failed to limit the tunnels of flooding nodes", failed);
    }
  }

  /**
   * Marks a node for throttling at the next check. Used for a node that floods at a rate below the
   * packet filter's limit.
   */
  public void throttle(IpAddress flooder) {
    reportedFlooders.add(flooder);
  }

  /** Returns the fabric addresses of the nodes whose tunnels are throttled. */
  public Set<IpAddress> throttledNodes() {
    return Set.copyOf(floodedAt.keySet());
  }

  private List<IpAddress> busy(Map<IpAddress, List<IkeSa.ChildSa>> tunnels) {
    var before = received;
    received = new HashMap<>();
    tunnels.forEach((peer, children) ->
        received.put(peer, children.stream().mapToLong(IkeSa.ChildSa::packetsIn).sum()));
    return increasedBy(
        before, received, FloodLimits.NFT_GOSSIP.tokens() * CHECK_INTERVAL_MILLIS / 1_000);
  }

  /**
   * Returns the nodes that are flooding this node: those of the given high-traffic nodes for which
   * the packet filter's rate limits have dropped packets since the last query. A well-behaved node
   * never exceeds these limits.
   */
  private List<IpAddress> flooders(List<IpAddress> busy) throws IOException {
    if (!hasBaseline) { // Read the initial drop counts first. The kernel retains them for an
      // hour, so they may include old floods that a previous process has
      // already handled.
      dropped.putAll(exceeded(false));
      dropped.putAll(exceeded(true));
      hasBaseline = true;
    }
    if (busy.isEmpty()) {
      return List.of();
    }
    var now = exceeded(busy.getFirst().isV6());

    var flooders =
        busy.stream()
            .filter(
                each -> now.containsKey(each) && !Objects.equals(now.get(each), dropped.get(each)))
            .toList();
    dropped.clear();
    dropped.putAll(now);
    return flooders;
  }

  private Map<IpAddress, Long> exceeded(boolean v6) throws IOException {
    var counts = new HashMap<IpAddress, Long>();
    try (var nftables = new Nftables(commands)) {
      nftables
          .elementCounters(NftTableName.FILTER, FloodProtectionRules.EXCEEDED + (v6 ? 6 : 4))
          .forEach((sender, counter) -> counts.put(new IpAddress(sender.key()), counter.packets()));
    }
    return counts;
  }

  private List<IpAddress> stillFlooding() throws IOException {
    var before = throttledCounts;
    throttledCounts = new HashMap<>();
    try (var nftables = new Nftables(commands)) {
      nftables
          .counters(NftTableName.TUNNEL_LIMIT)
          .forEach((name, counter) -> {
            for (var flooder : floodedAt.keySet()) {
              if (name.endsWith("_" + flooder.bytes().hex())) {
                throttledCounts.merge(flooder, counter.packets(), Long::max);
              }
            }
          });
    }
    return increasedBy(
        before, throttledCounts, STILL_FLOODING_PER_SECOND * RECHECK_INTERVAL_MILLIS / 1_000);
  }

  private static List<IpAddress> increasedBy(
      Map<IpAddress, Long> before, Map<IpAddress, Long> now, long threshold) {
    return now.entrySet().stream()
        .filter(each ->
            each.getValue() - before.getOrDefault(each.getKey(), each.getValue()) > threshold)
        .map(Map.Entry::getKey)
        .toList();
  }

  private NftTable table(Map<IpAddress, List<IkeSa.ChildSa>> tunnels) {
    var table = NftTable.builder(NftTableName.TUNNEL_LIMIT);
    var rules = new ArrayList<String>();
    for (var flooder : floodedAt.keySet()) {
      var spis =
          tunnels.getOrDefault(flooder, List.of()).stream()
              .map(child -> "0x" + child.spiIn())
              .toList();
      if (!spis.isEmpty()) {
        rules.add(
            "udp dport { 4500, %s } @th,64,32 %s %s counter drop"
                .formatted(
                    IkeWorkerDaemon.PORTS,
                    NftTable.anonymousSet(spis),
                    limit(FloodLimits.POLICED_PACKETS)));
      }
      var from = "ip%s saddr %s".formatted(flooder.isV6() ? "6" : "", flooder);
      var suffix = flooder.bytes().hex();
      table.counter("udp_" + suffix).counter("pings_" + suffix);
      rules.add(
          "meta l4proto udp %s %s counter name udp_%s drop"
              .formatted(from, limit(FloodLimits.POLICED_DATAGRAMS), suffix));
      rules.add(
          "%s icmp%s type echo-request counter name pings_%s"
              .formatted(from, flooder.isV6() ? "v6" : "", suffix));
    }
    return table.baseChain("input", "filter hook input priority filter + 1", rules).build();
  }

  private static String limit(TokenBucketRate rate) {
    return "limit rate over %d/second burst %d packets".formatted(rate.tokens(), rate.burst());
  }

  private void install(NftTable desired) throws IOException {
    if (!desired.equals(installed)) {
      try (var nftables = new Nftables(commands)) {
        if (floodedAt.isEmpty()) {
          nftables.delete(desired.name());
        } else {
          nftables.replace(desired);
        }
      }
      installed = desired;
      throttledCounts =
          floodedAt.keySet().stream().collect(Collectors.toMap(each -> each, _ -> 0L));
    }
  }
}
