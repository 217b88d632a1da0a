// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim;

import io.selvedge.node.core.NodeCore;
import io.selvedge.sim.check.Invariants;
import io.selvedge.sim.check.Liveness;
import io.selvedge.sim.check.NameChecks;
import io.selvedge.sim.check.ServiceChecks;
import io.selvedge.sim.scenario.Scenario;
import io.selvedge.sim.scenario.ScenarioEvent;
import io.selvedge.sim.scenario.ScenarioGenerator;
import io.selvedge.sim.world.CodeUnderTest;
import io.selvedge.sim.world.InvariantViolation;
import io.selvedge.sim.world.ScenarioRunner;
import io.selvedge.sim.world.Trace;
import io.selvedge.sim.world.World;
import java.util.ArrayList;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.slf4j.MDC;

/**
 * Runs one simulation scenario from start to finish. Safety invariants are checked after every event. After the faults stop, each liveness condition must become true within its own time limit.
 */
public final class Simulation {
    /**
     * The time limit for records to converge after the faults have stopped. The guarantee is 10 s and is verified against the 99th percentile of many runs. This limit is higher because a single run may suffer unusually bad packet loss.
     */
    static final long EQUAL_MAX_MILLIS = 15_000;

    /**
     * The time limit for records to converge while 20% of packets are still being lost. It is longer because an IKE handshake needs two successful exchanges.
     */
    static final long EQUAL_MAX_LOSSY_MILLIS = 30_000;

    /**
     * The packet loss rate from which the longer convergence time limit applies.
     */
    private static final double LOSSY = 0.1;

    /**
     * The time limit for detecting that a driver falsely reported success. It covers one reconciliation interval.
     */
    static final long FOUND_OUT_MAX_MILLIS = 45_000;

    /**
     * The time limit for plans to become symmetric, and again for pods to reach each other, after records have converged.
     */
    static final long REACHED_MAX_MILLIS = 60_000;

    /**
     * The time limit for service backends and DNS answers to become correct. It slightly exceeds the time for which a flapping path may be avoided.
     */
    static final long SERVED_MAX_MILLIS = 80_000;

    /**
     * The time for which no operation may be applied to any host in the steady state. Used in every tenth run.
     */
    static final long QUIET_MILLIS = 60_000;

    /**
     * The shorter steady-state period without host operations, used in the other nine out of ten runs.
     */
    static final long QUIET_BRIEFLY_MILLIS = 5_000;

    private static final long SETTLED_MAX_MILLIS = 120_000;
    private static final long POLL_MILLIS = 250;

    private final Scenario scenario;
    private final World world;
    private final ScenarioRunner director;
    private final Liveness liveness;
    private final Trace trace;
    private final NameChecks names;

    private Simulation(Scenario scenario, CodeUnderTest code, int traced) {
        this.scenario = scenario;
        this.trace = new Trace(traced);
        this.world = new World(scenario, code, trace);
        this.director = new ScenarioRunner(world);
        this.liveness = new Liveness(world);
        var invariants = new Invariants(world);
        this.names = invariants.names();
        world.witness(invariants);
    }

    /**
     * Generates the scenario for a seed and runs it against the production code.
     */
    public static Outcome of(long seed) {
        return run(ScenarioGenerator.scenario(seed), CodeUnderTest.SHIPPED, 0);
    }

    /**
     * Runs a scenario until it completes or an invariant is violated. A runtime exception also counts as a violation.
     * @param traced the number of trace lines to retain; 0 disables tracing
     */
    public static Outcome run(Scenario scenario, CodeUnderTest code, int traced) {
        var simulation = new Simulation(scenario, code, traced);
        LoggerFactory.getILoggerFactory(); // Initialize logging first, or the MDC entry is lost.
                                           // The entry makes LogToStderr drop the logs of simulated
                                           // nodes, whose activity is in the trace.
        try (var _ = MDC.putCloseable("simulated", "true")) {
            return simulation.run();
        } catch (InvariantViolation broken) {
            return simulation.failed(broken.invariant(), broken.explanation());
        } catch (RuntimeException bug) {
            return simulation.failed("no exception", describe(bug));
        }
    }

    private static String describe(RuntimeException bug) {
        var at = bug.getStackTrace().length == 0 ? "" : " at " + bug.getStackTrace()[0];
        return bug + at;
    }

    private Outcome.Failed failed(String invariant, String explanation) {
        var lines = new ArrayList<>(trace.lines());
        if (!lines.isEmpty()) {
            lines.add("");
            lines.addAll(trace.diagram());
        }
        return new Outcome.Failed(scenario, invariant, explanation, world.timeline().now(), lines);
    }

    private Outcome run() {
        director.begin();
        runUntil(scenario.faultMillis());
        director.heal(scenario.healLoss());
        await("false driver successes are detected", FOUND_OUT_MAX_MILLIS, liveness::isTruthful);
        long bound = scenario.healLoss() < LOSSY ? EQUAL_MAX_MILLIS : EQUAL_MAX_LOSSY_MILLIS;
        if (scenario.acts().stream()
                .anyMatch(act -> act instanceof ScenarioEvent.DiskFills full && full.node() == 0)) {
            bound +=
                    NodeCore.PUBLISH_AGAIN
                            .toMillis(); // Allow for the retry of records that did not fit on the
                                         // authority's full disk.
        }
        long equal = await("records converge", bound, liveness::areRecordsEqual);
        director.heal(0);
        long reached =
                await("endpoints are trusted", EQUAL_MAX_MILLIS, liveness::areEndpointsBelieved)
                        + await(
                                "plans are symmetric",
                                REACHED_MAX_MILLIS,
                                liveness::arePlansMirrored)
                        + await("pods reach each other", REACHED_MAX_MILLIS, liveness::doPodsReach);
        await(
                "service backends match the running pods",
                SERVED_MAX_MILLIS,
                new ServiceChecks(world)::areRight);
        await("DNS answers match the running pods", SERVED_MAX_MILLIS, names::areRight);
        awaitQuiet();
        return new Outcome.Held(
                scenario, world.timeline().happened(), names.answers(), equal, reached);
    }

    private void runUntil(long limit) {
        while (world.step(limit)) {
            // Each iteration runs one event.
        }
    }

    private long await(String what, long bound, Supplier<@Nullable String> missing) {
        long from = world.timeline().now();
        var lacks = missing.get();
        while (lacks != null) {
            if (world.timeline().now() - from >= bound) {
                throw new InvariantViolation(
                        what, "still not satisfied after %d s: %s".formatted(bound / 1_000, lacks));
            }
            runUntil(world.timeline().now() + POLL_MILLIS);
            lacks = missing.get();
        }
        return world.timeline().now() - from;
    }

    /**
     * Waits for a steady state in which no operations are applied to hosts and pods remain reachable. The period may restart, because an IKE daemon can still time out an unresponsive peer and reconnect.
     */
    private void awaitQuiet() {
        long from = world.timeline().now();
        long quietSince = from;
        long operations = liveness.operations();
        long quiet = scenario.seed() % 10 == 0 ? QUIET_MILLIS : QUIET_BRIEFLY_MILLIS;
        while (world.timeline().now() - quietSince < quiet) {
            if (quietSince - from > SETTLED_MAX_MILLIS) {
                throw new InvariantViolation(
                        "no operations in the steady state",
                        "host operations do not stop, or pods are unreachable;" + " reachability problem: " + liveness.doPodsReach());
            }
            runUntil(world.timeline().now() + 1_000);
            long now = liveness.operations();
            if (now != operations || liveness.doPodsReach() != null) {
                operations = now;
                quietSince = world.timeline().now();
            }
        }
    }
}
