// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import io.selvedge.devtools.DevTools;
import io.selvedge.lab.Exec;
import io.selvedge.lab.Jvm;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** The command {@code selvedge} as a process of its own, run as the launcher runs it. */
record ForkedSelvedge(Process process, Path output) {

    static ForkedSelvedge start(Path output, String... arguments) throws IOException {
        return start(List.of(), output, arguments);
    }

    /**
     * The same, in another place.
     *
     * @param within a command that runs what follows it, such as {@code ip netns exec NAME}
     */
    static ForkedSelvedge start(List<String> within, Path output, String... arguments)
            throws IOException {
        var command = new ArrayList<>(within);
        // Whoever is started in the background ignores SIGINT, and so would all it starts.
        command.addAll(List.of("env", "--default-signal=INT"));
        command.addAll(Jvm.of(DevTools.class.getName(), List.of(arguments)));
        var process =
                new ProcessBuilder(command)
                        .directory(LabUnderTest.checkout().toFile())
                        .redirectErrorStream(true)
                        .redirectInput(new File("/dev/null"))
                        .redirectOutput(output.toFile())
                        .start();
        return new ForkedSelvedge(process, output);
    }

    /** As Ctrl-C does. */
    void interrupt() {
        Exec.run(List.of("kill", "-INT", Long.toString(process.pid())), "");
    }

    String said() {
        try {
            return Files.readString(output);
        } catch (IOException notYet) {
            return "";
        }
    }
}
