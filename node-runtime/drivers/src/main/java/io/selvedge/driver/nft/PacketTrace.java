// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.driver.Commands;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.IkeWorker;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Follows packets through all chains of this machine, whoever made them, by the tracing of
 * nftables: those between chosen addresses, and the messages of IKE. It touches no table but one of
 * its own, which is gone afterwards.
 */
public final class PacketTrace {
    /** Made anew by each trace, so one that a killed process left goes with the next. */
    public static final String TABLE = "inet selvedge-trace";

    private static final String FORWARDED = "forwarded";
    private static final String LEFT = "left";
    private static final String TAKEN = "taken";
    private static final Duration FOLLOWED = Duration.ofMillis(1_500);

    /** What nft(8) takes to listen; packets go on for longer. */
    private static final long LISTENS_NANOS = 200_000_000;

    /** Enough to see how packets fare, whoever sends how many: each is told of in many lines. */
    private static final String TRACED = " limit rate 50/second meta nftrace set 1";

    /** Of the packets between IKE daemons those that are no ESP, by the marker of RFC 3948. */
    private static final String IKE =
            Stream.of("dport", "sport")
                    .flatMap(end ->
                            Stream.of(
                                    "udp %s 500".formatted(end),
                                    "udp %s { 4500, %s } @th,64,32 0"
                                            .formatted(end, IkeWorker.PORTS)))
                    .map(each -> each + TRACED)
                    .collect(Collectors.joining("\n"));

    /** Neighbour discovery (RFC 4861), which a firewall of IPv6 can drop, unlike ARP. */
    private static final String DISCOVERY =
            "icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert }" + TRACED;

    /** One line of {@code nft monitor trace}: the packet's number, the chain, what it did. */
    private static final Pattern LINE =
            Pattern.compile("trace id (\\w+) (\\w+) (\\S+) (\\S+) (packet:|rule|policy) ?(.*)");

    private static final Pattern ENDS = Pattern.compile(" ip6? saddr (\\S+) ip6? daddr (\\S+) ");
    private static final Pattern PORTS = Pattern.compile(" udp sport (\\d+) udp dport (\\d+) ");
    private static final Pattern IN = Pattern.compile("\\biif \"([^\"]+)\"");
    private static final Pattern OUT = Pattern.compile("\\boif \"([^\"]+)\"");
    private static final Set<String> IKE_PORTS =
            Stream.concat(Stream.of(500, 4500), IkeWorker.ALL.stream().map(IkeWorker::port))
                    .map(String::valueOf)
                    .collect(Collectors.toSet());
    private static final Pattern COUNTED = Pattern.compile(" counter packets \\d+ bytes \\d+");
    private static final Pattern DROPS = Pattern.compile("(.*) \\(verdict drop\\)|drop\\s*");

    private static final Pattern TRANSLATES =
            Pattern.compile("(?i)(.*\\b(?:masquerade|snat)\\b.*) \\(verdict accept\\)");

    private final Commands commands;

    public PacketTrace(Commands commands) {
        this.commands = commands;
    }

    /** What goes from one address to another. */
    public record Flow(IpAddress from, IpAddress to) {
        /** What goes the other way. */
        public Flow back() {
            return new Flow(to, from);
        }

        /**
         * The command that tells what the kernel makes of such packets.
         *
         * @param entry by which device they come, for of others' it tells by that alone; null for
         *     this machine's own
         */
        public String routeGet(@Nullable String entry) {
            return "ip route get %s from %s%s"
                    .formatted(to, from, entry == null ? "" : " iif " + entry);
        }

        private String traced() {
            var family = from.isV6() ? "ip6" : "ip";
            return "%s saddr %s %s daddr %s".formatted(family, from, family, to) + TRACED;
        }
    }

    /**
     * What dropped a packet.
     *
     * @param table with its family, as nft(8) takes both
     * @param by a rule, or the chain's policy
     */
    public record Drop(String table, String chain, String by) {
        @Override
        public String toString() {
            return "chain %s of table %s (%s)".formatted(chain, table, by);
        }

        public boolean isOurs() {
            return table.contains(" selvedge");
        }

