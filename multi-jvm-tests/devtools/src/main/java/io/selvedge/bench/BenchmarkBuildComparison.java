// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.cli.support.TextTable;
import io.selvedge.lab.ProgressPrinter;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The benchmark results of this build, optionally compared with those of an earlier build.
 *
 * @param baseline the results of the earlier build, or null if only this build was measured
 */
record BenchmarkBuildComparison(MeasurementSeries current, @Nullable MeasurementSeries baseline) {

  /**
   * Measures the two builds alternately, so that background load on the host affects both equally.
   */
  static BenchmarkBuildComparison measure(
      Benchmark benchmark,
      GitCheckout current,
      @Nullable GitCheckout baseline,
      int rounds,
      ProgressPrinter progress) {
    var currentRounds = new ArrayList<List<BenchmarkMeasurement>>();
    var baselineRounds = new ArrayList<List<BenchmarkMeasurement>>();
    for (int round = 1; round <= rounds; round++) {
      if (baseline != null) {
        progress.print("round %d of %d: %s".formatted(round, rounds, baseline.name()));
        baselineRounds.add(benchmark.measure(baseline));
      }
      progress.print("round %d of %d: %s".formatted(round, rounds, current.name()));
      currentRounds.add(benchmark.measure(current));
    }
    return new BenchmarkBuildComparison(
        new MeasurementSeries(current.name(), currentRounds),
        baseline == null ? null : new MeasurementSeries(baseline.name(), baselineRounds));
  }

  String table() {
    return baseline == null ? table(current) : table(current, baseline);
  }

  private static String table(MeasurementSeries series) {
    var table = new TextTable("", series.build());
    series.medians().forEach(measurement -> table.row(measurement.label(), measurement.text()));
    return table.toString();
  }

  private static String table(MeasurementSeries current, MeasurementSeries baseline) {
    var table = new TextTable("", baseline.build(), current.build(), "RATIO");
    for (var now : current.medians()) {
      var before = baseline.median(now.name());
      table.row(
          now.label(), before == null ? "-" : before.text(), now.text(), ratioText(now, before));
    }
    return table.toString();
  }

  private static String ratioText(BenchmarkMeasurement now, @Nullable BenchmarkMeasurement before) {
    if (before == null || before.value() == 0) {
      return "-";
    }
    return String.format(Locale.ROOT, "%.2f", now.value() / before.value());
  }

  /** Returns the results as the JSON document that {@code bench.schema.json} describes. */
  Map<String, Object> document() {
    var document = new LinkedHashMap<String, Object>();
    if (baseline != null) {
      var ratios = new LinkedHashMap<String, Object>();
      for (var now : current.medians()) {
        var before = baseline.median(now.name());
        if (before != null && before.value() != 0) {
          ratios.put(now.name(), Math.round(now.value() / before.value() * 1_000) / 1_000.0);
        }
      }
      document.put("ratios", ratios);
      document.put("baseline", baseline.document());
    }
    document.put("current", current.document());
    return document;
  }
}
