// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.sa;

import io.selvedge.paths.IkeSa;
import io.selvedge.paths.IkeSas;
import io.selvedge.paths.ObservedPaths;
import io.selvedge.paths.PathAction;
import io.selvedge.paths.PeerSas;
import io.selvedge.plan.PeerPlan;
import io.selvedge.plan.Plan;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * What a connector does beside others (N7): keeps the children by which they pass packets on, and
 * lets go of a node that says it has left, or shows it. Its dead tunnel would swallow what another
 * connector can deliver. Owned by one thread.
 */
public final class ConnectorHandover {
    private final TransitSaManager transits = new TransitSaManager();

    /** What a node said before a tunnel came about has arrived by then. */
    public static final long YOUNG_MILLIS = 8_000;

    /** A node that holds a connector sends to it more often. */
    public static final long QUIET_MILLIS = 2_000;

    private Map<Long, Course> courses = Map.of();

    /**
     * Of an association that can carry all.
     *
     * @param vouched whether its node said that it held it, when it was young no more
     */
    private record Course(long since, long packets, long heardAt, boolean vouched) {
        Course next(long count, boolean held, long now) {
            return new Course(
                    since,
                    count,
                    count == packets ? heardAt : now,
                    vouched || (held && now - since >= YOUNG_MILLIS));
        }
    }

    public void step(Plan plan, ObservedPaths observed, long now, List<PathAction> actions) {
        var others = new ArrayList<PeerPlan>();
        var next = new HashMap<Long, Course>();
        for (var peer : plan.peers().values()) {
            var connection = peer.connection();
            if (connection == null || connection.transit() == null) {
                continue;
            }
            if (connection.initiator()) {
                others.add(peer);
            }
            for (var association : observed.with(peer)) {
                if (!association.wide(plan.ownAddress()).isEmpty()) {
                    boolean left = peer.detours().elsewhere();
                    long packets =
                            IkeSas.packetsIn(association)
                                    + association.transit().stream()
                                            .mapToLong(IkeSa.Child::packetsIn)
                                            .sum();
                    var course =
                            courses.getOrDefault(
                                            association.id(), new Course(now, packets, now, false))
                                    .next(packets, !left, now);
                    next.put(association.id(), course);
                    boolean quiet = now - course.heardAt() >= QUIET_MILLIS;
                    if (left && (course.vouched() || quiet)) {
                        actions.add(
                                SaReconciler.terminate(
                                        peer.daemon(),
                                        association,
                                        "its node has left for another connector"));
                    } else if (quiet && isBegunAnew(association, peer, observed)) {
                        actions.add(
                                SaReconciler.terminate(
                                        peer.daemon(),
                                        association,
                                        "its node has begun anew, and sends nothing by it"));
                    }
                }
            }
        }
        courses = next;

        transits.look(others, plan, observed, now);
        transits.widen(others, observed, _ -> true, now, actions);
    }

    /**
     * A node that is back holds no second child at first, and its word that it had left may come
     * late.
     */
    private static boolean isBegunAnew(IkeSa former, PeerPlan peer, ObservedPaths observed) {
        return PeerSas.with(peer, observed)
                .all()
                .anyMatch(each ->
                        each.isNewerThan(former)
                                && !each.initiator()
                                && IkeSas.packetsIn(each) > 0);
    }
}
