// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.service;

import io.selvedge.model.HoldDown;
import io.selvedge.model.Subject;
import io.selvedge.paths.Health;
import java.util.HashMap;
import java.util.Map;

/**
 * Hysteresis between what probes say of peers and where connections go: a way is left at once, and
 * trusted again after a while, which doubles each time that it fails again soon. Owned by one
 * thread; times are milliseconds of a clock that never jumps.
 */
public final class FlapDamping {
    /** Longer than a path takes to change to the relay. */
    static final long FALLEN_MILLIS = 2_000;

    static final long PROBATION_MILLIS = 2_000;
    static final long PROBATION_MAX_MILLIS = 64_000;

    /** Sound for so long, a way is forgiven. */
    static final long FORGIVEN_MILLIS = 120_000;

    private static final HoldDown HOLD_DOWN =
            new HoldDown(PROBATION_MILLIS, PROBATION_MAX_MILLIS, FORGIVEN_MILLIS + 1);

    private final Map<Subject, Course> courses = new HashMap<>();

    /** What probes say of a peer. */
    public record Probed(Health health, int distance) {}

    /**
     * @param since when its health became what it is
     * @param probation how long it has to carry to be sound; 0 while it never failed
     */
    private record Course(Health health, long since, long probation, PeerLink link) {
        Course told(Probed probed, long now) {
            var next = probed.health() == Health.UNKNOWN ? health : probed.health();
            long wait = probation;
            if (health == Health.CARRIES && next != Health.CARRIES) {
                wait = HOLD_DOWN.afterFailure(probation, now - due());
            }
            var moved =
                    probed.distance() == link.distance()
                            ? link
                            : new PeerLink(link.state(), probed.distance(), now);
            return new Course(next, next == health ? since : now, wait, moved);
        }

        Course at(long now) {
            var state =
                    switch (health) {
                        case DEAD -> now < due() ? PeerLink.State.FALLEN : PeerLink.State.DEAD;
                        case DEGRADED -> PeerLink.State.SHAKY;
                        case CARRIES, UNKNOWN ->
                                now < due() ? PeerLink.State.SHAKY : PeerLink.State.SOUND;
                    };
            return state == link.state()
                    ? this
                    : new Course(
                            health,
                            since,
                            probation,
                            new PeerLink(
                                    state,
                                    link.distance(),
                                    state == PeerLink.State.DEAD ? since : now));
        }

        long due() {
            return since + (health == Health.DEAD ? FALLEN_MILLIS : probation);
        }
    }

    /** Takes what is said of all peers now. */
    public void probed(Map<Subject, Probed> peers, long now) {
        courses.keySet().retainAll(peers.keySet());
        peers.forEach((peer, probed) ->
                courses.put(
                        peer,
                        courses.getOrDefault(
                                        peer, new Course(Health.UNKNOWN, now, 0, PeerLink.SOUND))
                                .told(probed, now)));
    }

    /** How all ways are taken to be. */
    public Map<Subject, PeerLink> at(long now) {
        courses.replaceAll((_, course) -> course.at(now));
        var links = new HashMap<Subject, PeerLink>();
        courses.forEach((peer, course) -> links.put(peer, course.link()));
        return links;
    }

    /** When that changes by itself; {@link Long#MAX_VALUE} for never. */
    public long due(long now) {
        return courses.values().stream()
                .mapToLong(Course::due)
                .filter(due -> due > now)
                .min()
                .orElse(Long.MAX_VALUE);
    }
}
