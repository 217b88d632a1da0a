// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.driver.ipsec.Esp;
import io.selvedge.driver.nft.NftCounter;
import io.selvedge.node.status.OperationLedger;
import io.selvedge.node.status.StatusRegistry;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * Tests the status that the node agent returns on its socket.
 */
class NodeStatusTest {
    private final StatusRegistry board = new StatusRegistry();
    private final NodeStatus status =
            new NodeStatus(
                    "node1",
                    board,
                    new OperationLedger(),
                    () -> Duration.ZERO,
                    () -> null,
                    () -> Esp.AUTO,
                    () -> Map.of("pair_dropped", new NftCounter(3, 180)));

    @Test
    void itTellsWhatTheFilterDroppedOnceItHasLookedAtTheMachine() {
        assertThat(status.json()).contains("\"drops\":null");
        board.leave(new StatusRegistry.Machine(null, false));
        assertThat(status.json()).contains("\"drops\":{\"pair\":3}");
    }
}
