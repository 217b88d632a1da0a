// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.driver.testing.NetworkNamespace;
import io.selvedge.model.IpAddress;
import io.selvedge.model.RemoteClusterRoutes;
import io.selvedge.node.core.NodeAgentInputEvent;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.paths.IkeEndpoint;
import io.selvedge.paths.RemoteClusterPath;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.RemoteClusterPathPlan;
import io.selvedge.testing.TestCluster;
import io.selvedge.testing.TestConnectors;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Measures a link that represents the tunnel to a remote connector, and that sends no ICMP errors.
 */
@Tag("slow")
class RemoteClusterMtuMonitorNetnsIT {
  private final NodeNetworkPlan plan = new TestConnectors(false).plan(TestCluster.SHANGHAI, 0);
  private final RemoteClusterPathPlan.Tunnel tunnel =
      Objects.requireNonNull(plan.clusterPaths().clusters().get("suzhou")).tunnels().getFirst();
  private final NodeStatusRegistry status = new NodeStatusRegistry();
  private final List<NodeAgentInputEvent> inputs = new ArrayList<>();

  @Test
  void findsSmallMtuAndRemovesTheLimitOnNewPath() throws InterruptedException {
    try (var near = NetworkNamespace.create("mtu-near");
        var far = NetworkNamespace.create("mtu-far")) {
      var own = plan.clusterPaths().controlAddress();
      NetworkNamespace.wire(near, "wan", far, "wan");
      near.ip("address add %s peer %s dev wan".formatted(own, tunnel.address()));
      far.ip("address add %s peer %s dev wan".formatted(tunnel.address(), own));
      far.exec(
          "nft -f -",
          "table inet t { chain c { type filter hook input priority 0; ip length > 1330 drop; };"
              + " }\n");
      var monitor = new RemoteClusterMtuMonitor(near.commands(), status, inputs::add, () -> true);
      assertThat(monitor.isDue(plan)).isFalse();

      measure(monitor, "198.51.100.1");
      near.ip("route replace %s dev wan mtu lock 1320".formatted(tunnel.address()));
      far.exec("nft delete table inet t");
      measure(monitor, "198.51.100.2");

      assertThat(inputs)
          .containsExactly(
              new NodeAgentInputEvent.PathMtuMeasured(tunnel.address(), 1_320),
              new NodeAgentInputEvent.PathMtuMeasured(tunnel.address(), 0));
    }
  }

  private void measure(RemoteClusterMtuMonitor monitor, String remote) throws InterruptedException {
    var endpoint = new IkeEndpoint(IpAddress.parse(remote), 4500);
    var path =
        new RemoteClusterPath(
            "suzhou",
            new RemoteClusterRoutes.Route(RemoteClusterRoutes.State.DIRECT, "cloud1", 0),
            null,
            null,
            List.of(new RemoteClusterPath.Tunnel(tunnel.connector(), endpoint, true, false)),
            List.of());
    status.publish(
        new NodeStatusRegistry.RemoteClusterPaths(new TreeMap<>(Map.of("suzhou", path))));
    assertThat(monitor.isDue(plan)).isTrue();
    var results = new LinkedBlockingQueue<Runnable>();
    var tasks = new DiagnosisQueue(results::add, () -> false, () -> 0);
    monitor.request(plan, tasks);
    tasks.endRound(1);
    results.take().run();
    assertThat(monitor.isDue(plan)).isFalse();
  }
}
