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
 * Diagnoses why peers are unreachable by finding the first point on each path that stops packets. Handles several peers at once and blocks for up to three seconds while it sends and traces test packets.
 */
final class Diagnosis {

    /**
     * Matches the line number of each failed command in the error output of {@code ip -batch}.
     */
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

    /**
     * Sends test packets, and blocks until they have been sent or have timed out.
     */
    @FunctionalInterface
    private interface Sending {
        void send() throws IOException;
    }

    /**
     * The evidence collected for all peers in one diagnosis: packet traces, tunnel devices, any rule that drops the pods' neighbour discovery, and the state of the peers' IKE endpoints.
     */
    private record Evidence(
            Trails trails,
            Set<String> tunnels,
            @Nullable Drop discovery,
            Set<IpAddress> doors,
            Set<IpAddress> unroutable,
            Set<IkeProbe> open) {}

    /**
     * An unreachable peer, with the details that its fault message needs.
     * @param localCidr the source of the affected packets, as written in a firewall rule
     * @param remoteCidr the destination of the affected packets
     * @param ikeAddresses the addresses of the IKE daemon at the other end of the tunnel; empty if the other end initiates
     * @param ports the UDP ports on which that daemon must respond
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

        /**
         * Returns whether the tunnel is only for control traffic, so that the cloud's own CNI must deliver the probes.
         */
        boolean isWithinCloud() {
            return silence.peer().daemon() == Daemon.RELAY
                    && silence.peer().routes().stream()
                            .noneMatch(route -> route.to().contains(way().target()));
        }

        /**
         * Returns whether test packets can be traced to find where they are dropped. Returns false if the problem is a missing tunnel.
         */
        boolean isOfPackets() {
            return switch (kind()) {
                case TUNNEL, SHORTCUT -> false;
                case ANSWERS, TCP, UDP -> true;
            };
        }

        /**
         * Creates a case that names the pod CIDRs where possible, so that a suggested firewall rule covers all pods.
         */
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

        /**
         * Returns the connection to the peer, or the connections to the relays if no direct tunnel is planned.
         */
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

    /**
     * Creates a diagnoser.
     * @param ikeProbers creates an IKE prober for each diagnosis, given a listener for the replies
     */
    Diagnosis(Commands host, Function<Consumer<IkeProbe>, IkeProber> knockers) {
        this.host = host;
        this.trace = new PacketTrace(host);
        this.knockers = knockers;
    }

