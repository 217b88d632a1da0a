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
import java.time.format.DateTimeParseException;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;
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
    return firstMatch(
            input,
            this::parseRelative,
            this::day,
            form(written -> OffsetDateTime.parse(written).toInstant()),
            form(written -> local(LocalDateTime.parse(written.replace(' ', 't')))),
            form(written -> local(LocalDate.parse(written).atStartOfDay())),
            form(written -> local(now.toLocalDate().atTime(LocalTime.parse(written)))))
        .orElseThrow(() ->
            new IllegalArgumentException(
                ("invalid time '%s': use a format such as"
                        + " 2026-11-22T14:00:00Z, 2026-11-22 14:00, 14:00,"
                        + " yesterday 14:00, 10m or now")
                    .formatted(text)));
  }

  private Optional<Instant> parseRelative(String input) {
    if (input.equals("now")) {
      return Optional.of(now.toInstant());
    }
    if (!AGO.matcher(input).matches()) {
      return Optional.empty();
    }
    try {
      return Optional.of(now.toInstant().minus(DurationArgument.sum(input)));
    } catch (ArithmeticException | NumberFormatException | DateTimeException tooLong) {
      return Optional.empty();
    }
  }

  private Optional<Instant> day(String input) {
    var words = input.split(" ", 2);
    var day =
        switch (words[0]) {
          case "today" -> now.toLocalDate();
          case "yesterday" -> now.toLocalDate().minusDays(1);
          default -> null;
        };
    if (day == null) {
      return Optional.empty();
    }
    return words.length == 1
        ? Optional.of(local(day.atStartOfDay()))
        : form(time -> local(day.atTime(LocalTime.parse(time)))).apply(words[1]);
  }

  private Instant local(LocalDateTime moment) {
    return moment.atZone(now.getZone()).toInstant();
  }

  @SafeVarargs
  private static Optional<Instant> firstMatch(
      String input, Function<String, Optional<Instant>>... forms) {
    for (var form : forms) {
      var moment = form.apply(input);
      if (moment.isPresent()) {
        return moment;
      }
    }
    return Optional.empty();
  }

  private static Function<String, Optional<Instant>> form(Function<String, Instant> parse) {
    return written -> {
      try {
        return Optional.of(parse.apply(written));
      } catch (DateTimeParseException other) {
        return Optional.empty();
      }
    };
  }
}
