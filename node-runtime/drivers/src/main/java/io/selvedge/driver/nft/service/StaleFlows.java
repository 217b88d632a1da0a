// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft.service;

import io.selvedge.driver.Commands;
import io.selvedge.driver.netlink.Netlink;
import io.selvedge.driver.netlink.NetlinkMessage;
import io.selvedge.driver.netlink.NetlinkRequest;
import io.selvedge.model.Bytes;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.service.Frontend;
import io.selvedge.plan.service.Frontend.Backend;
import io.selvedge.plan.service.Frontend.Entry;
import io.selvedge.plan.service.Frontend.Kind;
import io.selvedge.plan.service.Frontend.Protocol;
import io.selvedge.plan.service.ServiceBaseConfig;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds kernel state that refers to removed Service backends: session affinity entries, and UDP conntrack entries, which would otherwise send traffic to a removed backend for as long as the client continues to send.
 */
final class StaleFlows {
    private static final int CT_GET = 1 << 8 | 1;
    private static final int CT_DELETE = 1 << 8 | 2;
    private static final int ORIGINAL = 1;
    private static final int REPLY = 2;
    private static final int ZONE = 18;

    private final ServiceBaseConfig ground;
    private final Map<Entry, Set<Backend>> flows = new HashMap<>();
    private final Map<Entry, Set<Backend>> clients = new HashMap<>();
    private boolean whole;

    StaleFlows(ServiceBaseConfig ground) {
        this.ground = ground;
    }

    /**
     * Returns the cleanup for an incremental change. It covers only frontends that lost a backend, and new UDP ports.
     */
    static StaleFlows between(
            ServiceBaseConfig ground, List<Frontend> before, List<Frontend> after) {
        var was = new StaleFlows(ground);
        var is = new StaleFlows(ground);
        before.forEach(was::keep);
        after.forEach(is::keep);
        narrow(was.flows, is.flows);
        narrow(was.clients, is.clients);
        is.clients.keySet().retainAll(was.clients.keySet());
        return is;
    }

    private static void narrow(Map<Entry, Set<Backend>> was, Map<Entry, Set<Backend>> is) {
        was.forEach((entry, backends) -> {
            if (is.computeIfAbsent(entry, _ -> Set.of()).containsAll(backends)) {
                is.remove(entry);
            }
        });
    }

    /**
     * Extends the cleanup to entries that belong to no known frontend, for a full synchronization.
     */
    StaleFlows ofAll() {
        whole = true;
        return this;
    }

    void keep(Frontend frontend) {
        var entry = frontend.entry();
        if (entry.kind() != Kind.HOST_PORT) {
            var any =
                    entry.kind() == Kind.CLUSTER_IP
                            ? entry
                            : new Entry(
                                    Kind.NODE_PORT,
                                    entry.address(),
                                    entry.protocol(),
                                    entry.port());
            if (entry.protocol() == Protocol.UDP) {
                var kept = flows.computeIfAbsent(any, _ -> new HashSet<>());
                kept.addAll(frontend.backends());
                kept.addAll(frontend.lingering());
            }
            if (frontend.affinitySeconds() > 0) {
                clients.computeIfAbsent(any, _ -> new HashSet<>()).addAll(frontend.backends());
            }
        }
    }

    /**
     * Registers a NodePort that a previous process served, so that its remaining UDP flows are deleted.
     */
    void had(ServiceElement nodePort) {
        var key = ByteBuffer.wrap(nodePort.key().toArray());
        if (key.get(0) == Protocol.UDP.number()) {
            ground.gateways().stream()
                    .filter(gateway -> gateway.isV6() == nodePort.v6())
                    .forEach(gateway ->
                            flows.putIfAbsent(
                                    new Entry(
                                            Kind.NODE_PORT, gateway, Protocol.UDP, key.getChar(4)),
                                    Set.of()));
        }
    }

    /**
     * Returns the session affinity elements that point to removed backends.
     */
    List<ServiceElement> clients(SetElements sets) throws IOException {
        var stale = new ArrayList<ServiceElement>();
        for (boolean v6 : whole || !clients.isEmpty() ? List.of(false, true) : List.<Boolean>of()) {
            var ports = byKey(sets, ServiceSet.CLIENT_PORTS, v6);
            var fronts = byKey(sets, ServiceSet.CLIENT_FRONTS, v6);
            sets.read(
                    ServiceSet.CLIENTS,
                    v6,
                    each -> {
                        var port = ports.get(each.key());
                        var front = fronts.get(each.key());
                        if (port != null
                                && front != null
                                && isStale(
                                        front,
                                        new Backend(
                                                new IpAddress(each.data()),
                                                ByteBuffer.wrap(port.data().toArray())
                                                        .getChar()))) {
                            stale.addAll(List.of(each, port, front));
                        }
                    });
        }
        return stale;
    }

