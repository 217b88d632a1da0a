// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import java.util.Locale;

/**
 * A measured value.
 *
 * @param name of the quantity, for programs
 * @param words the same for people
 */
public record Measurement(String name, String words, Unit unit, double value) {
    /** What is counted. */
    public enum Unit {
        BYTES,
        PIECES,
        /** Of processor time in each second. */
        MILLISECONDS,
        SECONDS,
        /** That were waited in vain: no time, but a bound of it. */
        SECONDS_AT_LEAST,
        /** Pieces in each second. */
        RATE
    }

    boolean isBound() {
        return unit == Unit.SECONDS_AT_LEAST;
    }

    Measurement of(double other) {
        return new Measurement(name, words, unit, other);
    }

    /**
     * As programs get it: whole bytes and pieces, and no more digits of all else than mean
     * something.
     */
    Number rounded() {
        return switch (unit) {
            case BYTES, PIECES -> Math.round(value);
            case MILLISECONDS, RATE -> Math.round(value * 1_000) / 1_000.0;
            case SECONDS, SECONDS_AT_LEAST -> Math.round(value * 10_000) / 10_000.0;
        };
    }

    String text() {
        return switch (unit) {
            case BYTES -> String.format(Locale.ROOT, "%.1f MiB", value / (1 << 20));
            case PIECES -> String.format(Locale.ROOT, "%.0f", value);
            case MILLISECONDS -> String.format(Locale.ROOT, "%.1f ms/s", value);
            case SECONDS ->
                    value < 0.1
                            ? String.format(Locale.ROOT, "%.1f ms", value * 1_000)
                            : String.format(Locale.ROOT, "%.2f s", value);
            case SECONDS_AT_LEAST -> String.format(Locale.ROOT, "above %.0f s", value);
            case RATE -> String.format(Locale.ROOT, "%.1f /s", value);
        };
    }
}
