// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.jr.ob.JSON;
import io.selvedge.socket.LineProtocolServer;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks that diagnostic commands print one answer, also if nodes are slow or unresponsive. */
class PartialResultsTest {
  private static final String ANSWER =
      """
      {"status":200,"body":{"at":"2026-01-01T00:00:00Z","from":"a","to":"b","subjects":["x/a","x/b"],\
      "state":"healthy","nodes":[{"node":"b","name":"b","since":"2026-01-01T00:00:00Z","state":"healthy",\
      "health":{"state":"healthy","since":"2026-01-01T00:00:00Z"},"measured":{"networkPolicy":{"state":"enforcing"}}}],"problems":[%s],\
      "paths":[{"from":"a","to":"b","links":[{"link":"probes","state":"%s","message":"so"}]}]}}\
      """;
  private static final String COMPLETE_ANSWER = ANSWER.formatted("", "ok");

  @TempDir private Path directory;
  private final StringWriter screen = new StringWriter();
  private final List<String> screensWhileWaiting = new CopyOnWriteArrayList<>();
  private final Queue<String> startupAnswers = new ConcurrentLinkedQueue<>();
  private int failingChecks;

  @ParameterizedTest
  @CsvSource({
    "status, pending, healthy",
    "why-not a b --explain, unknown, ' ok '",
    "why-not a b, are incomplete, no failed check was found between"
  })
  void printsOnlyTheCompleteResult(String typed, String partial, String complete)
      throws IOException {
    assertThat(run(typed)).isZero();
    assertThat(screensWhileWaiting).containsExactly("");
    assertThat(screen.toString()).contains(complete).doesNotContain(partial, "waiting");
  }

  @Test
  void statusWaitsUntilTheChecksPass() throws IOException {
    failingChecks = 2;
    assertThat(run("status --wait")).isZero();
    assertThat(screensWhileWaiting).hasSizeGreaterThan(2).containsOnly("");
    assertThat(screen.toString()).containsOnlyOnce("as of");
  }

  @Test
  void statusWaitsForAnAuthorityThatIsStillStarting() throws IOException {

    startupAnswers.add("{\"status\":503,\"body\":{\"problem\":\"the journal is not open yet\"}}");
    startupAnswers.add(
        "{\"status\":200,\"body\":{\"at\":\"2026-01-01T00:00:00Z\",\"rejections\":[{\"severity\":\"error\",\"message\":\"no"
            + " keys\"}]}}");

    assertThat(run("status --wait")).isZero();
    assertThat(screen.toString()).containsPattern("b +healthy").doesNotContain("no keys");
  }

  @Test
  void statusPrintsTheStateAndTheCulpritAfterTimeout() throws IOException {
    failingChecks = 9;
    assertThat(run("status --wait --timeout 0")).isOne();
    assertThat(screen.toString())
        .containsSubsequence("as of", "timed out after 0 s: b is outdated");
    assertThat(run("status --timeout 1s")).isEqualTo(2);
    assertThat(run("status --wait --at 1m")).isEqualTo(2);
  }

  @Test
  void omitsPartialResultInJsonOutput() throws IOException {
    assertThat(run("why-not a b --explain -o json")).isZero();
    assertThat(screensWhileWaiting).containsExactly("");
  }

  @Test
  void addsNetworkPolicyOfEachNodeToJsonStatus() throws IOException {

    assertThat(run("status -o json")).isZero();
    assertThat(JSON.std.mapFrom(screen.toString()).get("nodes"))
        .asString()
        .contains("name=b", "networkPolicy={state=enforcing,");
  }

  private int run(String typed) throws IOException {
    var socket = directory.resolve("node.sock");
    var words = (typed + " --socket " + socket).split(" ");
    try (var _ = LineProtocolServer.open(socket, LineProtocolServer.Handler.of(this::answer))) {
      return Selvedge.commandLine(words)
          .setOut(new PrintWriter(screen))
          .setErr(new PrintWriter(screen))
          .execute(words);
    }
  }

  private String answer(String line) {
    if (line.startsWith("GET /v1/checks") || line.startsWith("GET /v1/explain")) {
      screensWhileWaiting.add(screen.toString());
      return screensWhileWaiting.size() > failingChecks
          ? COMPLETE_ANSWER
          : ANSWER.formatted("{\"severity\":\"error\",\"message\":\"b is outdated\"}", "ok");
    }
    return Objects.requireNonNullElse(startupAnswers.poll(), COMPLETE_ANSWER);
  }
}
