// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.regex.Pattern;

/**
 * A strict parser for the Prometheus text format 0.0.4. In addition to the rules of the format,
 * each family must have exactly one HELP line and one TYPE line, followed directly by all of its
 * samples.
 */
record PrometheusScrape(SequencedMap<String, Family> families) {
  private static final Pattern HEADER_LINE =
      Pattern.compile("# (HELP|TYPE) ([a-zA-Z_:][\\w:]*) (.+)");
  private static final Pattern SAMPLE_LINE =
      Pattern.compile("([a-zA-Z_:][\\w:]*)(?:\\{(.*)})? (\\+Inf|-?[0-9.]+(?:E-?[0-9]+)?)");
  private static final Pattern LABEL =
      Pattern.compile("([a-zA-Z_]\\w*)=\"((?:[^\"\\\\]|\\\\[\\\\\"n])*)\"(?:,|$)");

  /**
   * A metric family. Samples are keyed by their labels. For a histogram, the key starts with the
   * suffix of the sample name, such as {@code _sum}.
   */
  record Family(String help, String type, SequencedMap<String, Double> samples) {
    double value(String labels) {
      return Objects.requireNonNull(samples.get(labels), labels);
    }
  }

  static PrometheusScrape parse(String text) {
    assertThat(text).endsWith("\n").doesNotContain("\r");
    var families = new LinkedHashMap<String, Family>();
    var lines = new ArrayList<>(text.lines().toList());
    while (!lines.isEmpty()) {
      var help = head("HELP", lines.removeFirst());
      var type = head("TYPE", lines.removeFirst());
      assertThat(type.getKey()).isEqualTo(help.getKey());
      assertThat(type.getValue()).isIn("counter", "gauge", "histogram");
      var family = new Family(help.getValue(), type.getValue(), new LinkedHashMap<>());
      while (!lines.isEmpty() && !lines.getFirst().startsWith("#")) {
        sample(help.getKey(), family, lines.removeFirst());
      }
      if (family.type().equals("histogram")) {
        requireHistogram(family);
      }
      assertThat(families.put(help.getKey(), family)).as(help.getKey()).isNull();
    }
    return new PrometheusScrape(families);
  }

  Family family(Metric metric) {
    return Objects.requireNonNull(families.get(metric.toString()), metric.toString());
  }

  private static Map.Entry<String, String> head(String kind, String line) {
    var head = HEADER_LINE.matcher(line);
    assertThat(head.matches()).as(line).isTrue();
    assertThat(head.group(1)).as(line).isEqualTo(kind);
    return Map.entry(head.group(2), head.group(3));
  }

  private static void sample(String name, Family family, String line) {
    var sample = SAMPLE_LINE.matcher(line);
    assertThat(sample.matches()).as(line).isTrue();
    var suffix = sample.group(1).substring(name.length());
    assertThat(sample.group(1)).as(line).startsWith(name);
    assertThat(suffix)
        .as(line)
        .isIn(
            family.type().equals("histogram") ? List.of("_bucket", "_sum", "_count") : List.of(""));
    var labels = labels(sample.group(2) == null ? "" : sample.group(2));
    assertThat(family.samples().put(suffix + labels, Double.valueOf(sample.group(3))))
        .as("duplicate series: %s", line)
        .isNull();
  }

  /** Asserts that the text is a well-formed list of labels, and returns the text unchanged. */
  private static String labels(String written) {
    var label = LABEL.matcher(written);
    int end = 0;
    while (label.find() && label.start() == end) {
      end = label.end();
    }
    assertThat(end).as(written).isEqualTo(written.length());
    return written;
  }

  private static void requireHistogram(Family family) {
    double previousBound = 0;
    double previousCount = 0;
    for (var sample : family.samples().entrySet()) {
      if (sample.getKey().startsWith("_bucket")) {
        var bound = sample.getKey().replaceAll(".*le=\"|\"", "").replace("+Inf", "Infinity");
        assertThat(Double.parseDouble(bound)).isGreaterThan(previousBound);
        assertThat(sample.getValue()).isGreaterThanOrEqualTo(previousCount);
        previousBound = Double.parseDouble(bound);
        previousCount = sample.getValue();
      }
    }
    assertThat(previousBound).isInfinite();
    assertThat(family.value("_count")).isEqualTo(previousCount);
    assertThat(family.samples()).containsKey("_sum");
  }
}
