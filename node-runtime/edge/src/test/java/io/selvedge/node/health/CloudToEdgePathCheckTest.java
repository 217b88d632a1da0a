// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.driver.memory.MemoryPinger;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Problem;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.plan.Fabrics;
import io.selvedge.plan.FlannelFabric;
import io.selvedge.plan.IncrementalPlanner;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.replication.trust.TrustedFabricView;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests a cloud agent's verdict for each combination of responding addresses. */
class CloudToEdgePathCheckTest {

  private final TrustedFabricView view = FlannelFabric.view(2);
  private final NodeNetworkPlan planned =
      new IncrementalPlanner(Fabrics.subject(1), FlannelFabric.DEFAULTS).next(view);
  private final NodeNetworkPlan routed = FlannelFabric.HOST.withEdgeRoutes(planned, Set.of());
  private final String runningEdge = Fabrics.fabricAddress(3).toString();

  /** Runs the check on a network in which the given addresses respond. */
  private @Nullable Problem check(NodeNetworkPlan plan, String responding) throws IOException {
    var status = new NodeStatusRegistry();
    status.publish(new NodeStatusRegistry.ViewAndPlan(view, plan));
    var pinger = new MemoryPinger();
    Stream.of(responding.split(" ", -1))
        .filter(each -> !each.isEmpty())
        .forEach(each -> pinger.responding().add(IpAddress.parse(each)));
    return new CloudToEdgePathCheck(pinger, status, () -> 0).run(plan);
  }

  @Test
  void acceptsEdgesThatAreSwitchedOff() throws IOException {
    assertThat(check(routed, "")).isNull();
    assertThat(check(routed, "10.0.3.254")).isNull();
  }

  @Test
  void acceptsEdgeThatDoesNotForwardToItsPods() throws IOException {
    assertThat(check(routed, runningEdge + " 10.0.3.1")).isNull();
  }

  @Test
  void reportsRunningEdgeWhosePodNetworkIsUnreachable() throws IOException {
    var problem = Objects.requireNonNull(check(routed, runningEdge));

    assertThat(problem.message()).isEqualTo("pods cannot reach edges; the cause is unknown");
    assertThat(problem.details()).asString().contains("10.0.3.0/24", "flannel.1");
  }

  @Test
  void repeatsProbesQuicklyOnlyForAWhile() throws IOException {
    var status = new NodeStatusRegistry();
    status.publish(new NodeStatusRegistry.ViewAndPlan(view, routed));
    var check = new CloudToEdgePathCheck(new MemoryPinger(), status, () -> 0);
    var intervals = new ArrayList<Long>();
    for (int i = 0; i < 4; i++) {
      assertThat(check.run(routed)).isNull();
      intervals.add(check.intervalMillis());
    }
    assertThat(intervals).containsExactly(0L, 0L, 0L, 10_000L);
  }

  @Test
  void reportsMissingNextHop() throws IOException {
    assertThat(check(planned, "10.0.2.254")).asString().contains("no working next hop", "10.0.0.1");
  }
}
