// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.bench.Measurement.Unit;
import io.selvedge.lab.LabException;
import io.selvedge.socket.LineServer;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;

/**
 * Measures the total run time of trivial CLI commands, including the launcher. The {@code status} command queries a stub that reports a fabric with one node.
 */
record CommandStart() implements Benchmark {
    private static final String ANSWER =
            """
            {"status":200,"body":{"at":"2026-01-01T00:00:00Z","nodes":[{"name":"cloud1"}]}}\
            """;

    @Override
    public List<Measurement> measure(Checkout build) {
        try {
            var folder = Files.createTempDirectory("selvedge-start-");
            var socket = folder.resolve("node.sock");
            try (var _ = LineServer.open(socket, LineServer.Answers.of(_ -> ANSWER))) {
                return List.of(
                        time(build, "version"),
                        time(build, "status", "--socket", socket.toString()));
            } finally {
                Files.deleteIfExists(socket);
                Files.delete(folder);
            }
        } catch (IOException failed) {
            throw new LabException("failed to create the stub status socket: " + failed, failed);
        }
    }

    private static Measurement time(Checkout build, String... command) {
        long start = System.nanoTime();
        build.selvedge(command);
        double seconds = (System.nanoTime() - start) / 1e9;
        return new Measurement(command[0], "selvedge " + command[0], Unit.SECONDS, seconds);
    }
}
