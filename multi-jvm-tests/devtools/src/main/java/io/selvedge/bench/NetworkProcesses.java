// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.lab.LabException;
import io.selvedge.lab.Netns;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * The processes of one network namespace: in a lab, all that a node runs.
 *
 * @param network its name in proc(5), as {@code net:[4026531840]}
 */
record NetworkProcesses(String network) {
    private static final Path PROC = Path.of("/proc");

    static NetworkProcesses of(Netns netns) {
        return new NetworkProcesses(netns.must("readlink", "/proc/self/ns/net").strip());
    }

    List<ProcessFiles> all() {
        try (var folders = Files.newDirectoryStream(PROC, "[0-9]*")) {
            var all = new ArrayList<ProcessFiles>();
            for (var folder : folders) {
                var process = new ProcessFiles(folder);
                if (network.equals(process.link("ns/net"))) {
                    all.add(process);
                }
            }
            return all;
        } catch (IOException unreadable) {
            throw new LabException("cannot list " + PROC, unreadable);
        }
    }

    /** Processor time of them all, and of their children that have ended. */
    Duration time() {
        return all().stream().map(ProcessFiles::time).reduce(Duration.ZERO, Duration::plus);
    }

    /** System calls that wrote, of them all and of their children that have ended. */
    long writes() {
        return all().stream().mapToLong(ProcessFiles::writes).sum();
    }

    ProcessFiles jvm() {
        return all().stream()
                .filter(process -> process.link("exe").endsWith("/java"))
                .findFirst()
                .orElseThrow(() -> new LabException("no JVM runs in " + network));
    }
}
