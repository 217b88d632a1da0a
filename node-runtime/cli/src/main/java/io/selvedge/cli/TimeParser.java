// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.cli.support.DurationArgument;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.Locale;
import java.util.regex.Pattern;

/**
 * Parses the points in time that users type on the command line.
 *
 * <p>Accepts ISO 8601 with an offset or in the local time zone, short forms such as {@code 14:00},
 * {@code yesterday 14:00} and {@code 2026-11-22 14:00}, the word {@code now}, and durations before
 * now such as {@code 10m} or {@code 2h30m}.
 */
final class TimeParser {
  private static final Pattern AGO = Pattern.compile("((\\d+)([smhdw]))+( ago)?");
  private final ZonedDateTime now;

  TimeParser(ZonedDateTime now) {
    this.now = now;
  }

  static TimeParser fromNow() {
    return new TimeParser(ZonedDateTime.now(ZoneId.systemDefault()));
  }

  /**
   * Parses a point in time.
   *
   * @throws IllegalArgumentException if the text is invalid; the message lists the accepted formats
   */
  Instant parse(String text) {
    var input = text.strip().toLowerCase(Locale.ROOT).replaceAll("\\s+", " ");
    try {
      return parseNormalized(input);
    } catch (ArithmeticException | NumberFormatException | DateTimeException invalid) {
      throw new IllegalArgumentException(
          ("invalid time '%s': use a format such as 2026-11-22T14:00:00Z, 2026-11-22 14:00, 14:00,"
                  + " yesterday 14:00, 10m or now")
              .formatted(text),
          invalid);
    }
  }

  private Instant parseNormalized(String input) {
    if (input.equals("now")) {
      return now.toInstant();
    }
    if (AGO.matcher(input).matches()) {
      return now.toInstant().minus(DurationArgument.sum(input));
    }
    var words = input.split(" ", 2);
    if (words[0].equals("today") || words[0].equals("yesterday")) {
      var day = now.toLocalDate().minusDays(words[0].equals("today") ? 0 : 1);
      return local(day.atTime(words.length == 1 ? LocalTime.MIDNIGHT : LocalTime.parse(words[1])));
    }
    if (!input.contains(":")) {
      return local(LocalDate.parse(input).atStartOfDay());
    }
    if (!input.contains("-")) {
      return local(now.toLocalDate().atTime(LocalTime.parse(input)));
    }
    boolean hasOffset = input.matches(".*:.*[z+-].*");
    return hasOffset
        ? OffsetDateTime.parse(input).toInstant()
        : local(LocalDateTime.parse(input.replace(' ', 't')));
  }

  private Instant local(LocalDateTime moment) {
    return moment.atZone(now.getZone()).toInstant();
  }
}
