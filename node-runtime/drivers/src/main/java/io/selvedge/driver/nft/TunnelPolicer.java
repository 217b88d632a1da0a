// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.driver.Commands;
import io.selvedge.model.IpAddress;
import io.selvedge.paths.IkeSa;
import io.selvedge.plan.IkeWorker;
import io.selvedge.ratelimit.FloodLimits;
import io.selvedge.ratelimit.Rate;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Slows the tunnel of a node that sends beyond its {@link FloodLimits}: what the filter drops of it
 * has been decrypted by then. Its pods are slowed with it, until it was calm for a minute. Packets
 * are told by their SPI (RFC 4303), which no neighbour behind its NAT shares. Blocks; owned by one
 * thread.
 */
public final class TunnelPolicer {
    public static final String TABLE = "inet selvedge-brake";

    /**
     * While it drops more of those, or more echo requests come, the flood goes on: the filter sees
     * too few to tell.
     */
    private static final int STILL_FLOODING_PER_SECOND = 40;

    static final long LOOK_MILLIS = 900;

    /** Between two questions whether one that is slowed goes on. */
    private static final long ASK_MILLIS = 10_000;

    static final long CALM_MILLIS = 60_000;

    private static final Logger LOG = LoggerFactory.getLogger(TunnelPolicer.class);
    private static final Pattern DROPPED =
            Pattern.compile("([0-9a-f]+[.:][0-9a-f.:]+) [^,{}]*?counter packets (\\d+)");

    private final Commands commands;
    private final Map<IpAddress, Long> floodedAt = new TreeMap<>();
    private final Set<IpAddress> told = new HashSet<>();
    private Map<IpAddress, Long> received = Map.of();
    private final Map<IpAddress, Long> dropped = new HashMap<>();
    private Map<IpAddress, Long> braked = Map.of();
    private long due = Long.MIN_VALUE;
    private long askDue = Long.MIN_VALUE;
    private boolean begun;

    /** Null at first: a former process may have left some. */
    private @Nullable String rules;

    public TunnelPolicer(Commands commands) {
        this.commands = commands;
    }

    /**
     * Asks the kernel only while a tunnel brings more than a node may say, or is slowed.
     *
     * @param tunnels by the fabric address of their peer
     * @param millis of a clock that never jumps
     */
    public void look(Supplier<Map<IpAddress, List<IkeSa.Child>>> tunnels, long millis) {
        if (millis < due) {
            return;
        }
        due = millis + LOOK_MILLIS;
        try {
            var standing = tunnels.get();
            told.addAll(flooders(busy(standing)));
            for (var flooder : told) {
                if (floodedAt.put(flooder, millis) == null) {
                    LOG.warn(
                            "{} floods, and its tunnel is slowed until it stops: see what runs there, or 'selvedge revoke' it",
                            flooder);
                }
            }
            told.clear();
            if (millis >= askDue && !floodedAt.isEmpty()) {
                askDue = millis + ASK_MILLIS;
                stillFlooding().forEach(flooder -> floodedAt.replace(flooder, millis));
            }
            floodedAt.values().removeIf(then -> millis - then > CALM_MILLIS);
            keep(rules(standing));
        } catch (IOException failed) {
            LOG.warn("floods are not slowed now: {}", failed.getMessage());
        }
    }

    /** Has the next look slow one who floods below the filter's limit. */
    public void slow(IpAddress flooder) {
        told.add(flooder);
    }

    /** The fabric addresses of those whose tunnels are slowed. */
    public Set<IpAddress> slowed() {
        return Set.copyOf(floodedAt.keySet());
    }

    private List<IpAddress> busy(Map<IpAddress, List<IkeSa.Child>> tunnels) {
        var before = received;
        received = new HashMap<>();
        tunnels.forEach((peer, children) ->
                received.put(peer, children.stream().mapToLong(IkeSa.Child::packetsIn).sum()));
        return grown(before, received, FloodLimits.NFT_GOSSIP.tokens() * LOOK_MILLIS / 1_000);
    }

