// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.Comparator;

/**
 * A hybrid logical clock timestamp: wall-clock milliseconds that never decrease, plus a counter for
 * events within one millisecond. An effect always has a later timestamp than its cause, even across
 * nodes.
 */
public record Hlc(long millis, int count) implements Comparable<Hlc> {
    /** The earliest possible timestamp. */
    public static final Hlc ZERO = new Hlc(0, 0);

    private static final Comparator<Hlc> ORDER =
            Comparator.comparingLong(Hlc::millis).thenComparingInt(Hlc::count);

    public Hlc {
        if (millis < 0 || count < 0) {
            throw new IllegalArgumentException(
                    "a hybrid logical clock timestamp must not be negative");
        }
    }

    /** Parses the {@code millis.count} format of {@link #toString}. */
    public static Hlc parse(String text) {
        int dot = text.indexOf('.');
        if (dot < 0) {
            throw new IllegalArgumentException(
                    "invalid timestamp '" + text + "': expected millis.count");
        }
        return new Hlc(
                Long.parseLong(text.substring(0, dot)), Integer.parseInt(text.substring(dot + 1)));
    }

    public Hlc max(Hlc other) {
        return compareTo(other) >= 0 ? this : other;
    }

    @Override
    public int compareTo(Hlc other) {
        return ORDER.compare(this, other);
    }

    @Override
    public String toString() {
        return millis + "." + count;
    }
}
