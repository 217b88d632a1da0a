// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.IpAddress;
import io.selvedge.model.Subject;
import io.selvedge.plan.IpsecResource.Connection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * How a node means to reach one peer.
 *
 * @param address the peer's fabric address, which probes ask
 * @param pods the addresses that answer as the peer's pods do, one of each family that they have;
 *     none where no pods are reached by this tunnel
 * @param via the path that {@code connection} makes when it stands
 * @param routes what makes packets go by the tunnel while it stands, and carries; empty when only
 *     the relay is left
 * @param connection null when only the relay is left
 */
public record PeerPlan(
        Subject peer,
        String name,
        Kind kind,
        IpAddress address,
        List<IpAddress> pods,
        Via via,
        @Nullable Connection connection,
        List<IpResource.PathRoute> routes,
        Reason reason,
        AlternatePaths detours) {
    public PeerPlan {
        pods = List.copyOf(pods);
        routes = List.copyOf(routes);
    }

    /** The connection as it goes by UDP, whether or not that passes now. */
    public @Nullable Connection overUdp() {
        return detours.overUdp() == null ? connection : detours.overUdp();
    }

    /**
     * The same as it would go to a connector's main IKE daemon, which answers wherever any does.
     */
    public @Nullable Connection toMain() {
        var udp = overUdp();
        return (udp == null || detours.assigned() == null)
                ? udp
                : udp.at(udp.remoteAddresses(), detours.assigned().mainPort());
    }

    PeerPlan with(Connection other, AlternatePaths others) {
        return new PeerPlan(peer, name, kind, address, pods, via, other, routes, reason, others);
    }

    PeerPlan by(Connection other, String why, AlternatePaths others) {
        return new PeerPlan(
                peer,
                name,
                kind,
                address,
                pods,
                via,
                other,
                routes,
                new Reason(reason.rule() + "; " + why, reason.records()),
                others);
    }

    /**
     * Whether this end begins the tunnel at a connector's main IKE daemon, although a worker is
     * meant for it.
     */
    public boolean isPastWorker() {
        var udp = overUdp();
        return detours.assigned() != null
                && udp != null
                && udp.initiator()
                && udp.remotePort() != detours.assigned().worker().port();
    }

    /** What binds the two nodes. */
    public enum Kind {
        /** The tunnel between a node and a connector: always there, and the relay. */
        CONNECTOR,
        /** Members of one Community: by relay at once, direct when it stands. */
        COMMUNITY,
        /** For the control plane alone, between sites that may share no Community. */
        BACKBONE;

        /** Which tunnels' daemon keeps it. */
        public Daemon daemon() {
            return this == CONNECTOR ? Daemon.RELAY : Daemon.DIRECT;
        }
    }

    /** The IKE daemons of a node. */
    public enum Daemon {
        /** Of the tunnels between nodes and connectors. */
        RELAY,
        /** Of the tunnels that spare the relay, and carry once probes were answered. */
        DIRECT
    }

    /** Which daemon keeps the tunnel to this peer. */
    public Daemon daemon() {
        return kind.daemon();
    }

    /** How packets go. */
    public enum Via {
        LAN,
        DIRECT,
        RELAY
    }
}
