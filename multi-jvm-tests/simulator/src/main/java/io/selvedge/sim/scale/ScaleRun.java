// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.scale;

import io.selvedge.sim.scale.ScaleFigures.Cost;
import io.selvedge.sim.scale.ScaleFigures.Heal;
import io.selvedge.sim.scale.ScaleFigures.Idle;
import io.selvedge.sim.scale.ScaleFigures.Spreads;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryType;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Runs one scale simulation, from generating the fabric to collecting the results.
 */
public final class ScaleRun {
    private static final int CHANGES = 300;
    private static final int CHANGE_EVERY_MILLIS = 100;
    private static final int REVOCATIONS = 20;
    private static final int REVOCATION_EVERY_MILLIS = 2_000;
    private static final int SPREAD_MAX_SECONDS = 120;

    /**
     * The window for detecting the steady state. The fabric has settled when the traffic of one window is within 1% of the previous window's traffic.
     */
    private static final int REST_WINDOW_MILLIS = 10_000;

    private static final double REST_WITHIN = 0.01;
    private static final int REST_MAX_SECONDS = 600;

    /**
     * The average interval between endpoint changes in each half of a partitioned fabric.
     */
    private static final int SPLIT_CHANGE_EVERY_MILLIS = 10_000;

    private static final int HEAL_LOOK_MILLIS = 100;
    private static final int HEAL_MAX_SECONDS = 600;

    private final ScaleSettings settings;
    private final Meter meter;
    private final Layout layout;
    private final RecordCorpus archive;
    private final Random random;
    private double idleBytesPerMilli;
    private long version = 1;

    private ScaleRun(ScaleSettings settings, Meter meter) {
        this.settings = settings;
        this.meter = meter;
        meter.begin("generating the topology for %,d nodes".formatted(settings.nodes()));
        layout = new Layout(settings);
        archive = new RecordCorpus(layout);
        random = new Random(settings.seed() + 1);
    }

    /**
     * Runs a scale simulation on the calling thread and returns its report. This can take a long time for large fabrics.
     */
    public static ScaleReport measure(ScaleSettings settings, Meter meter) {
        return new ScaleReport(new ScaleRun(settings, meter).measure());
    }

    private ScaleFigures measure() {
        meter.begin("planning");
        var plan = PlanCost.of(layout, archive);
        meter.begin("measuring the heap usage of edges");
        long heap = HeapCost.bytesPerNode(layout, archive);
        meter.begin("building %,d nodes".formatted(settings.nodes()));
        var world = new ScaleWorld(layout, archive);
        settle(world);
        var idle = idle(world);
        var edges = sampleEdges();
        var inScope =
                spread(
                        world,
                        "changes",
                        edges.size(),
                        CHANGE_EVERY_MILLIS,
                        () -> world.changeEndpoint(edges.removeLast(), ++version));
        var fabricWide =
                spread(world, "revocations", REVOCATIONS, REVOCATION_EVERY_MILLIS, world::revoke);
        var heal = settings.partition().isZero() ? null : partition(world);
        meter.end();
        return new ScaleFigures(settings, inScope, fabricWide, idle, plan, heap, heal, cost(world));
    }

    /**
     * Runs the simulation until the nodes have discovered their neighbors and gossip traffic is steady.
     */
    private void settle(ScaleWorld world) {
        long before = Long.MAX_VALUE;
        for (int waited = 0; waited < REST_MAX_SECONDS; waited += REST_WINDOW_MILLIS / 1_000) {
            var start = world.wan().copy();
            run(world, REST_WINDOW_MILLIS, "settling");
            long bytes = world.wan().since(start).total();
            if (Math.abs(bytes - before) <= REST_WITHIN * bytes) {
                return;
            }
            before = bytes;
        }
    }

