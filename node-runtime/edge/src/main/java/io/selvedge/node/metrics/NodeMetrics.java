// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.metrics;

import io.selvedge.dns.message.Rcode;
import io.selvedge.dns.resolve.DnsCounters;
import io.selvedge.dns.resolve.DnsResponseSource;
import io.selvedge.dns.resolve.UpstreamServers;
import io.selvedge.dns.server.ResolvConfReader;
import io.selvedge.driver.ip.ConntrackUsage;
import io.selvedge.driver.nft.DropCounters;
import io.selvedge.driver.nft.NftCounter;
import io.selvedge.model.Cidr;
import io.selvedge.model.EnumNames;
import io.selvedge.node.paths.ProbeCounts;
import io.selvedge.node.status.CloudNodeLoad;
import io.selvedge.node.status.DnsServerState;
import io.selvedge.node.status.DriverOperationCounter;
import io.selvedge.node.status.LocalNodeHealth;
import io.selvedge.node.status.MonotonicClock;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.node.status.QueueStats;
import io.selvedge.paths.PathHealth;
import io.selvedge.paths.PeerHealth;
import io.selvedge.paths.PeerPath;
import io.selvedge.replication.gossip.GossipRejectionReason;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Renders a node's Prometheus metrics from the snapshots in the status registry, without waiting
 * for any actor. Only the firewall counters require running an external program. Values that cannot
 * be read are omitted. Thread-safe.
 *
 * @param uptimes returns the uptimes of the JVM, the node agent and the Akka cluster member, by
 *     name
 */
