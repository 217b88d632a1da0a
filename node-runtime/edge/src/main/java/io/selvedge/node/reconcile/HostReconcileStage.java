// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.reconcile;

import io.selvedge.driver.HostConfigDriver;
import io.selvedge.plan.HostNetworkResource;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.PlannedHostResource;
import java.util.SortedMap;
import java.util.function.Function;

/**
 * One stage of a reconcile pass: a driver, and the function that extracts the driver's desired
 * resources from a plan.
 *
 * @param isProtective whether the stage prevents pod traffic from leaking, so that pods and tunnels
 *     must not be enabled while it fails
 */
public record HostReconcileStage<R extends HostNetworkResource>(
    String name,
    boolean isProtective,
    HostConfigDriver<R> driver,
    Function<NodeNetworkPlan, SortedMap<String, PlannedHostResource<R>>> desired) {
  /**
   * Creates a stage that prevents traffic leaks and must succeed before pods and tunnels are
   * enabled, such as the routes or the firewall.
   */
  public static <R extends HostNetworkResource> HostReconcileStage<R> protective(
      String name,
      HostConfigDriver<R> driver,
      Function<NodeNetworkPlan, SortedMap<String, PlannedHostResource<R>>> desired) {
    return new HostReconcileStage<>(name, true, driver, desired);
  }

  /**
   * Creates a stage that only runs after all protective stages have succeeded, such as the CNI or
   * IPsec configuration.
   */
  public static <R extends HostNetworkResource> HostReconcileStage<R> dependent(
      String name,
      HostConfigDriver<R> driver,
      Function<NodeNetworkPlan, SortedMap<String, PlannedHostResource<R>>> desired) {
    return new HostReconcileStage<>(name, false, driver, desired);
  }
}
