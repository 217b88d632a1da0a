// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim;

import io.selvedge.node.core.NodeAgentStateMachine;
import io.selvedge.sim.check.ClusterSetLivenessChecks;
import io.selvedge.sim.check.ConnectorAccessInvariant;
import io.selvedge.sim.check.SafetyInvariants;
import io.selvedge.sim.check.SimulatedDnsChecks;
import io.selvedge.sim.check.SimulatedPolicyChecks;
import io.selvedge.sim.check.SimulatedServiceChecks;
import io.selvedge.sim.check.SimulationLivenessChecks;
import io.selvedge.sim.scenario.ScenarioEvent;
import io.selvedge.sim.scenario.ScenarioGenerator;
import io.selvedge.sim.scenario.SimulationScenario;
import io.selvedge.sim.world.BugInjectionHooks;
import io.selvedge.sim.world.EventTrace;
import io.selvedge.sim.world.InvariantViolation;
import io.selvedge.sim.world.ScenarioRunner;
import io.selvedge.sim.world.SimulatedFabric;
import java.util.ArrayList;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.slf4j.MDC;

/**
 * Runs one simulation scenario from start to finish. Safety invariants are checked after every
 * event. After the faults stop, each liveness condition must become true within its own time limit.
 */
public final class Simulation {
  /**
   * The time limit for all nodes to replicate the same records after the faults have stopped.
   * Selvedge guarantees 10 s at the 99th percentile of many runs. This per-run limit is higher,
   * because a single run may suffer unusually bad packet loss.
   */
  static final long CONVERGE_TIMEOUT_MILLIS = 15_000;

  /**
   * The time limit for all nodes to replicate the same records while 20% of packets are still being
   * lost. It is twice the normal limit, because packet loss also delays the IKE handshakes for the
   * tunnels over which records are replicated.
   */
  static final long LOSSY_CONVERGE_TIMEOUT_MILLIS = 30_000;

  /** The packet loss rate from which the longer convergence time limit applies. */
  private static final double HIGH_LOSS_RATE = 0.1;

  /**
   * The time within which a node must detect that a faulty driver reported success without applying
   * a change. The limit exceeds the 30 s interval at which the node rereads the host's actual
   * state.
   */
  static final long DETECTION_TIMEOUT_MILLIS = 45_000;

  /**
   * The time limit for each of two checks that follow record replication: that both ends of every
   * tunnel have matching configurations, and that pods reach each other.
   */
  static final long REACHABLE_TIMEOUT_MILLIS = 60_000;

  /**
   * The time limit for service backends and DNS answers to match the running pods. A node
   * temporarily excludes pods behind a flapping path, so this limit slightly exceeds the longest
   * such exclusion.
   */
  static final long SERVICE_TIMEOUT_MILLIS = 80_000;

  /**
   * The time for which a converged fabric must make no changes to any host before a simulation run
   * passes. Every tenth run uses this period, and the other runs use {@link #SHORT_IDLE_MILLIS}.
   */
  static final long LONG_IDLE_MILLIS = 60_000;

  /**
   * The time for which a converged fabric must make no changes to any host before a simulation run
   * passes, in nine out of ten runs.
   */
  static final long SHORT_IDLE_MILLIS = 5_000;

  /**
   * The time limit for all policy verdicts to be correct. It exceeds the longest backoff after a
   * failed update of the table, and the time that the authority may defer a change.
   */
  static final long POLICY_TIMEOUT_MILLIS = 15_000;

  /** The time limit for reachable nodes to follow restarted pods without the cloud. */
  static final long POD_RESTART_TIMEOUT_MILLIS = 5_000;

  private static final long STEADY_TIMEOUT_MILLIS = 120_000;
  private static final long POLL_MILLIS = 250;

  private final SimulationScenario scenario;
  private final SimulatedFabric world;
  private final ScenarioRunner runner;
  private final SimulationLivenessChecks liveness;
  private final EventTrace trace;
  private final SimulatedDnsChecks dnsChecks;
  private final SimulatedPolicyChecks policyChecks;

  private Simulation(SimulationScenario scenario, BugInjectionHooks code, int traceLines) {
    this.scenario = scenario;
    this.trace = new EventTrace(traceLines);
    this.world = new SimulatedFabric(scenario, code, trace);
    this.runner = new ScenarioRunner(world);
    this.liveness = new SimulationLivenessChecks(world);
    var invariants = new SafetyInvariants(world);
    this.dnsChecks = invariants.dnsChecks();
    this.policyChecks = invariants.policyChecks();
    world.observer(invariants);
  }

  /** Generates the scenario for a seed and runs it against the production code. */
  public static SimulationResult of(long seed) {
    return run(ScenarioGenerator.scenario(seed), BugInjectionHooks.PRODUCTION, 0);
  }

  /**
   * Runs a scenario until it completes or an invariant is violated. A runtime exception also counts
   * as a violation.
   *
   * @param traceLines the number of trace lines to retain; 0 disables tracing
   */
  public static SimulationResult run(
      SimulationScenario scenario, BugInjectionHooks code, int traceLines) {
    var simulation = new Simulation(scenario, code, traceLines);
    LoggerFactory.getILoggerFactory(); // The "simulated" MDC entry below makes LogToStderr drop
    // the logs of simulated nodes. Logging must be
    // initialized first, or the entry is lost.
    try (var _ = MDC.putCloseable("simulated", "true")) {
      return simulation.run();
    } catch (InvariantViolation violation) {
      return simulation.failed(violation.invariant(), violation.explanation());
    } catch (RuntimeException bug) {
      return simulation.failed("no exception", describe(bug));
    }
  }

