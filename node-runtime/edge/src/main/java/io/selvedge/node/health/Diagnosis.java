// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import io.selvedge.driver.Commands;
import io.selvedge.driver.nft.PacketTrace;
import io.selvedge.driver.nft.PacketTrace.Drop;
import io.selvedge.driver.nft.PacketTrace.Flow;
import io.selvedge.driver.nft.PacketTrace.Trail;
import io.selvedge.driver.nft.PacketTrace.Trails;
import io.selvedge.model.IpAddress;
import io.selvedge.node.health.UnreachablePeer.Kind;
import io.selvedge.node.paths.IkeProber;
import io.selvedge.paths.IkeProbe;
import io.selvedge.paths.PeerHealth.Fault;
import io.selvedge.paths.PeerHealth.Step;
import io.selvedge.plan.FilterResource.Pair;
import io.selvedge.plan.IkeWorker;
import io.selvedge.plan.IpsecResource.Connection;
import io.selvedge.plan.PeerPlan;
import io.selvedge.plan.PeerPlan.Daemon;
import io.selvedge.plan.Plan;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the first thing that stops packets to peers, in the order of their way, for all of them at
 * once. Takes up to three seconds, for it sends some and follows them.
 */
final class Diagnosis {

    /** Of a batch of commands, those that failed. */
    private static final Pattern FAILED = Pattern.compile("Command failed -:(\\d+)");

    private static final List<String> CONNTRACK =
            List.of(
                    "sysctl",
                    "-n",
                    "net.netfilter.nf_conntrack_count",
                    "net.netfilter.nf_conntrack_max");

    private final Commands host;
    private final PacketTrace trace;
    private final Function<Consumer<IkeProbe>, IkeProber> knockers;

    /** Sends packets until they are on their way, or were in vain. */
    @FunctionalInterface
    private interface Sending {
        void send() throws IOException;
    }

    /**
     * What was seen of all, by which devices tunnels are entered, and what drops pods' neighbour
     * discovery.
     */
    private record Evidence(
            Trails trails,
            Set<String> tunnels,
            @Nullable Drop discovery,
            Set<IpAddress> doors,
            Set<IpAddress> unroutable,
            Set<IkeProbe> open) {}

    /**
     * A silence, and what is said of it.
     *
     * @param here whose packets are meant, as a firewall names them
     * @param there to whom they go
     * @param doors where the IKE daemon at the tunnel's other end is asked; none where that end
     *     asks
     * @param ports that have to answer there
     */
    private record Case(
            UnreachablePeer silence,
            String here,
            String there,
            List<IpAddress> doors,
            List<Integer> ports) {
        ProbeTarget way() {
            return silence.way();
        }

        Kind kind() {
            return silence.kind();
        }

        /** Whether its tunnel is for control alone, and another CNI is to carry the probes. */
        boolean isWithinCloud() {
            return silence.peer().daemon() == Daemon.RELAY
                    && silence.peer().routes().stream()
                            .noneMatch(route -> route.to().contains(way().target()));
        }

        /** Whether packets can be sent that show where they end; else a tunnel is missing. */
        boolean isOfPackets() {
            return switch (kind()) {
                case TUNNEL, SHORTCUT -> false;
                case ANSWERS, TCP, UDP -> true;
            };
        }

        /** In words of the pods' ranges, for a firewall is to accept all of them. */
        static Case of(UnreachablePeer silence, Plan plan) {
            var from = silence.way().from().source();
            var to = silence.way().target();
            var ends = ends(silence.peer(), plan);
            var doors = ends.stream().flatMap(end -> end.remoteAddresses().stream()).toList();
            var ports =
                    ends.stream()
                            .findFirst()
                            .map(Connection::remotePorts)
                            .orElse(List.of(Connection.IKE_PORT, Connection.NAT_PORT));
            for (var planned : plan.filter().values()) {
                if (planned.resource() instanceof Pair(var here, var there)
                        && here.contains(from)
                        && there.contains(to)) {
                    return new Case(silence, here.toString(), there.toString(), doors, ports);
                }
            }
            return new Case(silence, from.toString(), to.toString(), doors, ports);
        }

        /** Where the peer's tunnel ends, or else the relay's. */
        private static List<Connection> ends(PeerPlan peer, Plan plan) {
            var own = peer.overUdp();
            return own != null
                    ? List.of(own)
                    : plan.peers().values().stream()
                            .filter(each -> each.daemon() == Daemon.RELAY)
                            .map(PeerPlan::overUdp)
                            .filter(Objects::nonNull)
                            .toList();
        }

        String udp() {
            return "UDP "
                    + ports.stream().map(String::valueOf).collect(Collectors.joining(" and "));
        }
    }

