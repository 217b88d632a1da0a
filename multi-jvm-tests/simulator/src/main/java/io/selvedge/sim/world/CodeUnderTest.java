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
 * Hooks that let a test replace parts of a simulated node with deliberately broken code, to show
 * that the simulator detects the bug. {@link #PRODUCTION} is the unmodified production behavior.
 */
public interface CodeUnderTest {
    CodeUnderTest PRODUCTION = new CodeUnderTest() {};

    /** Returns the planner for a newly started node agent. */
    default Function<View, Plan> planner(SimNode node) {
        return new IncrementalPlanner(node.subject(), SimWorld.DEFAULTS)::next;
    }

    /**
     * Returns whether the simulated node executes a replication effect. Returning false drops the
     * effect.
     */
    default boolean executes(FabricEffect effect) {
        return true;
    }

    /** Returns replication effects in the order in which the simulated node executes them. */
    default List<FabricEffect> order(List<FabricEffect> effects) {
        return effects;
    }

    /** Returns whether stored records survive a restart of the node agent. */
    default boolean persistsRecords() {
        return true;
    }

    /** Returns whether reserved version numbers survive a restart of the node agent. */
    default boolean persistsReservations() {
        return true;
    }

    /** Returns whether the simulated node accepts invalid signatures. */
    default boolean trustsAnySignature() {
        return false;
    }
}
