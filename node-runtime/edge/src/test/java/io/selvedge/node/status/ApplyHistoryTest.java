// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.status;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.explain.GrantDigest;
import io.selvedge.node.status.ApplyHistory.AppliedRevision;
import io.selvedge.node.testing.SmallFabric;
import io.selvedge.paths.PathHealth;
import io.selvedge.paths.PathQuality;
import io.selvedge.paths.PeerHealth;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/**
 * Tests the history of the times at which a node applied the authority's changes and became healthy
 * with them.
 */
class ApplyHistoryTest {
    private final SmallFabric fabric = new SmallFabric("127.0.89.0/24", 3);
    private final ApplyHistory history = new ApplyHistory();

    @Test
    void recordsOnlyChangesThatAffectNode() {
        recordApplied(1);
        recordApplied(2);
        assertThat(history.revisions()).hasSize(1);
        fabric.setCommunityMembers(1, 2);
        recordApplied(3);
        history.onHealthy(4);
        history.onHealthy(5);
        var digest = GrantDigest.expectedOn(fabric.view(), SmallFabric.subject(1));
        assertThat(history.revisions())
                .hasSize(2)
                .endsWith(new AppliedRevision(digest, true, 3, 4L));
        assertThat(history.revisions().getFirst().fresh())
                .as("the apply time of the initial state is unknown")
                .isFalse();
    }

    @Test
    void keepsOnlyMostRecentEntries() {
        for (int i = 0; i < ApplyHistory.MAX_REVISIONS + 3; i++) {
            fabric.setCommunityMembers(1, 2 + i % 2);
            recordApplied(i);
        }
        assertThat(history.revisions()).hasSize(ApplyHistory.MAX_REVISIONS);
        assertThat(history.revisions().getLast().appliedAt())
                .isEqualTo(ApplyHistory.MAX_REVISIONS + 2);
    }

    /** A change is complete only after it has been applied and all tunnels are healthy. */
    @Test
    void statusRegistryRecordsAppliedThenHealthy() {
        var statusRegistry = new StatusRegistry();
        var plan = fabric.plan(1);
        statusRegistry.publish(new StatusRegistry.ViewAndPlan(fabric.view(), plan));
        statusRegistry.publish(new StatusRegistry.HostState(plan, false));
        assertThat(statusRegistry.applyHistory().revisions()).isEmpty();
        statusRegistry.publish(new StatusRegistry.HostState(plan, true));
        assertThat(statusRegistry.applyHistory().revisions())
                .singleElement()
                .satisfies(entry -> assertThat(entry.healthyAt()).isNull());

        var tunnels = new TreeMap<String, PeerHealth>();
        plan.peers()
                .values()
                .forEach(peer ->
                        tunnels.put(
                                peer.name(),
                                new PeerHealth(
                                        peer.name(),
                                        PathHealth.DOWN,
                                        1,
                                        null,
                                        PathQuality.UNKNOWN)));
        statusRegistry.publish(new StatusRegistry.Tunnels(tunnels));
        assertThat(statusRegistry.applyHistory().isPending()).isTrue();
        tunnels.replaceAll((peer, _) ->
                new PeerHealth(peer, PathHealth.HEALTHY, 1, null, PathQuality.UNKNOWN));
        statusRegistry.publish(new StatusRegistry.Tunnels(tunnels));
        assertThat(statusRegistry.applyHistory().isPending()).isFalse();
    }

    private void recordApplied(long at) {
        history.onApplied(fabric.view(), SmallFabric.subject(1), at);
    }
}
