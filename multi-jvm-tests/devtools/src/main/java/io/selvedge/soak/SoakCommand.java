// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.soak;

import io.selvedge.cli.support.DurationArgument;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.lab.Await;
import io.selvedge.lab.CtrlCCleanupHook;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabException;
import io.selvedge.lab.LabLifecycleManager;
import io.selvedge.lab.ProcessRunner;
import io.selvedge.lab.ProgressPrinter;
import io.selvedge.lab.demo.DemoCommand;
import io.selvedge.lab.demo.FailureDiagnostics;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Implements {@code selvedge soak}. Requires root, gnuplot, PostgreSQL and Kubernetes. */
@Command(
    name = "soak",
    description = {
      "Run a lab with continual changes and random faults, and plot the result. Requires root.",
      "The lab has an API server, three authorities, two connectors and nine edges. Exits with 1 if"
          + " a packet is sent in clear text or passes against a policy, if reachable pods do not"
          + " connect for 30 seconds, if a TCP connection breaks, or if a packet is lost that no"
          + " fault affects."
    },
    footer = {"  selvedge soak", "  selvedge soak --duration 2h --seed 7"})
public final class SoakCommand implements Callable<Integer> {
  private static final Duration START_TIMEOUT = Duration.ofMinutes(5);
  private static final long SAMPLE_SECONDS = 30;
  private static final int MAX_DIAGNOSTICS = 20;

  @Option(
      names = "--duration",
      paramLabel = "TIME",
      converter = DurationArgument.TimeoutConverter.class,
      description = "Length of the run, which is rounded up to rounds of 4 minutes (default: 20m).")
  Duration duration = Duration.ofMinutes(20);

  @Option(
      names = "--seed",
      paramLabel = "N",
      description = "Seed of the changes and faults (default: random).")
  long seed = new SplittableRandom().nextLong(1_000_000);

  @Option(
      names = "--output-dir",
      paramLabel = "DIR",
      description =
          "Directory for report.html, the samples and the event log (default: target/soak).")
  Path output = Path.of("target/soak");

  @Option(
      names = "--lab",
      paramLabel = "NAME",
      description =
          "Name of the lab, for commands such as 'selvedge doctor --lab NAME' (default: soak).")
  String name = "soak";

  private final ProgressPrinter progress = new ProgressPrinter(System.out);
  private int diagnosedViolations;
  private int savedDiagnostics;

  @Override
  public Integer call() throws IOException {
    Files.createDirectories(output);
    for (var stale : List.of("report.html", "plots.svg")) {
      Files.deleteIfExists(output.resolve(stale));
    }
    ProcessRunner.runOrThrow(List.of("gnuplot", "--version"), "");
    var session =
        LabLifecycleManager.of(name, progress)
            .withKubernetes()
            .withBeforeInstall(SoakOperations::prepare);
    try (var _ = new CtrlCCleanupHook()) {
      var lab =
          session.up(DemoCommand.example("examples/soak"), (_, _) -> List.of(), START_TIMEOUT);
      var diagnostics = new FailureDiagnostics(progress);
      try {
        if (!lab.awaitHealthy(START_TIMEOUT)) {
          diagnostics.recordFailure(lab, 0);
          throw new LabException("the lab did not become healthy: " + lab.unhealthyNodes());
        }
        var report = run(lab, diagnostics);
        CtrlCCleanupHook.runCleanup(() -> write(report));
        return (report.violations().isEmpty() ? ExitCode.DONE : ExitCode.FAILED).code();
      } finally {
        try {
          CtrlCCleanupHook.runCleanup(() -> diagnostics.close(lab));
        } finally {
          session.down();
        }
      }
    }
  }

  private void write(SoakReport report) {
    try {
      report.summary().forEach(progress::print);
      progress.print("wrote " + report.write(output));
    } catch (IOException e) {
      throw new LabException("failed to write the report in " + output + ": " + e, e);
    }
  }