    private Idle idle(ScaleWorld world) {
        var wan = world.wan().copy();
        var lan = world.lan().copy();
        long millis = settings.idle().toMillis();
        run(world, millis, "idle");
        wan = world.wan().since(wan);
        lan = world.lan().since(lan);
        idleBytesPerMilli = (wan.total() + lan.total()) / (double) millis;
        double seconds = millis / 1e3;
        var rates = wan.plus(lan).perSecond(seconds);
        return new Idle(
                wan.plus(lan).total() / seconds / settings.nodes(),
                rates[(int) Math.ceil(0.99 * rates.length) - 1],
                wan.of(Layout.CONNECTOR) / seconds,
                lan.total() / seconds / settings.nodes());
    }

    private Spreads spread(
            ScaleWorld world,
            String what,
            int changes,
            int everyMillis,
            Supplier<ChangeSpread> change) {
        var spreads = new ArrayList<ChangeSpread>();
        var before = world.wan().plus(world.lan());
        long start = world.now();
        for (int made = 0; made < changes; made++) {
            spreads.add(change.get());
            run(world, everyMillis, what + " " + (made + 1));
        }
        long until = world.now() + SPREAD_MAX_SECONDS * 1_000L;
        while (world.now() < until && !spreads.stream().allMatch(ChangeSpread::isComplete)) {
            run(world, 1_000, "waiting for the " + what + " to reach all nodes");
        }
        long now = world.now();
        double bytes = world.wan().plus(world.lan()).since(before).total();
        double caused = Math.max(0, bytes - idleBytesPerMilli * (now - start));
        return new Spreads(
                changes,
                (int) spreads.stream().filter(spread -> !spread.isComplete()).count(),
                spreads.stream().mapToInt(ChangeSpread::keepers).average().orElseThrow(),
                Quantiles.ofMillis(spreads.stream().map(spread -> spread.millis(now)).toList()),
                Quantiles.ofMillis(
                        spreads.stream().flatMap(spread -> spread.arrivals().stream()).toList()),
                caused / changes);
    }

    /**
     * Partitions the fabric, changes edges in both halves, and measures how long the records take to converge after the partition ends.
     */
    private Heal partition(ScaleWorld world) {
        world.cut();
        long end = world.now() + settings.partition().toMillis();
        int changes = 0;
        while (world.now() < end) {
            world.changeEndpoint(anyEdge(), ++version);
            changes++;
            run(
                    world,
                    Math.min(SPLIT_CHANGE_EVERY_MILLIS / 2, end - world.now()),
                    "partitioned, change " + changes);
        }
        world.revoke();
        run(world, 1_000, "partitioned");
        world.heal();
        long healed = world.now();
        long giveUp = healed + HEAL_MAX_SECONDS * 1_000L;
        boolean equal = false;
        while (!equal && world.now() < giveUp) {
            run(world, HEAL_LOOK_MILLIS, "recovering from the partition");
            equal = world.isEqual();
        }
        return new Heal((world.now() - healed) / 1e3, changes + 1, equal);
    }

    private List<Integer> sampleEdges() {
        var edges = new ArrayList<>(IntStream.range(1, layout.nodes()).boxed().toList());
        Collections.shuffle(edges, random);
        return new ArrayList<>(edges.subList(0, Math.min(CHANGES, edges.size())));
    }

    private int anyEdge() {
        return 1 + random.nextInt(layout.nodes() - 1);
    }

    private void run(ScaleWorld world, long millis, String what) {
        world.run(
                millis,
                second -> meter.at("%s (virtual time %,d s)".formatted(what, second)));
    }

    private Cost cost(ScaleWorld world) {
        long peak =
                ManagementFactory.getMemoryPoolMXBeans().stream()
                        .filter(pool -> pool.getType() == MemoryType.HEAP)
                        .mapToLong(pool -> pool.getPeakUsage().getUsed())
                        .sum();
        long datagrams = world.wan().plus(world.lan()).datagrams();
        return new Cost(meter.seconds(), peak, world.now() / 1_000, datagrams);
    }
}
