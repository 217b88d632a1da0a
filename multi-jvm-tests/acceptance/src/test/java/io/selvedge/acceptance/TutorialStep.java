// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static java.util.stream.Collectors.joining;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * An {@code sh} code block of a Markdown page, with the output that the page shows for it.
 *
 * @param script the shell commands; the comment {@code # exits with N} declares an exit code other
 *     than 0
 * @param shownOutput the {@code text} block that follows the commands, or an empty string
 */
record TutorialStep(String script, String shownOutput) {
  private static final Pattern CODE_BLOCK = Pattern.compile("(?ms)^```(\\w*)\n(.*?)^```$");
  private static final Pattern EXIT_CODE = Pattern.compile("# exits with (\\d+)");

  /** Returns the steps of a page in order. */
  static List<TutorialStep> parse(String markdown) {
    var steps = new ArrayList<TutorialStep>();
    for (var block = CODE_BLOCK.matcher(markdown); block.find(); ) {
      if (block.group(1).equals("sh")) {
        steps.add(new TutorialStep(block.group(2), ""));
      } else if (block.group(1).equals("text")) {
        var last = steps.removeLast();
        steps.add(new TutorialStep(last.script(), last.shownOutput() + block.group(2)));
      }
    }
    return steps;
  }

  int exitCode() {
    var comment = EXIT_CODE.matcher(script);
    return comment.find() ? Integer.parseInt(comment.group(1)) : 0;
  }

  /**
   * Returns the shown lines that the actual output lacks. A shown line must match a whole line, but
   * the width of spaces is ignored and {@code ...} matches any text.
   */
  List<String> missingLines(String output) {
    var actual = output.lines().map(TutorialStep::normalize).toList();
    return shownOutput
        .lines()
        .filter(line -> !line.isBlank())
        .filter(line -> actual.stream().noneMatch(pattern(line).asMatchPredicate()))
        .toList();
  }

  private static Pattern pattern(String shownLine) {
    return Pattern.compile(
        Stream.of(normalize(shownLine).split(" ?\\.\\.\\. ?", -1))
            .map(Pattern::quote)
            .collect(joining(".*")));
  }

  private static String normalize(String line) {
    return line.strip().replaceAll("\\s+", " ");
  }
}