    /** Has {@code knockers} make one that tells who answers, for each search. */
    Diagnosis(Commands host, Function<Consumer<IkeProbe>, IkeProber> knockers) {
        this.host = host;
        this.trace = new PacketTrace(host);
        this.knockers = knockers;
    }

    /** Why each of these is silent, by {@link UnreachablePeer#key}, where anything shows it. */
    Map<String, Fault> of(List<UnreachablePeer> silences, Plan plan) throws IOException {
        var cases = silences.stream().map(each -> Case.of(each, plan)).toList();
        var tunnels = new TreeSet<String>(IkeWorker.areIn(plan) ? IkeWorker.DEVICES : List.of());
        plan.peers()
                .values()
                .forEach(peer -> peer.routes().forEach(route -> tunnels.add(route.device())));
        var flows = new HashSet<Flow>();
        var doors = new TreeSet<IpAddress>();
        for (var each : cases) {
            doors.addAll(each.doors());
            if (each.isOfPackets()) {
                flows.add(each.way().there());
                flows.add(each.way().there().back());
            }
        }
        Set<IkeProbe> open = ConcurrentHashMap.newKeySet();
        try (var knocker = knockers.apply(open::add)) {
            var trails = trace.follow(flows, () -> send(cases, knocker));
            var discovery =
                    plan.cni().values().stream()
                            .flatMap(pods ->
                                    Stream.ofNullable(
                                            trails.discovery().get(pods.resource().bridge())))
                            .findFirst()
                            .orElse(null);
            var evidence = new Evidence(trails, tunnels, discovery, doors, unroutable(doors), open);
            var found = new TreeMap<String, Fault>();
            for (var each : cases) {
                var fault = fault(each, evidence);
                if (fault != null) {
                    found.put(each.silence().key(), fault);
                }
            }
            return found;
        }
    }

    private static void send(List<Case> cases, IkeProber knocker) {
        cases.stream()
                .flatMap(each ->
                        each.doors().stream()
                                .flatMap(door ->
                                        each.ports().stream()
                                                .map(port -> new IkeProbe(door, port))))
                .distinct()
                .forEach(knocker::knock);

        var pinged = new LinkedHashMap<ProbeSource, List<IpAddress>>();
        var connected = new LinkedHashMap<ProbeSource, List<IpAddress>>();
        for (var each : cases) {
            var way = each.way();
            switch (each.kind()) {
                case TUNNEL, SHORTCUT -> {}
                case ANSWERS ->
                        pinged.computeIfAbsent(way.from(), _ -> new ArrayList<>())
                                .add(way.target());
                case TCP, UDP ->
                        connected
                                .computeIfAbsent(way.from(), _ -> new ArrayList<>())
                                .add(way.target());
            }
        }
        pinged.forEach((from, targets) -> beside(() -> ping(from, targets)));
        connected.forEach(
                (from, targets) -> beside(() -> TcpUdpProbe.unanswered(from.commands(), targets)));
    }

    private static void ping(ProbeSource from, List<IpAddress> targets) throws IOException {
        var command =
                new ArrayList<>(
                        List.of(
                                "fping",
                                "--quiet",
                                "--count=4",
                                "--period=250",
                                "--interval=1",
                                "--src=" + from.source()));
        targets.forEach(target -> command.add(target.toString()));
        from.commands().attempt(Map.of(), "", command);
    }

    private static void beside(Sending sending) {
        Thread.ofVirtual()
                .name("sender")
                .start(() -> {
                    try {
                        sending.send();
                    } catch (IOException unsent) {
                        // Then none is seen, which is told.
                    }
                });
    }

