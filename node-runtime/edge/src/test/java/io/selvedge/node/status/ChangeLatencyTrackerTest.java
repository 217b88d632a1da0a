// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.status;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.node.testing.SmallFabric;
import io.selvedge.paths.PathHealth;
import io.selvedge.paths.PathQuality;
import io.selvedge.paths.PeerHealth;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** Tests the latency histograms for applying updates. Expected times are in seconds. */
class ChangeLatencyTrackerTest {
  private static final long SECOND = 1_000_000_000;

  private final AtomicBoolean healthy = new AtomicBoolean(true);
  private final ChangeLatencyTracker times = new ChangeLatencyTracker(healthy::get);

  @Test
  void measuresFromFirstOfCoalescedUpdates() {
    times.planned(SECOND);
    times.planned(2 * SECOND);
    times.passStarted();
    times.planned(3 * SECOND); // waits for the next reconciliation
    times.passSucceeded(5 * SECOND);
    assertTimes(times.toKernel(), 1, 4);
    times.passStarted();
    times.passSucceeded(6 * SECOND);
    assertTimes(times.toKernel(), 2, 4 + 3);
  }

  @Test
  void includesFailedAttemptsInLatency() {
    times.planned(SECOND);
    times.passStarted();
    times.planned(2 * SECOND);
    times.passFailed();
    times.passStarted();
    times.passSucceeded(11 * SECOND);
    assertTimes(times.toKernel(), 1, 10);
  }

  @Test
  void doesNotMeasureResyncWithoutUpdate() {
    times.passStarted();
    times.passFailed();
    times.passStarted();
    times.passSucceeded(SECOND);
    assertTimes(times.toKernel(), 0, 0);
  }

  @Test
  void measuresUntilHealthyNodeIsHealthyAgain() {
    times.planned(SECOND);
    times.passStarted();
    healthy.set(false);
    times.tunnelsProbed(2 * SECOND); // the plan has not been applied yet
    times.passSucceeded(3 * SECOND);
    times.tunnelsProbed(4 * SECOND);
    assertTimes(times.toHealthy(), 0, 0);
    healthy.set(true);
    times.tunnelsProbed(5 * SECOND);
    times.tunnelsProbed(6 * SECOND);
    assertTimes(times.toHealthy(), 1, 4);
  }

  /**
   * A peer that has been switched off for a week must not count towards the latency of a change.
   */
  @Test
  void doesNotMeasureRecoveryIfNodeWasUnhealthyBefore() {
    healthy.set(false);
    times.planned(SECOND);
    times.passStarted();
    times.passSucceeded(3 * SECOND);
    healthy.set(true);
    times.tunnelsProbed(5 * SECOND);
    assertTimes(times.toHealthy(), 0, 0);
    assertTimes(times.toKernel(), 1, 2);
  }

  /** The tunnel health in the status registry may still belong to the previous plan. */
  @Test
  void statusRegistryWaitsForTunnelsOfLatestPlan() {
    var fabric = new SmallFabric("127.0.87.0/24", 2);
    var statusRegistry = new NodeStatusRegistry();
    statusRegistry.publish(new NodeStatusRegistry.LastReconcileResult(fabric.plan(1), true));
    statusRegistry.publish(
        new NodeStatusRegistry.TunnelHealthByPeer(
            new TreeMap<>(
                Map.of(
                    "previous",
                    new PeerHealth(
                        "previous", PathHealth.HEALTHY, 1, null, PathQuality.UNKNOWN)))));
    statusRegistry.changeLatencies().planned(System.nanoTime());
    statusRegistry.changeLatencies().passStarted();
    statusRegistry.changeLatencies().passSucceeded(System.nanoTime());
    statusRegistry.publish(new NodeStatusRegistry.ViewAndPlan(fabric.view(), fabric.plan(1)));
    var tunnels = new TreeMap<String, PeerHealth>();
    statusRegistry.publish(new NodeStatusRegistry.TunnelHealthByPeer(tunnels));
    assertThat(statusRegistry.changeLatencies().toHealthy().cumulativeCounts()).endsWith(0);
    fabric
        .plan(1)
        .peers()
        .values()
        .forEach(peer ->
            tunnels.put(
                peer.name(),
                new PeerHealth(peer.name(), PathHealth.HEALTHY, 1, null, PathQuality.UNKNOWN)));
    statusRegistry.publish(new NodeStatusRegistry.TunnelHealthByPeer(tunnels));
    assertThat(tunnels).isNotEmpty();
    assertThat(statusRegistry.changeLatencies().toHealthy().cumulativeCounts()).endsWith(1);
  }

  @Test
  void bucketUpperBoundIsInclusive() {
    var histogram = new Histogram();
    histogram.add(10_000_000);
    histogram.add(10_000_001);
    histogram.add(301 * SECOND);
    assertThat(histogram.cumulativeCounts()).startsWith(1, 2, 2).endsWith(2, 3);
    assertThat(histogram.cumulativeCounts()).hasSize(Histogram.BOUNDS.size() + 1);
  }

  private static void assertTimes(Histogram histogram, long count, double seconds) {
    assertThat(histogram.cumulativeCounts()).endsWith(count);
    assertThat(histogram.sumSeconds()).isEqualTo(seconds);
  }
}
