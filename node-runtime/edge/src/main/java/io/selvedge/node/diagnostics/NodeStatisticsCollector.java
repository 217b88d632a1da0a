// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.selvedge.driver.nft.NftTrafficCounters;
import io.selvedge.json.Json;
import io.selvedge.model.Bytes;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Problem;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.node.diagnostics.NodeStatistics.Measurements;
import io.selvedge.node.diagnostics.NodeStatistics.NatBehavior;
import io.selvedge.node.status.LocalNodeHealth;
import io.selvedge.node.status.MonotonicClock;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.node.status.SlidingWindowCounter;
import io.selvedge.plan.IpsecResource;
import io.selvedge.replication.trust.TrustedFabricView;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Measures this node, and collects the measurements of other nodes for the console. Thread-safe.
 *
 * <p>A node sends its measurements only when a node that runs the authority requests them. The
 * request and the reply are one datagram each on the port for reports, which costs far less than a
 * query through Akka. They are not signed, because the tunnels authenticate fabric addresses and
 * the values are only displayed.
 */
public final class NodeStatisticsCollector {
  private static final Logger LOG = LoggerFactory.getLogger(NodeStatisticsCollector.class);

  /** The request. No signed envelope starts with this character, or with the reply's brace. */
  private static final Bytes REQUEST = Bytes.of(new byte[] {'?'});

  private static final Duration INTERVAL = Duration.ofMinutes(1);

  /** The pause between two requests, so that the replies do not displace reports. */
  private static final Duration REQUEST_PAUSE = Duration.ofMillis(5);

  private static final Duration MIN_REFRESH_AGE = Duration.ofSeconds(5);

  /** Rare writes suffice, because the kernel's counters outlive the agent. */
  private static final int SAVE_MINUTES = 30;

  private final NodeStatusRegistry status;
  private final TrafficMeter traffic = new TrafficMeter(NftTrafficCounters::read);
  private final SlidingWindowCounter drops = new SlidingWindowCounter(Duration.ofMinutes(10));
  private final Map<IpAddress, Received> received = new ConcurrentHashMap<>();

  /** The time of the last request to each node. Replies from other addresses are ignored. */
  private final Map<IpAddress, Long> requested = new ConcurrentHashMap<>();

  private volatile BiConsumer<IpAddress, Bytes> sender = (_, _) -> {};
  private long nextRound = Long.MIN_VALUE;

  private record Received(@Nullable Instant time, Measurements values) {}

  NodeStatisticsCollector(NodeStatusRegistry status) {
    this.status = status;
  }

  /** Sets the function that sends a datagram to a fabric address. */
  public void sendWith(BiConsumer<IpAddress, Bytes> transport) {
    sender = transport;
  }

  /**
   * Reads the counters once a minute, until the thread is interrupted.
   *
   * @param file keeps the data volume across restarts of the agent
   */
  public void sample(Path file) {
    traffic.restore(file);
    status
        .traffic()
        .set(() -> {
          var total = traffic.measure().total();
          return new TreeMap<>(Map.of("pods", total.pods(), "selvedge", total.selvedge()));
        });
    Runtime.getRuntime().addShutdownHook(new Thread(() -> traffic.save(file)));
    for (long minute = 0; !Thread.currentThread().isInterrupted(); minute++) {
      var _ = measure();
      if (minute % SAVE_MINUTES == 0) {
        traffic.save(file);
      }
      LockSupport.parkNanos(INTERVAL.toNanos());
    }
  }

  /** Handles a datagram without blocking, or returns false if it belongs to the reports. */
  public boolean accept(IpAddress from, Bytes datagram) {
    if (datagram.equals(REQUEST)) {
      var state = status.viewAndPlan();
      var node = state == null ? null : state.view().nodeAt(from);
      if (state != null && node != null && DiagnosticsService.isCloud(state, node)) {
        Thread.startVirtualThread(
            () -> sender.accept(from, Bytes.of(Json.write(measure()).getBytes(UTF_8))));
      }
      return true;
    }
    var text = datagram.toArray();
    if (text.length == 0 || text[0] != '{') {
      return false;
    }
    try {
      if (requested.containsKey(from)) {
        received.put(
            from,
            new Received(
                Instant.now(),
                Json.fromTree(Json.parseUntrusted(new String(text, UTF_8)), Measurements.class)));
      }
    } catch (RuntimeException malformed) {
      LOG.debug("rejected the statistics of {}", from, malformed);
    }
    return true;
  }