    private @Nullable Fault fault(Case silent, Evidence seen) throws IOException {
        var way = silent.way();
        if (silent.kind() == Kind.SHORTCUT) {
            var end = outside(silent, seen);
            return end == null ? null : detour(end.words());
        }
        var discovery = seen.discovery();
        if (silent.kind() == Kind.ANSWERS && way.target().isV6() && discovery != null) {
            return new Fault(
                    Step.FIREWALL,
                    "neighbour discovery of pods is dropped here by %s: to let it pass: nft insert rule %s %s icmpv6 type '{ nd-neighbor-solicit, nd-neighbor-advert }' accept"
                            .formatted(discovery, discovery.table(), discovery.chain()));
        }
        if (silent.isOfPackets()) {
            var there = way.there();
            var out = seen.trails().of(there);
            if (!out.seen()) {
                return new Fault(
                        Step.NODE,
                        "no probe leaves %s: '%s' says why"
                                .formatted(way.from().source(), leaving(way)));
            }
            if (out.device() != null && out.dropped() == null && silent.isWithinCloud()) {
                return new Fault(
                        Step.BEYOND,
                        "packets to it leave by %s, as the cloud's own CNI routes them, and none comes back: see that its machine runs, and that CNI on both"
                                .formatted(out.device()));
            }
            if (out.device() != null && !seen.tunnels().contains(out.device())) {
                return new Fault(
                        Step.ROUTE,
                        "packets to it go to %s and not into a tunnel: 'ip rule' and 'ip route get %s' say by what, and it is not of this node"
                                .formatted(out.device(), way.target()));
            }
            if (!out.left() || out.dropped() != null) {
                return here(out, "to it", there, silent.here(), silent.there());
            }
            var back = seen.trails().of(there.back());
            // What arrives whole is others' packets: the peer's own probes, or its refusals.
            if (back.seen() && (!back.left() || back.dropped() != null)) {
                return here(back, "from it", there.back(), silent.there(), silent.here());
            }
        }
        return outside(silent, seen);
    }

    static Fault alone(Kind lost) {
        return new Fault(
                Step.BEYOND,
                "pings are answered and %s is not: selvedge doctor on the peer's machine, and its firewall, may tell why"
                        .formatted(lost));
    }

    static Fault detour(String why) {
        return new Fault(Step.DETOUR, "a direct path is planned, and does not stand: " + why);
    }

    /** What may stop the tunnel's own packets, beginning on this machine. */
    private static @Nullable Fault outside(Case silent, Evidence seen) {
        if (silent.kind() != Kind.TCP && silent.kind() != Kind.UDP) {
            for (var dropped : seen.trails().droppedIke().entrySet()) {
                var ends = dropped.getKey();
                // Who comes by himself comes from anywhere, as do those who only scan.
                if (silent.doors().isEmpty()
                        || silent.doors().contains(ends.to())
                        || silent.doors().contains(ends.from())) {
                    return new Fault(
                            Step.FIREWALL,
                            "IKE from %s to %s is dropped here by %s: if that is the peer, insert a rule there that accepts %s, both ways"
                                    .formatted(
                                            ends.from(),
                                            ends.to(),
                                            dropped.getValue(),
                                            silent.udp()));
                }
            }
            // Who comes by himself comes by the same uplink.
            Collection<IpAddress> ends = silent.doors().isEmpty() ? seen.doors() : silent.doors();
            if (!ends.isEmpty() && seen.unroutable().containsAll(ends)) {
                return new Fault(
                        Step.ROUTE,
                        "this host has no way to %s, where tunnels end: give its uplink an address and a default route"
                                .formatted(ends.iterator().next()));
            }
        }
        return switch (silent.kind()) {
            case TUNNEL -> new Fault(Step.TUNNEL, "no tunnel stands: " + doors(silent, seen));
            // Who waits for the peer, and drops nothing of it, has seen nothing.
            case SHORTCUT ->
                    silent.doors().isEmpty() ? null : new Fault(Step.TUNNEL, closed(silent, seen));
            case ANSWERS ->
                    new Fault(
                            Step.BEYOND,
                            "packets leave by the tunnel and none comes back: "
                                    + (silent.doors().isEmpty()
                                            ? "on the peer's machine, selvedge doctor may tell why"
                                            : doors(silent, seen)));
            case TCP, UDP -> alone(silent.kind());
        };
    }

    /** The peer runs, for the relay's tunnel carries. */
    private static String closed(Case silent, Evidence seen) {
        return silent.ports().stream().anyMatch(port -> isOpen(silent, seen, port))
                ? doors(silent, seen)
                : "nothing answers at %s: let %s pass, in the peer's firewall and between the two"
                        .formatted(listed(silent.doors()), silent.udp());
    }

