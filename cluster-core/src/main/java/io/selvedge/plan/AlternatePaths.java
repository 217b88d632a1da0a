// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.IpAddress;
import io.selvedge.model.NatMapping;
import io.selvedge.plan.IpResource.PathRoute;
import io.selvedge.plan.IpsecResource.Connection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The ways to a peer beside the plain one.
 *
 * @param elsewhere on a connector: the peer says that it holds others, which pass its packets on
 * @param punch null unless the tunnel leads through two NATs
 * @param tcpPort of the connector among the two, for where UDP does not pass; 0 for none
 * @param overUdp while the tunnel goes by that port, the connection that is planned otherwise
 * @param assigned null unless the connector among the two has a worker for the tunnel
 * @param relays whether the peer is an edge that relays for this node
 * @param byEdge what makes packets to the peer go by such an edge
 * @param barred own addresses at which no tunnel with the peer may stand: their uplinks are spent
 */
public record AlternatePaths(
        boolean elsewhere,
        @Nullable Punch punch,
        int tcpPort,
        @Nullable Connection overUdp,
        @Nullable Assigned assigned,
        boolean relays,
        List<PathRoute> byEdge,
        List<IpAddress> barred) {
    public static final AlternatePaths NONE =
            new AlternatePaths(false, null, 0, null, false, List.of());

    public AlternatePaths {
        byEdge = List.copyOf(byEdge);
        barred = List.copyOf(barred);
    }

    /** As records alone have them. */
    AlternatePaths(
            boolean elsewhere,
            @Nullable Punch punch,
            int tcpPort,
            @Nullable Assigned assigned,
            boolean relays,
            List<PathRoute> byEdge) {
        this(elsewhere, punch, tcpPort, null, assigned, relays, byEdge, List.of());
    }

    AlternatePaths insteadOf(Connection udp) {
        return new AlternatePaths(false, punch, tcpPort, udp, assigned, relays, byEdge, barred);
    }

    AlternatePaths barring(List<IpAddress> own) {
        return new AlternatePaths(
                elsewhere, punch, tcpPort, overUdp, assigned, relays, byEdge, own);
    }

    /** A tunnel's worker, and the UDP port at which it is begun while that is out of reach. */
    public record Assigned(IkeWorker worker, int mainPort) {}

    /** Where each of the two is outside of its NAT. */
    public record Punch(NatMapping here, NatMapping there) {}
}
