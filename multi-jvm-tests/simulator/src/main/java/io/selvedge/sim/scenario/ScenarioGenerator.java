// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.scenario;

import io.selvedge.sim.net.LinkFaults;
import io.selvedge.sim.scenario.ScenarioEvent.Misuse;
import io.selvedge.sim.scenario.ScenarioEvent.Part;
import io.selvedge.sim.scenario.ScenarioEvent.Wrong;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.function.LongConsumer;
import java.util.function.LongFunction;

/**
 * Generates a random simulation scenario from a seed. Each class of fault is enabled or disabled independently, so that scenarios with few fault classes, which expose different bugs, occur as well as scenarios with many.
 */
public final class ScenarioGenerator {
    private static final long HOUR = 3_600_000;

    private final SplittableRandom random;
    private final long seed;
    private final List<SiteSpec> sites = new ArrayList<>();
    private final List<Member> members = new ArrayList<>();
    private final List<SortedSet<Integer>> communities = new ArrayList<>();
    private final List<ScenarioEvent> acts = new ArrayList<>();
    private long until;

    private ScenarioGenerator(long seed) {
        this.seed = seed;
        this.random = new SplittableRandom(seed);
    }

/**
     * Generates a scenario with faults. The same seed always produces the same scenario.
     */
    public static Scenario scenario(long seed) {
        return new ScenarioGenerator(seed).draw();
    }

    /**
     * Generates a scenario without faults, in which only the desired state changes: Community membership and pod CIDRs.
     */
    public static Scenario calm(long seed) {
        return new ScenarioGenerator(seed).drawCalm();
    }

    private Scenario drawCalm() {
        until = 60_000;
        places();
        groups();
        addEvents(
                12, at -> new ScenarioEvent.Joins(at, random.nextInt(communities.size()), edge()));
        addEvents(
                4, at -> new ScenarioEvent.Leaves(at, random.nextInt(communities.size()), edge()));
        var links = new LinkFaults(0, 1 + random.nextInt(60), 1 + random.nextInt(40), 0, 0, 0, 0);
        ranges();
        return new Scenario(seed, sites, members, communities, links, acts, until, 0);
    }

    private Scenario draw() {
        until = 20_000 + random.nextLong(50_000);
        places();
        groups();
        cuts();
        crashes();
        clocks();
        ways();
        intent();
        drivers();
        disks();
        if (half()) {
            addEvents(2, at -> new ScenarioEvent.Misuses(at, edge(), pick(Misuse.values())));
        }
        if (random.nextInt(200) == 0) {
            cutForAnHour();
        }
        double healLoss = random.nextInt(3) == 0 ? 0.2 : random.nextInt(2) == 0 ? 0.02 : 0;
        var links = links();
        losses();
        ranges();
        services();
        standbys();
        addEvents(3, at -> new ScenarioEvent.Rekeys(at, node(), half()));
        return new Scenario(seed, sites, members, communities, links, acts, until, healLoss);
    }

    private void places() {
        int size = 2 + random.nextInt(9);
        int count = 1 + random.nextInt(Math.max(1, size - 1));
        sites.add(new SiteSpec(0, false));
        for (int site = 0; site < count; site++) {
            boolean nat = random.nextInt(3) != 0;
            sites.add(new SiteSpec(nat ? 20_000 + random.nextInt(160_000) : 0, half()));
        }
        members.add(new Member(0, true, 0));
        for (int node = 1; node < size; node++) {
            int site = 1 + random.nextInt(count);
            long start = random.nextInt(8) == 0 ? random.nextLong(until) : random.nextLong(3_000);
            boolean annotated = !sites.get(site).hasNat() && random.nextInt(3) == 0;
            members.add(new Member(site, annotated, start));
        }
    }

    private void groups() {
        int count = 1 + random.nextInt(3);
        for (int community = 0; community < count; community++) {
            var nodes = new TreeSet<Integer>();
            for (int node = 1; node < members.size(); node++) {
                if (random.nextInt(3) != 0) {
                    nodes.add(node);
                }
            }
            communities.add(nodes);
        }
    }

    private LinkFaults links() {
        boolean bad = random.nextInt(4) != 0;
        return new LinkFaults(
                bad && half() ? random.nextDouble() * 0.3 : 0,
                1 + random.nextInt(60),
                1 + random.nextInt(40),
                bad && half() ? random.nextDouble() * 0.1 : 0,
                bad && half() ? random.nextDouble() * 0.05 : 0,
                bad && half() ? random.nextDouble() * 0.05 : 0,
                bad && random.nextInt(4) == 0 ? 20_000 + random.nextInt(200_000) : 0);
    }

