// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.devtools;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.cli.Selvedge;
import io.selvedge.cli.node.FastPathArgs;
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
class PlainQuestionTest {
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
    private static final String REFUSED =
            """
            {"status":404,"body":{"problem":"no such node: see 'selvedge nodes'"}}\
            """;

    @TempDir private Path folder;

    private record Ending(Set<String> asked, String out, String err, int code) {}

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
    void bothWaysAskPrintAndEndAlike(String typed) throws IOException {
        Files.writeString(
                Path.of(socket() + ".settings"),
                "selvedge.node { name = a, data-dir = \"%s\" }".formatted(folder));
        var words = words(typed);
        var question = Objects.requireNonNull(FastPathArgs.of(words));
        for (var answer : List.of(BROKEN, REFUSED)) {
            var plainly =
                    ending(
                            answer,
                            (out, err) ->
                                    question.print(
                                            Objects.requireNonNull(Selvedge.answer(question)),
                                            out,
                                            err,
                                            Selvedge::commandLine));
            var byPicocli =
                    ending(
                            answer,
                            (out, err) ->
                                    Selvedge.commandLine(words)
                                            .setOut(out)
                                            .setErr(err)
                                            .execute(words));

            assertThat(plainly)
                    .usingRecursiveComparison()
                    .ignoringFields("requests")
                    .isEqualTo(byPicocli);
            assertThat(plainly.out() + plainly.err()).isNotEmpty();
            if (answer.equals(BROKEN)) { // An error may end the command before a concurrent request
                                         // arrives.
                assertThat(plainly.asked()).isEqualTo(byPicocli.asked());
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
                "status --api https://a --enrolment b"
            })
    void allElseIsLeftToPicocli(String typed) {
        assertThat(FastPathArgs.of(words(typed))).isNull();
    }

    @Test
    void soIsAPathThatCannotBeOne() {
        var question = Objects.requireNonNull(FastPathArgs.of("status", "--config", "a\0b"));

        assertThat(question.answer(Selvedge::answer)).isNull();
    }

    @Test
    void aQuestionStartsNoParser() throws Exception {
        try (var _ = LineServer.open(socket(), LineServer.Answers.of(_ -> BROKEN))) {
            var command =
                    new ProcessBuilder(
                            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                            "-Xlog:class+load",
                            "-cp",
                            System.getProperty("java.class.path"),
                            DevTools.class.getName(),
                            "explain",
                            "a",
                            "b");
            command.environment().put("SELVEDGE_SOCKET", socket().toString());
            var process = command.redirectErrorStream(true).start();
            var said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

            assertThat(process.waitFor()).isOne();
            assertThat(said).contains("a is away").doesNotContain("CommandLine$Interpreter");
        }
    }

    private Ending ending(String answer, ToIntBiFunction<PrintWriter, PrintWriter> command)
            throws IOException {
        var asked = ConcurrentHashMap.<String>newKeySet();
        var out = new StringWriter();
        var err = new StringWriter();
        try (var _ =
                LineServer.open(
                        socket(),
                        LineServer.Answers.of(line -> {
                            asked.add(line);
                            return answer;
                        }))) {
            int code = command.applyAsInt(new PrintWriter(out), new PrintWriter(err));
            return new Ending(asked, out.toString(), err.toString(), code);
        }
    }

    private String[] words(String typed) {
        return typed.replace(" S", " " + socket()).split(" ");
    }

    private Path socket() {
        return folder.resolve("node.sock");
    }
}
