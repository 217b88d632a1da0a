// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import io.selvedge.driver.CommandRunner;
import io.selvedge.driver.icmp.IcmpEchoRequestFormat;
import io.selvedge.driver.icmp.SocketPinger;
import io.selvedge.driver.nft.FirewallDropLog.BlockedTraffic;
import io.selvedge.driver.nft.NftHookCounters;
import io.selvedge.driver.nft.NftHookCounters.PacketSelector;
import io.selvedge.driver.nft.NftPacketTracer;
import io.selvedge.driver.nft.RequiredTraffic;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Problem;
import io.selvedge.node.health.HostRoutesCheck.TestFlow;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Sends test packets through the host's firewall. It counts them at the netfilter hooks, and traces
 * them only if some are lost, because a trace is expensive.
 *
 * <p>The probe pod's packets are discarded after the last hook, so the result does not depend on
 * the network outside the host. Only a ping to each default gateway is really sent, to test the
 * forwarding of replies, and only if it was masqueraded. For gossip, a real exchange is requested.
 *
 * @param requestGossip starts a gossip exchange
 */
record FirewallProber(
    CommandRunner host, CommandRunner pod, int gossipPort, Runnable requestGossip) {
  private static final int ROUND_MILLIS = 250;
  private static final long GOSSIP_WAIT_NANOS = 2_500_000_000L;

  /** The number of traces, which may be too short to see a gossip exchange. */
  private static final int MAX_TRACES = 3;

  /**
   * Tests the flows, and adds the drops to a list. Returns a problem for which no rule was found.
   *
   * @throws IOException also if the probe pod sends nothing, and the list has no explanation
   */
  @Nullable Problem run(List<TestFlow> flows, List<BlockedTraffic> blocked) throws IOException {
    var tests = new LinkedHashMap<PacketSelector, TestFlow>();
    flows.forEach(test -> packetsOf(test).forEach(packets -> tests.put(packets, test)));
    if (tests.isEmpty()) {
      return null;
    }
    Problem problem = null;
    try (var counters = NftHookCounters.open(host, List.copyOf(tests.keySet()))) {
      send(tests.keySet(), 1);
      if (flows.stream().anyMatch(test -> test.traffic() == RequiredTraffic.GOSSIP)) {
        LockSupport.parkNanos(GOSSIP_WAIT_NANOS);
      }
      var counts = counters.read();
      var lost = new LinkedHashMap<PacketSelector, TestFlow>();
      for (var each : tests.entrySet()) {
        var count = Objects.requireNonNull(counts.get(each.getKey()));
        var test = each.getValue();
        boolean fromPod = each.getKey().discard();
        if (fromPod && count.entered() == 0 && blocked.isEmpty()) {
          throw new IOException("the probe pod sent no packet to " + test.destination());
        }
        if (count.entered() + count.forwarded() > 0
            && count.unchanged() + (fromPod ? count.translated() : 0) == 0) {
          lost.put(each.getKey(), test);
        } else if (fromPod
            && test.traffic() == RequiredTraffic.EGRESS
            && count.unchanged() > 0
            && count.forwarded() > 0) {
          problem =
              Problem.error(
                  "packets from pods to %s are not masqueraded, so no reply can return"
                      .formatted(test.destination()),
                  "remove the rule in 'nft list ruleset' that exempts them from NAT or connection"
                      + " tracking");
        }
      }
      for (int i = 0; i < MAX_TRACES && !lost.isEmpty(); i++) {
        trace(lost, blocked);
      }
      return lost.isEmpty()
          ? problem
          : Problem.warning(
              "this host drops %s, and the cause is unknown".formatted(lost.firstEntry().getKey()),
              "check 'nft list ruleset', 'ip xfrm policy', and whether the conntrack table is"
                  + " full");
    }
  }

  /** The table of the test packets for each kind of traffic. */
  private List<PacketSelector> packetsOf(TestFlow test) {
    var from = test.flow().from().asCidr();
    var to = test.flow().to().asCidr();
    var any = Cidr.of(from.base(), 0);
    var packets = new ArrayList<PacketSelector>();
    if (test.traffic() == RequiredTraffic.GOSSIP) {
      packets.add(new PacketSelector(from, any, "udp", gossipPort, false));
      packets.add(new PacketSelector(any, from, "udp", gossipPort, false));
    } else if (test.bridge() != null) {
      packets.add(new PacketSelector(from, to, "tcp", 443, true));
      packets.add(new PacketSelector(from, to, "udp", 123, true));
    }
    if (test.gateway() != null) {
      var icmp = from.isV6() ? "ipv6-icmp" : "icmp";
      packets.add(new PacketSelector(test.gateway().asCidr(), from, icmp, 0, false));
    }
    return packets;
  }

  /** Traces the lost packets, and removes those for which it finds a rule. */
  private void trace(Map<PacketSelector, TestFlow> lost, List<BlockedTraffic> blocked)
      throws IOException {
    var selectors = List.copyOf(lost.keySet());
    var results = new NftPacketTracer(host).traceSelected(selectors, () -> send(selectors, 4));
    for (var selector : selectors) {
      results
          .flows()
          .forEach((flow, result) -> {
            var drop = result.dropped();
            if (drop != null
                && selector.from().contains(flow.from())
                && selector.to().contains(flow.to())) {
              var test = lost.remove(selector);
              if (test != null && !drop.isManaged()) {
                blocked.add(new BlockedTraffic(test.traffic(), selector, drop));
              }
            }
          });
    }
  }

  private void send(Collection<PacketSelector> selectors, int rounds) {
    var ports = new ArrayList<PortReachabilityChecker.Port>();
    var gateways = new ArrayList<IpAddress>();
    for (var each : selectors) {
      if (each.discard()) {
        ports.add(
            new PortReachabilityChecker.Port(
                each.protocol().equals("tcp"), each.to().base(), each.port()));
      } else if (each.isPingReply()) {
        gateways.add(each.from().base());
      } else {
        requestGossip.run();
      }
    }
    try {
      for (int round = 0; round < rounds; round++) {
        if (!ports.isEmpty()) {
          var _ = PortReachabilityChecker.unanswered(pod, ports, ROUND_MILLIS);
        }
        for (var gateway : gateways) {
          var format = IcmpEchoRequestFormat.of(null, 0);
          var _ = new SocketPinger(pod).responders(format, List.of(gateway), 1, ROUND_MILLIS);
        }
      }
    } catch (IOException unsent) {
      // The counters then show that no packet was sent.
    }
  }
}
