// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab.demo;

import io.selvedge.lab.ClearTextCounters;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabException;
import io.selvedge.lab.LabLifecycleManager;
import io.selvedge.lab.ProgressPrinter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;

/**
 * Defines the steps of the demo and runs them in order. After a failed step, diagnostics are saved
 * and the remaining steps still run, unless the lab could not be started. Any clear-text packet
 * fails the demo.
 */
final class Demo {
  private final ProgressPrinter progress;
  private final DemoContext context;
  private final List<DemoStep> steps;

  Demo(List<DemoStep> steps, ProgressPrinter progress) {
    this.progress = progress;
    this.context = new DemoContext(progress);
    this.steps = List.copyOf(steps);
  }

  /** Returns the steps of the demo with one cluster. */
  static List<DemoStep> fabricSteps(
      LabLifecycleManager session, Path manifests, Duration outageDuration, List<String> restarts) {
    List<DemoStep> steps =
        new ArrayList<>(
            List.of(
                new StartLabDemoStep(session, manifests),
                new RelayedTrafficDemoStep(),
                new DirectPathDemoStep(),
                new PingMatrixDemoStep(),
                new NetworkPolicyDemoStep(),
                new NearestEndpointDemoStep(),
                new NearestEndpointDnsDemoStep(false),
                new CloudOutageDemoStep(outageDuration),
                new PodRestartDemoStep(),
                new NearestEndpointDnsDemoStep(true),
                new CloudRecoveryDemoStep()));
    if (session.hasKubernetes()) {
      steps.add(new NewCommunityDemoStep());
    }
    restarts.forEach(node -> steps.add(new NodeRestartDemoStep(node)));
    steps.add(new PoorLinkDemoStep());
    steps.add(new EncryptionCheckDemoStep());
    return steps;
  }

  DemoReport run() {
    var diagnostics = new LinkedHashMap<Lab, FailureDiagnostics>();
    var results = new ArrayList<DemoReport.Result>();
    for (var step : steps) {
      var result = run(step);
      results.add(result);
      if (!context.hasLab()) {
        return new DemoReport(results, -1, 0, 0);
      }
      if (!result.ok()) {
        for (var lab : context.labs()) {
          diagnostics
              .computeIfAbsent(lab, _ -> new FailureDiagnostics(progress))
              .recordFailure(lab, results.size());
        }
      }
    }
    diagnostics.forEach((lab, saved) -> saved.close(lab));
    return new DemoReport(results, clearTextPackets(), context.sent(), context.lost());
  }

  private DemoReport.Result run(DemoStep step) {
    progress.print("--- " + step.name());
    long start = System.nanoTime();
    boolean ok = false;
    String detail;
    try {
      detail = step.run(context);
      ok = true;
    } catch (LabException failed) {
      if (Thread.currentThread().isInterrupted()) {
        throw failed;
      }
      detail = String.valueOf(failed.getMessage());
    } finally {
      context.killPingers();
    }
    double seconds = Math.round((System.nanoTime() - start) / 1e8) / 10.0;
    progress.print("%s  %s".formatted(ok ? "ok  " : "FAILED", detail));
    return new DemoReport.Result(step.name(), ok, seconds, detail);
  }

  private long clearTextPackets() {
    try {
      return ClearTextCounters.total(context.counters().read());
    } catch (LabException unreadable) {
      return -1;
    }
  }
}
