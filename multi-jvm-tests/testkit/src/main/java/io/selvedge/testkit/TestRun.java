// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.testkit;

/** The settings of the current test run, which {@code ./selvedge test} passes as properties. */
public final class TestRun {
    private TestRun() {}

    /**
     * Returns the seed from which tests draw random cases: 1 at the default level, a fresh one with
     * {@code --full}, or the value of {@code --seed}. It is between 1 and 999,999,999.
     */
    public static int seed() {
        return Integer.getInteger("selvedge.test.seed", 1);
    }

    /** Returns whether this run is at the full level, where tests try more cases. */
    public static boolean isFull() {
        return Boolean.getBoolean("selvedge.test.full");
    }
}
