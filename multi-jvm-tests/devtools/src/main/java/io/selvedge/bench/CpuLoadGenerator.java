// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.lab.LabException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Generates background CPU load by running busy-loop processes until it is closed. */
final class CpuLoadGenerator implements AutoCloseable {
    private final List<Process> loops = new ArrayList<>();

    CpuLoadGenerator(int count) {
        try {
            for (int i = 0; i < count; i++) {
                loops.add(new ProcessBuilder("sh", "-c", "while :; do :; done").start());
            }
        } catch (IOException failed) {
            close();
            throw new LabException(
                    "failed to start a process for background CPU load: " + failed, failed);
        }
    }

    @Override
    public void close() {
        loops.forEach(Process::destroyForcibly);
    }
}
