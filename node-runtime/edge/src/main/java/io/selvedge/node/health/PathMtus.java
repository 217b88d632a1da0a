// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import io.selvedge.node.health.PmtuSearch.Found;
import io.selvedge.paths.PeerHealth.Fault;
import io.selvedge.paths.PeerHealth.Step;
import io.selvedge.paths.PeerPath;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The largest packets that pass to peers, as far as that was tried. Owned by one thread; times are
 * milliseconds of a clock that never jumps.
 */
final class PathMtus {
    /** Between two tries on one path. */
    private static final long AGAIN_MILLIS = 60_000;

    /** Until what brought nothing is tried again. */
    private static final long SOON_MILLIS = 20_000;

    /**
     * By then small probes have shown whether anything passes, whose reason is to be searched
     * first.
     */
    private static final long DOUBTED_MILLIS = 5_000;

    private static final Found FULL = new Found(0, 0);

    private final Map<String, Size> sizes = new HashMap<>();

    /**
     * One peer's.
     *
     * @param path since when the way there is taken, for another has its own
     * @param at when it was found
     */
    private record Size(Found found, long path, long at) {}

    void retain(Set<String> peers) {
        sizes.keySet().retainAll(peers);
    }

    /** What goes by the relay has the limits of both ends' tunnels to it. */
    boolean isDue(PeerPath path, long now) {
        var known = sizes.get(path.peer());
        return path.way() != PeerPath.Way.RELAY
                && (known == null
                        || known.path() != path.sinceMillis()
                        || now - known.at() > AGAIN_MILLIS);
    }

    /** When it was tried last, or {@link DiagnosisQueue#NEVER}. */
    long triedAt(PeerPath path) {
        var known = sizes.get(path.peer());
        return known == null ? DiagnosisQueue.NEVER : known.at();
    }

    /** Notes that a try begins, which may bring nothing. */
    void trying(PeerPath path, long now) {
        long soon = now - AGAIN_MILLIS + SOON_MILLIS;
        sizes.put(path.peer(), new Size(found(path.peer()), path.sinceMillis(), soon));
    }

    /** Has all tried again, for something changed that may stop large packets. */
    void doubt(long now) {
        long soon = now - AGAIN_MILLIS + DOUBTED_MILLIS;
        sizes.replaceAll(
                (_, known) -> new Size(known.found(), known.path(), Math.min(known.at(), soon)));
    }

    /** Notes what passes; true when the tunnel takes another size than before. */
    boolean found(PeerPath path, Found found, long now) {
        if (found.tunnel() == PmtuSearch.NONE) {
            return false; // The path has fallen meanwhile.
        }
        boolean another = found.tunnel() != found(path.peer()).tunnel();
        long at = found.pods() == 0 ? now : now - AGAIN_MILLIS + SOON_MILLIS;
        sizes.put(path.peer(), new Size(found, path.sinceMillis(), at));
        return another;
    }

    private Found found(String peer) {
        var known = sizes.get(peer);
        return known == null ? FULL : known.found();
    }

    /** What no clamp mends: null unless pods lose packets that the tunnel takes. */
    @Nullable Fault ofPods(String peer) {
        int mtu = found(peer).pods();
        return mtu == 0
                ? null
                : new Fault(
                        Step.MTU,
                        "pods' packets above %d bytes are lost, which the tunnel would take: see the firewalls here and on the peer's machine"
                                .formatted(mtu));
    }

    /** Null where the tunnel takes full packets. */
    @Nullable Fault fault(String peer) {
        int mtu = found(peer).tunnel();
        return mtu == 0
                ? null
                : new Fault(
                        Step.MTU,
                        "packets above %d bytes are lost on the way; larger ones are refused here, and TCP is clamped"
                                .formatted(mtu));
    }
}
