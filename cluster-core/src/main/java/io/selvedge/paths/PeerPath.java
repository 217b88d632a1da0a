// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * How packets go to a peer now.
 *
 * @param ikeIds the ids of the associations with the peer itself, also while the relay carries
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
     * What else there is to a path.
     *
     * @param relay the name of who relays; null while nobody does
     * @param standby of a connector: whether another takes what is to be relayed
     * @param tcp whether the tunnel goes by TCP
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

    /** Whether packets arrive. */
    public enum State {
        UP,
        CONNECTING,
        DOWN
    }

    /** Over which way. */
    public enum Way {
        DIRECT,
        LAN,
        RELAY,
        NONE
    }
}
