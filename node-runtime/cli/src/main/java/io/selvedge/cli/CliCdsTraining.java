// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import com.typesafe.config.ConfigUtil;
import io.selvedge.cli.node.FastCliArguments;
import io.selvedge.cli.support.ExitCode;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Runs common CLI commands against a fake cloud node, so that the JVM can record the loaded classes
 * in a class data sharing (CDS) archive. The fake responses cover nodes, tunnels, events and
 * errors, so that all output code is loaded.
 */
public final class CliCdsTraining {
    private static final String SAMPLE_RESPONSE =
            """
            {"status":200,"body":{"at":"2026-12-31T00:00:00.5Z","from":"a","to":"b",
             "subjects":["x/a","x/b"],"milliseconds":[1.5],"pending":["b"],
             "nodes":[{"node":"a","name":"a","subject":"x/a","health":"healthy","roles":["edge"],
              "since":"2026-01-01T00:00:00Z","errors":["so"],"tunnels":1,"current":true}],
             "tunnels":[{"low":"a","high":"b","state":"lost","ends":[{"detail":"so"}]}],
             "entries":[{"sequence":1,"happened":"2026-01-01T00:00:00Z","message":"so",
              "cause":{"rule":"so","records":["x"]}}],
             "paths":[{"from":"a","to":"b","links":[{"link":"path","state":"degraded","message":"so","fix":"so"}]}]}}
            """
                    .replace("\n", "");

    private static final List<String> RESPONSES =
            List.of(
                    SAMPLE_RESPONSE,
                    SAMPLE_RESPONSE
                            .replace("healthy", "down")
                            .replace(
                                    "\"pending\":[\"b\"]",
                                    "\"broken\":{\"link\":\"route\",\"fix\":\"'selvedge doctor'\"}"),
                    SAMPLE_RESPONSE.replace("pending", "problems"),
                    "{\"status\":404,\"body\":{\"problem\":\"so\"}}");

    private static final List<String> FAST_PATH_COMMANDS =
            List.of("status", "explain a b", "why-not a b", "status -o json");
    private static final List<String> OTHER_COMMANDS = List.of("doctor", "history a", "ping a b");

    private CliCdsTraining() {}

    /**
     * Runs the {@code status}, {@code explain} and {@code why-not} commands against fake responses,
     * so that the JVM can record an ahead-of-time (AOT) cache (JEP 483). The only argument is a
     * working directory.
     *
     * <p>Other commands are left out. The JVM loads all classes of an AOT cache at every start, so
     * the cache helps only commands that need most of those classes.
     */
    public static void main(String[] arguments) throws IOException {
        var directory = Path.of(arguments[0]);
        for (var answer : RESPONSES) {
            run(directory, FAST_PATH_COMMANDS, answer);
        }
        var socket = directory.resolve("node.sock");
        try (var _ = serve(socket, SAMPLE_RESPONSE)) {
            Selvedge.main(new String[] {"status", "--socket", socket.toString()});
        }
    }

    static void run(Path directory) throws IOException {
        run("help");
        run("version -o json");
        run(directory, FAST_PATH_COMMANDS, SAMPLE_RESPONSE);
        run(directory, OTHER_COMMANDS, SAMPLE_RESPONSE);
    }

    private static void run(Path directory, List<String> lines, String answer) throws IOException {
        var socket = directory.resolve("node.sock");
        var config =
                Files.writeString(
                        directory.resolve("node.conf"),
                        """
                        # Each kind of value.
                        selvedge.node { name = a, data-dir = %s, lan { port = 1, announce = true }, uplinks = [] }
                        selvedge.node.reconcile.interval = 1 s
                        """
                                .formatted(ConfigUtil.quoteString(directory.toString())));
        try (var _ = serve(socket, answer)) {
            for (var line : lines) {
                run(line + " --config " + config);
            }
        }
    }

    /**
     * Serves a fixed response on a Unix socket. Does not use {@code LineServer}, whose logging
     * classes would also end up in the archive.
     */
    private static ServerSocketChannel serve(Path socket, String answer) throws IOException {
        Files.deleteIfExists(socket);
        var server =
                ServerSocketChannel.open(StandardProtocolFamily.UNIX)
                        .bind(UnixDomainSocketAddress.of(socket));
        Thread.ofPlatform()
                .daemon()
                .start(() -> {
                    while (server.isOpen()) {
                        try (var client = server.accept()) {
                            client.read(ByteBuffer.allocate(1_024));
                            client.write(StandardCharsets.UTF_8.encode(answer));
                        } catch (IOException closed) {
                            // No handling is needed here, because the client's request fails and
                            // reports the error.
                        }
                    }
                });
        return server;
    }

    private static void run(String line) {
        var arguments = line.split(" ");
        var discard = new PrintWriter(Writer.nullWriter());
        var question = FastCliArguments.of(arguments);
        var answer = question == null ? null : Selvedge.answer(question);
        int code =
                question == null || answer == null
                        ? Selvedge.commandLine(arguments).setOut(discard).execute(arguments)
                        : question.print(answer, discard, discard, Selvedge::commandLine);
        if (code == ExitCode.USAGE.code()) {
            throw new IllegalStateException(
                    "class data sharing (CDS) training command '%s' exited with code %d"
                            .formatted(line, code));
        }
    }
}
