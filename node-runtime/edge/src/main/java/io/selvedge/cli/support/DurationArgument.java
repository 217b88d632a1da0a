// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.support;

import java.time.Duration;
import java.util.Locale;
import java.util.regex.Pattern;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/**
 * Parses durations given on the command line, such as {@code 30m} or {@code 1d12h}. The units are
 * s, m, h, d and w.
 */
public final class DurationArgument {
  private static final Pattern WHOLE = Pattern.compile("((\\d+)([smhdw]))+");
  private static final Pattern PART = Pattern.compile("(\\d+)([smhdw])");

  private DurationArgument() {}

  /**
   * Parses a positive duration.
   *
   * @throws IllegalArgumentException if the text is invalid; the message shows valid examples
   */
  public static Duration parse(String text) {
    try {
      var normalized = text.strip().toLowerCase(Locale.ROOT);
      var duration = WHOLE.matcher(normalized).matches() ? sum(normalized) : Duration.ZERO;
      if (duration.isPositive()) {
        return duration;
      }
    } catch (ArithmeticException | NumberFormatException tooLong) {
      // Reported below, like any other invalid input.
    }
    throw new IllegalArgumentException(
        "'%s' is not a valid duration: use a value such as 30m, 12h or 2d".formatted(text));
  }

  /**
   * Adds up all number-and-unit parts of a text, such as {@code 2h} and {@code 30m} in {@code
   * 2h30m}.
   *
   * @throws ArithmeticException if the sum overflows
   */
  public static Duration sum(String text) {
    return PART.matcher(text)
        .results()
        .map(part -> unit(part.group(2)).multipliedBy(Long.parseLong(part.group(1))))
        .reduce(Duration.ZERO, Duration::plus);
  }

  private static Duration unit(String letter) {
    return switch (letter) {
      case "s" -> Duration.ofSeconds(1);
      case "m" -> Duration.ofMinutes(1);
      case "h" -> Duration.ofHours(1);
      case "d" -> Duration.ofDays(1);
      default -> Duration.ofDays(7);
    };
  }

  /**
   * A picocli converter for timeout options. A number without a unit means seconds, and zero means
   * not to wait.
   */
  public static final class TimeoutConverter implements ITypeConverter<Duration> {
    private static final Pattern SECONDS = Pattern.compile("\\d{1,9}");

    @Override
    public Duration convert(String text) {
      try {
        return SECONDS.matcher(text).matches()
            ? Duration.ofSeconds(Long.parseLong(text))
            : parse(text);
      } catch (IllegalArgumentException invalid) {
        throw new TypeConversionException(invalid.getMessage());
      }
    }
  }
}
