// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab.demo;

import io.selvedge.cli.support.ExitCode;
import io.selvedge.lab.CtrlCCleanupHook;
import io.selvedge.lab.LabException;
import io.selvedge.lab.LabLifecycleManager;
import io.selvedge.lab.ProgressPrinter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Implements {@code selvedge demo}, which creates a lab, runs the demo steps and prints the overall
 * result. Requires root.
 */
@Command(
    name = "demo",
    description = "Start a demo fabric on this host and verify its guarantees. Requires root.",
    footer = {
      "  selvedge demo",
      "  selvedge demo --clusters",
      "  selvedge demo --kubernetes --keep"
    })
public final class DemoCommand implements Callable<Integer> {
  @Option(
      names = "-f",
      paramLabel = "PATH",
      description =
          "Directory that contains the manifests and the Lab document (default:"
              + " examples/demo, or examples/multi-cluster with --clusters).")
  @Nullable Path manifests;

  @Option(
      names = "--clusters",
      description =
          "Show three clusters instead: calls between clusters, nearest first, the loss"
              + " of the host, and failover to the next cluster.")
  boolean clusters;

  @Option(
      names = "--report",
      paramLabel = "FILE",
      description = "Write the results to FILE as JSON.")
  @Nullable Path report;

  @Option(
      names = "--keep",
      description = "Keep the lab running afterwards, for use with 'selvedge lab --lab demo ...'.")
  boolean keep;

  @Option(
      names = "--kubernetes",
      description =
          "Store the manifests in a Kubernetes API server, and stop that server"
              + " during the cloud outage. With --clusters, each cluster has its"
              + " own server, which is not stopped.")
  boolean kubernetes;

  @Option(
      names = "--cut-seconds",
      defaultValue = "60",
      paramLabel = "N",
      description =
          "Duration of the outage of the cloud or the host cluster in seconds (default: 60).")
  int cutSeconds = 60;

  @Option(
      names = "--restart",
      split = ",",
      paramLabel = "NODE",
      description = "Nodes whose JVM is killed and restarted, in this order (default: edge1).")
  @Nullable List<String> restarts;

  @Override
  public Integer call() {
    if (clusters && restarts != null) {
      throw new LabException(
          ExitCode.USAGE, "--restart cannot be used with --clusters; omit either option");
    }
    var progress = new ProgressPrinter(System.out);
    var session = LabLifecycleManager.of("demo", progress);
    if (kubernetes) {
      session.withKubernetes();
    }
    var directory =
        manifests == null
            ? example(clusters ? "examples/multi-cluster" : "examples/demo")
            : manifests;
    var outage = Duration.ofSeconds(cutSeconds);
    var steps =
        clusters
            ? new ClusterDemoSteps(session, directory, outage).all()
            : Demo.fabricSteps(
                session, directory, outage, restarts == null ? List.of("edge1") : restarts);
    try (var _ = new CtrlCCleanupHook()) {
      removePreviousLab(session, progress);
      boolean done = false;
      try {
        var outcome = new Demo(steps, progress).run();
        done = true;
        if (report != null) {
          outcome.write(report);
        }
        progress.print(
            "%s: %d of %d pings lost, %d clear-text packets"
                .formatted(
                    outcome.ok() ? "ALL CHECKS PASSED" : "SOME CHECKS FAILED",
                    outcome.lost(),
                    outcome.sent(),
                    outcome.clearTextPackets()));
        return (outcome.ok() ? ExitCode.DONE : ExitCode.FAILED).code();
      } finally {
        if (keep && done) {
          session.release();
          progress.print(
              "the lab is still running; inspect it with 'selvedge"
                  + " lab status --lab demo' and remove it with 'selvedge"
                  + " lab down --lab demo'");
        } else {
          session.down();
        }
      }
    }
  }

  /**
   * Removes the lab of a previous demo run.
   *
   * @throws LabException if that demo is still running
   */
  private static void removePreviousLab(LabLifecycleManager session, ProgressPrinter progress) {
    if (session.isOwned()) {
      throw new LabException(
          "another demo is running on this host; wait for it to finish or stop it");
    }
    if (session.exists()) {
      progress.print("removing the lab of a previous demo run");
      session.down();
    }
  }

  /** Returns a directory of the source checkout, such as {@code examples/demo}. */
  public static Path example(String path) {
    var dist = System.getProperty("selvedge.dist");
    var from = dist == null ? Path.of("").toAbsolutePath() : Path.of(dist).toAbsolutePath();
    for (@Nullable Path at = from; at != null; at = at.getParent()) {
      var directory = at.resolve(path);
      if (Files.isDirectory(directory)) {
        return directory;
      }
    }
    throw new LabException(
        path
            + " was not found in "
            + from
            + " or its parent directories; specify the manifest directory with -f");
  }
}