public record NodeMetrics(
    NodeStatusRegistry statusRegistry,
    DriverOperationCounter ledger,
    ProbeCounts probes,
    DropCounters drops,
    CertificateDates certificates,
    Supplier<SortedMap<String, Duration>> uptimes) {
  private static final Logger LOG = LoggerFactory.getLogger(NodeMetrics.class);
  private static final NftCounter NONE = new NftCounter(0, 0);

  /**
   * The source and destination of denied packets, each as a node name if known and as a prefix
   * otherwise.
   */
  private record SourceDestination(String from, String to) {}

  /** Returns all metrics in the Prometheus text format. */
  String text() {
    var text = new PrometheusWriter();
    node(text);
    fabric(text);
    tunnels(text);
    host(text);
    gossip(text);
    RemoteClusterMetrics.write(text, statusRegistry, Instant.now());
    translatedPackets(text);
    intent(text);
    dns(text);
    queues(text);
    text.family(Metric.CHANGE_TO_KERNEL_SECONDS).add(statusRegistry.changeLatencies().toKernel());
    text.family(Metric.CONVERGENCE_DURATION_SECONDS)
        .add(statusRegistry.changeLatencies().toHealthy());
    policies(text);
    certificates(text);
    return text.toString();
  }

  private void node(PrometheusWriter text) {

    text.family(Metric.READY)
        .add(LocalNodeHealth.of(statusRegistry).health() == PathHealth.HEALTHY);
    text.family(Metric.FAULT);
    statusRegistry.problems().faults().keySet().forEach(part -> text.add(1, part));
    text.family(Metric.UPTIME_SECONDS);
    uptimes.get().forEach((name, uptime) -> text.add(uptime.toMillis() / 1e3, name));
  }

  private void tunnels(PrometheusWriter text) {
    var paths = statusRegistry.paths().peers().values();
    text.family(Metric.TUNNELS);
    addAll(text, PeerPath.State.values(), count(paths, PeerPath::state));
    text.family(Metric.TUNNELS_BY_PATH);
    addAll(text, PeerPath.PathType.values(), count(paths, PeerPath::type));
    var tunnels = statusRegistry.tunnels();
    var expected = tunnels.health().values().stream().filter(each -> !each.isIdleSpare()).toList();
    text.family(Metric.TUNNELS_BY_HEALTH);
    addAll(text, PathHealth.values(), count(expected, PeerHealth::health));
    text.family(Metric.TUNNEL_UP);
    expected.forEach(known -> text.add(known.health() == PathHealth.HEALTHY, known.peer()));
    text.family(Metric.TUNNEL_POST_QUANTUM);
    paths.stream()
        .filter(path -> !path.ikeIds().isEmpty())
        .forEach(path -> text.add(path.details().postQuantum(), path.peer()));
    text.family(Metric.TUNNEL_LAST_PROBE_SUCCESS_TIMESTAMP_SECONDS);
    tunnels
        .lastProbeSuccess(Instant.now(), MonotonicClock.nowMillis())
        .forEach((peer, at) -> text.add(seconds(at), peer));
    var measured =
        tunnels.health().values().stream().filter(each -> each.quality().isMeasured()).toList();
    text.family(Metric.TUNNEL_ROUND_TRIP_SECONDS);
    measured.forEach(each -> text.add(each.quality().roundTripMillis() / 1e3, each.peer()));
    text.family(Metric.TUNNEL_LOSS_RATIO);
    measured.forEach(each -> text.add(each.quality().loss(), each.peer()));
    uplinks(text);
    text.family(Metric.PROBES_TOTAL);
    probes.forEach((use, result, count) -> text.add(count, use, result));
  }

  private void fabric(PrometheusWriter text) {
    text.family(Metric.PROBLEM);
    statusRegistry.fabricHealth().problems().stream()
        .map(each -> List.of(each.code(), each.subject(), EnumNames.lower(each.severity())))
        .distinct()
        .forEach(labels -> text.add(1, labels.toArray(String[]::new)));
    text.family(Metric.NODE_UNHEALTHY);
    statusRegistry.fabricHealth().unhealthy().forEach((node, state) -> text.add(1, node, state));
  }

  private void uplinks(PrometheusWriter text) {
    var uplinks = statusRegistry.uplinks();
    text.family(Metric.UPLINK);
    uplinks.forEach(uplink -> text.add(1, uplink.device(), EnumNames.lower(uplink.use())));
    text.family(Metric.TRAFFIC_BYTES);
    statusRegistry.traffic().get().get().forEach((source, bytes) -> text.add(bytes, source));
    text.family(Metric.UPLINK_USED_BYTES);
    uplinks.forEach(uplink ->
        Stream.ofNullable(uplink.usage())
            .forEach(usage -> text.add(usage.bytes(), uplink.device())));
    text.family(Metric.UPLINK_BUDGET_BYTES);
    uplinks.forEach(uplink ->
        Stream.ofNullable(uplink.budget())
            .forEach(budget -> text.add(budget.bytes(), uplink.device())));
    text.family(Metric.UPLINK_RATE_BYTES);
    text.add(statusRegistry.uplinkRate().get() / Byte.SIZE);
  }

  private void host(PrometheusWriter text) {
    text.family(Metric.ESP_DROPPED_PACKETS_TOTAL);
    statusRegistry.espDrops().get().get().forEach((reason, count) -> text.add(count, reason));
    var dropped = dropped();
    text.family(Metric.FILTER_DROPPED_PACKETS_TOTAL);
    dropped.forEach((reason, count) -> text.add(count.packets(), reason));
    text.family(Metric.FILTER_DROPPED_BYTES_TOTAL);
    dropped.forEach((reason, count) -> text.add(count.bytes(), reason));
    text.family(Metric.FILTER_DENIED_PACKETS_TOTAL);
    if (dropped.getOrDefault("pair", NONE).packets() > 0) {
      deniedPackets().forEach((pair, packets) -> text.add(packets, pair.from(), pair.to()));
    }
    var conntrack = Optional.ofNullable(ConntrackUsage.read());
    text.family(Metric.CONNTRACK_ENTRIES);
    conntrack.ifPresent(table -> text.add(table.entries()));
    text.family(Metric.CONNTRACK_ENTRIES_LIMIT);
    conntrack.ifPresent(table -> text.add(table.limit()));
    var heap = Optional.ofNullable(statusRegistry.heap());
    text.family(Metric.HEAP_LIVE_BYTES);
    heap.ifPresent(usage -> text.add(usage.live()));
    text.family(Metric.HEAP_LIMIT_BYTES);
    text.add(Runtime.getRuntime().maxMemory());
    text.family(Metric.CAPACITY_USED_RATIO);
    var capacity = CloudNodeLoad.of(statusRegistry);
    if (capacity != null) {
      text.add(capacity.nodes() / (double) capacity.maxNodes(), "nodes");
      text.add(capacity.tunnels() / (double) capacity.maxTunnels(), "tunnels");
    }
    text.family(Metric.POD_ADDRESSES);
    statusRegistry.podAddresses().forEach((state, count) -> text.add(count, state));
    text.family(Metric.OPERATIONS_TOTAL);
    ledger.entries().forEach((driver, entry) -> text.add(entry.count(), driver));
  }

  private void translatedPackets(PrometheusWriter text) {
    text.family(Metric.CLUSTER_TRANSLATED_PACKETS_TOTAL);
    var state = statusRegistry.viewAndPlan();
    try {
      if (state != null && state.view().clusterSet().translation().translates()) {
        drops.translatedPackets().forEach((direction, count) -> text.add(count, direction));
      }
    } catch (IOException unreadable) {
      LOG.debug("failed to read the translation counters", unreadable);
    }
  }

  private SortedMap<String, NftCounter> dropped() {
    var dropped = new TreeMap<String, NftCounter>();
    try {
      drops.read().forEach((counter, count) -> dropped.put(counter.replace("_dropped", ""), count));
    } catch (IOException unreadable) {
      LOG.debug("failed to read the firewall's drop counters", unreadable);
    }
    return dropped;
  }

  /**
   * Returns the number of denied packets by source and destination, summed over all prefixes of
   * each node.
   */
  private Map<SourceDestination, Long> deniedPackets() {
    var packets = new HashMap<SourceDestination, Long>();
    var owners = new HashMap<Cidr, String>();
    var state = statusRegistry.viewAndPlan();
    Function<Cidr, String> owner =
        prefix -> state == null ? prefix.toString() : state.owner(prefix);
    try {
      drops
          .deniedPairs()
          .forEach((prefixes, count) -> {
            var pair =
                new SourceDestination(
                    owners.computeIfAbsent(prefixes.from(), owner),
                    owners.computeIfAbsent(prefixes.to(), owner));
            packets.merge(pair, count.packets(), Long::sum);
          });
    } catch (IOException unreadable) {
      LOG.debug("failed to read the firewall's counters of denied packets", unreadable);
    }
    return packets;
  }

  private boolean runsAuthority() {
    var state = statusRegistry.viewAndPlan();
    var own = state == null ? null : state.ownGrant();
    return own != null && own.hasAuthority();
  }

  private void gossip(PrometheusWriter text) {
    var fabric = statusRegistry.replication();
    var gossiped = fabric.gossipStats();
    text.family(Metric.RECORDS).add(gossiped.records());
    text.family(Metric.RECORDS_BYTES).add(gossiped.recordBytes());
    text.family(Metric.GOSSIP_IN_SYNC).add(fabric.inSync());
    text.family(Metric.CLOUD_REACHABLE).add(fabric.cloudReachable() || runsAuthority());
    text.family(Metric.GOSSIP_DATAGRAMS_TOTAL).add(gossiped.sent(), "sent");
    text.add(gossiped.received(), "received");
    text.family(Metric.GOSSIP_BYTES_TOTAL).add(gossiped.sentBytes(), "sent");
    text.add(gossiped.receivedBytes(), "received");
    text.family(Metric.GOSSIP_REJECTED_TOTAL);
    addAll(text, GossipRejectionReason.values(), fabric.rejections());
  }

  private void intent(PrometheusWriter text) {
    var source = statusRegistry.intentSource();
    text.family(Metric.INTENT_UNCONFIRMED_OBJECTS);
    source.ifPresent(state -> text.add(state.unconfirmedObjects()));
    text.family(Metric.INTENT_UNREADABLE);
    source.ifPresent(state -> text.add(state.unreadable()));
    text.family(Metric.BACKUP_LAST_SUCCESS_TIMESTAMP_SECONDS);
    statusRegistry.lastBackup().ifPresent(time -> text.add(time.getEpochSecond()));
  }

  private void dns(PrometheusWriter text) {
    var dnsServer =
        statusRegistry.dnsState() instanceof DnsServerState.Running running ? running : null;
    var counts = dnsServer == null ? new DnsCounters() : dnsServer.server().counts();
    text.family(Metric.DNS_RESPONSES_TOTAL);
    for (var origin : DnsResponseSource.values()) {
      for (var rcode : Rcode.values()) {
        text.add(counts.of(origin, rcode), origin.toString(), rcode.name());
      }
    }
    text.family(Metric.DNS_SHED_TOTAL);
    for (var why : DnsCounters.DropReason.values()) {
      text.add(counts.of(why), why.toString());
    }
    text.family(Metric.DNS_GAP_SECONDS).add(statusRegistry.dnsGapSeconds());
    text.family(Metric.DNS_UPSTREAM);
    if (dnsServer != null) {
      dnsServer
          .condition()
          .upstreams()
          .forEach((upstream, is) -> {
            for (var state : UpstreamServers.State.values()) {
              text.add(state == is, ResolvConfReader.text(upstream), state.toString());
            }
          });
    }
  }

  private void queues(PrometheusWriter text) {
    var backlogs = statusRegistry.backlogs();
    var outbox = statusRegistry.reports().outbox();
    if (outbox != null) {
      backlogs.put("outbox", new QueueStats(outbox.depth(), outbox.dropped()));
    }
    text.family(Metric.QUEUE_LENGTH);
    backlogs.forEach((queue, backlog) -> text.add(backlog.length(), queue));
    text.family(Metric.QUEUE_SHED_TOTAL);
    backlogs.forEach((queue, backlog) -> text.add(backlog.shed(), queue));
    text.family(Metric.OUTBOX_OLDEST_TIMESTAMP_SECONDS);
    if (outbox != null && outbox.oldest() != null) {
      text.add(seconds(outbox.oldest()));
    }
  }

  private void policies(PrometheusWriter text) {
    var state = statusRegistry.policyState();
    text.family(Metric.POLICY_ENFORCING).add(state.isEnforcing());
    text.family(Metric.POLICY_PUBLISHED_TIMESTAMP_SECONDS);
    Stream.ofNullable(state.publishedAt()).forEach(at -> text.add(seconds(at)));
    text.family(Metric.POLICY_ISOLATED_PODS).add(state.isolatedPods());
    text.family(Metric.POLICY_CLOSED_PODS).add(state.closedPorts().size());
    text.family(Metric.POLICY_DENIED_PACKETS_TOTAL);
    statusRegistry.policyDrops().forEach((reason, packets) -> text.add(packets, reason));
    text.family(Metric.POLICY_ERRORS_TOTAL).add(state.errors());
    text.family(Metric.POLICY_CHANGE_TO_KERNEL_SECONDS)
        .add(statusRegistry.policyLatencies().histogram());
  }

  private void certificates(PrometheusWriter text) {
    var known = certificates.current();
    text.family(Metric.CERTIFICATE_ISSUED_TIMESTAMP_SECONDS);
    known.forEach((name, dates) -> text.add(seconds(dates.issued()), name));
    text.family(Metric.CERTIFICATE_EXPIRES_TIMESTAMP_SECONDS);
    known.forEach((name, dates) -> text.add(seconds(dates.expires()), name));
  }

  private static <T, K> Map<K, Long> count(Collection<T> all, Function<T, K> kind) {
    return all.stream().collect(Collectors.groupingBy(kind, Collectors.counting()));
  }

  /**
   * Adds one sample for every enum value, with a count of 0 for values that do not occur. Otherwise
   * their series would be missing, and alerts on a missing series never fire.
   */
  private static <K extends Enum<K>> void addAll(
      PrometheusWriter text, K[] kinds, Map<K, Long> counts) {
    for (var kind : kinds) {
      var name = EnumNames.kebab(kind);
      text.add(counts.getOrDefault(kind, 0L), name);
    }
  }

  private static double seconds(Instant at) {
    return at.toEpochMilli() / 1e3;
  }
}
