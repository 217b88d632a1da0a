// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.reconcile;

import io.selvedge.model.Problem;
import io.selvedge.node.status.ActiveProblems;
import io.selvedge.node.status.ComponentHeartbeats;
import io.selvedge.node.status.DriverOperationCounter;
import io.selvedge.plan.HostNetworkResource;
import io.selvedge.plan.HostResourceDiff;
import io.selvedge.plan.NodeNetworkPlan;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies a plan (the node's desired state) to the host stage by stage. The order fails closed: the
 * routes and the firewall are in place before a pod can be created or a tunnel established.
 *
 * <p>If the route or firewall stage fails, the stages that depend on them are skipped. The failure
 * of any other stage affects only that stage and is reported as a fault. Calls block. Not
 * thread-safe.
 */
public final class HostNetworkReconciler {
  private static final Logger LOG = LoggerFactory.getLogger(HostNetworkReconciler.class);

  /** The maximum number of resource keys in a log line. */
  private static final int LOGGED_MAX = 100;

  private static final Duration REPAIR_WINDOW = Duration.ofMinutes(5);
  private static final int REPAIRS_BEFORE_WARNING = 5;

  private final List<HostReconcileStage<?>> stages;
  private final DriverOperationCounter ledger;
  private final ActiveProblems problems;
  private final ComponentHeartbeats heartbeats;
  private final InstantSource clock;

  /** The recent repairs of each stage, oldest first. */
  private final Map<String, Deque<DriftRepair>> repairs = new HashMap<>();

  private record DriftRepair(String resource, Instant at) {}

  /** Creates a reconciler that runs the stages in the given order. */
  public HostNetworkReconciler(
      List<HostReconcileStage<?>> stages,
      DriverOperationCounter ledger,
      ActiveProblems problems,
      ComponentHeartbeats heartbeats,
      InstantSource clock) {
    this.heartbeats = heartbeats;
    this.stages = List.copyOf(stages);
    this.ledger = ledger;
    this.problems = problems;
    this.clock = clock;
    this.stages.forEach(stage -> ledger.register(stage.driver().name()));
  }

  /**
   * Runs one reconcile pass. If it returns normally, the routes and the firewall match the plan.
   *
   * @param drift whether this plan has been applied before, so that any difference is a change made
   *     by another program
   * @return whether the whole plan was applied; false if a dependent stage failed while the other
   *     stages work
   * @throws IOException if a protective stage failed, in which case the dependent stages were
   *     skipped
   */
  public boolean reconcile(NodeNetworkPlan plan, boolean drift) throws IOException {
    var protectiveFailures = new ArrayList<String>();
    boolean complete = true;
    for (var stage : stages) {
      if (protectiveFailures.isEmpty() || stage.isProtective()) {
        var failure = attempt(stage, plan, drift);
        complete &= failure == null;
        if (failure != null && stage.isProtective()) {
          protectiveFailures.add(stage.name() + ": " + failure);
        }
      }
    }
    if (!protectiveFailures.isEmpty()) {
      throw new IOException(String.join("; ", protectiveFailures));
    }
    return complete;
  }

  /** Runs one stage, and returns the error message, or null on success. */
  private @Nullable String attempt(
      HostReconcileStage<?> stage, NodeNetworkPlan plan, boolean drift) {
    heartbeats.beat("machine");
    try {
      applyStage(stage, plan, drift);
      problems.set(stage.name(), stage.driver().findConflict());
      return null;
    } catch (IOException failed) {
      var message = String.valueOf(failed.getMessage());
      problems.set(stage.name(), Problem.error(message));
      return message;
    } catch (RuntimeException bug) {
      LOG.error("unexpected exception in reconcile stage {}", stage.name(), bug);
      var message = "internal error, see the node's log: " + bug;
      problems.set(stage.name(), Problem.error(message));
      return message;
    } finally {
      heartbeats.markIdle("machine");
    }
  }

  private <R extends HostNetworkResource> void applyStage(
      HostReconcileStage<R> stage, NodeNetworkPlan plan, boolean drift) throws IOException {
    var driver = stage.driver();
    var diff = driver.diff(stage.desired().apply(plan));
    if (diff.isEmpty()) {
      warnOfRepeatedRepairs(stage.name(), null);
      return;
    }
    var cause = cause(diff);
    LOG.atInfo()
        .addKeyValue("driver", driver.name())
        .addKeyValue("cause", (drift ? DriverOperationCounter.DRIFT_PREFIX : "") + cause)
        .addKeyValue("add", keys(diff))
        .addKeyValue(
            "remove",
            diff.remove().stream().limit(LOGGED_MAX).map(HostNetworkResource::key).toList())
        .addKeyValue("operations", diff.size())
        .log("reconcile");
    ledger.add(driver.name(), diff.size(), drift, cause, clock.instant());
    driver.apply(diff);
    if (drift) {
      warnOfRepeatedRepairs(
          stage.name(),
          diff.add().isEmpty()
              ? diff.remove().getFirst().key()
              : diff.add().getFirst().resource().key());
    }
  }

  /** Records the repair of a resource, if there was one, and warns if another program fights it. */
  private void warnOfRepeatedRepairs(String stage, @Nullable String resource) {
    var recent = repairs.computeIfAbsent(stage, _ -> new ArrayDeque<>());
    var now = clock.instant();
    recent.removeIf(each -> Duration.between(each.at(), now).abs().compareTo(REPAIR_WINDOW) > 0);
    if (resource != null) {
      recent.add(new DriftRepair(resource, now));
    }
    var last = recent.isEmpty() ? "" : recent.getLast().resource();
    long count = recent.stream().filter(each -> each.resource().equals(last)).count();
    problems.set(
        stage + "-repairs",
        count < REPAIRS_BEFORE_WARNING
            ? null
            : Problem.warning(
                "another program keeps changing '%s', which Selvedge then restores".formatted(last),
                "find that program, and exclude the resource from it"));
  }

  private static <R extends HostNetworkResource> String cause(HostResourceDiff<R> diff) {
    return diff.add().isEmpty()
        ? "no longer in the plan: " + diff.remove().getFirst().key()
        : diff.add().getFirst().reason().toString();
  }

  private static <R extends HostNetworkResource> String keys(HostResourceDiff<R> diff) {
    return diff.add().stream()
        .limit(LOGGED_MAX)
        .map(planned -> planned.resource().key())
        .collect(Collectors.joining(", ", "[", "]"));
  }
}
