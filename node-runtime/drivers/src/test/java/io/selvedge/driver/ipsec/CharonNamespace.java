// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ipsec;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/** A network namespace that belongs to this test run. Closing this object deletes the namespace. */
record CharonNamespace(String name) implements AutoCloseable {

    static CharonNamespace create(String role) throws IOException {
        var namespace = new CharonNamespace("ipsec-" + role + "-" + ProcessHandle.current().pid());
        run(List.of("ip", "netns", "add", namespace.name), "");
        namespace.ip("link", "set", "lo", "up");
        return namespace;
    }

    /** Connects two namespaces with a veth pair. Both ends are named {@code wan}. */
    static void connect(CharonNamespace first, CharonNamespace second) throws IOException {
        first.ip("link", "add", "wan", "type", "veth", "peer", "name", "wan", "netns", second.name);
    }

    List<String> prefix() {
        return List.of("ip", "netns", "exec", name);
    }

    String ip(String... arguments) throws IOException {
        var command = new ArrayList<>(List.of("ip", "-n", name));
        command.addAll(List.of(arguments));
        return run(command, "");
    }

    String exec(String input, String... command) throws IOException {
        var fullCommand = new ArrayList<>(prefix());
        fullCommand.addAll(List.of(command));
        return run(fullCommand, input);
    }

    @Override
    public void close() throws IOException {
        run(List.of("ip", "netns", "delete", name), "");
    }

    private static String run(List<String> command, String input) throws IOException {
        var process = new ProcessBuilder(command).redirectErrorStream(true).start();
        try (var stdin = process.getOutputStream()) {
            stdin.write(input.getBytes(StandardCharsets.UTF_8));
        }
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        try {
            if (process.waitFor() != 0) {
                throw new IOException(String.join(" ", command) + ": " + output);
            }
        } catch (InterruptedException stopped) {
            Thread.currentThread().interrupt();
            throw new IOException(stopped);
        }
        return output;
    }
}
