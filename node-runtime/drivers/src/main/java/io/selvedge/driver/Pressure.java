// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;

/**
 * Whether this machine has more to do than its processors can: then what can wait has to, or what
 * cannot wait starves. By pressure stall information (PSI) and the run queue: tasks that a limit of
 * their own holds back wait, too, while processors idle. Thread-safe.
 */
public final class Pressure {
    /** The share of time, in percent, in which some task waits for a processor. */
    private static final int HIGH = 60;

    /** Tasks that run or wait to, for each processor, where a kernel has no PSI. */
    private static final int QUEUE = 3;

    private static final Pattern SOME = Pattern.compile("some avg10=(\\d+).*", Pattern.DOTALL);

    /** The fourth field of proc_loadavg(5): "running/all". */
    private static final Pattern RUNNING = Pattern.compile("(\\d+)/\\d+");

    private final Path proc;
    private final int processors;

    public Pressure() {
        this(Path.of("/proc"), Runtime.getRuntime().availableProcessors());
    }

    /** With what stands in a folder like {@code /proc}. */
    Pressure(Path proc, int processors) {
        this.proc = proc;
        this.processors = processors;
    }

    /** As of the last seconds; false when the kernel does not tell. */
    public boolean isHigh() {
        try {
            var some = SOME.matcher(Files.readString(proc.resolve("pressure/cpu")));
            return some.matches()
                    && Integer.parseInt(some.group(1)) >= HIGH
                    && isQueueAbove(processors);
        } catch (IOException noPsi) {
            return isQueueAbove(QUEUE * processors);
        }
    }

    private boolean isQueueAbove(int tasks) {
        try {
            var running = RUNNING.matcher(Files.readString(proc.resolve("loadavg")));
            return running.find() && Integer.parseInt(running.group(1)) > tasks;
        } catch (IOException untold) {
            return false;
        }
    }
}
