// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.scale;

import java.io.PrintWriter;
import java.time.Duration;

/**
 * Prints the progress of a long simulation. Within a phase it updates at most once per second on a terminal, and every ten seconds otherwise.
 */
public final class Meter {
    private static final long EVERY_NANOS = Duration.ofSeconds(1).toNanos();
    private static final long PLAIN_EVERY_NANOS = Duration.ofSeconds(10).toNanos();

    private final PrintWriter out;
    private final boolean rewrites;
    private final long start = System.nanoTime();
    private long said;
    private int width;

    /**
     * Creates a progress meter.
     * @param rewrites whether the output is a terminal, on which a single line is overwritten
     */
    public Meter(PrintWriter out, boolean rewrites) {
        this.out = out;
        this.rewrites = rewrites;
    }

    /**
     * Prints the start of a new phase immediately.
     */
    void begin(String what) {
        said = System.nanoTime();
        write(what);
    }

    /**
     * Prints progress within the current phase, unless the previous line was printed too recently.
     */
    void at(String what) {
        long now = System.nanoTime();
        if (now - said >= (rewrites ? EVERY_NANOS : PLAIN_EVERY_NANOS)) {
            said = now;
            write(what);
        }
    }

    /**
     * Clears the progress line on a terminal.
     */
    void end() {
        if (rewrites) {
            out.print("\r" + " ".repeat(width) + "\r");
            out.flush();
        }
    }

    double seconds() {
        return (System.nanoTime() - start) / 1e9;
    }

    private void write(String what) {
        var line = "%7.1fs  %s".formatted(seconds(), what);
        if (rewrites) {
            out.print("\r" + line + " ".repeat(Math.max(0, width - line.length())));
            width = line.length();
        } else {
            out.println(line);
        }
        out.flush();
    }
}
