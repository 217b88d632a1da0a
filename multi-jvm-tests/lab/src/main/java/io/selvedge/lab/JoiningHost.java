// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * A machine that becomes a node as one anywhere does: its invitation is printed on the cloud node,
 * and what is printed is typed on the machine, which makes its keys itself.
 */
record JoiningHost(LabPaths paths, String authority, String name) {
    private static final String MAIN = "io.selvedge.cli.Selvedge";
    private static final String TYPED = "selvedge join ";

    /** Gives what {@code join} said. */
    String join() {
        var settings = paths.config(authority).toString();
        var command =
                selvedge(paths.netns(authority), List.of("invite", name, "--config", settings));
        try {
            var invite = new ProcessBuilder(command).redirectErrorStream(true).start();
            try (var said = invite.inputReader(StandardCharsets.UTF_8)) {
                var joined = typed(invitation(said));
                // Until it has heard that the node has its answer; it would stay for others, too.
                var _ = said.lines().anyMatch(line -> line.startsWith(name + " joined"));
                return joined;
            } finally {
                invite.destroy();
            }
        } catch (IOException failed) {
            throw new LabException("cannot invite %s: %s".formatted(name, failed), failed);
        }
    }

    private String invitation(BufferedReader invite) throws IOException {
        var said = new ArrayList<String>();
        for (var line = invite.readLine(); line != null; line = invite.readLine()) {
            if (line.strip().startsWith(TYPED)) {
                return line.strip().substring(TYPED.length());
            }
            said.add(line);
        }
        throw new LabException("%s is not invited: %s".formatted(name, String.join("\n", said)));
    }

    private String typed(String invitation) {
        var folder = paths.enrolment(name).toString();
        var command = selvedge(paths.netns(name), List.of("join", "-", "--folder", folder));
        var joined = Exec.run(command, invitation);
        if (joined.code() != 0) {
            throw new LabException(
                    "%s did not join: %s".formatted(name, (joined.err() + joined.out()).strip()));
        }
        return joined.out().lines().findFirst().orElse("");
    }

    /** The command as the launcher runs it, in a namespace of the lab. */
    private static List<String> selvedge(Netns where, List<String> arguments) {
        return where.enter(Jvm.of(MAIN, arguments));
    }
}
