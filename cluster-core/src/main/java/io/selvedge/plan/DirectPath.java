// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.IpAddress;
import io.selvedge.model.NatMapping;
import io.selvedge.model.Subject;
import io.selvedge.plan.PeerPlan.PathType;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Describes the direct path between two nodes: the node that initiates the tunnel and the addresses
 * that it connects to. Both ends compute the same value.
 *
 * @param initiator the only end that initiates IKE
 * @param addresses the underlay addresses of the responder, in order of preference
 */
record DirectPath(
        PathType via, Subject initiator, List<IpAddress> addresses, int port, PlanReason reason) {

    /**
     * Returns a path through two NATs that uses UDP hole punching. Returns null unless the nodes
     * are in different sites, both know their NAT mappings, and at least one mapping is
     * endpoint-independent. The node whose external port is less predictable initiates, because the
     * initiator must know the responder's port, whereas the responder's NAT may accept any source
     * port.
     */
    static @Nullable DirectPath withHolePunching(TunnelEnd a, TunnelEnd b) {
        var mappingA = a.mapping();
        var mappingB = b.mapping();
        if (mappingA == null
                || mappingB == null
                || a.payload().site().equals(b.payload().site())
                || (mappingA.payload().varies() && mappingB.payload().varies())) {
            return null;
        }
        int order =
                Integer.compare(
                        portUnpredictability(mappingA.payload()),
                        portUnpredictability(mappingB.payload()));
        boolean aInitiates = order == 0 ? a.node().compareTo(b.node()) < 0 : order > 0;
        var at = (aInitiates ? mappingB : mappingA).payload();
        var rule =
                "both are behind NAT; %s is mapped to %s port %d"
                        .formatted((aInitiates ? b : a).payload().name(), at.address(), at.port());
        var records =
                aInitiates
                        ? List.of(mappingA.record(), mappingB.record())
                        : List.of(mappingB.record(), mappingA.record());
        return new DirectPath(
                PathType.DIRECT,
                (aInitiates ? a : b).node(),
                List.of(at.address()),
                at.port(),
                new PlanReason(rule, records));
    }

    private static int portUnpredictability(NatMapping mapping) {
        return mapping.varies() ? 2 : mapping.port() == IpsecResource.Connection.NAT_PORT ? 0 : 1;
    }

    /**
     * Returns the best direct path without hole punching, or null if there is none, for example
     * because both nodes are behind NAT.
     */
    static @Nullable DirectPath between(TunnelEnd a, TunnelEnd b) {
        boolean ordered = a.node().compareTo(b.node()) <= 0;
        var low = ordered ? a : b;
        var high = ordered ? b : a;
        if (low.payload().site().equals(high.payload().site())) {
            return onLan(low, high);
        }
        var toLow = publicEndpoint(low);
        var toHigh = publicEndpoint(high);
        if (toHigh != null) {
            var why = toLow == null ? behindNat(low) : low.payload().name() + " initiates";
            return toHigh.from(low, why);
        }
        return toLow == null ? null : toLow.from(high, behindNat(high));
    }

    /**
     * Returns the text "NAME is behind NAT". It uses the node's name instead of "this node",
     * because both ends of a tunnel must produce the same text.
     */
    private static String behindNat(TunnelEnd end) {
        return end.payload().name() + " is behind NAT";
    }

    private static @Nullable DirectPath onLan(TunnelEnd low, TunnelEnd high) {
        var endpoint = high.endpoint();
        if (endpoint == null || endpoint.payload().addresses().isEmpty()) {
            return null;
        }
        var reason =
                new PlanReason(
                        "both are on the LAN of site " + high.payload().site(),
                        List.of(high.grant().record(), endpoint.record()));
        return new DirectPath(
                PathType.LAN,
                low.node(),
                endpoint.payload().addresses(),
                IpsecResource.Connection.IKE_PORT,
                reason);
    }

    /** The public addresses of a node, and the records from which they are taken. */
    private record PublicEndpoint(
            String name, List<IpAddress> addresses, int port, List<String> records) {
        DirectPath from(TunnelEnd initiator, String why) {
            var at = addresses.stream().map(IpAddress::toString).collect(Collectors.joining(", "));
            var rule =
                    "%s is reachable at %s%s; %s"
                            .formatted(name, at, port == 0 ? "" : " port " + port, why);
            return new DirectPath(
                    PathType.DIRECT,
                    initiator.node(),
                    addresses,
                    port == 0 ? IpsecResource.Connection.IKE_PORT : port,
                    new PlanReason(rule, records));
        }
    }

    private static @Nullable PublicEndpoint publicEndpoint(TunnelEnd end) {
        var addresses = new ArrayList<>(end.payload().publicAddresses());
        var records = new ArrayList<String>(List.of(end.grant().record()));
        var seen = end.observation();
        int port = addresses.isEmpty() ? 0 : end.payload().publicPort();
        if (port == 0 && seen != null && !seen.payload().behindNat()) {
            if (!addresses.contains(seen.payload().address())) {
                addresses.add(seen.payload().address());
            }
            records.add(seen.record());
        }
        return addresses.isEmpty()
                ? null
                : new PublicEndpoint(end.payload().name(), addresses, port, records);
    }
}
