// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.devtools;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.cli.Selvedge;
import io.selvedge.cli.node.FastCliArguments;
import io.selvedge.socket.LineServer;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.ToIntBiFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks that commands parsed on the fast path, without picocli, behave as they do with picocli.
 */
class FastPathParsingTest {
    static {
        DevTools.install();
    }

    private static final String BROKEN =
            """
            {"status":200,"body":{"at":"2026-01-01T00:00:00Z","from":"a","to":"b","subjects":["x/a","x/b"],\
            "nodes":[{"node":"a","name":"a","health":"down"}],\
            "broken":{"from":"a","to":"b","link":"path","message":"so","fix":"see 'selvedge doctor', 'selvedge get a', 'selvedge apply', 'selvedge ping'"},\
            "paths":[{"from":"a","to":"b","links":[{"link":"path","state":"broken","message":"x/a is away"}]}]}}\
            """;
    private static final String NOT_FOUND =
            """
            {"status":404,"body":{"problem":"no such node: see 'selvedge nodes'"}}\
            """;

    @TempDir private Path directory;

    private record Outcome(Set<String> requests, String out, String err, int code) {}

    @ParameterizedTest
    @ValueSource(
            strings = {
                "status --socket S",
                "status -o json --socket S",
                "status --socket S -o text",
                "explain a b --socket S",
                "explain --socket S b -o json a",
                "why-not a b --socket S",
                "why-not a --no-wait b --socket S -o json",
                "status --no-wait --socket S",
                "why-not help status --socket S -o json",
                "why-not a b --socket S.gone",
                "status --lab nowhere --socket S",
                "why-not a b --config S.settings",
                "explain a b --socket S --config S.conf"
            })
    void fastPathMatchesPicocliInRequestsOutputAndExitCode(String typed) throws IOException {
        Files.writeString(
                Path.of(socket() + ".settings"),
                "selvedge.node { name = a, data-dir = \"%s\" }".formatted(directory));
        var words = words(typed);
        var fastPath = Objects.requireNonNull(FastCliArguments.of(words));
        for (var answer : List.of(BROKEN, NOT_FOUND)) {
            var byFastPath =
                    runAgainst(
                            answer,
                            (out, err) ->
                                    fastPath.print(
                                            Objects.requireNonNull(Selvedge.answer(fastPath)),
                                            out,
                                            err,
                                            Selvedge::commandLine));
            var byPicocli =
                    runAgainst(
                            answer,
                            (out, err) ->
                                    Selvedge.commandLine(words)
                                            .setOut(out)
                                            .setErr(err)
                                            .execute(words));

            assertThat(byFastPath)
                    .usingRecursiveComparison()
                    .ignoringFields("requests")
                    .isEqualTo(byPicocli);
            assertThat(byFastPath.out() + byFastPath.err()).isNotEmpty();
            if (answer.equals(BROKEN)) { // An error may end the command before a concurrent request
                // arrives.
                assertThat(byFastPath.requests()).isEqualTo(byPicocli.requests());
            }
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "doctor",
                "status a",
                "explain a",
                "explain a b c",
                "status --help",
                "status --no-wait --no-wait",
                "explain a -h b",
                "status --at 10m",
                "status --lab",
                "status --lab=a",
                "status --lab a --lab b",
                "status -o yaml",
                "status --lab -o json",
                "explain a @file",
                "explain a -- b",
                "status --api https://a --enrollment b"
            })
    void leavesOtherArgumentsToPicocli(String typed) {
        assertThat(FastCliArguments.of(words(typed))).isNull();
    }

    @Test
    void leavesInvalidPathToPicocli() {
        var fastPath = Objects.requireNonNull(FastCliArguments.of("status", "--config", "a\0b"));

        assertThat(fastPath.answer(Selvedge::answer)).isNull();
    }

    @Test
    void fastPathDoesNotLoadPicocliParser() throws Exception {
        try (var _ = LineServer.open(socket(), LineServer.Handler.of(_ -> BROKEN))) {
            var command =
                    new ProcessBuilder(
                            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                            "-Xlog:class+load",
                            "-XX:TieredStopAtLevel=1",
                            "-XX:+UseSerialGC",
                            "-cp",
                            System.getProperty("java.class.path"),
                            DevTools.class.getName(),
                            "explain",
                            "a",
                            "b");
            command.environment().put("SELVEDGE_SOCKET", socket().toString());
            var process = command.redirectErrorStream(true).start();
            var output =
                    new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

            assertThat(process.waitFor()).isOne();
            assertThat(output).contains("a is away").doesNotContain("CommandLine$Interpreter");
        }
    }

    private Outcome runAgainst(String answer, ToIntBiFunction<PrintWriter, PrintWriter> command)
            throws IOException {
        var requests = ConcurrentHashMap.<String>newKeySet();
        var out = new StringWriter();
        var err = new StringWriter();
        try (var _ =
                LineServer.open(
                        socket(),
                        LineServer.Handler.of(line -> {
                            requests.add(line);
                            return answer;
                        }))) {
            int code = command.applyAsInt(new PrintWriter(out), new PrintWriter(err));
            return new Outcome(requests, out.toString(), err.toString(), code);
        }
    }

    private String[] words(String typed) {
        return typed.replace(" S", " " + socket()).split(" ");
    }

    private Path socket() {
        return directory.resolve("node.sock");
    }
}