  /** Returns the known statistics, and requests new ones from all nodes if a round is due. */
  NodeStatistics.ByNode all(TrustedFabricView view) {
    if (isRoundDue(view.grants().size())) {
      requested.keySet().removeIf(address -> view.nodeAt(address) == null);
      received.keySet().retainAll(requested.keySet());
      Thread.startVirtualThread(() ->
          view.grants()
              .values()
              .forEach(grant -> {
                refresh(grant.payload().fabricAddress());
                LockSupport.parkNanos(REQUEST_PAUSE.toNanos());
              }));
    }
    var nodes = new HashMap<String, NodeStatistics>();
    var settings = view.settings();
    var connectors =
        settings == null
            ? Map.<RecordSubjectId, List<IpAddress>>of()
            : settings.payload().connectors();
    view.grants()
        .forEach((node, grant) -> {
          var last =
              received.getOrDefault(
                  grant.payload().fabricAddress(), new Received(null, Measurements.NONE));
          var seen = view.observation(node);
          var configured = connectors.getOrDefault(node, grant.payload().publicAddresses());
          var address =
              seen == null || connectors.containsKey(node)
                  ? configured.stream().findFirst().orElse(null)
                  : seen.payload().address();
          nodes.put(
              grant.payload().name(),
              new NodeStatistics(address, nat(view, node), last.time(), last.values()));
        });
    return new NodeStatistics.ByNode(nodes);
  }

  private synchronized boolean isRoundDue(int nodes) {
    long now = MonotonicClock.nowMillis();
    if (now < nextRound) {
      return false;
    }
    nextRound = now + INTERVAL.toMillis() + nodes * REQUEST_PAUSE.toMillis();
    return true;
  }

  /** Requests the measurements of one node, and returns false if it has only just done so. */
  boolean refresh(IpAddress node) {
    long now = MonotonicClock.nowMillis();
    var last = requested.get(node);
    if (last != null && now - last < MIN_REFRESH_AGE.toMillis()) {
      return false;
    }
    requested.put(node, now);
    sender.accept(node, REQUEST);
    return true;
  }

  /** Returns the firewall fault that the node with a fabric address has last sent, or null. */
  @Nullable Problem firewallOf(IpAddress node) {
    var last = received.get(node);
    return last == null ? null : last.values().firewall();
  }

  private static @Nullable NatBehavior nat(TrustedFabricView view, RecordSubjectId node) {
    var seen = view.observation(node);
    var mapping = view.mapping(node);
    if (seen == null) {
      return null;
    }
    if (!seen.payload().behindNat()) {
      return NatBehavior.NONE;
    }
    if (mapping == null) {
      return NatBehavior.UNTESTED;
    }
    if (mapping.payload().varies()) {
      return NatBehavior.SYMMETRIC;
    }
    return mapping.payload().port() == IpsecResource.Connection.NAT_PORT
        ? NatBehavior.PORT_PRESERVING
        : NatBehavior.PORT_CHANGING;
  }

  private Measurements measure() {
    long now = MonotonicClock.nowMillis();
    var denied = status.policyDrops();
    var link = status.link();
    var volume = traffic.measure();
    synchronized (drops) {
      if (!denied.isEmpty()) {
        drops.add(denied.getOrDefault("ingress", 0L) + denied.getOrDefault("egress", 0L), now);
      }
      return new Measurements(
          link.isMeasured() ? Math.round(link.roundTripMillis()) : null,
          link.isMeasured() ? Math.round(100 * link.loss()) : null,
          volume.lastDay().pods(),
          volume.lastDay().selvedge(),
          denied.isEmpty() ? null : drops.sum(),
          status.uplinks().stream().map(NodeStatusBuilder::uplink).toList(),
          status.problems().get(LocalNodeHealth.FIREWALL));
    }
  }
}
