// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.IpAddress;
import io.selvedge.model.Subject;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * A plan where UDP does not reach connectors (N17): the IKE daemon speaks to a door on loopback,
 * from which the node takes its datagrams on by TCP.
 */
public final class OverTcp {
    /** Of every door. */
    public static final int PORT = 4501;

    private OverTcp() {}

    /** The door to a connector: 127.45 and the end of its fabric address. */
    public static IpAddress door(PeerPlan connector) {
        var fabric = connector.address().bytes().toArray();
        return IpAddress.of(
                new byte[] {127, 45, fabric[fabric.length - 2], fabric[fabric.length - 1]});
    }

    /** The plan whose tunnels to these go by TCP, where they offer it; the same one for none. */
    public static Plan of(Plan plan, Set<Subject> blocked) {
        var moved = new ArrayList<PeerPlan>();
        for (var connector : blocked) {
            var peer = plan.peers().get(connector);
            var overUdp = peer == null ? null : peer.connection();
            if (peer != null
                    && overUdp != null
                    && overUdp.initiator()
                    && peer.detours().tcpPort() != 0) {
                int port = peer.detours().tcpPort();
                moved.add(
                        peer.by(
                                overUdp.at(List.of(door(peer)), PORT),
                                "by TCP %d, for UDP does not pass".formatted(port),
                                peer.detours().insteadOf(overUdp)));
            }
        }
        return plan.withConnectors(moved);
    }
}