    /**
     * Returns the fault of each unreachable peer, by {@link UnreachablePeer#key}. Peers for which no cause was found are omitted.
     */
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
                        // The trace then shows no packet, which is reported as a fault.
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
                    ("IPv6 neighbour discovery of pods is dropped on this host by" + " %s; to allow it, run: nft insert rule %s %s icmpv6 type '{" + " nd-neighbor-solicit, nd-neighbor-advert }' accept")
                            .formatted(discovery, discovery.table(), discovery.chain()));
        }
        if (silent.isOfPackets()) {
            var there = way.there();
            var out = seen.trails().of(there);
            if (!out.seen()) {
                return new Fault(
                        Step.NODE,
                        "failed to send probes from %s; run '%s' to see why"
                                .formatted(way.from().source(), leaving(way)));
            }
            if (out.device() != null && out.dropped() == null && silent.isWithinCloud()) {
                return new Fault(
                        Step.BEYOND,
                        ("the cloud's own CNI routes packets to the peer through %s," + " but no reply arrives; check that the peer's host is up" + " and that the CNI works on both hosts")
                                .formatted(out.device()));
            }
            if (out.device() != null && !seen.tunnels().contains(out.device())) {
                return new Fault(
                        Step.ROUTE,
                        ("packets to the peer are routed to %s instead of a tunnel," + " by a route or rule that Selvedge does not manage; run 'ip" + " rule' and 'ip route get %s' to find it")
                                .formatted(out.device(), way.target()));
            }
            if (!out.left() || out.dropped() != null) {
                return here(out, "to the peer", there, silent.here(), silent.there());
            }
            var back = seen.trails().of(there.back());
            // Inbound packets that are delivered are not replies, but the peer's own probes or
            // rejections.
            if (back.seen() && (!back.left() || back.dropped() != null)) {
                return here(back, "from the peer", there.back(), silent.there(), silent.here());
            }
        }
        return outside(silent, seen);
    }

    static Fault alone(Kind lost) {
        return new Fault(
                Step.BEYOND,
                ("the peer responds to ping but not to %s; check the firewall and" + " run selvedge doctor on the peer's host")
                        .formatted(lost));
    }

    static Fault detour(String why) {
        return new Fault(Step.DETOUR, "traffic uses the relay because the planned direct path is not established: " + why);
    }

    /**
     * Returns the fault that stops the tunnel's own IKE and ESP packets, checking this host first. Returns null if there is no evidence.
     */
    private static @Nullable Fault outside(Case silent, Evidence seen) {
        if (silent.kind() != Kind.TCP && silent.kind() != Kind.UDP) {
            for (var dropped : seen.trails().droppedIke().entrySet()) {
                var ends = dropped.getKey();
                // A peer that initiates can connect from any address, so it cannot be distinguished
                // from a port scanner.
                if (silent.doors().isEmpty()
                        || silent.doors().contains(ends.to())
                        || silent.doors().contains(ends.from())) {
                    return new Fault(
                            Step.FIREWALL,
                            ("IKE packets from %s to %s are dropped on this host by" + " %s; if this is the peer's traffic, add a rule to that" + " chain that accepts %s in both directions")
                                    .formatted(
                                            ends.from(),
                                            ends.to(),
                                            dropped.getValue(),
                                            silent.udp()));
                }
            }
            // A peer that initiates uses the same local uplink as the other tunnels.
            Collection<IpAddress> ends = silent.doors().isEmpty() ? seen.doors() : silent.doors();
            if (!ends.isEmpty() && seen.unroutable().containsAll(ends)) {
                return new Fault(
                        Step.ROUTE,
                        ("this host has no route to the tunnel endpoint %s;" + " configure an address and a default route on its uplink")
                                .formatted(ends.iterator().next()));
            }
        }
        return switch (silent.kind()) {
            case TUNNEL -> new Fault(Step.TUNNEL, "no tunnel is established: " + describeIkeStatus(silent, seen));
            // A responder that drops none of the peer's packets has no evidence of the cause.
            case SHORTCUT ->
                    silent.doors().isEmpty() ? null : new Fault(Step.TUNNEL, closed(silent, seen));
            case ANSWERS ->
                    new Fault(
                            Step.BEYOND,
                            "packets leave through the tunnel but no reply arrives: " + (silent.doors().isEmpty() ? "run selvedge doctor on the peer's host" : describeIkeStatus(silent, seen)));
            case TCP, UDP -> alone(silent.kind());
        };
    }

    /**
     * Describes why a direct tunnel cannot be established. The peer is known to be running, because it responds through the relay.
     */
    private static String closed(Case silent, Evidence seen) {
        return silent.ports().stream().anyMatch(port -> isOpen(silent, seen, port))
                ? describeIkeStatus(silent, seen)
                : ("no response from %s; allow %s in the peer's firewall and in the" + " network between the two nodes")
                        .formatted(listed(silent.doors()), silent.udp());
    }

    private static String listed(Collection<IpAddress> doors) {
        return doors.stream().map(String::valueOf).collect(Collectors.joining(", "));
    }

    private static String describeIkeStatus(Case silent, Evidence seen) {
        if (silent.doors().isEmpty()) {
            return "no packets have arrived from the peer; it is down or cannot reach this host";
        }
        var asked = listed(silent.doors());
        boolean plain = isOpen(silent, seen, silent.ports().getFirst());
        boolean behindNat = isOpen(silent, seen, silent.ports().getLast());
        if (plain && behindNat) {
            return "the IKE daemon at %s responds; run selvedge doctor on the peer's host"
                    .formatted(asked);
        }
        return plain || behindNat
                ? "UDP port %d at %s responds but port %d does not; allow both ports"
                        .formatted(
                                plain ? Connection.IKE_PORT : Connection.NAT_PORT,
                                asked,
                                plain ? Connection.NAT_PORT : Connection.IKE_PORT)
                : "no response from %s; the peer is down, or %s %s blocked"
                        .formatted(asked, silent.udp(), silent.ports().size() == 1 ? "is" : "are");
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
                    ("packets %s are dropped on this host by %s; to allow them in" + " both directions, run: %s")
                            .formatted(
                                    direction,
                                    trail.dropped(),
                                    trail.dropped().pass(sender, receiver)));
        }
        var connections = fullTable(host.attempt(Map.of(), "", CONNTRACK).stdout());
        if (connections != null) {
            return new Fault(
                    Step.NODE,
                    ("the conntrack table on this host is full (%s entries), so new" + " connections are dropped; increase" + " net.netfilter.nf_conntrack_max")
                            .formatted(connections));
        }
        var legacy = trail.forwarded() ? legacyTables(flow.from().isV6()) : "";
        if (!legacy.isEmpty()) {
            return new Fault(
                    Step.FIREWALL,
                    ("packets %s are dropped on this host by iptables-legacy (tables" + " %s); add an iptables-legacy rule that accepts traffic from %s" + " to %s")
                            .formatted(direction, legacy, sender, receiver));
        }
        return new Fault(
                Step.ROUTE,
                ("this host does not forward packets %s; check 'ip rule', '%s', 'ip" + " xfrm policy' and the forwarding and rp_filter sysctls of its" + " interfaces")
                        .formatted(direction, flow.routeGet(trail.entry())));
    }

    /**
     * Returns the command line that shows the route of a probe in the network namespace from which the probe is sent.
     */
    private static String leaving(ProbeTarget way) {
        var line = new ArrayList<>(way.from().commands().prefix());
        line.add(way.there().routeGet(null));
        return String.join(" ", line);
    }

    /**
     * Returns the conntrack usage as "count of maximum" if the table is at least 90% full, otherwise null.
     */
    static @Nullable String fullTable(String sysctls) {
        var values = sysctls.lines().map(String::strip).map(Long::valueOf).toList();
        return values.size() == 2 && values.getFirst() >= values.getLast() * 9 / 10
                ? "%d of %d".formatted(values.getFirst(), values.getLast())
                : null;
    }

    /**
     * Returns the names of the iptables-legacy tables, which nftables tracing cannot see, or an empty string if there are none.
     */
    private String legacyTables(boolean v6) throws IOException {
        var names = "/proc/net/%s_tables_names".formatted(v6 ? "ip6" : "ip");
        var listed = host.attempt(Map.of(), "", List.of("cat", names)).stdout();
        return String.join(", ", listed.strip().split("\\s+", -1));
    }

    /**
     * Returns the given addresses to which this host has no route.
     */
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
