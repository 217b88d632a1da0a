// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The path that packets to a peer currently take.
 * @param ikeIds the ids of the IKE SAs with the peer itself, even while traffic uses the relay
 */
public record PeerPath(
        String peer,
        State state,
        Way way,
        List<Long> ikeIds,
        List<Long> childIds,
        long sinceMillis,
        Course course) {
    public PeerPath {
        ikeIds = List.copyOf(ikeIds);
        childIds = List.copyOf(childIds);
    }

    /**
     * Additional details about the path to a peer.
     * @param relay the name of the relaying node, or null if the path is not relayed
     * @param standby for a connector, whether another connector currently handles the relayed traffic
     * @param tcp whether the tunnel uses TCP encapsulation
     */
    public record Course(@Nullable String relay, boolean standby, boolean tcp) {
        public static final Course PLAIN = new Course(null, false, false);
    }

    public PeerPath since(long millis) {
        return new PeerPath(peer, state, way, ikeIds, childIds, millis, course);
    }

    public boolean sameWay(PeerPath other) {
        return state == other.state && way == other.way;
    }

    /**
     * The connection state of the path to a peer.
     */
    public enum State {
        UP,
        CONNECTING,
        DOWN
    }

    /**
     * The kind of path that packets to a peer take.
     */
    public enum Way {
        DIRECT,
        LAN,
        RELAY,
        NONE
    }
}