    private static Map<Bytes, ServiceElement> byKey(SetElements sets, ServiceSet set, boolean v6)
            throws IOException {
        var all = new HashMap<Bytes, ServiceElement>();
        sets.read(set, v6, each -> all.put(each.key(), each));
        return all;
    }

    private boolean isStale(ServiceElement front, Backend backend) {
        var key = ByteBuffer.wrap(front.key().toArray());
        var kept =
                clients.get(
                        entry(
                                new IpAddress(front.data()),
                                Byte.toUnsignedInt(key.get(8)),
                                key.getChar(12)));
        return kept == null ? whole : !kept.contains(backend);
    }

    /**
     * Deletes stale UDP conntrack entries, so that the next packet of each flow selects another backend or is rejected. Returns the number of stale entries.
     */
    int endFlows(Netlink netlink, Commands commands) throws IOException {
        if (!whole && flows.isEmpty()) {
            return 0;
        }
        boolean nodePorts =
                flows.keySet().stream().anyMatch(entry -> entry.kind() == Kind.NODE_PORT);
        var local = nodePorts ? ownAddresses(commands) : Set.<IpAddress>of();
        var ends = new ArrayList<NetlinkRequest>();
        netlink.ask(
                new NetlinkRequest().message(CT_GET, NetlinkRequest.DUMP, 0, 0),
                flow -> {
                    var original = flow.get(ORIGINAL);
                    if (original.get(2).get(1).number() == Protocol.UDP.number()
                            && isStale(original, flow.get(REPLY), local)) {
                        var end =
                                new NetlinkRequest()
                                        .message(CT_DELETE, NetlinkRequest.ACK, flow.family(), 0)
                                        .nested(ORIGINAL, original.bytes());
                        var zone = flow.get(ZONE).bytes();
                        ends.add(zone.length == 0 ? end : end.put(ZONE, zone));
                    }
                });
        for (var end : ends) {
            try {
                netlink.ask(end, _ -> {});
            } catch (Netlink.Refused refused) {
                if (!refused.isAbsence()) {
                    throw refused;
                }
            }
        }
        return ends.size();
    }

    /**
     * Returns whether a UDP conntrack entry is stale. Each conntrack tuple contains the source and destination addresses, followed by the protocol with the ports in the same order.
     */
    private boolean isStale(NetlinkMessage original, NetlinkMessage reply, Set<IpAddress> local) {
        var to = IpAddress.of(original.get(1).attributes().getLast().bytes());
        var entry = entry(to, Protocol.UDP.number(), original.get(2).get(3).number());
        if (entry == null || (entry.kind() == Kind.NODE_PORT && !local.contains(to))) {
            return false;
        }
        var kept = flows.get(entry);
        return kept == null
                ? whole && entry.kind() == Kind.CLUSTER_IP
                : !kept.contains(
                        new Backend(
                                IpAddress.of(reply.get(1).attributes().getFirst().bytes()),
                                reply.get(2).get(2).number()));
    }

    private @Nullable Entry entry(IpAddress to, int number, int port) {
        var protocol =
                Stream.of(Protocol.values())
                        .filter(each -> each.number() == number)
                        .findFirst()
                        .orElse(null);
        var gateway = Cidr.gatewayFor(to, ground.pods()).orElse(null);
        if (protocol == null || gateway == null) {
            return null;
        }
        return ground.ranges().stream().anyMatch(range -> range.contains(to))
                ? new Entry(Kind.CLUSTER_IP, to, protocol, port)
                : new Entry(Kind.NODE_PORT, gateway, protocol, port);
    }

    private static Set<IpAddress> ownAddresses(Commands commands) throws IOException {
        return Pattern.compile(" inet6? ([0-9a-f.:]+)")
                .matcher(commands.run("", "ip", "-o", "address", "show", "scope", "global"))
                .results()
                .map(found -> IpAddress.parse(found.group(1)))
                .collect(Collectors.toSet());
    }
}
