// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.status;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.node.testing.SmallFabric;
import io.selvedge.paths.Health;
import org.junit.jupiter.api.Test;

class StatusRegistryTest {
    private static final int STRANGER = 7;

    /**
     * A node without a grant has no tunnel that could be down, but the node must not be reported as healthy.
     */
    @Test
    void aMachineThatIsNoNodeAnyMoreSaysSo() {
        var fabric = new SmallFabric("127.0.89.0/24", 2);
        var board = new StatusRegistry();
        var nothing = fabric.plan(STRANGER);
        board.leave(new StatusRegistry.Machine(nothing, true));

        board.leave(new StatusRegistry.Decided(fabric.view(), nothing));

        assertThat(board.health()).isEqualTo(Health.DEGRADED);
        assertThat(board.faults().standing().get("grant")).contains("new invitation");

        board.leave(new StatusRegistry.Decided(fabric.view(), fabric.plan(1)));

        assertThat(board.faults().standing()).isEmpty();
    }
}
