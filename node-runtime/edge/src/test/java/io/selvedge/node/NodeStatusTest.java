// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.driver.ipsec.Esp;
import io.selvedge.driver.nft.Count;
import io.selvedge.node.status.OperationLedger;
import io.selvedge.node.status.StatusBoard;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** What a node answers over its socket. */
class NodeStatusTest {
    private final StatusBoard board = new StatusBoard();
    private final NodeStatus status =
            new NodeStatus(
                    "node1",
                    board,
                    new OperationLedger(),
                    () -> Duration.ZERO,
                    () -> null,
                    () -> Esp.AUTO,
                    () -> Map.of("pair_dropped", new Count(3, 180)));

    @Test
    void itTellsWhatTheFilterDroppedOnceItHasLookedAtTheMachine() {
        assertThat(status.json()).contains("\"drops\":null");
        board.leave(new StatusBoard.Machine(null, false));
        assertThat(status.json()).contains("\"drops\":{\"pair\":3}");
    }
}