    private void cuts() {
        if (half()) {
            many(
                    6,
                    at -> {
                        int from = node();
                        int to = other(from);
                        boolean both = half();
                        acts.add(new ScenarioEvent.Cut(at, from, to, both));
                        acts.add(
                                new ScenarioEvent.Mend(
                                        at + random.nextLong(30_000), from, to, both));
                    });
        }
        if (random.nextInt(4) == 0) {
            int from = edge();
            for (long at = random.nextLong(until); at < until; at += 1_500) {
                acts.add(new ScenarioEvent.Cut(at, from, 0, true));
                acts.add(new ScenarioEvent.Mend(at + 700, from, 0, true));
            }
        }
        if (random.nextInt(3) == 0) {
            many(
                    2,
                    at -> {
                        int node = random.nextInt(3) == 0 ? 0 : node();
                        acts.add(new ScenarioEvent.Isolate(at, node));
                        acts.add(new ScenarioEvent.Rejoin(at + random.nextLong(40_000), node));
                    });
        }
    }

    private void cutForAnHour() {
        long at = until;
        int node = half() ? 0 : node();
        until += HOUR;
        acts.add(new ScenarioEvent.Isolate(at, node));
        if (half()) {
            acts.add(new ScenarioEvent.Moves(at + HOUR / 2, edge()));
        }
        if (half()) {
            acts.add(new ScenarioEvent.Removed(at + HOUR / 2, edge()));
        }
    }

    private void crashes() {
        if (half()) {
            many(
                    4,
                    at -> {
                        int node = node();
                        acts.add(
                                new ScenarioEvent.Crash(
                                        at, node, 1 + random.nextInt(40), random.nextInt(3) == 0));
                        acts.add(
                                new ScenarioEvent.Start(
                                        at + 1_000 + random.nextLong(15_000), node));
                    });
        }
    }

    private void clocks() {
        if (half()) {
            many(
                    3,
                    at -> {
                        long far = random.nextInt(3) == 0 ? 400L * 24 * HOUR : 60_000;
                        acts.add(
                                new ScenarioEvent.ClockJumps(
                                        at, node(), random.nextLong(2 * far) - far));
                    });
            addEvents(2, at -> new ScenarioEvent.ClockDrifts(at, node(), random.nextInt(101) - 50));
        }
    }

    private void ways() {
        if (half()) {
            addEvents(3, at -> new ScenarioEvent.NatForgets(at, random.nextInt(sites.size())));
        }
        if (half()) {
            addEvents(3, at -> new ScenarioEvent.Moves(at, edge()));
        }
        if (random.nextInt(3) == 0) {
            addEvents(2, at -> new ScenarioEvent.DaemonRestarts(at, node(), half()));
        }
    }

    private void intent() {
        if (half()) {
            many(
                    4,
                    at -> {
                        int community = random.nextInt(communities.size());
                        acts.add(
                                half()
                                        ? new ScenarioEvent.Joins(at, community, edge())
                                        : new ScenarioEvent.Leaves(at, community, edge()));
                    });
        }
        if (random.nextInt(3) == 0) {
            addEvents(1, at -> new ScenarioEvent.Removed(at, edge()));
        }
    }

    private void drivers() {
        if (half()) {
            many(
                    5,
                    at -> {
                        var part = pick(Part.values());
                        var wrong = pick(Wrong.values());
                        acts.add(
                                new ScenarioEvent.DriverFaults(
                                        at, node(), part, wrong, 1 + random.nextInt(3)));
                    });
        }
        if (random.nextInt(3) == 0) {
            addEvents(2, at -> new ScenarioEvent.DriverHangs(at, node(), random.nextLong(12_000)));
        }
    }

    private void disks() {
        if (random.nextInt(3) == 0) {
            many(
                    2,
                    at -> {
                        int node = node();
                        acts.add(new ScenarioEvent.DiskFills(at, node, random.nextLong(4_000)));
                        acts.add(new ScenarioEvent.DiskFrees(at + random.nextLong(20_000), node));
                    });
        }
    }

