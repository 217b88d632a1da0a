// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import io.selvedge.driver.CommandRunner;
import io.selvedge.driver.nft.FirewallDropExplainer;
import io.selvedge.driver.nft.LegacyIptables;
import io.selvedge.driver.nft.NftPacketTracer;
import io.selvedge.driver.nft.NftPacketTracer.FlowResult;
import io.selvedge.driver.nft.NftQuotaTrafficAlarm;
import io.selvedge.model.Problem;
import io.selvedge.node.status.ActiveProblems;
import io.selvedge.plan.HostNetworkSettings;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the firewall chain of another program that drops the traffic that a connector relays
 * between edges, or between edges and other cloud nodes. The connector's own probes cannot detect
 * these drops, because they are not relayed. The trace starts when the {@link
 * NftQuotaTrafficAlarm#UNRELAYED} alarm fires, and runs for as long as the probes are dropped.
 */
public record RelayDropTracer(CommandRunner host, ActiveProblems problems) implements Runnable {
  private static final Logger LOG = LoggerFactory.getLogger(RelayDropTracer.class);
  public static final String FAULT_KEY = "relay";

  /**
   * The durations of the first packet traces. A short trace is normally enough, because a node that
   * has just lost a probe sends more probes. Together they exceed the health probe interval.
   */
  private static final List<Integer> INITIAL_TRACE_SECONDS = List.of(2, 3, 4, 4, 6);

  /** The duration of later traces, which is slightly longer than the health probe interval. */
  private static final Duration FOLLOW_UP_TRACE = Duration.ofSeconds(17);

  @Override
  public void run() {
    try {
      // Short traces come first, because a fault is raised only when a trace has finished.
      List<FlowResult> stuck = List.of();
      Problem fault = null;
      for (int i = 0; i < INITIAL_TRACE_SECONDS.size() && fault == null; i++) {
        var before = stuck;
        stuck = trace(Duration.ofSeconds(INITIAL_TRACE_SECONDS.get(i)));
        fault = describe(stuck, before);
      }
      while (fault != null) {
        problems.set(FAULT_KEY, fault);
        var before = stuck;
        stuck = trace(FOLLOW_UP_TRACE);
        fault = describe(stuck, before);
      }
    } catch (IOException failed) {
      LOG.warn("failed to trace relayed packets", failed);
    } finally {
      problems.clear(FAULT_KEY);
    }
  }

  /** Returns the traced flows that this host forwards from or to a tunnel. */
  private List<FlowResult> trace(Duration time) throws IOException {
    return new NftPacketTracer(host)
        .listen(time).flows().values().stream()
            .filter(trail -> trail.inputDevice() != null && trail.device() != null)
            .filter(trail -> isTunnel(trail.inputDevice()) || isTunnel(trail.device()))
            // A concurrent path diagnosis traces the probe pod's packets, whose faults
            // are reported for its tunnels.
            .filter(trail ->
                !trail.forwarded() || (isTunnel(trail.inputDevice()) && isTunnel(trail.device())))
            .toList();
  }

  /**
   * Describes the rules that drop the flows, or returns null if there are none. A trace does not
   * show drops by iptables-legacy. They are assumed if flows are stuck in two consecutive traces,
   * because a flow is no longer traced once a packet has passed.
   */
  private @Nullable Problem describe(List<FlowResult> stuck, List<FlowResult> before) {
    var faults = new TreeSet<Problem>();
    for (var trail : stuck) {
      var drop = trail.dropped();
      if (drop != null && !drop.isManaged()) {
        faults.add(describe(trail, drop.toString()));
      }
    }
    var untraced = stuck.stream().filter(each -> each.dropped() == null).toList();
    if (faults.isEmpty()
        && !Collections.disjoint(untraced, before)
        && (LegacyIptables.mayDrop(host, false) || LegacyIptables.mayDrop(host, true))) {
      untraced.forEach(trail -> faults.add(describe(trail, "chain FORWARD of iptables-legacy")));
    }
    return faults.isEmpty() ? null : faults.first();
  }

  private static Problem describe(FlowResult trail, String cause) {
    if (isTunnel(trail.inputDevice()) && isTunnel(trail.device())) {
      return FirewallDropExplainer.dropped(
          "packets relayed between edges",
          cause,
          "add a rule to that chain that accepts packets from interface %s to %1$s"
              .formatted(devices(trail)));
    }
    return FirewallDropExplainer.dropped(
        "packets between edges and the pods of other cloud nodes",
        cause,
        "add rules to that chain that accept all packets from and to the interfaces ipsec*, such as"
            + " 'iptables -I FORWARD -i ipsec+ -j ACCEPT' and the same with '-o'");
  }

  /**
   * Returns the interface pattern for the suggested firewall rule. If an IKE worker's device is
   * involved, the pattern matches all tunnel devices.
   */
  private static String devices(FlowResult trail) {
    return Stream.of(trail.inputDevice(), trail.device())
            .allMatch(HostNetworkSettings.RELAY_DEVICE::equals)
        ? HostNetworkSettings.RELAY_DEVICE
        : "ipsec*";
  }

  private static boolean isTunnel(@Nullable String device) {
    return device != null && HostNetworkSettings.TUNNEL_DEVICES.contains(device);
  }
}
