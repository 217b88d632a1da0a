// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

import io.selvedge.model.Problem;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** Summarizes manifest errors as a bounded number of lines for {@code selvedge doctor}. */
public final class ManifestErrorSummary {
  /** The maximum number of lines, because a large file may have errors on every line. */
  private static final int MAX_LINES = 100;

  /** The number of times that the same error is listed before the repetitions share one line. */
  private static final int MAX_REPETITIONS = 3;

  private ManifestErrorSummary() {}

  /**
   * Returns one line for each error. An error that many objects have in common takes only one line,
   * so that it cannot displace other errors.
   */
  public static SortedSet<Problem> of(List<ManifestError> errors) {
    var groups = new LinkedHashMap<List<String>, List<ManifestError>>();
    for (var error : errors) {
      var field = error.field().replaceAll("\\[\\d+]", "");
      groups
          .computeIfAbsent(List.of(field, error.problem(), error.fix()), _ -> new ArrayList<>())
          .add(error);
    }
    var lines = new ArrayList<Problem>();
    for (var group : groups.values()) {
      if (group.size() <= MAX_REPETITIONS) {
        group.forEach(error -> lines.add(error.toProblem()));
      } else {
        lines.add(summarize(group));
      }
    }
    var summary = new TreeSet<>(lines.subList(0, Math.min(lines.size(), MAX_LINES)));
    if (lines.size() > MAX_LINES) {
      summary.add(
          Problem.error(
              "%d more manifest errors are not shown".formatted(lines.size() - MAX_LINES),
              "fix the listed errors to see them"));
    }
    return summary;
  }

  private static Problem summarize(List<ManifestError> group) {
    var examples =
        group.stream()
            .skip(1)
            .limit(MAX_REPETITIONS)
            .map(each -> new SourceLocation(each.file(), each.line(), 0, "").brief())
            .collect(Collectors.joining(", "));
    var first = group.getFirst().toProblem();
    return first.withMessage(
        "%s (and %d more, such as %s)".formatted(first.message(), group.size() - 1, examples));
  }
}
