// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.service;

import io.selvedge.model.Subject;
import io.selvedge.plan.Plan;
import io.selvedge.replication.service.Services;
import io.selvedge.replication.trust.View;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * All that the names of one node are made of at one moment. Immutable.
 *
 * @param plan that the machine holds
 */
public record ServiceFacts(Services services, View view, Plan plan, Map<Subject, PeerLink> links) {
    public ServiceFacts {
        links = Map.copyOf(links);
    }

    /** Takes time that grows with the fabric; null for a node that has no grant. */
    public @Nullable FrontendTable standing() {
        var around = EndpointLocality.ofNames(view, plan, links);
        return around == null ? null : new FrontendTable(services, around);
    }

    /** Whether they are those of before; it may say no where they only look alike. */
    @SuppressWarnings("ReferenceEquality") // each is kept until another one differs
    public boolean areSame(ServiceFacts other) {
        return services == other.services
                && view == other.view
                && plan == other.plan
                && links.equals(other.links);
    }
}
