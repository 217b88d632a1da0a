// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import io.selvedge.driver.CommandRunner;
import io.selvedge.driver.nft.FirewallDropLog;
import io.selvedge.driver.nft.FirewallDropLog.BlockedTraffic;
import io.selvedge.driver.nft.NftPacketTracer;
import io.selvedge.driver.nft.RequiredTraffic;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Traces the traffic that a connector relays between edges, or between edges and other cloud nodes,
 * which its own probes do not cover. The trace starts when the {@link
 * NftQuotaTrafficDetector#UNRELAYED} alarm fires, and runs for as long as the packets are dropped.
 */
public record RelayDropTracer(CommandRunner host, FirewallDropLog drops) implements Runnable {
  private static final Logger LOG = LoggerFactory.getLogger(RelayDropTracer.class);

  /**
   * The durations of the first traces, in seconds. A short trace is normally enough, because a node
   * that has just lost a probe sends more probes. Together they exceed the health probe interval.
   */
  private static final List<Integer> FIRST_TRACES = List.of(2, 3, 4, 4, 6);

  /** The duration of later traces, which is slightly longer than the health probe interval. */
  private static final int LATER_TRACE = 17;

  @Override
  public void run() {
    try {
      List<BlockedTraffic> blocked = List.of();
      for (int i = 0; i < FIRST_TRACES.size() && blocked.isEmpty(); i++) {
        blocked = trace(FIRST_TRACES.get(i));
      }
      for (; !blocked.isEmpty(); blocked = trace(LATER_TRACE)) {
        drops.set("relay", blocked);
      }
    } catch (IOException failed) {
      LOG.warn("failed to trace relayed packets", failed);
    } finally {
      drops.set("relay", List.of());
    }
  }

  private List<BlockedTraffic> trace(int seconds) throws IOException {
    var results = new NftPacketTracer(host).listen(Duration.ofSeconds(seconds));
    // A concurrent diagnosis traces other packets, which its own caller reports.
    var relayed = new HashSet<>(results.flows().keySet());
    relayed.removeIf(flow -> !results.of(flow).tracedByAlarm());
    return results.blocked(RequiredTraffic.RELAYED, relayed);
  }
}
