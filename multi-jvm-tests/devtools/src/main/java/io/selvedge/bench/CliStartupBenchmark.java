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
 * Measures the total run time of trivial CLI commands, including the launcher. The {@code status}
 * command queries a stub that reports a fabric with one node.
 */
record CliStartupBenchmark() implements Benchmark {
    private static final String STATUS_RESPONSE =
            """
            {"status":200,"body":{"at":"2026-01-01T00:00:00Z","nodes":[{"name":"cloud1"}]}}\
            """;

    @Override
    public List<Measurement> measure(GitCheckout build) {
        try {
            var directory = Files.createTempDirectory("selvedge-start-");
            var socket = directory.resolve("node.sock");
            try (var _ = LineServer.open(socket, LineServer.Handler.of(_ -> STATUS_RESPONSE))) {
                return List.of(
                        time(build, "version"),
                        time(build, "status", "--socket", socket.toString()));
            } finally {
                Files.deleteIfExists(socket);
                Files.delete(directory);
            }
        } catch (IOException failed) {
            throw new LabException("failed to create the stub status socket: " + failed, failed);
        }
    }

    private static Measurement time(GitCheckout build, String... command) {
        long start = System.nanoTime();
        build.selvedge(command);
        double seconds = (System.nanoTime() - start) / 1e9;
        return new Measurement(command[0], "selvedge " + command[0], Unit.SECONDS, seconds);
    }
}
