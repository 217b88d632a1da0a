// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.world;

import io.selvedge.model.IpAddress;
import io.selvedge.node.paths.IcmpProber;
import io.selvedge.node.paths.ProbeRateController;
import io.selvedge.node.paths.Prober;
import io.selvedge.paths.PathRttLossEstimator;
import io.selvedge.paths.RemoteClusterProbeKind;
import io.selvedge.plan.KernelIpResource;
import io.selvedge.sim.ike.OverlayPacket;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Simulates ICMP probing by tracing echo packets through the simulated network, where each probe
 * can be lost. It uses the same probe intervals as the real prober.
 */
final class SimProber implements Prober {
  /** The interval between ICMP probes of a healthy tunnel path. */
  static final long PATH_MILLIS = 2_000;

  /**
   * The interval between ICMP probes of each connector, when the node can fail over between several
   * connectors.
   */
  static final long CONNECTOR_MILLIS = 400;

  private static final long TIMEOUT_MILLIS = 500;

  /** The size of a probe with the headers of its tunnel. */
  private static final int PACKET_BYTES = 106;

  private final Map<IpAddress, PathRttLossEstimator> estimators = new HashMap<>();
  private final long idleIntervalMillis;

  private final SimNode node;
  private final IpAddress source;
  private final OverlayPacket.Kind kind;
  private final IcmpProber.Listener listener;
  private final ProbeRateController probeRate;
  private final Runnable onAlert = this::restart;
  private final Set<IpAddress> answering = new HashSet<>();
  private final Set<IpAddress> failed = new HashSet<>();
  private SortedSet<IpAddress> watched = new TreeSet<>();
  private SortedSet<IpAddress> idleTargets = new TreeSet<>();
  private int round;
  private @Nullable RemoteClusterProbeKind clusterProbe;

  SimProber(
      SimNode node,
      IpAddress source,
      int tos,
      IcmpProber.Listener listener,
      ProbeRateController probeRate,
      long idleIntervalMillis) {
    this.idleIntervalMillis = idleIntervalMillis;
    this.node = node;
    this.source = source;
    this.kind =
        switch (tos) {
          case KernelIpResource.PROBE_TOS -> OverlayPacket.Kind.DIRECT_ECHO;
          case KernelIpResource.RELAY_PROBE_TOS -> OverlayPacket.Kind.RELAYED_ECHO;
          default -> OverlayPacket.Kind.ECHO;
        };
    this.listener = listener;
    this.probeRate = probeRate;
    probeRate.addListener(onAlert);
  }

  /** Creates a prober for remote connectors, which probes at a constant rate. */
  SimProber(
      SimNode node, IpAddress source, IcmpProber.Listener listener, RemoteClusterProbeKind kind) {
    this(
        node,
        source,
        kind.tos(),
        listener,
        new ProbeRateController(node.clock()::monotonicMillis),
        kind.periodMillis());
    clusterProbe = kind;
    probeRate.removeListener(onAlert);
  }

  @Override
  public void watch(SortedSet<IpAddress> addresses, SortedSet<IpAddress> probedWhenIdle) {
    if (addresses.equals(watched) && probedWhenIdle.equals(idleTargets)) {
      return;
    }
    boolean hasNewTargets =
        !watched.containsAll(addresses) || !idleTargets.containsAll(probedWhenIdle);
    watched = new TreeSet<>(addresses);
    idleTargets = new TreeSet<>(probedWhenIdle);
    if (hasNewTargets) {
      probeRate.startFastMode();
    }
    restart();
  }

  @Override
  public void probeFast(SortedSet<IpAddress> addresses) {
    probeRate.startFastMode();
  }

  private void restart() {
    int ownRound = ++round;
    node.later(0, () -> probe(ownRound));
  }

  private void probe(int ownRound) {
    boolean fast = clusterProbe == null && probeRate.isFast();
    var targets = fast ? watched : idleTargets;
    if (ownRound != round || targets.isEmpty()) {
      return;
    }
    node.later(fast ? probeRate.periodMillis() : idleIntervalMillis, () -> probe(ownRound));
    var world = node.world();
    double roundTripRate = Math.pow(1 - world.loss(), 2);
    for (var address : targets) {
      boolean survives = roundTripRate == 1 || node.random().nextDouble() < roundTripRate;
      int target = world.packetTracer().ownerOf(node.number(), address);
      if (target >= 0 && world.underlay().isShaped(node.number(), target)) {
        probeOverShapedLink(address, target, survives);
      } else if (world.packetTracer().probe(node.number(), source, address, kind, survives)) {
        answering.add(address);
        node.later(world.roundTripMillis(), () -> listener.answered(address, 0));
        if (failed.remove(address)) {
          probeRate.startFastMode(); // Confirms the recovery with more than one reply.
        }
      } else {
        node.later(timeoutMillis(address), () -> listener.missed(address));
        if (answering.remove(address)) {
          if (survives) {
            failed.add(address);
          }
          probeRate.startFastMode();
        }
      }
    }
  }

  private long timeoutMillis(IpAddress address) {
    var estimator = estimators.get(address);
    return Math.max(
        clusterProbe == null ? TIMEOUT_MILLIS : RemoteClusterProbeKind.TIMEOUT_MILLIS,
        estimator == null ? 0 : estimator.timeoutMillis());
  }

  /** Sends a probe that needs a tunnel both when it is sent and when its reply is due. */
  private void probeOverShapedLink(IpAddress address, int target, boolean survives) {
    var tracer = node.world().packetTracer();
    var underlay = node.world().underlay();
    long sentAt = node.clock().monotonicMillis();
    var answered = new AtomicBoolean();
    boolean routed = tracer.wouldAnswer(node.number(), source, address, kind);
    tracer.probe(node.number(), source, address, kind, false); // counts the request
    Runnable arrived =
        () -> {
          if (routed
              && watched.contains(address)
              && tracer.probe(node.number(), source, address, kind, survives)) {
            double millis = (double) (node.clock().monotonicMillis() - sentAt);
            answered.set(true);
            answering.add(address);
            estimators.computeIfAbsent(address, _ -> new PathRttLossEstimator()).addSample(millis);
            listener.answered(address, millis);
          }
        };
    var process = node.process();
    underlay.traverse(
        node.number(),
        target,
        PACKET_BYTES,
        () ->
            underlay.traverse(
                target,
                node.number(),
                PACKET_BYTES,
                () -> {
                  if (Objects.equals(process, node.process())) {
                    node.later(node.world().roundTripMillis(), arrived);
                  }
                }));
    node.later(
        timeoutMillis(address),
        () -> {
          if (!answered.get()) {
            listener.missed(address);
            if (answering.remove(address)) {
              probeRate.startFastMode();
            }
          }
        });
  }

  @Override
  public void close() {
    probeRate.removeListener(onAlert);
    watched = new TreeSet<>();
    idleTargets = new TreeSet<>();
  }
}