  private SoakReport run(Lab lab, FailureDiagnostics diagnostics) throws IOException {
    var log = new SoakLog(output, progress);
    var nodes =
        lab.topology().nodes().stream()
            .filter(node -> !SoakOperations.AUTHORITIES.contains(node.name()))
            .filter(node -> !node.name().equals(SoakOperations.VISITOR))
            .map(node ->
                new SoakReachabilityOracle.Node(
                    node.name(), node.site(), !lab.fabric().member(node.name()).isEdge()))
            .toList();
    var model = new SoakReachabilityOracle(nodes, log::now);
    try (var prober = new SoakProber(model, log, SoakFaultInjector.serviceAddresses(lab));
        var flows = new SoakFlowMonitor(lab, model, log)) {
      var sampler = new SoakSampler(lab, log, prober);
      var timer = Executors.newSingleThreadScheduledExecutor();
      Runnable diagnose = () -> diagnose(lab, log, diagnostics);
      var _ = timer.scheduleAtFixedRate(sampler::sample, 0, SAMPLE_SECONDS, TimeUnit.SECONDS);
      var _ = timer.scheduleWithFixedDelay(diagnose, 1, 1, TimeUnit.SECONDS);
      try {
        var faults = new SoakFaultInjector(lab, model, prober, log);
        var operations = new SoakOperations(lab, model, faults, log);
        faults.populate();
        operations.populate();
        Await.sleep(Duration.ofMillis(SoakReachabilityOracle.SYNC_MILLIS));
        flows.start();
        play(faults, operations, log);
        operations.awaitHealthy(START_TIMEOUT);
      } catch (RuntimeException e) {
        log.violation("the soak ended early: " + e.getMessage());
      } finally {
        CtrlCCleanupHook.runCleanup(timer::close);
      }
      CtrlCCleanupHook.runCleanup(sampler::sample);
      var probes = sampler.totals();
      for (var kind :
          List.of(SoakProber.Kind.REACHABLE, SoakProber.Kind.DENIED, SoakProber.Kind.DNS)) {
        if (!probes.containsKey(kind)) {
          log.violation("no probe of the kind %s was sent".formatted(kind));
        }
      }
      var results = flows.results();
      CtrlCCleanupHook.runCleanup(diagnose);
      return new SoakReport(
          seed,
          log.now(),
          probes,
          results,
          sampler.clearTextPackets(),
          log.violations(),
          log.events(),
          log.samples());
    }
  }

  /** Saves the state of the nodes if there are new violations. */
  private synchronized void diagnose(Lab lab, SoakLog log, FailureDiagnostics diagnostics) {
    int violations = log.violations().size();
    if (violations > diagnosedViolations && savedDiagnostics++ < MAX_DIAGNOSTICS) {
      diagnosedViolations = violations;
      try {
        diagnostics.recordFailure(lab.reload(), violations);
      } catch (RuntimeException e) {
        progress.print("failed to save the diagnostics: " + e);
      }
    }
  }

  private void play(SoakFaultInjector faults, SoakOperations operations, SoakLog log) {
    long rounds = Math.max(1, Math.ceilDiv(duration.toMillis(), SoakSchedule.ROUND_MILLIS));
    progress.print(
        "running %d round%s with seed %d; the events are in %s"
            .formatted(rounds, rounds == 1 ? "" : "s", seed, output.resolve("events.log")));
    for (int round = 0; round < rounds; round++) {
      if (round > 0 && round >= rounds / 4) {
        faults.spareTwoNodes();
        operations.spareActiveAuthority();
      }
      long start = log.now();
      for (var step : SoakSchedule.round(seed, round, faults, operations)) {
        Await.sleep(Duration.ofMillis(start + step.at() - log.now()));
        step.action().run();
      }
      Await.sleep(Duration.ofMillis(start + SoakSchedule.ROUND_MILLIS - log.now()));
      progress.print(
          "round %d of %d: %d violations so far"
              .formatted(round + 1, rounds, log.violations().size()));
    }
  }
}