  private static String describe(RuntimeException bug) {
    var at = bug.getStackTrace().length == 0 ? "" : " at " + bug.getStackTrace()[0];
    return bug + at;
  }

  private SimulationResult.Failed failed(String invariant, String explanation) {
    var lines = new ArrayList<>(trace.lines());
    if (!lines.isEmpty()) {
      lines.add("");
      lines.addAll(trace.diagram());
    }
    return new SimulationResult.Failed(
        scenario, invariant, explanation, world.timeline().now(), lines);
  }

  private SimulationResult run() {
    runner.schedule();
    var access = new ConnectorAccessInvariant(world);
    boolean isRestricted = scenario.hasRestrictedNetworks();
    for (long at = 0; isRestricted && at < scenario.faultMillis(); at += 1_000) {
      runUntil(at);
      var _ = access.check();
    }
    runUntil(scenario.faultMillis());
    runner.stopFaults(scenario.recoveryLoss());
    if (isRestricted) {
      await(ConnectorAccessInvariant.NAME, ConnectorAccessInvariant.TIMEOUT_MILLIS, access::check);
    }
    await("false driver successes are detected", DETECTION_TIMEOUT_MILLIS, liveness::checkDrivers);
    long timeoutMillis =
        scenario.recoveryLoss() < HIGH_LOSS_RATE
            ? CONVERGE_TIMEOUT_MILLIS
            : LOSSY_CONVERGE_TIMEOUT_MILLIS;
    if (scenario.events().stream()
        .anyMatch(event -> event instanceof ScenarioEvent.DiskFilled full && full.node() == 0)) {
      timeoutMillis +=
          NodeAgentStateMachine.REPUBLISH_INTERVAL
              .toMillis(); // The authority's disk was full, so some records were not
      // stored. Extend the timeout until the authority publishes
      // them again.
    }
    long convergedMillis =
        await("records converge", timeoutMillis, liveness::checkRecordsConverged);
    runner.stopFaults(0);
    await("endpoints are trusted", CONVERGE_TIMEOUT_MILLIS, liveness::checkEndpointsTrusted);
    await("plans are symmetric", REACHABLE_TIMEOUT_MILLIS, liveness::checkPlansSymmetric);
    await("pods reach each other", REACHABLE_TIMEOUT_MILLIS, liveness::checkPodsReachable);
    await(
        "service backends match the running pods",
        SERVICE_TIMEOUT_MILLIS + world.workloads().catchUpMillis(),
        new SimulatedServiceChecks(world)::checkBackends);
    await(
        "DNS answers match the running pods",
        SERVICE_TIMEOUT_MILLIS + world.workloads().catchUpMillis(),
        dnsChecks::checkAnswers);
    if (scenario.clusterCount() > 1) {
      var clusterSet = new ClusterSetLivenessChecks(world);
      await(
          "packets between clusters follow the shared Communities",
          REACHABLE_TIMEOUT_MILLIS,
          clusterSet::checkPackets);
      await(
          "global names lead to the nearest working pods",
          SERVICE_TIMEOUT_MILLIS,
          clusterSet::checkGlobalNames);
    }
    if (scenario.hasPolicies()) {
      await("policy verdicts are correct", POLICY_TIMEOUT_MILLIS, policyChecks::checkVerdicts);
    }
    awaitSteadyState();
    if (scenario.hasPolicies()) {
      runner.disconnectCloud();
      runner.restartPolicyPods();
      await(
          "permissions follow restarted pods without the cloud",
          POD_RESTART_TIMEOUT_MILLIS,
          policyChecks::checkVerdictsOfReachableNodes);
    }
    return new SimulationResult.Passed(
        scenario, world.timeline().eventCount(), dnsChecks.answers(), convergedMillis);
  }

  private void runUntil(long limit) {
    while (world.step(limit)) {
      // Each iteration runs one event.
    }
  }

  private long await(String invariant, long timeoutMillis, Supplier<@Nullable String> condition) {
    long from = world.timeline().now();
    var problem = condition.get();
    while (problem != null) {
      if (world.timeline().now() - from >= timeoutMillis) {
        throw new InvariantViolation(
            invariant,
            "still not satisfied after %d s: %s".formatted(timeoutMillis / 1_000, problem));
      }
      runUntil(world.timeline().now() + POLL_MILLIS);
      problem = condition.get();
    }
    return world.timeline().now() - from;
  }

  /**
   * Runs the simulation until the fabric has been idle for a required period, in which no host is
   * modified and all pods stay reachable. Any activity restarts the period instead of failing the
   * run, because an IKE daemon may still be replacing an SA that an earlier fault broke.
   */
  private void awaitSteadyState() {
    long from = world.timeline().now();
    long quietSince = from;
    long operations = liveness.operations();
    // Members that cannot reach each other directly retry their tunnels every 30 s.
    long quiet =
        scenario.seed() % 10 == 0 && scenario.clusterCount() == 1
            ? LONG_IDLE_MILLIS
            : SHORT_IDLE_MILLIS;
    while (world.timeline().now() - quietSince < quiet) {
      if (quietSince - from > STEADY_TIMEOUT_MILLIS) {
        throw new InvariantViolation(
            "no operations in the steady state",
            "host operations do not stop, or pods are unreachable;"
                + " reachability problem: "
                + liveness.checkPodsReachable());
      }
      runUntil(world.timeline().now() + 1_000);
      long now = liveness.operations();
      if (now != operations || liveness.checkPodsReachable() != null) {
        operations = now;
        quietSince = world.timeline().now();
      }
    }
  }
}
