// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.uplinks;

import static io.selvedge.plan.HostNetworkSettings.DIRECT_DEVICE;
import static io.selvedge.plan.HostNetworkSettings.RELAY_DEVICE;
import static io.selvedge.plan.HostNetworkSettings.SHAPER_DEVICE;

import io.selvedge.driver.CommandRunner;
import io.selvedge.driver.icmp.IcmpEchoRequestFormat;
import io.selvedge.driver.icmp.IcmpPinger.PingSeries;
import io.selvedge.driver.icmp.SocketPinger;
import io.selvedge.driver.ip.DeviceCounters;
import io.selvedge.driver.ip.TrafficShaper;
import io.selvedge.driver.ip.TrafficShaper.Script;
import io.selvedge.failure.FailureReporter;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Problem;
import io.selvedge.node.paths.IcmpProber;
import io.selvedge.node.settings.UplinkSettings;
import io.selvedge.node.status.MonotonicClock;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.paths.UplinkRateEstimator;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.PeerTunnelPlan.IkeDaemon;
import io.selvedge.plan.PlanEntryExplanation;
import io.selvedge.plan.PlannedHostResource;
import io.selvedge.plan.SelectedUplinks;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Plans the shaping of an edge's active uplink, and adjusts its rate after each probe reply from
 * one peer behind that uplink. It has no timer, so an idle edge sends no additional probes.
 * Thread-safe.
 */
public final class UplinkShapingController {
  private static final int FAST_PERIOD_MILLIS = 200;
  private static final int FAST_ROUNDS = 10;

  private final FailureReporter failure =
      new FailureReporter("shaping-rate", "check the kernel requirements");
  private final TrafficShaper shaper = new TrafficShaper(CommandRunner.HOST);
  private final UplinkController uplinks;
  private final NodeStatusRegistry status;

  /** The daemon of each peer behind the uplink, by fabric address. */
  private volatile Map<IpAddress, IkeDaemon> remotePeers = Map.of();

  private UplinkRateEstimator estimator = new UplinkRateEstimator(false);
  private @Nullable String device;
  private long setting = UplinkSettings.NO_SHAPING;
  private @Nullable IpAddress target;
  private long repliedAt;
  private long fastUntil;
  private long applied;

  UplinkShapingController(UplinkController uplinks, NodeStatusRegistry status) {
    this.uplinks = uplinks;
    this.status = status;
  }

  public TrafficShaper driver() {
    return shaper;
  }

  /** Returns the resources of the {@link #driver}, or none if shaping is off. */
  public synchronized SortedMap<String, PlannedHostResource<Script>> desired(NodeNetworkPlan plan) {
    var uplink = uplinks.active();
    if (!uplink.device().equals(device)) {
      estimator = new UplinkRateEstimator(uplink.rate() == UplinkSettings.AUTO);
      applied = 0;
    }
    device = uplink.device();
    setting = uplink.rate();
    var remote = new HashMap<IpAddress, IkeDaemon>();
    var otherRoutes = uplinks.otherRoutes();
    var lan = new TreeSet<Cidr>();
    for (var peer : plan.peers().values()) {
      if (SelectedUplinks.usesDefaultRoute(peer, otherRoutes)) {
        remote.put(peer.address(), peer.daemon());
      } else if (peer.daemon() == IkeDaemon.DIRECT) {
        peer.routes().forEach(route -> lan.add(route.to()));
      }
    }
    remotePeers = remote;
    var own = plan.ownAddress();
    var scripts = new ArrayList<Script>();
    boolean auto = setting == UplinkSettings.AUTO;
    if (own != null && setting != UplinkSettings.NO_SHAPING) {
      // Without fq_codel, each pod's FIFO holds 100 ms at a fixed rate, or at 10 Mbit/s for auto.
      scripts.add(
          auto
              ? TrafficShaper.queues(own, UplinkRateEstimator.MAX_RATE, 128_000)
              : TrafficShaper.queues(own, setting, Math.clamp(setting / 80, 16_000, 1_000_000)));
      for (var tunnel : TrafficShaper.DEVICES.subList(1, 4)) {
        // The tunnels to connectors are exempt only if no connector is behind the uplink.
        if (!tunnel.equals(RELAY_DEVICE) || remote.containsValue(IkeDaemon.RELAY)) {
          scripts.add(
              TrafficShaper.redirect(tunnel, own, tunnel.equals(DIRECT_DEVICE) ? lan : List.of()));
        }
      }
    }
    status.uplinkRate().set(auto ? estimator.rate() : setting);
    var desired = new TreeMap<String, PlannedHostResource<Script>>();
    var reason = new PlanEntryExplanation("the uplink has a rate", List.of());
    scripts.forEach(each -> desired.put(each.key(), new PlannedHostResource<>(each, reason)));
    return desired;
  }

