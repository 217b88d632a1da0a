// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The results of all benchmark rounds for one build. Every round contains the same quantities in
 * the same order.
 */
record MeasurementSeries(String build, List<List<BenchmarkMeasurement>> rounds) {
  MeasurementSeries {
    rounds = rounds.stream().map(List::copyOf).toList();
  }

  /** Returns the median of each quantity over all rounds. */
  List<BenchmarkMeasurement> medians() {
    var first = rounds.getFirst();
    return first.stream().map(measurement -> median(first.indexOf(measurement))).toList();
  }

  /** Returns the median of the named quantity, or null if it was not measured for this build. */
  @Nullable BenchmarkMeasurement median(String name) {
    return medians().stream().filter(each -> each.name().equals(name)).findFirst().orElse(null);
  }

  private BenchmarkMeasurement median(int quantity) {
    var sorted = rounds.stream().mapToDouble(round -> round.get(quantity).value()).sorted();
    double[] values = sorted.toArray();
    int middle = values.length / 2;
    double value =
        values.length % 2 == 1 ? values[middle] : (values[middle - 1] + values[middle]) / 2;
    return rounds.getFirst().get(quantity).withValue(value);
  }

  Map<String, Object> document() {
    var document = new LinkedHashMap<String, Object>();
    document.put("build", build);
    document.putAll(values(medians()));
    document.put("rounds", rounds.stream().map(MeasurementSeries::values).toList());
    return document;
  }

  private static Map<String, Object> values(List<BenchmarkMeasurement> measurements) {
    var values = new LinkedHashMap<String, Object>();
    measurements.forEach(measurement -> values.put(measurement.name(), measurement.rounded()));
    return values;
  }
}
