// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.trust;

import static io.selvedge.replication.gossip.Statements.FIRST;
import static io.selvedge.replication.gossip.Statements.granted;
import static io.selvedge.replication.gossip.Statements.node;
import static io.selvedge.replication.gossip.Statements.said;
import static io.selvedge.replication.gossip.Statements.scope;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.Scope;
import io.selvedge.model.Subject;
import io.selvedge.replication.gossip.Statements;
import io.selvedge.replication.node.LanAudience;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/**
 * Tests which scopes a node's grant allows it to read. Scopes are a security boundary.
 */
class ScopeAclTest {
    private static final Scope LINE = new Scope.OfCommunity("line");

    /**
     * A view with the connector, edges 1 and 2 at one site, and edge 16, which is at another site and in no Community.
     */
    private final View view =
            Statements.view(
                    Statements.trusted(FIRST),
                    said(
                            FIRST,
                            new Subject("beijing", "fabric"),
                            Statements.FABRIC,
                            Statements.settings("beijing")),
                    granted(FIRST, 0),
                    granted(FIRST, 1),
                    granted(FIRST, 2),
                    granted(FIRST, 16, alone(16)),
                    said(FIRST, new Subject("beijing", "line"), LINE, Statements.line(1, 2, 7)));

    @Test
    void coversAllThatANodeSubscribesTo() {
        for (int node : List.of(0, 1, 2, 16)) {
            var clearance = view.clearance(node(node));
            var wanted = view.subscriptions(node(node));
            assertThat(clearance.all()).isEqualTo(wanted.all());
            assertThat(wanted.scopes()).allMatch(clearance::covers);
        }
    }

    @Test
    void coversNothingOfStrangers() {
        var clearance = view.clearance(node(16));
        assertThat(clearance.covers(Statements.FABRIC)).isTrue();
        assertThat(List.of(LINE, new Scope.Site("plant"), scope(1), scope(7)))
                .noneMatch(clearance::covers);
        assertThat(view.clearance(node(1)).covers(scope(16))).isFalse();
        assertThat(view.clearance(node(9)).covers(Statements.FABRIC)).as("the node has no grant").isFalse();
    }

    @Test
    void onALanOnlyMatesOfTheSiteReadANodeAndNobodyWhoIsRevoked() {
        var around =
                Statements.view(
                        Statements.trusted(FIRST),
                        granted(FIRST, 0),
                        granted(FIRST, 1),
                        granted(FIRST, 2),
                        granted(FIRST, 3),
                        granted(FIRST, 4, alone(4)),
                        granted(FIRST, 16),
                        Statements.revoked(FIRST, Statements.key(3)));

        assertThat(LanAudience.of(node(1), around)).containsExactly(Statements.grant(2).ikeKey());
    }

    private static NodeGrant alone(int node) {
        var like = Statements.grant(node);
        return new NodeGrant(
                like.name(),
                like.roles(),
                like.site(),
                "",
                "",
                like.fabricAddress(),
                like.podCidrs(),
                List.of(),
                new TreeSet<>(),
                new TreeSet<>(),
                like.recordKey(),
                like.ikeKey());
    }
}