        /**
         * The command that lets packets pass between two prefixes, before anything in the chain
         * drops them. It has no set, for iptables(8) does not read a chain that has one.
         */
        public String pass(String one, String other) {
            return "nft '%s; %s'".formatted(accept(one, other), accept(other, one));
        }

        private String accept(String from, String to) {
            return "insert rule %1$s %2$s %3$s saddr %4$s %3$s daddr %5$s accept"
                    .formatted(table, chain, from.contains(":") ? "ip6" : "ip", from, to);
        }
    }

    /**
     * How far packets came.
     *
     * @param seen whether there was any
     * @param forwarded whether the kernel found a way for one to another device
     * @param left whether one left by it, or this machine took it
     * @param entry by which device one came in; null when this machine made them
     * @param device by which one went out, or was to; null when none was
     * @param dropped what dropped one; null when nothing did
     */
    public record Trail(
            boolean seen,
            boolean forwarded,
            boolean left,
            @Nullable String entry,
            @Nullable String device,
            @Nullable Drop dropped) {
        static final Trail NONE = new Trail(false, false, false, null, null, null);

        private Trail and(Trail other) {
            return new Trail(
                    seen || other.seen,
                    forwarded || other.forwarded,
                    left || other.left,
                    entry == null ? other.entry : entry,
                    device == null ? other.device : device,
                    dropped == null ? other.dropped : dropped);
        }
    }

    /**
     * What a trace showed.
     *
     * @param ike of the messages between IKE daemons, whoever's
     * @param discovery by device, what dropped neighbour discovery there
     */
    public record Trails(
            Map<Flow, Trail> flows, Map<Flow, Trail> ike, Map<String, Drop> discovery) {
        /**
         * Whose messages of IKE were dropped, and not only made to wait, in the order of their
         * ends.
         */
        public SortedMap<Flow, Drop> droppedIke() {
            var dropped =
                    new TreeMap<Flow, Drop>(
                            Comparator.comparing(Flow::from).thenComparing(Flow::to));
            ike.forEach((flow, trail) -> {
                var drop = trail.dropped();
                if (drop != null && !(drop.isOurs() && drop.chain().equals(IkeLimit.CHAIN))) {
                    dropped.put(flow, drop);
                }
            });
            return dropped;
        }

        /** Of what went from one address to another. */
        public Trail of(Flow flow) {
            return flows.getOrDefault(flow, Trail.NONE);
        }
    }

    /** Follows what goes so, and all IKE, while {@code sender} has packets sent, on a thread. */
    public Trails follow(Collection<Flow> flows, Runnable sender) throws IOException {
        var wanted = flows.stream().map(Flow::traced).collect(Collectors.joining("\n"));
        var table =
                """
                add table %1$s
                delete table %1$s
                table %1$s {
                	chain wanted {
                %2$s
                %3$s
                	}
                	chain enters { type filter hook prerouting priority -400; jump wanted; }
                	chain begins { type filter hook output priority -400; jump wanted; }
                	chain %4$s { type filter hook forward priority -400; }
                	chain %5$s { type filter hook postrouting priority 400; }
                	chain %6$s { type filter hook input priority 400; }
                """
                        .formatted(TABLE, wanted, IKE + "\n" + DISCOVERY, FORWARDED, LEFT, TAKEN);
        if (commands.attempt(Map.of(), table + arrives(), List.of("nft", "-f", "-")).exit() != 0) {
            commands.run(table + "}\n", "nft", "-f", "-"); // A kernel without hooks that early.
        }
        try {
            Thread.ofVirtual()
                    .name("traced")
                    .start(() -> {
                        LockSupport.parkNanos(LISTENS_NANOS);
                        sender.run();
                    });
            return listen(FOLLOWED);
        } finally {
            commands.run("delete table " + TABLE + "\n", "nft", "-f", "-");
        }
    }

    /** What becomes of the packets that anybody has traced meanwhile. */
    public Trails listen(Duration time) throws IOException {
        var seconds = Double.toString(time.toMillis() / 1e3);
        var patient = new Commands(commands.prefix(), commands.timeout().plus(time));
        var watched =
                patient.attempt(
                        Map.of(), "", List.of("timeout", seconds, "nft", "monitor", "trace"));
        return read(watched.stdout().lines().toList());
    }

