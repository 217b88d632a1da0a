// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.Payload.Community;
import io.selvedge.plan.PeerPlan.Kind;
import io.selvedge.replication.trust.View.Believed;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What makes two nodes peers.
 *
 * @param community the first, by name, that both are members of; null for other kinds
 */
record Peering(Kind kind, @Nullable Believed<Community> community) {
    static final Peering CONNECTOR = new Peering(Kind.CONNECTOR, null);
    static final Peering BACKBONE = new Peering(Kind.BACKBONE, null);

    static Peering of(Believed<Community> community) {
        return new Peering(Kind.COMMUNITY, community);
    }

    String rule() {
        if (community != null) {
            return "community " + community.payload().name();
        }
        return kind == Kind.CONNECTOR ? "every node holds a connector" : "control backbone";
    }

    /** The records that say so, beside the grants of both nodes. */
    List<String> records() {
        return community == null ? List.of() : List.of(community.record());
    }
}
