// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.select;

import io.selvedge.paths.IkeSa;
import io.selvedge.paths.IkeSas;
import io.selvedge.paths.ObservedPaths;
import io.selvedge.paths.PeerPath;
import io.selvedge.paths.PeerPath.State;
import io.selvedge.paths.PeerPath.Way;
import io.selvedge.paths.PeerSas;
import io.selvedge.plan.OverTcp;
import io.selvedge.plan.PeerPlan;
import io.selvedge.plan.PeerPlan.Daemon;
import org.jspecify.annotations.Nullable;

/**
 * Builds the {@link PeerPath} of a peer from its IKE SAs and from the path that {@link PathLogic} has selected.
 */
final class PathClassifier {
    private PathClassifier() {}

    static PeerPath of(
            PeerPlan peer,
            ObservedPaths observed,
            boolean carries,
            @Nullable PeerPlan relay,
            long now) {
        var connection = peer.connection();
        var standing = PeerSas.with(peer, observed).newest();
        var way = wayOf(peer, !standing.isEmpty(), carries, relay != null);
        boolean begun =
                connection != null && !IkeSas.of(connection.name(), observed.with(peer)).isEmpty();
        var state = way != Way.NONE ? State.UP : begun ? State.CONNECTING : State.DOWN;
        var course =
                new PeerPath.Course(
                        way == Way.RELAY && relay != null ? relay.name() : null,
                        peer.daemon() == Daemon.RELAY
                                && relay != null
                                && !relay.peer().equals(peer.peer()),
                        isByTcp(way == Way.RELAY && relay != null ? relay : peer, observed));
        return new PeerPath(
                peer.name(),
                state,
                way,
                standing.stream().map(IkeSa::id).toList(),
                standing.stream().flatMap(a -> a.children().stream()).map(c -> c.id()).toList(),
                now,
                course);
    }

    private static boolean isByTcp(PeerPlan next, ObservedPaths observed) {
        return next.daemon() == Daemon.RELAY
                && PeerSas.with(next, observed).newest().stream()
                        .anyMatch(each -> each.remoteAddress().equals(OverTcp.door(next)));
    }

    private static Way wayOf(PeerPlan peer, boolean stands, boolean carries, boolean relayUp) {
        return switch (peer.daemon()) {
            case RELAY -> stands ? Way.DIRECT : Way.NONE;
            case DIRECT -> {
                if (carries) {
                    yield peer.via() == PeerPlan.Via.LAN ? Way.LAN : Way.DIRECT;
                }
                yield relayUp ? Way.RELAY : Way.NONE;
            }
        };
    }
}
