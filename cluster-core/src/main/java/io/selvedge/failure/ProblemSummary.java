// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.failure;

import io.selvedge.model.Problem;
import io.selvedge.model.TextTruncator;
import java.util.regex.Pattern;

/** Turns a problem whose message may quote an exception or a program into one line and a fix. */
public final class ProblemSummary {
  private static final int MAX_LENGTH = 120;
  private static final Pattern FULL_DISK =
      Pattern.compile("(?s)(?!.*command ').*(No space left on device|Disk quota exceeded).*");
  private static final Pattern MISSING_PROGRAM =
      Pattern.compile("Cannot run program \"([\\w/.-]+)\".*No such file");

  /** Matches the advice with which the message of an exception ends. */
  private static final Pattern ADVICE = Pattern.compile("; ((check|install|load|set|stop) .*)$");

  private ProblemSummary() {}

  /** Failures with a common cause get the same fix. A replaced message becomes a detail. */
  public static Problem of(Problem problem) {
    var text = problem.message();
    var line = text;
    var fix = problem.fix();
    var program = MISSING_PROGRAM.matcher(text);
    var advice = ADVICE.matcher(text);
    if (FULL_DISK.matcher(text).matches()) {
      line = "the disk is full";
      fix = "free some space";
    } else if (program.find()) {
      line = "the program %s is missing".formatted(program.group(1));
      fix = "install " + program.group(1);
    } else if (fix.isEmpty() && advice.find()) {
      text = text.substring(0, advice.start());
      line = text;
      fix = advice.group(1);
    }
    int colon = line.lastIndexOf(": ", MAX_LENGTH);
    if (line.length() > MAX_LENGTH && colon > 0) {
      line = line.substring(0, colon);
    }
    line = TextTruncator.toLine(line, MAX_LENGTH);
    var summary =
        new Problem(
            problem.code(), problem.severity(), problem.subject(), line, fix, problem.details());
    return line.equals(text) ? summary : summary.withDetails(text.lines().toArray(String[]::new));
  }
}
