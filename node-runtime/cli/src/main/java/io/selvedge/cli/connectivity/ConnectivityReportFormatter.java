// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.connectivity;

import io.selvedge.cli.connectivity.ConnectivityCheckResult.Outcome;
import io.selvedge.cli.support.Terminal;
import io.selvedge.cli.support.TextTable;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Formats the results of a connectivity test as text, JSON or JUnit XML.
 *
 * @param unavailable the reason why each excluded node could not run test pods
 * @param program the start of a suggested command, including the options that select the cluster
 */
record ConnectivityReportFormatter(
    List<ConnectivityCheckResult> results,
    Map<String, String> unavailable,
    String program,
    Duration duration) {
  private static final int MAX_LISTED_NODES = 5;

  ConnectivityReportFormatter {
    results = results.stream().sorted(Comparator.comparing(ConnectivityCheckResult::path)).toList();
  }

  /** Returns whether no check failed. A run in which every check was skipped does not pass. */
  boolean passed() {
    return count(Outcome.FAILED) == 0 && count(Outcome.PASSED) > 0;
  }

  String text() {
    var tests = results.stream().map(ConnectivityCheckResult::test).distinct().sorted().toList();
    var header = new ArrayList<>(List.of("PATH", "FROM", "TO"));
    tests.forEach(test -> header.add(test.name()));
    var table = new TextTable(header.toArray(String[]::new));
    var failures = new StringBuilder();
    var rows =
        group(results, result -> List.of(result.path().toString(), result.from(), result.to()));
    rows.forEach((path, row) -> {
      var cells = new ArrayList<>(path);
      tests.forEach(test -> cells.add(cell(row, test)));
      if (!row.getFirst().from().isEmpty()) {
        table.row(cells);
      }
      failures.append(failures(row));
    });
    return Stream.of(table.toCompactString(), skipped(), failures.toString(), summary())
        .filter(part -> !part.isEmpty())
        .collect(Collectors.joining("\n"));
  }

  private static String cell(List<ConnectivityCheckResult> row, ConnectivityTestKind test) {
    var outcomes =
        row.stream()
            .filter(each -> each.test() == test)
            .map(ConnectivityCheckResult::outcome)
            .toList();
    if (outcomes.contains(Outcome.FAILED)) {
      return "FAILED";
    }
    return outcomes.stream().sorted().findFirst().map(Outcome::toString).orElse("-");
  }

  private String failures(List<ConnectivityCheckResult> row) {
    var failed = row.stream().filter(each -> each.outcome() == Outcome.FAILED).toList();
    if (failed.isEmpty()) {
      return "";
    }
    var first = failed.getFirst();
    var text =
        new StringBuilder("! %s to %s (%s):\n".formatted(first.from(), first.to(), first.path()));
    group(failed, ConnectivityCheckResult::message)
        .forEach((message, same) ->
            text.append(
                "  - %s: %s%s: %s\n"
                    .formatted(
                        same.getFirst().test(),
                        same.getFirst().check(),
                        same.size() > 1 ? " and %d more".formatted(same.size() - 1) : "",
                        message)));
    return text.append("  to find the cause, run: ").append(whyNot(first)).append('\n').toString();
  }

  private String skipped() {
    var text = new StringBuilder();
    group(skippedChecks(), ConnectivityCheckResult::message)
        .forEach((reason, same) ->
            text.append(
                "skipped %s: %s\n"
                    .formatted(
                        same.stream()
                            .map(ConnectivityReportFormatter::skippedSubject)
                            .distinct()
                            .collect(Collectors.joining(", ")),
                        reason)));
    unavailable.entrySet().stream()
        .limit(MAX_LISTED_NODES)
        .forEach(node ->
            text.append("skipped the node %s: %s\n".formatted(node.getKey(), node.getValue())));
    if (unavailable.size() > MAX_LISTED_NODES) {
      text.append(
          "skipped %d more nodes; use -o json to list all\n"
              .formatted(unavailable.size() - MAX_LISTED_NODES));
    }
    return text.toString();
  }

  /** Omits the kinds of path that the cluster lacks, unless the output is wide. */
  private List<ConnectivityCheckResult> skippedChecks() {
    return results.stream()
        .filter(each -> each.outcome() == Outcome.SKIPPED)
        .filter(each ->
            !each.from().isEmpty() || Terminal.isWide() || count(Outcome.SKIPPED) == results.size())
        .toList();
  }

  private static String skippedSubject(ConnectivityCheckResult result) {
    return result.from().isEmpty()
        ? result.path().toString()
        : result.test() + " to " + result.to();
  }

  private String summary() {
    if (count(Outcome.PLANNED) > 0) {
      return "dry run: no pods were started\n";
    }
    if (count(Outcome.PASSED) + count(Outcome.FAILED) == 0) {
      return "! no check ran, because the selected tests apply to none of the paths\n";
    }
    return "%d checks passed, %d failed and %d were skipped in %d s\n"
        .formatted(
            count(Outcome.PASSED),
            count(Outcome.FAILED),
            skippedChecks().size(),
            duration.toSeconds());
  }

  /**
   * The results of {@code selvedge connectivity test}.
   *
   * @param skippedNodes the nodes that could not take part
   */
  record Output(
      boolean passed, long seconds, Map<String, String> skippedNodes, List<Check> checks) {}

  /**
   * The result of one check.
   *
   * @param from the client's node, or empty if the result concerns no particular nodes
   * @param command for a failed check, the command that finds the cause
   */
  record Check(
      ConnectivityTestKind test,
      PodToPodPathKind path,
      String from,
      String to,
      String check,
      Outcome result,
      String message,
      String command) {}

  Output document() {
    var checks =
        results.stream()
            .map(each ->
                new Check(
                    each.test(),
                    each.path(),
                    each.from(),
                    each.to(),
                    each.check(),
                    each.outcome(),
                    each.message(),
                    each.outcome() == Outcome.FAILED ? whyNot(each) : ""))
            .toList();
    return new Output(passed(), duration.toSeconds(), unavailable, checks);
  }

  String junit() {
    var xml = new StringBuilder("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites>\n");
    xml.append(
        "  <testsuite name=\"selvedge connectivity test\" tests=\"%d\" failures=\"%d\" errors=\"0\" skipped=\"%d\" time=\"%d\">\n"
            .formatted(
                results.size(),
                count(Outcome.FAILED),
                count(Outcome.SKIPPED),
                duration.toSeconds()));
    for (var result : results) {
      var nodes =
          result.from().isEmpty() ? "" : " from %s to %s".formatted(result.from(), result.to());
      var name = result.path() + nodes + (result.check().isEmpty() ? "" : ": " + result.check());
      var content =
          switch (result.outcome()) {
            case PASSED -> "";
            case SKIPPED, PLANNED ->
                "<skipped message=\"%s\"/>".formatted(escape(result.message()));
            case FAILED ->
                "<failure message=\"%s\">To find the cause, run: %s</failure>"
                    .formatted(escape(result.message()), escape(whyNot(result)));
          };
      xml.append(
          "    <testcase classname=\"connectivity.%s\" name=\"%s\">%s</testcase>\n"
              .formatted(result.test(), escape(name), content));
    }
    return xml.append("  </testsuite>\n</testsuites>\n").toString();
  }

  private static String escape(String text) {
    return text.replace("&", "&amp;")
        .replace("<", "&lt;")
        .replace(">", "&gt;")
        .replace("\"", "&quot;");
  }

  /** Returns the command that diagnoses a failure. A single node has no path to explain. */
  private String whyNot(ConnectivityCheckResult result) {
    return result.from().equals(result.to())
        ? program + " doctor"
        : "%s why-not %s %s".formatted(program, result.from(), result.to());
  }

  private long count(Outcome outcome) {
    return results.stream().filter(result -> result.outcome() == outcome).count();
  }

  private static <K> Map<K, List<ConnectivityCheckResult>> group(
      List<ConnectivityCheckResult> all, Function<ConnectivityCheckResult, K> key) {
    return all.stream()
        .collect(Collectors.groupingBy(key, LinkedHashMap::new, Collectors.toList()));
  }
}
