// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Formats values for messages. */
public final class TextFormatting {
  private TextFormatting() {}

  /** Returns the text of each value. */
  public static List<String> of(Collection<?> values) {
    return values.stream().map(String::valueOf).toList();
  }

  public static String join(String separator, Collection<?> values) {
    return String.join(separator, of(values));
  }

  /** Joins one text for each value. */
  public static <T> String join(
      String separator, Collection<T> values, Function<? super T, String> text) {
    return values.stream().map(text).collect(Collectors.joining(separator));
  }

  /** Returns at most {@code limit} values, separated by commas. */
  public static String first(Collection<?> values, int limit) {
    return join(", ", values.stream().limit(limit).toList());
  }

  /** Returns a text such as {@code a, b and 3 more}, which names at most {@code limit} values. */
  public static String abbreviate(Collection<?> values, int limit) {
    int more = values.size() - limit;
    return first(values, limit) + (more > 0 ? " and %d more".formatted(more) : "");
  }

  /** Returns a duration in seconds, minutes or hours, such as {@code 5 min}. */
  public static String age(long seconds) {
    return seconds < 120
        ? seconds + " s"
        : seconds < 7200 ? seconds / 60 + " min" : seconds / 3600 + " h";
  }

  /** Returns at most the first {@code maxLength} characters of a text. */
  public static String truncate(String text, int maxLength) {
    return text.substring(0, Math.min(text.length(), maxLength));
  }

  /** Returns a value as one word of a shell command. */
  public static String shellWord(Object value) {
    var text = value.toString();
    return text.matches("[\\w/.:=-]+") ? text : "'" + text.replace("'", "'\\''") + "'";
  }

  /** Returns the message of an exception, or its type if it has no message. */
  public static String message(Throwable thrown) {
    return Objects.requireNonNullElse(thrown.getMessage(), thrown.toString());
  }
}
