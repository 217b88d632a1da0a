// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.driver.ipsec.ActiveEspBackend;
import io.selvedge.driver.ipsec.EspBackend;
import io.selvedge.driver.nft.NftCounter;
import io.selvedge.node.status.DriverOperationCounter;
import io.selvedge.node.status.NodeStatusRegistry;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests the status that the node agent returns on its socket. */
class NodeStatusBuilderTest {
  private final NodeStatusRegistry statusRegistry = new NodeStatusRegistry();
  private final NodeStatusBuilder status =
      new NodeStatusBuilder(
          "node1",
          statusRegistry,
          new DriverOperationCounter(),
          () -> Duration.ZERO,
          () -> null,
          () -> new ActiveEspBackend(EspBackend.AUTO, null),
          () -> Map.of("pair_dropped", new NftCounter(3, 180)));

  @Test
  void reportsFilterDropsOnlyAfterHostWasObserved() {
    assertThat(status.json()).contains("\"drops\":null");
    statusRegistry.publish(new NodeStatusRegistry.LastReconcileResult(null, false));
    assertThat(status.json()).contains("\"drops\":{\"pair\":3}");
  }
}
