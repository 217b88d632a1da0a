// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.Collections;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/** Limits the records that an authority is allowed to publish. */
public sealed interface AuthorityConstraints {
    /** Returns whether an authority with these constraints may issue the given node grant. */
    boolean permits(Payload.NodeGrant grant);

    /**
     * No constraints: the authority may publish fabric settings and any grant, Community or
     * revocation.
     */
    record Unconstrained() implements AuthorityConstraints {
        @Override
        public boolean permits(Payload.NodeGrant grant) {
            return true;
        }
    }

    /**
     * The constraints of a site authority. It may grant only edge nodes in the listed sites, with
     * addresses from the listed ranges, and may revoke only nodes that it could have granted.
     */
    record LimitedToSites(SortedSet<String> sites, SortedSet<Cidr> podCidrs, Cidr fabricCidr)
            implements AuthorityConstraints {
        public LimitedToSites {
            sites = Collections.unmodifiableSortedSet(new TreeSet<>(sites));
            podCidrs = Collections.unmodifiableSortedSet(new TreeSet<>(podCidrs));
        }

        @Override
        public boolean permits(Payload.NodeGrant grant) {
            return grant.roles().equals(Set.of(Role.EDGE))
                    && sites.contains(grant.site())
                    && grant.access().addresses().isEmpty()
                    && fabricCidr.contains(grant.fabricAddress())
                    && grant.podCidrs().stream()
                            .allMatch(pods ->
                                    podCidrs.stream().anyMatch(range -> range.contains(pods)));
        }
    }
}
