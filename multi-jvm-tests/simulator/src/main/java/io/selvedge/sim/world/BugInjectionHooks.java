// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.world;

import io.selvedge.plan.IncrementalPlanner;
import io.selvedge.plan.LocalConditions;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.replication.node.ReplicationEffect;
import io.selvedge.replication.trust.TrustedFabricView;
import java.util.List;
import java.util.function.BiFunction;

/**
 * Hooks that let a test replace parts of a simulated node with deliberately broken code, to show
 * that the simulator detects the bug. {@link #PRODUCTION} is the unmodified production behavior.
 */
public interface BugInjectionHooks {
  BugInjectionHooks PRODUCTION = new BugInjectionHooks() {};

  /**
   * Returns the function with which a newly started node agent computes its desired host
   * configuration (plan) from its trusted records (view).
   */
  default BiFunction<TrustedFabricView, LocalConditions, NodeNetworkPlan> planner(SimNode node) {
    return new IncrementalPlanner(node.subject(), SimulatedFabric.DEFAULTS)::next;
  }

  /**
   * Returns whether the simulated node performs an action that the replication logic has requested,
   * such as storing or sending a record. A test returns false to simulate a bug that skips the
   * action.
   */
  default boolean executes(ReplicationEffect effect) {
    return true;
  }

  /**
   * Returns the actions that the replication logic has requested, in the order in which the
   * simulated node performs them. A test reorders them to simulate a bug, such as sending a record
   * before storing it.
   */
  default List<ReplicationEffect> order(List<ReplicationEffect> effects) {
    return effects;
  }

  /** Returns whether stored records survive a restart of the node agent. */
  default boolean persistsRecords() {
    return true;
  }

  /**
   * Returns whether the node agent's file of reserved record version numbers survives a restart.
   * Without that file, the agent could sign two different records with the same version.
   */
  default boolean persistsReservations() {
    return true;
  }

  /** Returns whether the simulated node accepts invalid signatures. */
  default boolean trustsAnySignature() {
    return false;
  }
}
