// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.metrics;

import io.selvedge.dns.message.Rcode;
import io.selvedge.dns.resolve.DnsCounts;
import io.selvedge.dns.resolve.Origin;
import io.selvedge.dns.resolve.Upstreams;
import io.selvedge.dns.server.NameServers;
import io.selvedge.driver.nft.Drops;
import io.selvedge.driver.nft.NftCounter;
import io.selvedge.model.Cidr;
import io.selvedge.model.EnumNames;
import io.selvedge.node.paths.ProbeCounts;
import io.selvedge.node.status.Backlog;
import io.selvedge.node.status.DnsServerState;
import io.selvedge.node.status.OperationLedger;
import io.selvedge.node.status.StatusRegistry;
import io.selvedge.node.status.SteadyClock;
import io.selvedge.paths.Health;
import io.selvedge.paths.PeerHealth;
import io.selvedge.paths.PeerPath;
import io.selvedge.replication.gossip.Refusal;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Renders a node's Prometheus metrics from the snapshots in the status registry, without waiting for any actor. Only the firewall counters require running an external program. Values that cannot be read are omitted. Thread-safe.
 * @param uptimes returns the uptimes of the JVM, the node agent and the Akka cluster member, by name
 */
public record NodeMetrics(
        StatusRegistry board,
        OperationLedger ledger,
        ProbeCounts probes,
        Drops drops,
        CertificateAges certificates,
        Supplier<SortedMap<String, Duration>> uptimes) {
    private static final Logger LOG = LoggerFactory.getLogger(NodeMetrics.class);
    private static final NftCounter NONE = new NftCounter(0, 0);

    /**
     * The source and destination of denied packets, each as a node name if known and as a prefix otherwise.
     */
    private record Ends(String from, String to) {}

    /**
     * Returns all metrics in the Prometheus text format.
     */
    String text() {
        var text = new Exposition();
        node(text);
        tunnels(text);
        machine(text);
        gossip(text);
        names(text);
        queues(text);
        text.family(Metric.CHANGE_TO_KERNEL_SECONDS).add(board.changes().toKernel());
        text.family(Metric.CHANGE_TO_CARRIES_SECONDS).add(board.changes().toCarries());
        certificates(text);
        return text.toString();
    }

    private void node(Exposition text) {
        text.family(Metric.HEALTH);
        each(text, Health.values(), Map.of(board.health(), 1L));
        text.family(Metric.FAULT);
        board.faults().standing().keySet().forEach(part -> text.add(1, part));
        text.family(Metric.UPTIME_SECONDS);
        uptimes.get().forEach((plane, uptime) -> text.add(uptime.toMillis() / 1e3, plane));
    }

    private void tunnels(Exposition text) {
        var paths = board.paths().peers().values();
        text.family(Metric.TUNNELS);
        each(text, PeerPath.State.values(), count(paths, PeerPath::state));
        text.family(Metric.TUNNELS_BY_PATH);
        each(text, PeerPath.Way.values(), count(paths, PeerPath::way));
        var tunnels = board.tunnels();
        text.family(Metric.TUNNELS_BY_HEALTH);
        each(text, Health.values(), count(tunnels.health().values(), PeerHealth::health));
        text.family(Metric.TUNNEL_CARRIES);
        tunnels.health().forEach((peer, known) -> text.add(known.health() == Health.CARRIES, peer));
        text.family(Metric.TUNNEL_PROVEN_TIMESTAMP_SECONDS);
        tunnels.provenAt(Instant.now(), SteadyClock.nowMillis())
                .forEach((peer, at) -> text.add(seconds(at), peer));
        uplinks(text);
        text.family(Metric.PROBES_TOTAL);
        probes.forEach((use, result, count) -> text.add(count, use, result));
    }

    private void uplinks(Exposition text) {
        var uplinks = board.uplinks();
        text.family(Metric.UPLINK);
        uplinks.forEach(each -> text.add(1, each.device(), EnumNames.lower(each.use())));
        text.family(Metric.UPLINK_USED_BYTES);
        uplinks.forEach(each ->
                Stream.ofNullable(each.usage())
                        .forEach(usage -> text.add(usage.bytes(), each.device())));
        text.family(Metric.UPLINK_BUDGET_BYTES);
        uplinks.forEach(each ->
                Stream.ofNullable(each.budget())
                        .forEach(budget -> text.add(budget.bytes(), each.device())));
    }

    private void machine(Exposition text) {
        var dropped = dropped();
        text.family(Metric.FILTER_DROPPED_PACKETS_TOTAL);
        dropped.forEach((reason, count) -> text.add(count.packets(), reason));
        text.family(Metric.FILTER_DROPPED_BYTES_TOTAL);
        dropped.forEach((reason, count) -> text.add(count.bytes(), reason));
        text.family(Metric.FILTER_STRANGERS_PACKETS_TOTAL);
        if (dropped.getOrDefault("pair", NONE).packets() > 0) {
            strangers().forEach((ends, packets) -> text.add(packets, ends.from(), ends.to()));
        }
        text.family(Metric.OPERATIONS_TOTAL);
        ledger.entries().forEach((driver, entry) -> text.add(entry.count(), driver));
    }

    private SortedMap<String, NftCounter> dropped() {
        var dropped = new TreeMap<String, NftCounter>();
        try {
            drops.read()
                    .forEach((counter, count) ->
                            dropped.put(counter.replace("_dropped", ""), count));
        } catch (IOException unreadable) {
            LOG.atDebug().setCause(unreadable).log("failed to read the firewall's drop counters");
        }
        return dropped;
    }

    /**
     * Returns the number of denied packets by source and destination, summed over all prefixes of each node.
     */
    private Map<Ends, Long> strangers() {
        var packets = new HashMap<Ends, Long>();
        var names = new HashMap<Cidr, String>();
        var decided = board.decided();
        Function<Cidr, String> owner =
                prefix -> decided == null ? prefix.toString() : decided.owner(prefix);
        try {
            drops.strangers()
                    .forEach((strangers, count) -> {
                        var ends =
                                new Ends(
                                        names.computeIfAbsent(strangers.from(), owner),
                                        names.computeIfAbsent(strangers.to(), owner));
                        packets.merge(ends, count.packets(), Long::sum);
                    });
        } catch (IOException unreadable) {
            LOG.atDebug().setCause(unreadable).log("failed to read the firewall's counters of denied packets");
        }
        return packets;
    }

    private boolean isOfCloud() {
        var decided = board.decided();
        var own = decided == null ? null : decided.view().grant(decided.plan().self());
        return own != null && own.payload().hasAuthority();
    }

    private void gossip(Exposition text) {
        var fabric = board.fabric();
        var gossiped = fabric.gossiped();
        text.family(Metric.RECORDS).add(gossiped.records());
        text.family(Metric.RECORDS_BYTES).add(gossiped.recordBytes());
        text.family(Metric.GOSSIP_IN_SYNC).add(fabric.inSync());
        text.family(Metric.GOSSIP_CLOUD_HEARD).add(fabric.cloudHeard() || isOfCloud());
        text.family(Metric.GOSSIP_DATAGRAMS_TOTAL).add(gossiped.sent(), "sent");
        text.add(gossiped.received(), "received");
        text.family(Metric.GOSSIP_BYTES_TOTAL).add(gossiped.sentBytes(), "sent");
        text.add(gossiped.receivedBytes(), "received");
        text.family(Metric.REFUSALS_TOTAL);
        each(text, Refusal.values(), fabric.refusals());
    }

    private void names(Exposition text) {
        var served = board.naming() instanceof DnsServerState.Served running ? running : null;
        var counts = served == null ? new DnsCounts() : served.server().counts();
        text.family(Metric.DNS_RESPONSES_TOTAL);
        for (var origin : Origin.values()) {
            for (var rcode : Rcode.values()) {
                text.add(counts.of(origin, rcode), origin.toString(), rcode.name());
            }
        }
        text.family(Metric.DNS_SHED_TOTAL);
        for (var why : DnsCounts.Shed.values()) {
            text.add(counts.of(why), why.toString());
        }
        text.family(Metric.DNS_UPSTREAM);
        if (served != null) {
            served.condition()
                    .upstreams()
                    .forEach((upstream, is) -> {
                        for (var state : Upstreams.State.values()) {
                            text.add(state == is, NameServers.text(upstream), state.toString());
                        }
                    });
        }
    }

    private void queues(Exposition text) {
        var backlogs = board.backlogs();
        var outbox = board.reports().outbox();
        if (outbox != null) {
            backlogs.put("outbox", new Backlog(outbox.depth(), outbox.dropped()));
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

    private void certificates(Exposition text) {
        var known = certificates.now();
        text.family(Metric.CERTIFICATE_ISSUED_TIMESTAMP_SECONDS);
        known.forEach((name, dates) -> text.add(seconds(dates.issued()), name));
        text.family(Metric.CERTIFICATE_EXPIRES_TIMESTAMP_SECONDS);
        known.forEach((name, dates) -> text.add(seconds(dates.expires()), name));
    }

    private static <T, K> Map<K, Long> count(Collection<T> all, Function<T, K> kind) {
        return all.stream().collect(Collectors.groupingBy(kind, Collectors.counting()));
    }

    /**
     * Adds a sample for every enum value, with 0 for values that do not occur, because alerts would treat a missing series as healthy.
     */
    private static <K extends Enum<K>> void each(Exposition text, K[] kinds, Map<K, Long> counts) {
        for (var kind : kinds) {
            var name = EnumNames.kebab(kind);
            text.add(counts.getOrDefault(kind, 0L), name);
        }
    }

    private static double seconds(Instant at) {
        return at.toEpochMilli() / 1e3;
    }
}
