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
 * Maintains the transit CHILD_SAs between connectors. Also deletes the IKE SA of a node that has failed over to another connector, because the stale SA would blackhole traffic that the other connector can deliver. Runs on connectors. Not thread-safe.
 */
public final class ConnectorHandover {
    private final TransitSaManager transits = new TransitSaManager();

    /**
     * The tunnel age by which any records that the node published before the tunnel was established have arrived.
     */
    public static final long YOUNG_MILLIS = 8_000;

    /**
     * The time without inbound packets after which a tunnel is considered idle. A node sends to its active connectors more often than this.
     */
    public static final long QUIET_MILLIS = 2_000;

    private Map<Long, Course> courses = Map.of();

    /**
     * The activity of one IKE SA that has a transit CHILD_SA.
     * @param confirmed whether the node reported this connector as active after the SA reached {@link #RECORD_DELAY_MILLIS}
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
                                        "the node has failed over to another connector"));
                    } else if (quiet && isBegunAnew(association, peer, observed)) {
                        actions.add(
                                SaReconciler.terminate(
                                        peer.daemon(),
                                        association,
                                        "the node has established a newer IKE SA and no" + " longer uses this SA"));
                    }
                }
            }
        }
        courses = next;

        transits.look(others, plan, observed, now);
        transits.widen(others, observed, _ -> true, now, actions);
    }

    /**
     * Returns whether the node sends traffic through a newer IKE SA. A reconnecting node has no transit CHILD_SA at first, and its report that it had failed over may arrive late.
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
