// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.soak;

import io.selvedge.lab.ProcessRunner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The result of a soak, which can be written as one HTML file.
 *
 * @param millis the length of the run
 * @param flows the results of the {@link SoakFlowMonitor}, one for each flow
 * @param events the number of changes and faults of each kind
 */
record SoakReport(
    long seed,
    long millis,
    Map<SoakProber.Kind, SoakProber.Count> probes,
    List<String> flows,
    long clearTextPackets,
    List<String> violations,
    Map<String, Integer> events,
    List<SoakLog.Sample> samples) {
  private static final int MAX_LISTED_VIOLATIONS = 200;
  private static final List<String> COLORS =
      List.of(
          "0b6e99", "c2571a", "3f7d20", "8e4a9e", "b8960c", "555555", "d62d6b", "17a398", "6b3e26",
          "7a8ce0", "9bc53d", "f4a259", "000000", "aaaaaa", "7b1113");

  /**
   * The change of a process's metric between the first and the last quarter of the run's second
   * half.
   */
  record Growth(String process, SoakMetric metric, double before, double after) {
    double percent() {
      return 100 * (after / before - 1);
    }
  }

  /**
   * Returns the growth of each process that ran throughout the second half, with the largest first.
   */
  List<Growth> growth() {
    var growth = new ArrayList<Growth>();
    samples.stream()
        .filter(sample -> sample.process() != 0)
        .collect(
            Collectors.groupingBy(
                sample -> List.of(sample.metric(), sample.series(), sample.process()),
                LinkedHashMap::new,
                Collectors.toList()))
        .values()
        .forEach(series -> {
          var first = series.getFirst();
          if (first.at() <= millis / 2 && series.getLast().at() == samples.getLast().at()) {
            growth.add(
                new Growth(
                    first.series(),
                    first.metric(),
                    median(series, millis / 2, millis * 5 / 8),
                    median(series, millis * 7 / 8, millis)));
          }
        });
    return growth.stream()
        .filter(each -> !Double.isNaN(each.percent()))
        .sorted(Comparator.comparingDouble(Growth::percent).reversed())
        .toList();
  }

  private static double median(List<SoakLog.Sample> series, long from, long to) {
    var values =
        series.stream()
            .filter(sample -> sample.at() >= from && sample.at() <= to)
            .mapToDouble(SoakLog.Sample::value)
            .sorted()
            .toArray();
    return values.length == 0 ? Double.NaN : values[values.length / 2];
  }

  /** Returns the main results, one on each line. */
  List<String> summary() {
    var lines = new ArrayList<String>();
    lines.add(
        "%s: %d violations and %d clear-text packets in %d minutes with seed %d"
            .formatted(
                violations.isEmpty() ? "PASSED" : "FAILED",
                violations.size(),
                clearTextPackets,
                millis / 60_000,
                seed));
    probes.forEach((kind, count) ->
        lines.add(
            String.format(
                Locale.ROOT,
                "%s: %,d of %,d probes answered (%.1f%%)",
                describe(kind),
                count.answered(),
                count.sent(),
                100.0 * count.answered() / count.sent())));
    lines.addAll(flows);
    growth().stream()
        .limit(1)
        .forEach(largest ->
            lines.add(
                String.format(
                    Locale.ROOT,
                    "Largest growth in the second half: %+.1f%% on %s (%s)",
                    largest.percent(),
                    largest.process(),
                    largest.metric().title)));
    return lines;
  }

  private static String describe(SoakProber.Kind kind) {
    return switch (kind) {
      case ALLOWED -> "Allowed pods, also while they are cut off";
      case REACHABLE -> "Reachable pods";
      case SERVICE -> "Services with reachable backends";
      case DNS -> "DNS";
      case DENIED -> "Denied pods";
    };
  }

  /**
   * Writes {@code report.html}, and the plots that it contains as {@code plots.svg}. Runs gnuplot.
   */
  Path write(Path directory) throws IOException {
    var svg = ProcessRunner.runOrThrow(List.of("gnuplot"), plotScript());
    Files.writeString(directory.resolve("plots.svg"), svg);
    return Files.writeString(
        directory.resolve("report.html"),
        """
        <!DOCTYPE html>
        <html lang="en"><meta charset="utf-8"><title>Selvedge soak report</title>
        <style>
        body { font: 16px/1.5 sans-serif; max-width: 75em; margin: 2em auto; padding: 0 1em }
        svg { width: 100%%; height: auto }
        td, th { padding: 0 2em 0 0; text-align: left }
        </style>
        <h1>Selvedge soak report</h1>
        <ul>%s</ul>
        <p>A probe is one UDP request and its reply, and is not retransmitted. The weak links therefore lose some probes even without faults.</p>
        %s
        <h2>Violations</h2><ul>%s</ul>
        <h2>Growth in the second half</h2>
        <p>The table compares the medians of the first and the last quarter of that half, for the processes that ran throughout it.</p>
        <table><tr><th>Process<th>Metric<th>Before<th>After<th>Growth%s</table>
        <h2>Changes and faults</h2>
        <table><tr><th>Event<th>Count%s</table>
        </html>
        """
            .formatted(
                items(summary()),
                svg.substring(svg.indexOf("<svg")),
                items(
                    violations.isEmpty()
                        ? List.of("None")
                        : violations.stream().limit(MAX_LISTED_VIOLATIONS).toList()),
                growth().stream()
                    .map(each ->
                        String.format(
                            Locale.ROOT,
                            "\n<tr><td>%s<td>%s<td>%.1f<td>%.1f<td>%+.1f%%",
                            each.process(),
                            each.metric().title,
                            each.before(),
                            each.after(),
                            each.percent()))
                    .collect(Collectors.joining()),
                events.entrySet().stream()
                    .map(each -> "\n<tr><td>" + each.getKey() + "<td>" + each.getValue())
                    .collect(Collectors.joining())));
  }

  private static String items(List<String> lines) {
    return lines.stream()
        .map(line -> "\n<li>" + line.replace("&", "&amp;").replace("<", "&lt;"))
        .collect(Collectors.joining());
  }

  /**
   * Returns the gnuplot script. All lines of a node have the same color, and a restart interrupts a
   * line.
   */
  private String plotScript() {
    var script =
        new StringBuilder(
            """
            set terminal svg size 1200,1680 font "Helvetica,Arial,sans-serif,13" background "white" noenhanced
            set border 3
            set tics nomirror scale 0.5,0
            set grid ytics linecolor "#d9dee3" dashtype solid
            set key below horizontal Left reverse samplen 1
            set xlabel "Minutes" offset 0,0.5
            set xrange [0:%d]
            set yrange [0:*]
            set offsets 0, 0, graph 0.05, 0
            """
                .formatted(Math.ceilDiv(millis, 60_000)));
    var plots =
        new StringBuilder(
            "set multiplot layout %d,2\n".formatted(Math.ceilDiv(SoakMetric.values().length, 2)));
    int blocks = 0;
    for (var metric : SoakMetric.values()) {
      var groups =
          samples.stream()
              .filter(sample -> sample.metric() == metric)
              .collect(
                  Collectors.groupingBy(
                      sample -> sample.series().replaceFirst(" .*", ""),
                      TreeMap::new,
                      Collectors.groupingBy(SoakLog.Sample::process)));
      var lines = new ArrayList<String>();
      for (var group : groups.entrySet()) {
        script.append("$data%d << END\n".formatted(++blocks));
        for (var series : group.getValue().values()) {
          series.forEach(sample ->
              script
                  .append(sample.at() / 60_000.0)
                  .append(' ')
                  .append(sample.value())
                  .append('\n'));
          script.append('\n');
        }
        script.append("END\n");
        lines.add(
            "$data%d with lines linewidth 1.3 linecolor '#%s' title '%s'"
                .formatted(blocks, COLORS.get(lines.size() % COLORS.size()), group.getKey()));
      }
      if (!lines.isEmpty()) {
        plots.append("set title '%s'\nplot %s\n".formatted(metric.title, String.join(", ", lines)));
      }
    }
    return script.append(plots).append("unset multiplot\n").toString();
  }
}
