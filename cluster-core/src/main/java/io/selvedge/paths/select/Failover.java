// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.select;

import io.selvedge.model.ActiveConnectors;
import io.selvedge.model.HoldDown;
import io.selvedge.model.IpAddress;
import io.selvedge.paths.ObservedPaths;
import io.selvedge.paths.PathAction;
import io.selvedge.paths.PeerSas;
import io.selvedge.paths.liveness.BlackholeDetector;
import io.selvedge.paths.liveness.ConnectorWatch;
import io.selvedge.paths.sa.SaReconciler;
import io.selvedge.paths.sa.TransitSaManager;
import io.selvedge.plan.PeerPlan;
import io.selvedge.plan.Plan;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Selects the active connector for a node that has several connectors. The node has a transit CHILD_SA to each connector, so failing over only requires deleting the faulty connector's IKE SA locally, without an IKE exchange. A recovered connector must pass a probation period, and nodes then return to it at staggered times. Not thread-safe. Times are milliseconds on a monotonic clock.
 */
final class Failover {
    /**
     * The initial probation period of a recovered connector, which is long enough for it to load its records and establish tunnels to the other connectors.
     */
    static final long PROOF_MILLIS = 4_000;

    /** Doubles the hold-down time of a connector that fails within 10 s of its recovery. */
    private static final HoldDown HOLD_DOWN = new HoldDown(PROOF_MILLIS, 300_000, 10_000);

    /**
     * The delay between two consecutive nodes returning to a recovered connector, so that 100 nodes return per second.
     */
    static final long TURN_MILLIS = 10;

    private static final int TURNS = 2_048;

    /**
     * The time to wait for a connector's first reply or transit CHILD_SA.
     */
    static final long PATIENCE_MILLIS = 3_000;

    private final ConnectorWatch watch = new ConnectorWatch();
    private final BlackholeDetector forwarding = new BlackholeDetector();
    private final TransitSaManager transits = new TransitSaManager();
    private final Map<String, Course> courses = new HashMap<>();
    private SortedSet<IpAddress> watched = new TreeSet<>();
    private @Nullable ActiveConnectors held;
    private boolean decided = true;

    /**
     * The failover state of one connector.
     * @param hasTransit whether a transit CHILD_SA to the connector is established
     * @param since the time at which {@code hasTransit} last changed
     * @param probationMillis how long the connector must respond before it is used again
     */
    private record Course(boolean holds, long since, long proof) {}

    boolean answered(IpAddress connector, long now) {
        return watch.answered(connector, now);
    }

    void missed(IpAddress connector, long now) {
        watch.missed(connector, now);
    }

    void podsProbed(IpAddress connector, boolean answered, long now) {
        forwarding.probed(connector, answered, watch.isSound(connector, 0, now));
    }

    /**
     * Deletes the tunnels to faulty connectors, creates missing transit CHILD_SAs and selects the active connector.
     * @param connectors the connectors for which a transit CHILD_SA is planned, in order of preference
     */
    void step(
            List<PeerPlan> connectors,
            Plan plan,
            ObservedPaths observed,
            long now,
            List<PathAction> actions) {
        transits.look(connectors, plan, observed, now);
        courses.keySet().retainAll(connectors.stream().map(PeerPlan::name).toList());
        forwarding.retain(connectors.stream().map(PeerPlan::address).toList());
        var standing = new TreeSet<IpAddress>();
        for (var connector : connectors) {
            var tunnels = PeerSas.with(connector, observed);
            if (!end(connector, fault(connector, connectors), tunnels, now, actions)
                    && tunnels.stand()) {
                standing.add(connector.address());
            }
        }
        watch.watch(standing);
        watched = standing.size() < 2 ? new TreeSet<>() : standing;
        boolean stranded = connectors.stream().noneMatch(transits::stands);
        transits.widen(
                connectors,
                observed,
                connector ->
                        standing.contains(connector.address())
                                && (stranded
                                        || transits.stands(connector)
                                        || (isProven(connector, plan, now)
                                                && !isBlocked(connector, connectors))),
                now,
                actions);
        transits.choose(connectors, now, actions);
        tell(connectors, now);
    }

    private @Nullable String fault(PeerPlan connector, List<PeerPlan> all) {
        return isBlocked(connector, all)
                ? "the connector forwards no traffic, but another connector does"
                : watch.fault(connector.address());
    }

    private boolean isBlocked(PeerPlan connector, List<PeerPlan> all) {
        return forwarding.isBlocked(
                connector.address(),
                all.stream().filter(transits::stands).map(PeerPlan::address).toList());
    }

    /**
     * Deletes the IKE SAs to the connector if it is faulty, and returns whether they were deleted.
     */
    private boolean end(
            PeerPlan connector,
            @Nullable String fault,
            PeerSas tunnels,
            long now,
            List<PathAction> actions) {
        boolean holds = transits.stands(connector);
        var known = courses.get(connector.name());
        var course =
                known != null && known.holds() == holds
                        ? known
                        : new Course(holds, now, known == null ? PROOF_MILLIS : known.proof());
        courses.put(connector.name(), course);
        if (!holds
                || fault == null
                || (!watch.isHeard(connector.address())
                        && now - course.since() < PATIENCE_MILLIS)) {
            return false;
        }
        tunnels.all()
                .forEach(each ->
                        actions.add(SaReconciler.terminate(connector.daemon(), each, fault)));
        transits.drop(connector);
        long proof = HOLD_DOWN.afterFailure(course.proof(), now - course.since());
        courses.put(connector.name(), new Course(false, now - PATIENCE_MILLIS, proof));
        return true;
    }

    /**
     * Returns whether the connector has been healthy for its probation period plus this node's stagger delay. The delay is derived from the low bits of the fabric address, which few nodes share because addresses are allocated sequentially.
     */
    private boolean isProven(PeerPlan connector, Plan plan, long now) {
        var own = Objects.requireNonNull(plan.ownAddress()).bytes().toArray();
        int turn =
                Short.toUnsignedInt(ByteBuffer.wrap(own).getShort(own.length - Short.BYTES))
                        % TURNS;
        return watch.isSound(
                connector.address(), course(connector).proof() + turn * TURN_MILLIS, now);
    }

    private void tell(List<PeerPlan> connectors, long now) {
        var carrier = transits.carrier();
        decided =
                connectors.stream()
                        .map(this::course)
                        .allMatch(course ->
                                course.holds() || now - course.since() >= PATIENCE_MILLIS);
        held =
                carrier == null || !decided
                        ? null
                        : new ActiveConnectors(
                                Stream.concat(
                                                Stream.of(carrier),
                                                connectors.stream().filter(transits::stands))
                                        .map(PeerPlan::peer)
                                        .distinct()
                                        .limit(ActiveConnectors.MAX)
                                        .toList());
    }

    private Course course(PeerPlan connector) {
        return Objects.requireNonNull(courses.get(connector.name()));
    }

    /**
     * Returns the active connectors that this node should publish, or null if the previously published record should remain unchanged.
     */
    @Nullable ActiveConnectors held() {
        return held;
    }

    @Nullable PeerPlan carrier() {
        return transits.carrier();
    }

    /**
     * Returns the fabric addresses of the connectors to probe. The set is empty if there are fewer than two connectors to compare.
     */
    SortedSet<IpAddress> watched() {
        return watched;
    }

    boolean isSettled() {
        return decided && transits.isSettled();
    }
}
