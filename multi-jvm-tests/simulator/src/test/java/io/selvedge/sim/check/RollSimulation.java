// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.check;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.sim.net.LinkFaults;
import io.selvedge.sim.scenario.Member;
import io.selvedge.sim.scenario.Scenario;
import io.selvedge.sim.scenario.ScenarioEvent;
import io.selvedge.sim.scenario.SiteSpec;
import io.selvedge.sim.world.CodeUnderTest;
import io.selvedge.sim.world.ScenarioRunner;
import io.selvedge.sim.world.Trace;
import io.selvedge.sim.world.Verdict;
import io.selvedge.sim.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Simulates a rolling update that restarts 50 edges and their connector one at a time, and checks that no ping is lost.
 */
@Tag("slow")
class RollSimulation {
    private static final int EDGES = 50;
    private static final int OF_A_COMMUNITY = 5;
    private static final long BEGIN = 60_000;
    private static final long PING_MILLIS = 50;
    private static final long AWAY_MILLIS = 3_000;

    private final World world = new World(scenario(), CodeUnderTest.SHIPPED, new Trace(0));
    private final PacketInvariants passage = new PacketInvariants(world);
    private long now = BEGIN;
    private int pings;

    @Test
    void noPingIsLost() {
        long began = System.nanoTime();
        new ScenarioRunner(world).begin();
        runUntil(now);
        for (int node = EDGES; node >= 0; node--) {

            ping(node, AWAY_MILLIS);
            assertThat(world.nodes().get(node).process()).isNull();
            ping(node, AWAY_MILLIS);
        }
        System.out.printf(
                "FIGURE rolling update of %d simulated edges: 0 of %d pings lost," + " in %d s of simulated time and %d s of real time%n",
                EDGES, pings, (now - BEGIN) / 1_000, (System.nanoTime() - began) / 1_000_000_000);
    }

    private void ping(int node, long millis) {
        for (long until = now + millis; now < until; now += PING_MILLIS) {
            runUntil(now);
            for (int peer = 0; peer <= EDGES; peer++) {
                if (peer != node && (peer == 0 || node == 0 || world.cloud().share(node, peer))) {
                    assertThat(List.of(send(node, peer), send(peer, node)))
                            .as("ping between nodes %d and %d at %d ms", node, peer, now)
                            .allMatch(Verdict.Delivered.class::isInstance);
                    pings++;
                }
            }
        }
    }

    private Verdict send(int from, int to) {
        return world.packets().send(from, passage.packet(from, to));
    }

    private void runUntil(long millis) {
        while (world.step(millis)) {
            // each step advances the simulation
        }
    }

    /**
     * Returns a scenario with two edges per site behind NAT, so that each Community has both direct and relayed paths.
     */
    private static Scenario scenario() {
        var sites = new ArrayList<>(List.of(new SiteSpec(0, false)));
        var members = new ArrayList<>(List.of(new Member(0, true, 0)));
        var communities = new ArrayList<SortedSet<Integer>>();
        for (int edge = 0; edge < EDGES; edge++) {
            if (edge % 2 == 0) {
                sites.add(new SiteSpec(60_000, true));
            }
            if (edge % OF_A_COMMUNITY == 0) {
                communities.add(new TreeSet<>());
            }
            communities.getLast().add(members.size());
            members.add(new Member(sites.size() - 1, false, 100L * edge));
        }
        var acts = new ArrayList<ScenarioEvent>();
        for (int node = 0; node <= EDGES; node++) {
            long turn = BEGIN + 2 * AWAY_MILLIS * (EDGES - node);
            acts.addAll(
                    List.of(
                            new ScenarioEvent.Crash(turn, node, 1, false),
                            new ScenarioEvent.Start(turn + AWAY_MILLIS, node)));
        }
        return new Scenario(1, sites, members, communities, LinkFaults.NONE, acts, 0, 0);
    }
}
