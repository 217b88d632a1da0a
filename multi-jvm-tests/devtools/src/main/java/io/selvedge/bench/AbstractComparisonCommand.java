// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.OutputOption;
import io.selvedge.cli.support.TextTable;
import io.selvedge.lab.CtrlCCleanupHook;
import io.selvedge.lab.ProgressPrinter;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.stream.Collectors;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/**
 * The base class for benchmark commands that compare Selvedge with other software, and print the
 * measurements and their ratios.
 */
abstract class AbstractComparisonCommand implements Callable<Integer> {
  @Spec private CommandSpec spec = CommandSpec.create();
  @Mixin private OutputOption output = new OutputOption();
  private final Function<ProgressPrinter, Benchmark> benchmark;
  private final List<List<String>> ratioSpecs;

  /**
   * Creates the command.
   *
   * @param ratioSpecs the ratios to report, each given as its name, the numerator's measurement
   *     name and the denominator's measurement name
   */
  AbstractComparisonCommand(
      Function<ProgressPrinter, Benchmark> benchmark, List<List<String>> ratioSpecs) {
    this.benchmark = benchmark;
    this.ratioSpecs = ratioSpecs;
  }

  @Override
  public Integer call() {
    try (var _ = new CtrlCCleanupHook();
        var current = GitCheckout.current()) {
      var results = benchmark.apply(new ProgressPrinter(System.err)).measure(current);
      var values =
          results.stream()
              .collect(Collectors.toMap(BenchmarkMeasurement::name, BenchmarkMeasurement::value));
      var ratios = new LinkedHashMap<String, Object>();
      var table = new TextTable("", "RATIO");
      for (var ratio : ratioSpecs) {
        double value =
            Math.round(
                    10_000
                        * Objects.requireNonNull(values.get(ratio.get(1)))
                        / Objects.requireNonNull(values.get(ratio.get(2))))
                / 10_000.0;
        ratios.put(ratio.getFirst(), value);
        table.row(ratio.getFirst(), String.format(Locale.ROOT, "%.4f", value));
      }
      var measured =
          new BenchmarkBuildComparison(
              new MeasurementSeries(current.name(), List.of(results)), null);
      var document = new LinkedHashMap<String, Object>(Map.of("ratios", ratios));
      document.putAll(measured.document());
      output.print(
          spec.commandLine().getOut(), () -> measured.table() + "\n" + table, () -> document);
      return ExitCode.DONE.code();
    }
  }
}
