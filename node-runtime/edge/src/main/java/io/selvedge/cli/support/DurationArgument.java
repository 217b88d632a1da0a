// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.support;

import java.time.Duration;
import java.util.Locale;
import java.util.regex.Pattern;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** How long something lasts, as people write it: {@code 30m}, {@code 1d12h}. */
public final class DurationArgument {
    private static final Pattern WHOLE = Pattern.compile("((\\d+)([smhdw]))+");
    private static final Pattern PART = Pattern.compile("(\\d+)([smhdw])");

    private DurationArgument() {}

    /** Reads one; an {@link IllegalArgumentException} says which forms there are. */
    public static Duration parse(String text) {
        try {
            var said = text.strip().toLowerCase(Locale.ROOT);
            var span = WHOLE.matcher(said).matches() ? sum(said) : Duration.ZERO;
            if (span.isPositive()) {
                return span;
            }
        } catch (ArithmeticException | NumberFormatException tooLong) {
            // Said below, as of all others.
        }
        throw new IllegalArgumentException(
                "'%s' is no length of time: write 30m, 12h or 2d".formatted(text));
    }

    /** The sum of all spans in a text; an {@link ArithmeticException} when it is too long. */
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

    /** Reads how long to wait: a number alone is of seconds, and zero waits for nobody. */
    public static final class Patience implements ITypeConverter<Duration> {
        private static final Pattern SECONDS = Pattern.compile("\\d{1,9}");

        @Override
        public Duration convert(String text) {
            try {
                return SECONDS.matcher(text).matches()
                        ? Duration.ofSeconds(Long.parseLong(text))
                        : parse(text);
            } catch (IllegalArgumentException wrong) {
                throw new TypeConversionException(wrong.getMessage());
            }
        }
    }
}
