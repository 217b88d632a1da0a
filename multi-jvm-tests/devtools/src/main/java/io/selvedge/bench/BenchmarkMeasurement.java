// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import java.util.List;
import java.util.Locale;

/**
 * One value measured by a benchmark.
 *
 * @param name the name of the quantity in JSON output
 * @param label the label of the quantity in human-readable output
 */
public record BenchmarkMeasurement(String name, String label, Unit unit, double value) {
  /** The unit of a benchmark measurement. */
  public enum Unit {
    BYTES,
    MEBIBYTES,
    COUNT,
    /** A duration in milliseconds. */
    LATENCY_MILLIS,
    /** Milliseconds of CPU time per second. */
    MILLISECONDS,
    SECONDS,
    /** A count per second. */
    RATE,
    /** The quotient of two values with the same unit. */
    RATIO
  }

  /** Returns a percentile by the nearest-rank method. */
  static double percentile(List<Double> samples, int percent) {
    return samples.stream().sorted().toList().get(Math.ceilDiv(samples.size() * percent, 100) - 1);
  }

  BenchmarkMeasurement withValue(double newValue) {
    return new BenchmarkMeasurement(name, label, unit, newValue);
  }

  /**
   * Returns the value for JSON output. Bytes and counts are rounded to whole numbers, and other
   * units to three or four decimal places.
   */
  Number rounded() {
    return switch (unit) {
      case BYTES, COUNT -> Math.round(value);
      case MEBIBYTES, LATENCY_MILLIS, MILLISECONDS, RATE, RATIO ->
          Math.round(value * 1_000) / 1_000.0;
      case SECONDS -> Math.round(value * 10_000) / 10_000.0;
    };
  }

  String text() {
    return switch (unit) {
      case BYTES -> String.format(Locale.ROOT, "%.1f MiB", value / (1 << 20));
      case MEBIBYTES -> String.format(Locale.ROOT, "%.1f MiB", value);
      case LATENCY_MILLIS -> String.format(Locale.ROOT, "%.1f ms", value);
      case COUNT -> String.format(Locale.ROOT, "%.0f", value);
      case MILLISECONDS -> String.format(Locale.ROOT, "%.1f ms/s", value);
      case SECONDS ->
          value < 0.1
              ? String.format(Locale.ROOT, "%.1f ms", value * 1_000)
              : String.format(Locale.ROOT, "%.2f s", value);
      case RATE -> String.format(Locale.ROOT, "%.1f /s", value);
      case RATIO -> String.format(Locale.ROOT, "%.2f", value);
    };
  }
}
