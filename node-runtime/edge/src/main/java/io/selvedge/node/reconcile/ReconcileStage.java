// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.reconcile;

import io.selvedge.driver.Driver;
import io.selvedge.plan.HostResource;
import io.selvedge.plan.Plan;
import io.selvedge.plan.PlannedResource;
import java.util.SortedMap;
import java.util.function.Function;

/**
 * One stage of a reconcile pass: a driver, and the function that extracts the driver's desired
 * resources from a plan.
 *
 * @param isProtective whether the stage prevents pod traffic from leaking, so that pods and tunnels
 *     must not be enabled while it fails
 */
public record ReconcileStage<R extends HostResource>(
    String name,
    boolean isProtective,
    Driver<R> driver,
    Function<Plan, SortedMap<String, PlannedResource<R>>> desired) {
  /**
   * Creates a stage that prevents traffic leaks and must succeed before pods and tunnels are
   * enabled, such as the routes or the firewall.
   */
  public static <R extends HostResource> ReconcileStage<R> protective(
      String name,
      Driver<R> driver,
      Function<Plan, SortedMap<String, PlannedResource<R>>> desired) {
    return new ReconcileStage<>(name, true, driver, desired);
  }

  /**
   * Creates a stage that only runs after all protective stages have succeeded, such as the CNI or
   * IPsec configuration.
   */
  public static <R extends HostResource> ReconcileStage<R> dependent(
      String name,
      Driver<R> driver,
      Function<Plan, SortedMap<String, PlannedResource<R>>> desired) {
    return new ReconcileStage<>(name, false, driver, desired);
  }
}
