// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.reconcile;

import io.selvedge.driver.Driver;
import io.selvedge.plan.Plan;
import io.selvedge.plan.Planned;
import io.selvedge.plan.Resource;
import java.util.SortedMap;
import java.util.function.Function;

/**
 * One part of the machine, and what a plan wants of it.
 *
 * @param closes whether it keeps packets in, so that nothing may be opened while it fails
 */
public record ReconcileStage<R extends Resource>(
        String name,
        boolean closes,
        Driver<R> driver,
        Function<Plan, SortedMap<String, Planned<R>>> wanted) {
    /** What has to stand before pods and tunnels may come. */
    public static <R extends Resource> ReconcileStage<R> closing(
            String name, Driver<R> driver, Function<Plan, SortedMap<String, Planned<R>>> wanted) {
        return new ReconcileStage<>(name, true, driver, wanted);
    }

    /** What pods and tunnels come by. */
    public static <R extends Resource> ReconcileStage<R> opening(
            String name, Driver<R> driver, Function<Plan, SortedMap<String, Planned<R>>> wanted) {
        return new ReconcileStage<>(name, false, driver, wanted);
    }
}
