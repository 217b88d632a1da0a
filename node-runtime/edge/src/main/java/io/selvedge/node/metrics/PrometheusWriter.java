// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.metrics;

import io.selvedge.node.status.Histogram;

/**
 * Writes metrics in the Prometheus text exposition format, version 0.0.4, one metric family at a
 * time.
 */
final class PrometheusWriter {
  static final String CONTENT_TYPE = "text/plain; version=0.0.4; charset=utf-8";

  private final StringBuilder text = new StringBuilder(16 * 1024);
  private Metric family = Metric.READY;

  /** Starts a metric family. Samples are added to this family until the next one is started. */
  PrometheusWriter family(Metric metric) {
    family = metric;
    text.append("# HELP ").append(family).append(' ').append(family.help()).append('\n');
    text.append("# TYPE ").append(family).append(' ').append(family.type()).append('\n');
    return this;
  }

  /**
   * Adds a sample with the given label values, in the order in which the metric family declares its
   * labels.
   */
  void add(long value, String... labels) {
    series(labels);
    text.append(value).append('\n');
  }

  void add(double value, String... labels) {
    series(labels);
    text.append(value).append('\n');
  }

  void add(boolean value, String... labels) {
    add(value ? 1 : 0, labels);
  }

  void add(Histogram histogram) {
    var upTo = histogram.cumulativeCounts();
    for (int bucket = 0; bucket < upTo.length; bucket++) {
      var bound = bucket < Histogram.BOUNDS.size() ? "" + Histogram.BOUNDS.get(bucket) : "+Inf";
      text.append(family).append("_bucket{le=\"").append(bound).append("\"} ");
      text.append(upTo[bucket]).append('\n');
    }
    text.append(family).append("_sum ").append(histogram.sumSeconds()).append('\n');
    text.append(family).append("_count ").append(upTo[upTo.length - 1]).append('\n');
  }

  private void series(String... labels) {
    text.append(family);
    for (int label = 0; label < labels.length; label++) {
      text.append(label == 0 ? '{' : ',').append(family.labels().get(label)).append("=\"");
      escape(labels[label]);
      text.append('"');
    }
    text.append(labels.length == 0 ? " " : "} ");
  }

  private void escape(String label) {
    text.append(label.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n"));
  }

  @Override
  public String toString() {
    return text.toString();
  }
}
