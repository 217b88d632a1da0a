// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.world;

import io.selvedge.plan.IncrementalPlanner;
import io.selvedge.plan.Plan;
import io.selvedge.replication.node.FabricEffect;
import io.selvedge.replication.trust.View;
import java.util.List;
import java.util.function.Function;

/**
 * The code that a node runs where a test may put a broken one in its place, to show that it is
 * caught. {@link #SHIPPED} is what ships.
 */
public interface CodeUnderTest {
    CodeUnderTest SHIPPED = new CodeUnderTest() {};

    /** What plans for a process of the node. */
    default Function<View, Plan> planner(SimNode node) {
        return new IncrementalPlanner(node.subject(), World.DEFAULTS)::next;
    }

    /** Whether an effect is done at all. */
    default boolean does(FabricEffect effect) {
        return true;
    }

    /** The order in which effects are done. */
    default List<FabricEffect> order(List<FabricEffect> effects) {
        return effects;
    }

    /** Whether the records that it stored are there when its process starts again. */
    default boolean keepsRecords() {
        return true;
    }

    /** Whether the versions that it reserved are. */
    default boolean keepsReservations() {
        return true;
    }

    /** Whether a signature that does not hold is believed. */
    default boolean trustsAnySignature() {
        return false;
    }
}