    /**
     * Of whom the filter has dropped more since it was last asked: of an honest node it drops
     * nothing.
     */
    private List<IpAddress> flooders(List<IpAddress> busy) throws IOException {
        if (!begun) { // The sets remember for an hour, and so what a former process has seen to.
            dropped.putAll(exceeded(false));
            dropped.putAll(exceeded(true));
            begun = true;
        }
        if (busy.isEmpty()) {
            return List.of();
        }
        var now = exceeded(busy.getFirst().isV6());

        var flooders =
                busy.stream()
                        .filter(each ->
                                now.containsKey(each)
                                        && !Objects.equals(now.get(each), dropped.get(each)))
                        .toList();
        dropped.clear();
        dropped.putAll(now);
        return flooders;
    }

    private Map<IpAddress, Long> exceeded(boolean v6) throws IOException {
        return counted("set inet selvedge " + FloodRules.EXCEEDED + (v6 ? 6 : 4));
    }

    private List<IpAddress> stillFlooding() throws IOException {
        var before = braked;
        braked = rules == null || rules.isEmpty() ? Map.of() : counted("table " + TABLE);
        return grown(before, braked, STILL_FLOODING_PER_SECOND * ASK_MILLIS / 1_000);
    }

    /** Packets by their sender; none of what another has taken away. */
    private Map<IpAddress, Long> counted(String object) throws IOException {
        var counts = new HashMap<IpAddress, Long>();
        DROPPED.matcher(commands.attempt(Map.of(), "", List.of("nft", "list " + object)).stdout())
                .results()
                .forEach(each ->
                        counts.merge(
                                IpAddress.parse(each.group(1)),
                                Long.valueOf(each.group(2)),
                                Long::max));
        return counts;
    }

    private static List<IpAddress> grown(
            Map<IpAddress, Long> before, Map<IpAddress, Long> now, long beyond) {
        return now.entrySet().stream()
                .filter(each ->
                        each.getValue() - before.getOrDefault(each.getKey(), each.getValue())
                                > beyond)
                .map(Map.Entry::getKey)
                .toList();
    }

    private String rules(Map<IpAddress, List<IkeSa.Child>> tunnels) {
        var text = new StringBuilder();
        for (var flooder : floodedAt.keySet()) {
            var spis =
                    tunnels.getOrDefault(flooder, List.of()).stream()
                            .map(child -> "0x" + child.spiIn())
                            .toList();
            if (!spis.isEmpty()) {
                text.append(
                        limit(
                                "udp dport { 4500, %s } @th,64,32 { %s }"
                                        .formatted(IkeWorker.PORTS, String.join(", ", spis)),
                                FloodLimits.POLICED_PACKETS));
            }
            var from = "ip%s saddr %s".formatted(flooder.isV6() ? "6" : "", flooder);
            text.append(limit("meta l4proto udp " + from, FloodLimits.POLICED_DATAGRAMS));
            text.append(
                    "%s icmp%s type echo-request counter\n"
                            .formatted(from, flooder.isV6() ? "v6" : ""));
        }
        return text.toString();
    }

    private static String limit(String packets, Rate rate) {
        return "%s limit rate over %d/second burst %d packets counter drop\n"
                .formatted(packets, rate.tokens(), rate.burst());
    }

    private void keep(String wanted) throws IOException {
        if (!wanted.equals(rules)) {
            var table =
                    wanted.isEmpty()
                            ? ""
                            : "table %s { chain input { type filter hook input priority filter + 1;\n%s}\n}\n"
                                    .formatted(TABLE, wanted);
            commands.run(
                    "add table %1$s\ndelete table %1$s\n%2$s".formatted(TABLE, table),
                    "nft",
                    "-f",
                    "-");
            rules = wanted;
            braked = floodedAt.keySet().stream().collect(Collectors.toMap(each -> each, _ -> 0L));
        }
    }
}