    private static String listed(Collection<IpAddress> doors) {
        return doors.stream().map(String::valueOf).collect(Collectors.joining(", "));
    }

    private static String doors(Case silent, Evidence seen) {
        if (silent.doors().isEmpty()) {
            return "nothing has come from the peer: it is off, or its way to here is cut";
        }
        var asked = listed(silent.doors());
        boolean plain = isOpen(silent, seen, silent.ports().getFirst());
        boolean behindNat = isOpen(silent, seen, silent.ports().getLast());
        if (plain && behindNat) {
            return "IKE is answered at %s, so selvedge doctor on the peer's machine may tell why"
                    .formatted(asked);
        }
        return plain || behindNat
                ? "UDP %d is answered at %s, and %d is not: let both pass"
                        .formatted(
                                plain ? Connection.IKE_PORT : Connection.NAT_PORT,
                                asked,
                                plain ? Connection.NAT_PORT : Connection.IKE_PORT)
                : "nothing answers at %s: the peer is off, or %s %s not pass"
                        .formatted(asked, silent.udp(), silent.ports().size() == 1 ? "does" : "do");
    }

    private static boolean isOpen(Case silent, Evidence seen, int port) {
        return silent.doors().stream()
                .anyMatch(door -> seen.open().contains(new IkeProbe(door, port)));
    }

    private Fault here(Trail trail, String direction, Flow flow, String sender, String receiver)
            throws IOException {
        if (trail.dropped() != null) {
            return new Fault(
                    Step.FIREWALL,
                    "packets %s are dropped here by %s: to let them pass, both ways: %s"
                            .formatted(
                                    direction,
                                    trail.dropped(),
                                    trail.dropped().pass(sender, receiver)));
        }
        var connections = fullTable(host.attempt(Map.of(), "", CONNTRACK).stdout());
        if (connections != null) {
            return new Fault(
                    Step.NODE,
                    "the kernel here follows %s connections, and drops new ones: raise net.netfilter.nf_conntrack_max"
                            .formatted(connections));
        }
        var legacy = trail.forwarded() ? legacyTables(flow.from().isV6()) : "";
        if (!legacy.isEmpty()) {
            return new Fault(
                    Step.FIREWALL,
                    "packets %s are dropped here by iptables-legacy (tables %s): insert a rule there that accepts %s to %s"
                            .formatted(direction, legacy, sender, receiver));
        }
        return new Fault(
                Step.ROUTE,
                "the kernel here forwards no packet %s: 'ip rule', '%s', 'ip xfrm policy' and the sysctls forwarding and rp_filter of its devices say why"
                        .formatted(direction, flow.routeGet(trail.entry())));
    }

    /** The command that tells why, where the probe is. */
    private static String leaving(ProbeTarget way) {
        var line = new ArrayList<>(way.from().commands().prefix());
        line.add(way.there().routeGet(null));
        return String.join(" ", line);
    }

    /** How many of how many connections are followed; null where there is room for more. */
    static @Nullable String fullTable(String sysctls) {
        var values = sysctls.lines().map(String::strip).map(Long::valueOf).toList();
        return values.size() == 2 && values.getFirst() >= values.getLast() * 9 / 10
                ? "%d of %d".formatted(values.getFirst(), values.getLast())
                : null;
    }

    /** The tables that the tracing of nftables does not see; empty if there are none. */
    private String legacyTables(boolean v6) throws IOException {
        var names = "/proc/net/%s_tables_names".formatted(v6 ? "ip6" : "ip");
        var listed = host.attempt(Map.of(), "", List.of("cat", names)).stdout();
        return String.join(", ", listed.strip().split("\\s+", -1));
    }

    /** Those to which this machine has no route. */
    private Set<IpAddress> unroutable(Set<IpAddress> addresses) throws IOException {
        var asked = List.copyOf(addresses);
        var lines = asked.stream().map(each -> "route get " + each + "\n");
        var answer =
                host.attempt(
                        Map.of(),
                        lines.collect(Collectors.joining()),
                        List.of("ip", "-force", "-batch", "-"));
        return FAILED.matcher(answer.stderr())
                .results()
                .map(failed -> asked.get(Integer.parseInt(failed.group(1)) - 1))
                .collect(Collectors.toSet());
    }
}