  /** Returns a listener for the replies to probes with this format. It does not block. */
  public IcmpProber.Listener listener(IcmpEchoRequestFormat format) {
    return (address, millis) -> {
      long now = MonotonicClock.nowMillis();
      if (remotePeers.containsKey(address)) {
        Thread.startVirtualThread(() -> onReply(format, address, millis, now));
      }
    };
  }

  private synchronized void onReply(
      IcmpEchoRequestFormat format, IpAddress address, double millis, long now) {
    // The interval between two samples must be long enough to measure the traffic.
    if (now - repliedAt < FAST_PERIOD_MILLIS / 2) {
      return;
    }
    if (!address.equals(target)) {
      // A connector is the best target, because its own link adds no delay.
      if (target != null
          && now - repliedAt < 40_000
          && (remotePeers.get(target) == IkeDaemon.RELAY
              || remotePeers.get(address) != IkeDaemon.RELAY)) {
        return;
      }
      target = address;
      estimator.clearBaseline();
    }
    repliedAt = now;
    try {
      estimator.add(sample(millis, now));
      if (setting == UplinkSettings.AUTO && estimator.rate() != applied) {
        shaper.setRate(estimator.rate());
        applied = estimator.rate();
        status.uplinkRate().set(applied);
      }
      failure.clear();
    } catch (IOException failed) {
      failure.retrying("failed to adjust the rate of the uplink", failed);
    }
    status.problems().set("bufferbloat", estimator.hasBufferbloat() ? bufferbloat() : null);
    if (estimator.needsFastSamples() && now > fastUntil - 3 * FAST_PERIOD_MILLIS) {
      int delay = (int) Math.max(0, fastUntil - now);
      fastUntil = now + delay + FAST_ROUNDS * FAST_PERIOD_MILLIS;
      var series = new PingSeries(format, List.of(address), FAST_ROUNDS, FAST_PERIOD_MILLIS, 5_000);
      var listener = listener(format);
      var _ =
          new SocketPinger(CommandRunner.HOST)
              .start(
                  series,
                  delay,
                  echo -> {
                    if (echo.isAnswered()) {
                      listener.answered(address, echo.millis());
                    }
                  });
    }
  }

  private UplinkRateEstimator.Sample sample(double millis, long now) throws IOException {
    var counters = DeviceCounters.read();
    var relay = counters.getOrDefault(RELAY_DEVICE, DeviceCounters.ZERO);
    var direct = counters.getOrDefault(DIRECT_DEVICE, DeviceCounters.ZERO);
    var sent =
        counters.getOrDefault(
            SHAPER_DEVICE,
            new DeviceCounters(
                0,
                relay.sentBytes() + direct.sentBytes(),
                relay.sentPackets() + direct.sentPackets()));
    return new UplinkRateEstimator.Sample(
        now,
        millis,
        8 * (sent.sentBytes() + sent.sentPackets() * TrafficShaper.OVERHEAD),
        sent.sentPackets(),
        8 * (relay.receivedBytes() + direct.receivedBytes()));
  }

  private Problem bufferbloat() {
    return Problem.warning(
        "this node's own traffic keeps raising the delay of its uplink",
        setting == UplinkSettings.NO_SHAPING
            ? "set the node setting uplink-rate to auto, or to just below the link's upload rate"
            : "lower the uplink's rate in the node settings, or set it to auto");
  }
}
