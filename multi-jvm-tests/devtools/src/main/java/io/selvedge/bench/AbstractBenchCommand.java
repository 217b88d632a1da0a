// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.OutputOption;
import io.selvedge.lab.CtrlCCleanupHook;
import io.selvedge.lab.ProgressPrinter;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * The base class for benchmark commands that measure this build and can compare it with an earlier
 * commit.
 */
abstract class AbstractBenchCommand implements Callable<Integer> {
  @Spec private CommandSpec spec = CommandSpec.create();

  @Option(
      names = "--against",
      paramLabel = "COMMIT|DIR",
      description =
          "Also build this commit, or the checkout in this directory, measure both"
              + " builds alternately, and show the ratios.")
  private @Nullable String against;

  @Option(
      names = "--rounds",
      paramLabel = "N",
      description =
          "Number of measurements per build; the median is shown" + " (default: ${DEFAULT-VALUE}).")
  private int rounds;

  @Mixin private OutputOption output = new OutputOption();

  AbstractBenchCommand() {
    this(3);
  }

  AbstractBenchCommand(int defaultRounds) {
    rounds = defaultRounds;
  }

  /**
   * Creates the benchmark for one invocation of the command.
   *
   * @param progress receives the benchmark's progress messages
   */
  abstract Benchmark benchmark(GitCheckout current, ProgressPrinter progress);

  @Override
  public Integer call() {
    if (rounds < 1) {
      throw new ParameterException(spec.commandLine(), "--rounds must be at least 1");
    }
    var progress = new ProgressPrinter(System.err);
    try (var _ = new CtrlCCleanupHook();
        var current = GitCheckout.current();
        var baseline = baseline(current, progress)) {
      var compared =
          BenchmarkBuildComparison.measure(
              benchmark(current, progress), current, baseline, rounds, progress);
      output.print(spec.commandLine().getOut(), compared::table, compared::document);
      return ExitCode.DONE.code();
    }
  }

  private @Nullable GitCheckout baseline(GitCheckout current, ProgressPrinter progress) {
    if (against == null) {
      return null;
    }
    var baseline = current.baseline(against);
    boolean built = false;
    try {
      progress.print("building " + baseline.name());
      baseline.build();
      built = true;
      return baseline;
    } finally {
      if (!built) {
        baseline.close();
      }
    }
  }
}
