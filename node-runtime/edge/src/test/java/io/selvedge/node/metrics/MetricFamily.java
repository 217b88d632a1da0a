// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.metrics;

import java.util.Arrays;
import java.util.List;

/** The definition of a {@link Metric}, for the tests of other packages. */
public record MetricFamily(String name, String type, List<String> labels, String help) {
  public static List<MetricFamily> all() {
    return Arrays.stream(Metric.values()).map(MetricFamily::of).toList();
  }

  private static MetricFamily of(Metric metric) {
    return new MetricFamily(
        metric.toString(), metric.type().toString(), metric.labels(), metric.help());
  }
}
