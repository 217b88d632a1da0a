// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.jr.ob.JSON;
import io.selvedge.socket.LineServer;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Checks that diagnostic commands print partial results before they wait for slow or unresponsive
 * nodes.
 */
class PartialResultsTest {
    private static final String ANSWER =
            """
            {"status":200,"body":{"at":"2026-01-01T00:00:00Z","from":"a","to":"b","subjects":["x/a","x/b"],\
            "nodes":[{"node":"b","name":"b","health":"healthy"}],"pending":[%s],\
            "paths":[{"from":"a","to":"b","links":[{"link":"probes","state":"%s","message":"so"}]}]}}\
            """;
    private static final String COMPLETE_ANSWER = ANSWER.formatted("", "ok");

    @TempDir private Path directory;
    private final StringWriter screen = new StringWriter();
    private final List<String> screensWhileWaiting = new CopyOnWriteArrayList<>();
    private String checks = "\"node\":\"b\",";
    private String finalAnswer = COMPLETE_ANSWER;
    private String partialAnswer = ANSWER.formatted("\"b\"", "unknown");

    @ParameterizedTest
    @CsvSource({
        "status, pending, healthy",
        "explain a b, unknown, ' ok '",
        "why-not a b, found so far, no failed check was found between"
    })
    void printsPartialResultBeforeCompleteResult(String typed, String first, String then)
            throws IOException {
        assertThat(run(typed)).isZero();
        assertThat(screensWhileWaiting)
                .singleElement()
                .asString()
                .contains(first, "waiting for b")
                .doesNotContain(then);
        assertThat(screen.toString()).contains(then);
    }

    @ParameterizedTest
    @CsvSource({"status, 0", "explain a b, 3", "why-not a b, 3", "why-not a b -o json, 3"})
    void printsOnlyPartialResultWithNoWaitOption(String typed, int code) throws IOException {
        assertThat(run(typed + " --no-wait")).isEqualTo(code);
        assertThat(screensWhileWaiting).isEmpty();
        assertThat(screen.toString())
                .contains(typed.endsWith("json") ? "pending" : "did not wait for: b");
    }

    @Test
    void showsOtherNodesWhenOneNodeIsUnresponsive() throws IOException {
        partialAnswer = ANSWER.formatted("\"b\",\"c\"", "unknown");
        finalAnswer = ANSWER.formatted("\"c\"", "ok");
        assertThat(run("status")).isZero();
        assertThat(screen.toString())
                .containsPattern("b +healthy")
                .contains("c did not respond", "! not all nodes");
    }

    @Test
    void printsUnchangedVerdictOnce() throws IOException {
        var broken =
                "\"broken\":{\"from\":\"a\",\"to\":\"b\",\"link\":\"community\",\"message\":\"none\"},\"paths\":[{";
        partialAnswer =
                partialAnswer.replace(
                        "\"paths\":[{", broken + "\"problem\":\"b has not responded yet\",");
        finalAnswer = finalAnswer.replace("\"paths\":[{", broken);

        assertThat(run("why-not a b")).isOne();

        assertThat(screen.toString()).containsOnlyOnce("fails the").contains("has not changed");
    }

    @Test
    void omitsPartialResultInJsonOutput() throws IOException {
        assertThat(run("explain a b -o json")).isZero();
        assertThat(screensWhileWaiting).containsExactly("");
    }

    @Test
    void addsNetworkPolicyOfEachNodeToJsonStatus() throws IOException {
        checks = "\"node\":\"b\",\"networkPolicy\":{\"state\":\"enforcing\"},";
        assertThat(run("status -o json")).isZero();
        assertThat(JSON.std.mapFrom(screen.toString()).get("nodes"))
                .asString()
                .contains("name=b", "networkPolicy={state=enforcing}");
    }

    @Test
    void fallsBackToFullQueryForNodeOfOlderRelease() throws IOException {
        partialAnswer = "{\"error\":\"unknown\"}";
        assertThat(run("explain a b")).isZero();
        assertThat(screen.toString()).contains("ok").doesNotContain("waiting");
    }

    private int run(String typed) throws IOException {
        var socket = directory.resolve("node.sock");
        var words = (typed + " --socket " + socket).split(" ");
        try (var _ = LineServer.open(socket, LineServer.Handler.of(this::answer))) {
            return Selvedge.commandLine(words).setOut(new PrintWriter(screen)).execute(words);
        }
    }

    private String answer(String line) {
        if (line.endsWith(" 50")) {
            return partialAnswer;
        }
        if (!line.startsWith("GET")) {
            screensWhileWaiting.add(screen.toString());
            return finalAnswer.replace("\"node\":\"b\",", checks);
        }
        return finalAnswer;
    }
}
