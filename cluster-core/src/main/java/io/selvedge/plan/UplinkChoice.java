// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.IpsecResource.Connection;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * By which of its uplinks a node's tunnels leave the site (N10, O9). Another one makes them other
 * connections, which stand and are proven before the former end.
 *
 * @param taken the one that is chosen; then one of the other family, for peers that lack this one
 * @param managed those that the node's settings name: what comes from the address of one goes by it
 * @param nat64 null where there is none
 * @param spent whether none may be taken, for all have used up their budgets
 * @param barred the addresses of those that have: no tunnel stays there, with a successor or
 *     without
 */
public record UplinkChoice(
        List<Uplink> taken,
        List<Uplink> managed,
        @Nullable Nat64 nat64,
        boolean spent,
        List<IpAddress> barred) {
    /** The host's routes decide. */
    public static final UplinkChoice PLAIN =
            new UplinkChoice(List.of(), List.of(), null, false, List.of());

    /** Just before the main table, of which all but the default routes still go first. */
    private static final int PRIORITY = 32_000;

    public UplinkChoice {
        taken = List.copyOf(taken);
        managed = List.copyOf(managed);
        barred = List.copyOf(barred);
    }

    /** The one of a peer's addresses that is reached by an uplink; null for none. */
    public static @Nullable IpAddress reached(
            List<IpAddress> addresses, Uplink by, @Nullable Nat64 nat64) {
        boolean v6 = by.address().isV6();
        return Stream.concat(
                        addresses.stream().filter(each -> each.isV6() == v6),
                        addresses.stream()
                                .filter(_ -> v6)
                                .flatMap(each ->
                                        Stream.ofNullable(nat64).map(all -> all.embed(each))))
                .findFirst()
                .orElse(null);
    }

    /** The plan that goes this way; the same one where the host's routes lead there anyway. */
    public Plan of(Plan plan, HostNetwork host) {
        var moved =
                plan.peers().values().stream()
                        .filter(peer -> leaves(peer, host))
                        .filter(peer ->
                                spent
                                        || !managed.isEmpty()
                                        || !Objects.equals(peer.connection(), steered(peer)))
                        .toList();
        if (moved.isEmpty() && managed.isEmpty()) {
            return plan;
        }
        var ip = new TreeMap<>(plan.ip());
        var peers = new TreeMap<>(plan.peers());
        var relay = new TreeMap<>(plan.relay());
        var direct = new TreeMap<>(plan.direct());
        for (var peer : moved) {
            var daemon = peer.daemon() == PeerPlan.Daemon.RELAY ? relay : direct;
            var former = peer.connection() == null ? null : daemon.remove(peer.connection().key());
            var connection = steered(peer);
            // What no uplink that is taken reaches, the host would route by a barred one.
            if (spent
                    || (!barred.isEmpty()
                            && connection != null
                            && connection.localAddress() == null)) {
                peers.remove(peer.peer());
            } else if (former != null && connection != null) {
                daemon.put(connection.key(), new Planned<>(connection, former.reason()));
                peers.put(peer.peer(), peer.with(connection, peer.detours().barring(barred)));
                lead(peer, connection, ip);
            }
        }
        rules().forEach(each -> put(each, "the node's settings name its uplinks", ip));
        return new Plan(
                plan.self(),
                plan.ownAddress(),
                ip,
                plan.filter(),
                plan.cni(),
                relay,
                direct,
                peers,
                plan.cloud());
    }

    /** Whether a default route leads to it, as far as this end knows. */
    public static boolean leaves(PeerPlan peer, HostNetwork host) {
        var connection = peer.overUdp();
        return peer.via() != PeerPlan.Via.LAN
                && (connection == null
                        || connection.remoteAddresses().stream().limit(1).noneMatch(host::isNear));
    }

    private @Nullable Connection steered(PeerPlan peer) {
        var connection = peer.connection();
        if (connection == null) {
            return null;
        }
        if (!connection.initiator() && !barred.isEmpty() && !taken.isEmpty()) {
            return connection.between(taken.getFirst().address(), connection.remoteAddresses());
        }
        for (var uplink : taken) {
            var first = reached(connection.remoteAddresses(), uplink, nat64);
            if (first != null) {
                var all = new LinkedHashSet<>(List.of(first));
                all.addAll(connection.remoteAddresses());
                return connection.between(
                        managed.isEmpty() ? null : uplink.address(), List.copyOf(all));
            }
        }
        return connection;
    }

    /**
     * Knocks, STUN, punches and TCP come from no address of their own: a route brings them along.
     */
    private void lead(PeerPlan peer, Connection connection, Map<String, Planned<IpResource>> ip) {
        var punch = peer.detours().punch();
        Stream.concat(
                        connection.remoteAddresses().stream(),
                        Stream.ofNullable(punch).map(hole -> hole.there().address()))
                .forEach(to ->
                        taken.stream()
                                .filter(managed::contains)
                                .filter(uplink -> uplink.address().isV6() == to.isV6())
                                .forEach(uplink ->
                                        put(
                                                new IpResource.UplinkRoute(
                                                        to.asCidr(),
                                                        HostConfig.UPLINK_TABLE,
                                                        uplink),
                                                "tunnels go by " + uplink.device(),
                                                ip)));
    }

    private List<IpResource> rules() {
        var rules = new ArrayList<IpResource>();
        for (var uplink : managed) {
            boolean v6 = uplink.address().isV6();
            int table = HostConfig.uplinkTable(uplink.device());
            rules.add(new IpResource.SpecificRule(v6, PRIORITY));
            rules.add(new IpResource.UplinkRoute(Cidr.of(uplink.address(), 0), table, uplink));
            rules.add(new IpResource.SourceRule(uplink.address(), table, PRIORITY + 1));
            rules.add(new IpResource.RuleToTable(v6, HostConfig.UPLINK_TABLE, PRIORITY + 2));
        }
        return rules;
    }

    private static void put(IpResource resource, String why, Map<String, Planned<IpResource>> ip) {
        ip.put(resource.key(), new Planned<>(resource, new Reason(why, List.of())));
    }
}
