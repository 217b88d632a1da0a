// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.IpAddress;
import io.selvedge.model.NatMapping;
import io.selvedge.model.Subject;
import io.selvedge.plan.PeerPlan.Via;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Describes the direct path between two nodes: the node that initiates the tunnel and the addresses that it connects to. Both ends compute the same value.
 * @param initiator the only end that initiates IKE
 * @param addresses the underlay addresses of the responder, in order of preference
 */
record DirectPath(Via via, Subject initiator, List<IpAddress> addresses, int port, Reason reason) {

    /**
     * Returns a path through two NATs that uses UDP hole punching. Returns null unless the nodes are in different sites, both know their NAT mappings, and at least one mapping is endpoint-independent. The end whose port is harder to predict initiates, because the other end's NAT may admit it based on its address alone.
     */
    static @Nullable DirectPath punched(TunnelEnd a, TunnelEnd b) {
        var ofA = a.mapping();
        var ofB = b.mapping();
        if (ofA == null
                || ofB == null
                || a.says().site().equals(b.says().site())
                || (ofA.payload().varies() && ofB.payload().varies())) {
            return null;
        }
        int order = Integer.compare(hardness(ofA.payload()), hardness(ofB.payload()));
        boolean byA = order == 0 ? a.node().compareTo(b.node()) < 0 : order > 0;
        var at = (byA ? ofB : ofA).payload();
        var rule =
                "both are behind NAT; %s is mapped to %s port %d"
                        .formatted((byA ? b : a).says().name(), at.address(), at.port());
        var records =
                byA ? List.of(ofA.record(), ofB.record()) : List.of(ofB.record(), ofA.record());
        return new DirectPath(
                Via.DIRECT,
                (byA ? a : b).node(),
                List.of(at.address()),
                at.port(),
                new Reason(rule, records));
    }

    private static int hardness(NatMapping mapping) {
        return mapping.varies() ? 2 : mapping.port() == IpsecResource.Connection.NAT_PORT ? 0 : 1;
    }

    /**
     * Returns the best direct path without hole punching, or null if there is none, for example because both nodes are behind NAT.
     */
    static @Nullable DirectPath between(TunnelEnd a, TunnelEnd b) {
        boolean ordered = a.node().compareTo(b.node()) <= 0;
        var low = ordered ? a : b;
        var high = ordered ? b : a;
        if (low.says().site().equals(high.says().site())) {
            return onLan(low, high);
        }
        var toLow = reachable(low);
        var toHigh = reachable(high);
        if (toHigh != null) {
            var why = toLow == null ? behindNat(low) : low.says().name() + " initiates";
            return toHigh.from(low, why);
        }
        return toLow == null ? null : toLow.from(high, behindNat(high));
    }

    /**
     * Describes a node that is behind NAT. The text uses the node's name because both ends must produce the same reason.
     */
    private static String behindNat(TunnelEnd end) {
        return end.says().name() + " is behind NAT";
    }

    private static @Nullable DirectPath onLan(TunnelEnd low, TunnelEnd high) {
        var endpoint = high.endpoint();
        if (endpoint == null || endpoint.payload().addresses().isEmpty()) {
            return null;
        }
        var reason =
                new Reason(
                        "both are on the LAN of site " + high.says().site(),
                        List.of(high.grant().record(), endpoint.record()));
        return new DirectPath(
                Via.LAN,
                low.node(),
                endpoint.payload().addresses(),
                IpsecResource.Connection.IKE_PORT,
                reason);
    }

    /**
     * The public addresses of a node, and the records from which they are taken.
     */
    private record Reachable(String name, List<IpAddress> says, int port, List<String> records) {
        DirectPath from(TunnelEnd initiator, String why) {
            var at = says.stream().map(IpAddress::toString).collect(Collectors.joining(", "));
            var rule =
                    "%s is reachable at %s%s; %s"
                            .formatted(name, at, port == 0 ? "" : " port " + port, why);
            return new DirectPath(
                    Via.DIRECT,
                    initiator.node(),
                    says,
                    port == 0 ? IpsecResource.Connection.IKE_PORT : port,
                    new Reason(rule, records));
        }
    }

    private static @Nullable Reachable reachable(TunnelEnd end) {
        var addresses = new ArrayList<>(end.says().publicAddresses());
        var records = new ArrayList<String>(List.of(end.grant().record()));
        var seen = end.observation();
        int port = addresses.isEmpty() ? 0 : end.says().publicPort();
        if (port == 0 && seen != null && !seen.payload().behindNat()) {
            if (!addresses.contains(seen.payload().address())) {
                addresses.add(seen.payload().address());
            }
            records.add(seen.record());
        }
        return addresses.isEmpty()
                ? null
                : new Reachable(end.says().name(), addresses, port, records);
    }
}
