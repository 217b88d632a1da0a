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
 * Stores the measured path MTU to each peer and schedules new measurements. Not thread-safe. Times are milliseconds on a monotonic clock.
 */
final class PathMtus {
    /**
     * The interval between two MTU measurements on one path.
     */
    private static final long AGAIN_MILLIS = 60_000;

    /**
     * The delay before an inconclusive MTU measurement is repeated.
     */
    private static final long SOON_MILLIS = 20_000;

    /**
     * The delay before MTUs are measured again after a firewall change. By then small probes have shown whether the path is down, which must be diagnosed first.
     */
    private static final long DOUBTED_MILLIS = 5_000;

    private static final Found FULL = new Found(0, 0);

    private final Map<String, Size> sizes = new HashMap<>();

    /**
     * The MTU measurement for one peer.
     * @param pathSince the time at which the measured path was selected; a new path needs a new measurement
     * @param at the time of the measurement
     */
    private record Size(Found found, long path, long at) {}

    void retain(Set<String> peers) {
        sizes.keySet().retainAll(peers);
    }

    /**
     * Returns whether the path's MTU should be measured now. Relayed paths are not measured, because the MTUs of both ends' tunnels to the relay apply.
     */
    boolean isDue(PeerPath path, long now) {
        var known = sizes.get(path.peer());
        return path.way() != PeerPath.Way.RELAY
                && (known == null
                        || known.path() != path.sinceMillis()
                        || now - known.at() > AGAIN_MILLIS);
    }

    /**
     * Returns the time of the last measurement for the path's peer, or {@link DiagnosisQueue#NEVER}.
     */
    long triedAt(PeerPath path) {
        var known = sizes.get(path.peer());
        return known == null ? DiagnosisQueue.NEVER : known.at();
    }

    /**
     * Records the start of a measurement, which may not produce a result.
     */
    void trying(PeerPath path, long now) {
        long soon = now - AGAIN_MILLIS + SOON_MILLIS;
        sizes.put(path.peer(), new Size(resultFor(path.peer()), path.sinceMillis(), soon));
    }

    /**
     * Schedules new measurements for all peers after a change that may block large packets.
     */
    void doubt(long now) {
        long soon = now - AGAIN_MILLIS + DOUBTED_MILLIS;
        sizes.replaceAll(
                (_, known) -> new Size(known.found(), known.path(), Math.min(known.at(), soon)));
    }

    /**
     * Stores a measurement and returns whether the tunnel's MTU has changed.
     */
    boolean found(PeerPath path, Found found, long now) {
        if (found.tunnel() == PmtuSearch.NONE) {
            return false; // The path failed during the measurement.
        }
        boolean another = found.tunnel() != resultFor(path.peer()).tunnel();
        long at = found.pods() == 0 ? now : now - AGAIN_MILLIS + SOON_MILLIS;
        sizes.put(path.peer(), new Size(found, path.sinceMillis(), at));
        return another;
    }

    private Found resultFor(String peer) {
        var known = sizes.get(peer);
        return known == null ? FULL : known.found();
    }

    /**
     * Returns a fault if pods lose large packets that the tunnel itself delivers, which MSS clamping cannot fix. Otherwise returns null.
     */
    @Nullable Fault ofPods(String peer) {
        int mtu = resultFor(peer).pods();
        return mtu == 0
                ? null
                : new Fault(
                        Step.MTU,
                        ("pod packets larger than %d bytes are lost although the" + " tunnel supports that size; check the firewalls on this" + " host and on the peer's host")
                                .formatted(mtu));
    }

    /**
     * Returns a fault if the path MTU is lower than the tunnel device's MTU, otherwise null.
     */
    @Nullable Fault fault(String peer) {
        int mtu = resultFor(peer).tunnel();
        return mtu == 0
                ? null
                : new Fault(
                        Step.MTU,
                        ("the path MTU is only %d bytes; this host rejects larger" + " packets and clamps the TCP MSS")
                                .formatted(mtu));
    }
}
