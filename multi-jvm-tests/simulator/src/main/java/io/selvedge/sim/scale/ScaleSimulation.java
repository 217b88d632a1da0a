// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.scale;

import io.selvedge.sim.scale.ScaleResults.IdleTraffic;
import io.selvedge.sim.scale.ScaleResults.PropagationStats;
import io.selvedge.sim.scale.ScaleResults.Recovery;
import io.selvedge.sim.scale.ScaleResults.RunCost;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryType;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/** Runs one scale simulation, from generating the fabric to collecting the results. */
public final class ScaleSimulation {
  private static final int CHANGES = 300;
  private static final int CHANGE_INTERVAL_MILLIS = 100;
  private static final int REVOCATIONS = 20;
  private static final int REVOCATION_INTERVAL_MILLIS = 2_000;
  private static final int PROPAGATION_TIMEOUT_SECONDS = 120;

  /**
   * The window for detecting the steady state. The fabric has settled when the traffic of one
   * window is within 1% of the previous window's traffic.
   */
  private static final int STEADY_WINDOW_MILLIS = 10_000;

  private static final double STEADY_TOLERANCE = 0.01;
  private static final int STEADY_TIMEOUT_SECONDS = 600;

  /** The average interval between endpoint changes in each half of a partitioned fabric. */
  private static final int PARTITION_CHANGE_MILLIS = 10_000;

  private static final int RECOVERY_POLL_MILLIS = 100;
  private static final int RECOVERY_TIMEOUT_SECONDS = 600;

  private final ScaleSettings settings;
  private final ProgressMeter meter;
  private final ScaleTopology topology;
  private final SimRecordGenerator corpus;
  private final Random random;
  private double idleBytesPerMilli;
  private long version = 1;

  private ScaleSimulation(ScaleSettings settings, ProgressMeter meter) {
    this.settings = settings;
    this.meter = meter;
    meter.startPhase("generating the topology for %,d nodes".formatted(settings.nodes()));
    topology = new ScaleTopology(settings);
    corpus = new SimRecordGenerator(topology);
    random = new Random(settings.seed() + 1);
  }

  /**
   * Runs a scale simulation on the calling thread and returns its report. This can take a long time
   * for large fabrics.
   */
  public static ScaleReport measure(ScaleSettings settings, ProgressMeter meter) {
    return new ScaleReport(new ScaleSimulation(settings, meter).measure());
  }

  private ScaleResults measure() {
    meter.startPhase("planning");
    var plan = PlannerTimingMeasurement.of(topology, corpus);
    meter.startPhase("measuring the heap usage of edges");
    long heap = HeapUsageMeter.bytesPerNode(topology, corpus);
    meter.startPhase("building %,d nodes".formatted(settings.nodes()));
    var world = new SimGossipNetwork(topology, corpus);
    settle(world);
    var idle = idle(world);
    var edges = sampleEdges();
    var inScope =
        propagation(
            world,
            "changes",
            edges.size(),
            CHANGE_INTERVAL_MILLIS,
            () -> world.changeEndpoint(edges.removeLast(), ++version));
    var fabricWide =
        propagation(world, "revocations", REVOCATIONS, REVOCATION_INTERVAL_MILLIS, world::revoke);
    var recovery = settings.partition().isZero() ? null : partition(world);
    meter.finish();
    return new ScaleResults(settings, inScope, fabricWide, idle, plan, heap, recovery, cost(world));
  }

  /**
   * Runs the simulation until the nodes have discovered their neighbors and gossip traffic is
   * steady.
   */
  private void settle(SimGossipNetwork world) {
    long before = Long.MAX_VALUE;
    for (int waited = 0; waited < STEADY_TIMEOUT_SECONDS; waited += STEADY_WINDOW_MILLIS / 1_000) {
      var start = world.wan().copy();
      run(world, STEADY_WINDOW_MILLIS, "settling");
      long bytes = world.wan().since(start).total();
      if (Math.abs(bytes - before) <= STEADY_TOLERANCE * bytes) {
        return;
      }
      before = bytes;
    }
  }

