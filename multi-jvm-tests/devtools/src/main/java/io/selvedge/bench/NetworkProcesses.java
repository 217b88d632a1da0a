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
 * The processes in one network namespace. In a lab, these are all the processes of one node.
 * @param network the namespace's name in proc(5), such as {@code net:[4026531840]}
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
            throw new LabException("failed to list the processes in " + PROC, unreadable);
        }
    }

    /**
     * Returns the total CPU time of the namespace's processes, including their exited child processes.
     */
    Duration time() {
        return all().stream().map(ProcessFiles::time).reduce(Duration.ZERO, Duration::plus);
    }

    /**
     * Returns the number of write system calls made by the namespace's processes, including their exited child processes.
     */
    long writes() {
        return all().stream().mapToLong(ProcessFiles::writes).sum();
    }

    ProcessFiles jvm() {
        return all().stream()
                .filter(process -> process.link("exe").endsWith("/java"))
                .findFirst()
                .orElseThrow(() -> new LabException("no JVM is running in network namespace " + network));
    }
}