    /**
     * Adds storage faults: lost disks, corrupted record files and failed journal writes.
     */
    private void losses() {
        if (random.nextInt(6) == 0) {
            many(
                    2,
                    at -> {
                        int node = node();
                        acts.add(new ScenarioEvent.LosesDisk(at, node));
                        acts.add(new ScenarioEvent.Start(at + 500 + random.nextLong(10_000), node));
                    });
        }
        if (random.nextInt(4) == 0) {
            many(
                    2,
                    at -> {
                        int node = node();
                        acts.add(new ScenarioEvent.Crash(at, node, 1, half()));
                        acts.add(
                                new ScenarioEvent.DiskRots(
                                        at + 3_000, node, 1 + random.nextInt(4)));
                        acts.add(
                                new ScenarioEvent.Start(
                                        at + 3_500 + random.nextLong(10_000), node));
                    });
        }
        if (random.nextInt(4) == 0) {
            addEvents(3, at -> new ScenarioEvent.JournalFails(at, 1 + random.nextInt(2)));
        }
    }

    /**
     * Adds pod CIDRs and removes them again within three seconds. The two ends of a tunnel learn of these changes at different times.
     */
    private void ranges() {
        if (half()) {
            many(
                    3,
                    at -> {
                        acts.add(new ScenarioEvent.PodsOfAll(at, true));
                        acts.add(new ScenarioEvent.PodsOfAll(at + random.nextLong(3_000), false));
                    });
        }
        if (half()) {
            many(
                    3,
                    at -> {
                        int node = edge();
                        acts.add(new ScenarioEvent.PodsOfNode(at, node, true));
                        acts.add(
                                new ScenarioEvent.PodsOfNode(
                                        at + random.nextLong(3_000), node, false));
                    });
        }
    }

    /**
     * Adds service pods that run from the start, and others that start and stop regardless of any network partition.
     */
    private void services() {
        if (random.nextInt(3) == 0) {
            addEvents(8, _ -> new ScenarioEvent.PodStarts(0, node(), random.nextInt(3)));
            addEvents(
                    10,
                    at ->
                            random.nextInt(3) == 0
                                    ? new ScenarioEvent.PodEnds(at, node(), random.nextInt(3))
                                    : new ScenarioEvent.PodStarts(at, node(), random.nextInt(3)));
        }
    }

    /**
     * Adds one or two standby connectors, and outages of any connector: links cut in one or both directions, isolation or power loss.
     */
    private void standbys() {
        if (random.nextInt(3) != 0) {
            return;
        }
        int edges = members.size() - 1;
        var connectors = new ArrayList<>(List.of(0));
        for (int more = random.nextInt(4) == 0 ? 2 : 1; more > 0; more--) {
            connectors.add(members.size());
            members.add(new Member(0, true, random.nextLong(3_000)));
        }
        many(
                6,
                at -> {
                    int connector = connectors.get(random.nextInt(connectors.size()));
                    int edge = 1 + random.nextInt(edges);
                    long end = at + random.nextLong(30_000);
                    boolean both = half();
                    acts.addAll(
                            switch (random.nextInt(4)) {
                                case 0 ->
                                        List.of(
                                                new ScenarioEvent.Cut(at, edge, connector, both),
                                                new ScenarioEvent.Mend(end, edge, connector, both));
                                case 1 ->
                                        List.of(
                                                new ScenarioEvent.Cut(at, connector, edge, both),
                                                new ScenarioEvent.Mend(end, connector, edge, both));
                                case 2 ->
                                        List.of(
                                                new ScenarioEvent.Isolate(at, connector),
                                                new ScenarioEvent.Rejoin(end, connector));
                                default ->
                                        List.of(
                                                new ScenarioEvent.Crash(at, connector, 1, true),
                                                new ScenarioEvent.Start(end, connector));
                            });
                });
    }

    private void many(int most, LongConsumer draw) {
        int count = 1 + random.nextInt(most);
        for (int i = 0; i < count; i++) {
            draw.accept(random.nextLong(until));
        }
    }

    /** Adds between one and {@code most} events, each at a random time. */
    private void addEvents(int most, LongFunction<ScenarioEvent> event) {
        many(most, at -> acts.add(event.apply(at)));
    }

    private boolean half() {
        return random.nextBoolean();
    }

    private int node() {
        return random.nextInt(members.size());
    }

    private int edge() {
        return 1 + random.nextInt(members.size() - 1);
    }

    private int other(int node) {
        return (node + 1 + random.nextInt(members.size() - 1)) % members.size();
    }

    private <T> T pick(T[] from) {
        return from[random.nextInt(from.length)];
    }
}