  private IdleTraffic idle(SimGossipNetwork world) {
    var wan = world.wan().copy();
    var lan = world.lan().copy();
    long millis = settings.idle().toMillis();
    run(world, millis, "idle");
    wan = world.wan().since(wan);
    lan = world.lan().since(lan);
    idleBytesPerMilli = (wan.total() + lan.total()) / (double) millis;
    double seconds = millis / 1e3;
    var rates = wan.plus(lan).perSecond(seconds);
    return new IdleTraffic(
        wan.plus(lan).total() / seconds / settings.nodes(),
        rates[(int) Math.ceil(0.99 * rates.length) - 1],
        wan.of(ScaleTopology.CONNECTOR) / seconds,
        lan.total() / seconds / settings.nodes());
  }

  private PropagationStats propagation(
      SimGossipNetwork world,
      String phase,
      int changes,
      int intervalMillis,
      Supplier<RecordPropagationTracker> change) {
    var propagations = new ArrayList<RecordPropagationTracker>();
    var before = world.wan().plus(world.lan());
    long start = world.now();
    for (int made = 0; made < changes; made++) {
      propagations.add(change.get());
      run(world, intervalMillis, phase + " " + (made + 1));
    }
    long until = world.now() + PROPAGATION_TIMEOUT_SECONDS * 1_000L;
    while (world.now() < until
        && !propagations.stream().allMatch(RecordPropagationTracker::isComplete)) {
      run(world, 1_000, "waiting for the " + phase + " to reach all nodes");
    }
    long now = world.now();
    double bytes = world.wan().plus(world.lan()).since(before).total();
    double caused = Math.max(0, bytes - idleBytesPerMilli * (now - start));
    return new PropagationStats(
        changes,
        (int) propagations.stream().filter(propagation -> !propagation.isComplete()).count(),
        propagations.stream()
            .mapToInt(RecordPropagationTracker::subscribers)
            .average()
            .orElseThrow(),
        Quantiles.ofMillis(
            propagations.stream().map(propagation -> propagation.millis(now)).toList()),
        Quantiles.ofMillis(
            propagations.stream().flatMap(propagation -> propagation.arrivals().stream()).toList()),
        caused / changes);
  }

  /**
   * Partitions the fabric, changes edges in both halves, and measures how long the records take to
   * converge after the partition ends.
   */
  private Recovery partition(SimGossipNetwork world) {
    world.cut();
    long end = world.now() + settings.partition().toMillis();
    int changes = 0;
    while (world.now() < end) {
      world.changeEndpoint(randomEdge(), ++version);
      changes++;
      run(
          world,
          Math.min(PARTITION_CHANGE_MILLIS / 2, end - world.now()),
          "partitioned, change " + changes);
    }
    world.revoke();
    run(world, 1_000, "partitioned");
    world.endPartition();
    long healed = world.now();
    long deadline = healed + RECOVERY_TIMEOUT_SECONDS * 1_000L;
    boolean converged = false;
    while (!converged && world.now() < deadline) {
      run(world, RECOVERY_POLL_MILLIS, "recovering from the partition");
      converged = world.isConverged();
    }
    return new Recovery((world.now() - healed) / 1e3, changes + 1, converged);
  }

  private List<Integer> sampleEdges() {
    var edges = new ArrayList<>(IntStream.range(1, topology.nodes()).boxed().toList());
    Collections.shuffle(edges, random);
    return new ArrayList<>(edges.subList(0, Math.min(CHANGES, edges.size())));
  }

  private int randomEdge() {
    return 1 + random.nextInt(topology.nodes() - 1);
  }

  private void run(SimGossipNetwork world, long millis, String phase) {
    world.run(millis, second -> meter.update("%s (virtual time %,d s)".formatted(phase, second)));
  }

  private RunCost cost(SimGossipNetwork world) {
    long peak =
        ManagementFactory.getMemoryPoolMXBeans().stream()
            .filter(pool -> pool.getType() == MemoryType.HEAP)
            .mapToLong(pool -> pool.getPeakUsage().getUsed())
            .sum();
    long datagrams = world.wan().plus(world.lan()).datagrams();
    return new RunCost(meter.seconds(), peak, world.now() / 1_000, datagrams);
  }
}
