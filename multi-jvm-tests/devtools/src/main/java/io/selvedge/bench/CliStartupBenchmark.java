// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.bench.Measurement.Unit;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.lab.LabException;
import io.selvedge.lab.ProcessRunner;
import io.selvedge.socket.LineServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Measures the total run time of CLI commands that only read, including the launcher. The commands
 * use the files of an enrolled cloud node, and a stub that reports a fabric with one node.
 *
 * @param current the checkout that creates the files, which are the same for every build
 */
record CliStartupBenchmark(GitCheckout current) implements Benchmark {
    private static final String STATUS_RESPONSE =
            """
            {"status":200,"body":{"at":"2026-01-01T00:00:00Z","nodes":[{"name":"cloud1"}]}}\
            """;

    @Override
    public List<Measurement> measure(GitCheckout build) {
        try {
            var directory = Files.createTempDirectory("selvedge-start-");
            var socket = directory.resolve("node.sock");
            var config = directory.resolve("node.conf");
            try (var _ = LineServer.open(socket, LineServer.Handler.of(_ -> STATUS_RESPONSE))) {
                Files.writeString(config, config(directory));
                Files.createDirectory(directory.resolve("records"));
                var node = "--config=" + config;
                return List.of(
                        time("version", () -> build.selvedge("version")),
                        time(
                                "status",
                                () -> build.selvedge("status", "--socket", socket.toString())),
                        time("get", () -> build.selvedge("get", node)),
                        time("get nodes", () -> build.selvedge("get", "nodes", node)),
                        time("nodes", () -> build.selvedge("nodes", node)),
                        time("stauts", () -> mistype(build)));
            } finally {
                Files.deleteIfExists(config);
                Files.deleteIfExists(directory.resolve("records"));
                Files.deleteIfExists(socket);
                Files.delete(directory);
            }
        } catch (IOException failed) {
            throw new LabException("failed to create the stub cloud node: " + failed, failed);
        }
    }

    private String config(Path dataDir) {
        return """
        selvedge.node {
          name = cloud1, data-dir = "%1$s", enrollment = "%2$s/enrolled/cloud1"
          intent { folder = "%3$s", registrations = "%2$s/authority/registrations", state = "%2$s/authority" }
        }
        """
                .formatted(dataDir, enroll(), manifests());
    }

    private Path manifests() {
        return current.file("examples/demo").toAbsolutePath();
    }

    /** Enrolls the demo's nodes in the build directory, unless an earlier round has done so. */
    private Path enroll() {
        var home = current.file("target/bench-start").toAbsolutePath();
        var root = home.resolve("root");
        var authority = home.resolve("authority");
        if (Files.notExists(root)) {
            current.selvedge("enroll", "root", "--to=" + root);
        }
        if (Files.notExists(authority)) {
            current.selvedge(
                    "enroll",
                    "authority",
                    "--fabric=beijing",
                    "--root=" + root,
                    "--to=" + authority);
        }
        if (Files.notExists(home.resolve("enrolled/cloud1"))) {
            current.selvedge(
                    "enroll",
                    "node",
                    "--authority=" + authority,
                    "--manifests=" + manifests(),
                    "--to=" + home.resolve("enrolled"));
        }
        return home;
    }

    private static void mistype(GitCheckout build) {
        var result = ProcessRunner.run(List.of(build.file("selvedge").toString(), "stauts"), "");
        if (result.code() != ExitCode.USAGE.code()) {
            throw new LabException("a mistyped command exited with code " + result.code());
        }
    }

    private static Measurement time(String command, Runnable run) {
        long start = System.nanoTime();
        run.run();
        double seconds = (System.nanoTime() - start) / 1e9;
        return new Measurement(
                command.replace(" n", "N"), "selvedge " + command, Unit.SECONDS, seconds);
    }
}
