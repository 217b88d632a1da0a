// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.support;

import io.selvedge.model.Problem;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.TimeZone;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The width of the user's terminal, which the launcher passes as the system property {@code
 * selvedge.columns}. Output to a pipe or a file has no width limit.
 */
public final class Terminal {
  private static final DateTimeFormatter TIME_FORMAT =
      DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss");

  /** The width of output that does not go to a terminal. */
  static final int UNLIMITED = Integer.MAX_VALUE;

  /** The smallest plausible width. Some pseudo-terminals report a width of zero. */
  private static final int MIN_COLUMNS = 20;

  private static final int MAX_SIMILAR_PROBLEMS = 20;

  /** The start of a line with a fix, which is never wrapped, so that its command can be copied. */
  private static final String FIX_PREFIX = "  fix: ";

  private static final ScopedValue<Boolean> WIDE = ScopedValue.newInstance();

  private Terminal() {}

  /** The patterns for wrapping, which are compiled only if a line is too long. */
  private static final class WrapPatterns {
    private static final String PROGRAM = "(?:selvedge|kubectl|helm|systemctl) ";

    /** A word with the spaces before it. A suggested command is a single word. */
    static final Pattern WORD =
        Pattern.compile(
            " *(?:^ *%1$s.*|(?:on the host|\\S+): %1$s.*|'%1$s[^']*'(?:(?: printed)? on (?:the )?host)?\\S*|\\S+)"
                .formatted(PROGRAM));

    static final Pattern MARKER = Pattern.compile(" *(?:[-!] )?");

    private WrapPatterns() {}
  }

  /** Returns the number of columns that output may use. */
  public static int columns() {
    int columns = Integer.getInteger("selvedge.columns", UNLIMITED);
    return columns < MIN_COLUMNS || isWide() ? UNLIMITED : columns;
  }

  /** Returns whether the text is being formatted for {@code -o wide}. */
  public static boolean isWide() {
    return WIDE.isBound();
  }

  /** Formats text with all columns and without a width limit. */
  public static String formatWide(Supplier<String> text) {
    return ScopedValue.where(WIDE, true).call(text::get);
  }

  /**
   * Wraps long lines at spaces, with a hanging indent. Words and suggested commands are never
   * split, so that they can be copied.
   */
  public static String wrap(String text) {
    return wrap(text, columns());
  }

  static String wrap(String text, int columns) {
    if (text.length() <= columns) {
      return text;
    }
    var lines = new ArrayList<String>();
    for (var line : text.split("\n", -1)) {
      lines.add(
          line.length() <= columns || line.startsWith(FIX_PREFIX) ? line : wrapLine(line, columns));
    }
    return String.join("\n", lines);
  }

  private static String wrapLine(String line, int columns) {
    var marker = WrapPatterns.MARKER.matcher(line);
    int indent = Math.max(2, marker.lookingAt() ? marker.end() : 0);
    var text = new StringBuilder();
    int lineStart = 0;
    for (var words = WrapPatterns.WORD.matcher(line); words.find(); ) {
      int length = text.length() - lineStart;
      if (length > indent && length + words.group().length() > columns) {
        lineStart = text.append('\n').length();
        text.append(" ".repeat(indent)).append(words.group().stripLeading());
      } else {
        text.append(words.group());
      }
    }
    return text.toString();
  }

  /** Formats a time in the local time zone, and returns an empty string for null. */
  public static String time(@Nullable Instant instant) {
    if (instant == null) {
      return "";
    }
    // Avoid ZoneId: looking up its rules searches every jar, which takes a fifth of a command's
    // run time.
    int offset = TimeZone.getDefault().getOffset(instant.toEpochMilli()) / 1_000;
    return TIME_FORMAT.format(instant.atOffset(ZoneOffset.ofTotalSeconds(offset)));
  }

  /**
   * Like {@link #problems}, but lists only the first problems of each code unless the format is
   * wide.
   */
  public static String problemSummary(List<Problem> problems) {
    var counts = new TreeMap<String, Integer>();
    var shown = new ArrayList<Problem>();
    for (var problem : problems) {
      if (counts.merge(problem.code(), 1, Integer::sum) <= MAX_SIMILAR_PROBLEMS || isWide()) {
        shown.add(problem);
      }
    }
    return problems(shown)
        + (shown.size() == problems.size()
            ? ""
            : "%d similar problems are not shown; use -o wide to list all\n"
                .formatted(problems.size() - shown.size()));
  }

  /**
   * Returns a line for each problem, and one for its fix. Errors start with '!', and warnings with
   * '-'. The wide format adds the details, which a failed tunnel always has.
   */
  public static String problems(List<Problem> problems) {
    var text = new StringBuilder();
    for (var each : problems) {
      text.append(each.isError() ? "! " : "- ").append(each.message()).append('\n');
      if (isWide() || each.code().equals("tunnel")) {
        each.details().forEach(line -> text.append("    ").append(line).append('\n'));
      }
      if (!each.fix().isEmpty()) {
        text.append(FIX_PREFIX).append(each.fix()).append('\n');
      }
    }
    return text.toString();
  }
}
