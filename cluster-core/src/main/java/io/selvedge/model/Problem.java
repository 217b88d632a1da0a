// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Something that does not work, with the way to fix it. Programs decide by the code, the severity
 * and the subject. The message and the fix are only for people.
 *
 * @param code the kind of problem, such as the name of the failed component or check
 * @param subject the affected object, such as {@code nodes/edge1}, or its file; may be empty
 * @param message the cause, in one short line
 * @param fix what the user can do; empty if nothing is known
 * @param details the evidence and the consequences, which are shown only on request
 */
public record Problem(
    String code,
    Severity severity,
    String subject,
    String message,
    String fix,
    List<String> details)
    implements Comparable<Problem> {
  /** The end of a message that describes only a symptom. */
  public static final String UNKNOWN_CAUSE = "; the cause is unknown";

  private static final Comparator<Problem> ORDER =
      Comparator.comparing(Problem::toString)
          .thenComparing(Problem::subject)
          .thenComparing(Problem::code)
          .thenComparing(Problem::severity);

  /** Only an error makes a node unhealthy or a command fail. */
  public enum Severity {
    ERROR,
    WARNING
  }

  public Problem {
    details = List.copyOf(Objects.requireNonNullElse(details, List.of())); // JSON may omit it.
  }

  public Problem(String code, Severity severity, String subject, String message, String fix) {
    this(code, severity, subject, message, fix, List.of());
  }

  /** Creates an error to which the caller adds the code and the subject. */
  public static Problem error(String message, String fix) {
    return new Problem("", Severity.ERROR, "", message, fix);
  }

  /** Creates an error for which no fix is known. */
  public static Problem error(String message) {
    return error(message, "");
  }

  /** Creates an error for a symptom whose cause is unknown, so that no fix is known either. */
  public static Problem symptom(String message) {
    return error(message + UNKNOWN_CAUSE);
  }

  /** Creates a warning to which the caller adds the code and the subject. */
  public static Problem warning(String message, String fix) {
    return new Problem("", Severity.WARNING, "", message, fix);
  }

  /** Creates a warning for which no fix is known. */
  public static Problem warning(String message) {
    return warning(message, "");
  }

  /** Combines problems into one that is otherwise like the first. Returns null for none. */
  public static @Nullable Problem join(List<Problem> problems) {
    if (problems.isEmpty()) {
      return null;
    }
    var first = problems.getFirst();
    return new Problem(
        first.code,
        first.severity,
        first.subject,
        join(problems.stream().map(Problem::message)),
        join(problems.stream().map(Problem::fix)));
  }

  private static String join(Stream<String> texts) {
    return texts.filter(text -> !text.isEmpty()).distinct().collect(Collectors.joining("; "));
  }

  public boolean isError() {
    return severity == Severity.ERROR;
  }

  public Problem withCode(String newCode) {
    return new Problem(newCode, severity, subject, message, fix, details);
  }

  public Problem withSeverity(Severity newSeverity) {
    return new Problem(code, newSeverity, subject, message, fix, details);
  }

  public Problem withSubject(String newSubject) {
    return new Problem(code, severity, newSubject, message, fix, details);
  }

  public Problem aboutNode(String name) {
    return withSubject("nodes/" + name);
  }

  public Problem withMessage(String newMessage) {
    return new Problem(code, severity, subject, newMessage, fix, details);
  }

  /** Returns a copy with further lines of details. */
  public Problem withDetails(String... lines) {
    var all = Stream.concat(details.stream(), Stream.of(lines)).toList();
    return new Problem(code, severity, subject, message, fix, all);
  }

  /** Returns a copy whose message starts with the given context. */
  public Problem withPrefix(String prefix) {
    return withMessage(prefix + message);
  }

  /** Returns this problem with the given fix if it has none of its own. */
  public Problem withDefaultFix(String defaultFix) {
    return fix.isEmpty()
        ? new Problem(code, severity, subject, message, defaultFix, details)
        : this;
  }

  /**
   * Returns the message and the fix as one line of at most the given length. A fix that does not
   * fit is omitted, because it often contains a command, which must not be shown incomplete.
   */
  public String toLine(int maxLength) {
    return TextTruncator.toLine(toString().length() <= maxLength ? toString() : message, maxLength);
  }

  /** Returns the message, the fix and the details, for a log. */
  public String toFullText() {
    return details.isEmpty() ? toString() : "%s (%s)".formatted(this, String.join("; ", details));
  }

  @Override
  public int compareTo(Problem other) {
    return ORDER.compare(this, other);
  }

  /** Returns the message and the fix as one sentence. */
  @Override
  public String toString() {
    return fix.isEmpty() ? message : message + "; " + fix;
  }
}