    /** Some firewalls drop at the devices of the uplinks, before any other hook. */
    private String arrives() throws IOException {
        var routes = commands.attempt(Map.of(), "", List.of("ip", "route", "show", "default"));
        var uplinks =
                Pattern.compile(" dev (\\S+)")
                        .matcher(routes.stdout())
                        .results()
                        .map(route -> '"' + route.group(1) + '"')
                        .collect(Collectors.toSet());
        return uplinks.isEmpty()
                ? "}\n"
                : """
                	chain arrives {
                		type filter hook ingress devices = { %s } priority -500
                		jump wanted
                	}
                }
                """
                        .formatted(String.join(", ", uplinks));
    }

    /** One packet, from the first chain that told of it on. */
    private static final class Packet {
        private final @Nullable Flow flow;
        private final boolean ike;
        private final boolean discovery;
        private final Set<String> ours = new HashSet<>();
        private @Nullable String entry;
        private @Nullable String device;
        private @Nullable Drop dropped;

        Packet(String header) {
            var ends = ENDS.matcher(header);
            flow =
                    ends.find()
                            ? new Flow(
                                    IpAddress.parse(ends.group(1)), IpAddress.parse(ends.group(2)))
                            : null;
            discovery = header.contains(" icmpv6 type nd-neighbor-");
            var ports = PORTS.matcher(header);
            ike =
                    ports.find()
                            && (IKE_PORTS.contains(ports.group(1))
                                    || IKE_PORTS.contains(ports.group(2)));
        }

        void goesBy(String header) {
            var in = IN.matcher(header);
            if (entry == null && in.find()) {
                entry = in.group(1);
            }
            var out = OUT.matcher(header);
            if (out.find()) {
                device = out.group(1);
            }
        }

        /** No tunnel takes a packet to which another has given a source of its own choice. */
        String fate(String table, String says) {
            var translates = TRANSLATES.matcher(says);
            boolean tunnelled = device != null && device.startsWith("ipsec");
            return tunnelled && !table.contains(" selvedge") && translates.matches()
                    ? translates.group(1) + " (verdict drop)"
                    : says;
        }

        Trail trail() {
            return new Trail(
                    true,
                    ours.contains(FORWARDED),
                    ours.contains(LEFT) || ours.contains(TAKEN),
                    entry,
                    device,
                    dropped);
        }
    }

    static Trails read(List<String> lines) {
        var packets = new HashMap<String, Packet>();
        for (var line : lines) {
            var match = LINE.matcher(line);
            if (match.matches()) {
                var says = match.group(6);
                var packet = packets.computeIfAbsent(match.group(1), _ -> new Packet(says));
                var table = match.group(2) + " " + match.group(3);
                if (match.group(5).equals("packet:")) {
                    packet.goesBy(says);
                }
                if (table.equals(TABLE)) {
                    packet.ours.add(match.group(4));
                } else if (packet.dropped == null && !match.group(5).equals("packet:")) {
                    boolean policy = match.group(5).equals("policy");
                    packet.dropped =
                            dropped(table, match.group(4), policy, packet.fate(table, says));
                }
            }
        }
        var flows = new HashMap<Flow, Trail>();
        var ike = new HashMap<Flow, Trail>();
        var discovery = new HashMap<String, Drop>();
        for (var packet : packets.values()) {
            if (packet.discovery) {
                var device = packet.entry == null ? packet.device : packet.entry;
                if (device != null && packet.dropped != null) {
                    discovery.put(device, packet.dropped);
                }
            } else if (packet.flow != null) {
                (packet.ike ? ike : flows).merge(packet.flow, packet.trail(), Trail::and);
            }
        }
        return new Trails(Map.copyOf(flows), Map.copyOf(ike), Map.copyOf(discovery));
    }

    private static @Nullable Drop dropped(String table, String chain, boolean policy, String says) {
        var drops = DROPS.matcher(says);
        if (!drops.matches()) {
            return null;
        }
        var rule =
                policy
                        ? "its policy"
                        : "rule '" + COUNTED.matcher(drops.group(1)).replaceAll("") + "'";
        return new Drop(table, chain, rule);
    }
}
