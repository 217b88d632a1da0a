// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

/**
 * Derives the timeout for a reply on one path from the measured round-trip times and their
 * variation (RFC 6298, section 2). The caller applies its own minimum. Not thread-safe.
 */
public final class RttEstimator {
    /** The longest timeout, in milliseconds. */
    public static final int MAX_MILLIS = 10_000;

    /**
     * The smallest margin above the round-trip time, which the RFC calls G. Without it, the timeout
     * on a steady link would be too tight for a late scheduling of the IKE daemon.
     */
    private static final int MIN_MARGIN_MILLIS = 200;

    private double smoothed = Double.NaN;
    private double variation;

    /** Records the round-trip time of a reply, even if it arrived after its timeout. */
    public void addSample(double millis) {
        if (Double.isNaN(smoothed)) {
            smoothed = millis;
            variation = millis / 2;
        } else {
            variation += (Math.abs(smoothed - millis) - variation) / 4;
            smoothed += (millis - smoothed) / 8;
        }
    }

    /** Returns the timeout in milliseconds, or 0 before the first sample. */
    public int timeoutMillis() {
        return Double.isNaN(smoothed)
                ? 0
                : (int) Math.min(MAX_MILLIS, smoothed + Math.max(MIN_MARGIN_MILLIS, 4 * variation));
    }
}
