// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.check;

import io.selvedge.sim.ike.OverlayPacket;
import io.selvedge.sim.scenario.ScenarioEvent;
import io.selvedge.sim.world.InvariantViolation;
import io.selvedge.sim.world.Verdict;
import io.selvedge.sim.world.World;

/**
 * Checks that configuration changes never interrupt pod connectivity in a scenario without faults. Once pods have reached each other, they must do so after every event for as long as the desired state allows it. The only exception is the moment when the responder has installed an SA and the initiator has not.
 */
final class Continuity {
    /**
     * The time after a node leaves a Community during which its connectivity is not checked, because its peers may still have stale state.
     */
    private static final long FORGETS_MILLIS = 30_000;

    private final World world;
    private final PacketInvariants passage;
    private final boolean applies;
    private final boolean[][] reached;

    Continuity(World world, PacketInvariants passage) {
        this.world = world;
        this.passage = passage;
        this.applies = world.scenario().isCalm();
        int size = world.nodes().size();
        this.reached = new boolean[size][size];
    }

    boolean applies() {
        return applies;
    }

    void check() {
        for (int from = 0; from < reached.length; from++) {
            for (int to = 0; to < reached.length; to++) {
                if (from != to) {
                    check(from, to);
                }
            }
        }
    }

    private void check(int from, int to) {
        if (!world.mayConnect(from, to) || hasLeft(from) || hasLeft(to)) {
            reached[from][to] = false;
            return;
        }
        var packet = passage.packet(from, to);
        var verdict = world.packets().send(from, packet);
        if (verdict instanceof Verdict.Delivered) {
            reached[from][to] = true;
        } else if (reached[from][to] && !isSettling(verdict, packet)) {
            throw new InvariantViolation(
                    "connectivity is never interrupted without a fault",
                    ("pods of node %d no longer reach pods of node %d, although no" + " fault was injected: %s")
                            .formatted(from, to, verdict));
        }
    }

    private boolean isSettling(Verdict verdict, OverlayPacket packet) {
        var links = world.scenario().links();
        return verdict instanceof Verdict.Dropped(var at, _)
                && world.packets()
                        .isSettling(
                                at,
                                packet,
                                world.timeline().now(),
                                links.delayMillis() + links.jitterMillis());
    }

    private boolean hasLeft(int node) {
        long now = world.timeline().now();
        return world.scenario().acts().stream()
                .anyMatch(act ->
                        act instanceof ScenarioEvent.Leaves(var at, _, var who)
                                && who == node
                                && at <= now
                                && now - at < FORGETS_MILLIS);
    }
}
