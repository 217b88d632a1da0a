// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.node.testing.SmallFabric;
import io.selvedge.paths.PathHealth;
import org.junit.jupiter.api.Test;

class StartingHealthTest {
  @Test
  void healthIsUnknownBeforeAnyPeerIsProbed() {
    var statusRegistry = new NodeStatusRegistry();
    statusRegistry.publish(
        new NodeStatusRegistry.LastReconcileResult(
            new SmallFabric("127.0.86.0/24", 1).plan(1), true));
    assertThat(statusRegistry.health()).isEqualTo(PathHealth.UNKNOWN);
  }
}
