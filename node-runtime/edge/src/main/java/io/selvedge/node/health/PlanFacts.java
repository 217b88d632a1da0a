// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import io.selvedge.model.PersistentSortedMap;
import io.selvedge.plan.FilterResource;
import io.selvedge.plan.IpResource;
import io.selvedge.plan.Plan;
import io.selvedge.plan.PlannedResource;
import org.jspecify.annotations.Nullable;

/** Finds the single resources of a plan that the host checks need. */
final class PlanFacts {

    private PlanFacts() {}

    /** Returns the probe pod, or null if Selvedge manages no pods on the node. */
    static IpResource.@Nullable ProbePod probePod(Plan plan) {
        return first(plan.ip(), "probe on ", IpResource.ProbePod.class);
    }

    static FilterResource.@Nullable FixedRules fixedRules(Plan plan) {
        return first(plan.filter(), "skeleton ", FilterResource.FixedRules.class);
    }

    static FilterResource.@Nullable FabricCidr fabricCidr(Plan plan) {
        return first(plan.filter(), "fabric ", FilterResource.FabricCidr.class);
    }

    private static <T> @Nullable T first(
            PersistentSortedMap<String, ? extends PlannedResource<?>> resources,
            String keyPrefix,
            Class<T> type) {
        for (var planned : PersistentSortedMap.withPrefix(resources, keyPrefix).values()) {
            if (type.isInstance(planned.resource())) {
                return type.cast(planned.resource());
            }
        }
        return null;
    }
}
