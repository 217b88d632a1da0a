// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.jr.ob.JSON;
import io.selvedge.actors.audit.MemoryAuditTrail;
import io.selvedge.api.AuthorityApiHandler;
import io.selvedge.api.InMemoryAuthorityStatus;
import io.selvedge.api.SampleAuditHistory;
import io.selvedge.cli.node.LazySubcommands;
import io.selvedge.cli.node.NodeMain;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.Terminal;
import io.selvedge.driver.ipsec.ActiveEspBackend;
import io.selvedge.driver.ipsec.EspBackend;
import io.selvedge.node.diagnostics.ApiResponse;
import io.selvedge.node.diagnostics.DiagnosticsRequest;
import io.selvedge.node.diagnostics.HealthModelInputs;
import io.selvedge.node.diagnostics.NodeStatusBuilder;
import io.selvedge.node.status.DriverOperationCounter;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.node.testing.ObservedFabric;
import io.selvedge.socket.LineProtocolServer;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** Tests the commands that query the authority through the socket of a cloud node. */
class AuthorityCommandsTest {
  @TempDir private Path directory;
  private final SampleAuditHistory history = new SampleAuditHistory();
  private final StringWriter out = new StringWriter();
  private final StringWriter err = new StringWriter();
  private Function<String[], CommandLine> commandLine = Selvedge::commandLine;
  private LineProtocolServer socket;

  @BeforeEach
  void open() throws IOException {
    open(
        new AuthorityApiHandler(
            history.trail(),
            InstantSource.fixed(SampleAuditHistory.END),
            SampleAuditHistory::liveStatus,
            SampleAuditHistory::diagnosticsReply));
  }

  private void open(AuthorityApiHandler api) throws IOException {
    socket =
        LineProtocolServer.open(
            directory.resolve("node.sock"), LineProtocolServer.Handler.of(api::line));
  }

  @AfterEach
  void close() {
    socket.close();
  }

  @Test
  void historyWarnsOnlyIfEntriesHaveExpired() throws IOException {
    assertThat(run("history", "edge1", "edge2")).isZero();
    assertThat(err.toString()).isEmpty();

    socket.close();
    var answer =
        "{\"status\":200,\"body\":{\"entries\":[],\"expiredUntil\":\"2025-06-15T12:00:00Z\"}}";
    socket =
        LineProtocolServer.open(
            directory.resolve("node.sock"), LineProtocolServer.Handler.of(_ -> answer));

    assertThat(run("history", "edge1", "edge2")).isZero();
    assertThat(err.toString()).contains("the history is incomplete", "2025-06-1");
  }

  @Test
  void historyPrintsTableOfEventsAndCauses() {
    assertThat(run("history", "edge1", "edge2")).isZero();
    assertThat(out.toString().lines().toList())
        .hasSize(3)
        .first()
        .asString()
        .matches("TIME +BY +EVENT +MESSAGE +CAUSE");
    assertThat(out.toString())
        .contains("established", "the tunnel is up: direct")
        .contains("edge1  established")
        .doesNotContain("@1.3");
    assertThat(run("history", "edge1:edge2", "-o", "wide")).isZero();
    assertThat(out.toString()).contains("planned (Community beijing/community:line@1.3)");
  }

  @Test
  void historyFiltersByTimeAndPrintsJson() throws IOException {
    var since = SampleAuditHistory.START.plusSeconds(90).toString();
    assertThat(run("history", "edge1|edge2", "--since", since, "-o", "json")).isZero();
    assertThat(JSON.std.mapFrom(out.toString()).get("entries"))
        .asInstanceOf(org.assertj.core.api.InstanceOfAssertFactories.LIST)
        .hasSize(1);
  }

  @Test
  void historySuggestsSimilarNamesForUnknownName() {
    assertThat(run("history", "egde1")).isEqualTo(ExitCode.NOT_FOUND.code());
    assertThat(err.toString())
        .isEqualTo("selvedge: nothing is named 'egde1'; did you mean edge1?\n");
    err.getBuffer().setLength(0);
    assertThat(run("history", "edge2", "egde1")).isEqualTo(ExitCode.NOT_FOUND.code());
    assertThat(err.toString())
        .as("the error identifies which of the two names is unknown")
        .isEqualTo("selvedge: nothing is named 'egde1'; did you mean edge1?\n");
  }

  @Test
  void statusShowsStateAtRequestedTime() {
    assertThat(run("status", "--at", SampleAuditHistory.START.plusSeconds(90).toString())).isZero();
    assertThat(out.toString())
        .contains("as of ", "edge1", "plant-a", "planned")
        .doesNotContain("established");
    out.getBuffer().setLength(0);
    assertThat(run("status")).isZero();
    assertThat(out.toString()).containsPattern("edge1 +edge2 +established");
  }

  @Test
  void statusShowsPastOutage() {
    history.blockTraffic("<FORWARD> \"drops\"");
    var at = SampleAuditHistory.START.plusSeconds(270).toString();
    var since = Terminal.time(SampleAuditHistory.START.plusSeconds(240));
    var until = Terminal.time(SampleAuditHistory.START.plusSeconds(300));
    assertThat(run("status", "--at", at)).isZero();
    assertThat(out.toString())
        .containsPattern("edge1 +down +edge +plant-a +%s +%s".formatted(since, until))
        .containsPattern("edge2 +down +%s +%s .*edge1: <FORWARD>".formatted(since, until));
  }

  @Test
  void statusListsProblemsFirst() {
    assertThat(run("status")).isZero();
    assertThat(out.toString())
        .contains(
            "\n! edge2: cni: no such directory\n", "\n! a.yaml:1:1: is wrong\n  fix: fix it\nNODE");
  }

  @Test
  void statusShowsHealthOnlyForCurrentTime() {
    assertThat(run("status")).isZero();
    assertThat(out.toString())
        .containsPattern("NODE +HEALTH ")
        .containsPattern("edge1 +healthy .* 0.2.0 ")
        .containsPattern("edge2 +degraded ")
        .contains("! edge3: the node is not responding\n");
    out.getBuffer().setLength(0);
    assertThat(run("status", "--at", SampleAuditHistory.START.plusSeconds(90).toString())).isZero();
    assertThat(out.toString())
        .as("edge2 had not reported yet, and the values of queries are not recorded")
        .containsPattern("edge2 +unknown")
        .doesNotContain("edge3", "LAST SEEN", "PROBLEM");
  }

  /** After a restore, an empty table would wrongly suggest that all data is lost. */
  @Test
  void statusShowsTheLocalNodeIfItHasNoAuthority() throws IOException {
    var status =
        new NodeStatusBuilder(
                "edge7",
                new NodeStatusRegistry(),
                new DriverOperationCounter(),
                () -> Duration.ZERO,
                () -> null,
                () -> new ActiveEspBackend(EspBackend.AUTO, null),
                Map::of)
            .json();
    var error = "{\"error\":\"this node does not run the authority\"}";
    socket.close();
    socket =
        LineProtocolServer.open(
            directory.resolve("node.sock"),
            LineProtocolServer.Handler.of(line -> line.equals("status") ? status : error));

    assertThat(run("status")).isZero();
    assertThat(out.toString()).containsPattern("NODE +HEALTH.*\nedge7 ");
    assertThat(run("status", "--at", "10m")).isEqualTo(ExitCode.REFUSED.code());
  }

  @Test
  void failsInsteadOfShowingEmptyFabricWhileHistoryLoads() throws IOException {
    socket.close();
    var api =
        new AuthorityApiHandler(
            new MemoryAuditTrail(),
            InstantSource.fixed(SampleAuditHistory.END),
            () -> new InMemoryAuthorityStatus(Map.of(), List.of(), null, List.of()),
            SampleAuditHistory::diagnosticsReply);
    open(api);
    var subcommands =
        new LazySubcommands(List.of("status"), _ -> new StatusCommand(Duration.ofMillis(10)));
    commandLine = args -> NodeMain.commandLine(subcommands, args);
    assertThat(run("status")).isEqualTo(ExitCode.UNREACHABLE.code());
    assertThat(err.toString()).contains("try again shortly", "selvedge doctor");
  }

  @Test
  void statusWaitsUntilAuditLogListsEveryNode() throws IOException {
    for (var node : List.of("edge1", "cloud1")) {
      socket.close();
      var health = new ObservedFabric().add(node, node, HealthModelInputs.Trait.EDGE).health();
      open(
          new AuthorityApiHandler(
              history.trail(),
              InstantSource.fixed(SampleAuditHistory.END),
              SampleAuditHistory::liveStatus,
              request ->
                  request instanceof DiagnosticsRequest.Checks
                      ? ApiResponse.ok(health)
                      : SampleAuditHistory.diagnosticsReply(request)));

      assertThat(run("status", "--wait", "--timeout=1s") == 0)
          .as("%s", err)
          .isEqualTo(node.equals("edge1"));
    }
    assertThat(err.toString()).contains("the audit log does not list cloud1 yet");
  }

  @Test
  void statusShowsWhenNodesWereLastSeen() {
    assertThat(run("status")).isZero();
    assertThat(out.toString())
        .contains("LAST SEEN")
        .containsPattern("edge1 .*" + Terminal.time(SampleAuditHistory.END.minusSeconds(60)));
  }

  @Test
  void rejectsInvalidTimeWithOneLineError() {
    assertThat(run("status", "--at", "soon")).isEqualTo(ExitCode.USAGE.code());
    assertThat(err.toString()).contains("invalid time 'soon'").hasLineCount(1);
  }

  @Test
  void reportsUnreachableNode() {
    assertThat(execute("status", "--socket", directory.resolve("none").toString()))
        .isEqualTo(ExitCode.UNREACHABLE.code());
    assertThat(err.toString()).contains("check that the node agent is running").hasLineCount(1);
  }

  @Test
  void historyFollowPrintsNewEvents() throws InterruptedException {
    var following = Thread.ofVirtual().start(() -> run("history", "edge1", "edge2", "-f"));
    await().atMost(Duration.ofSeconds(20)).until(() -> out.toString().contains("established"));
    history.loseTunnel();
    await().atMost(Duration.ofSeconds(20)).until(() -> out.toString().contains("lost"));
    following.interrupt();
    following.join();
    assertThat(out.toString().lines()).hasSize(4);
  }

  @Test
  void whyNotShowsFirstBrokenLinkAndFix() {
    assertThat(run("why-not", "edge1", "edge2")).isEqualTo(ExitCode.FAILED.code());
    assertThat(out.toString())
        .isEqualTo(
            """
            the path from edge1 to edge2 fails the path check: no path for 12 s
              - check that the node is running
              - edge2 did not respond
            """);
  }

  /** A script would interpret exit code 0 as a verified path. */
  @Test
  void exitsAsUnreachableWhenOneEndIsUnresponsive() {
    for (var option : List.of("--explain=false", "--explain")) {
      assertThat(run("why-not", "edge1", "edge3", option))
          .as(option)
          .isEqualTo(ExitCode.UNREACHABLE.code());
    }
    assertThat(out.toString()).startsWith("cannot determine what is wrong");
  }

  @Test
  void explainShowsAllLinksInBothDirections() {
    assertThat(run("why-not", "edge1", "edge2", "--explain")).isEqualTo(ExitCode.FAILED.code());
    assertThat(out.toString())
        .containsPattern("edge1 to edge2\nLINK +STATE +REASON +RECORDS\npath +failed +no path")
        .contains(
            "  - path: check that the node is running",
            "\n\nedge2 to edge1\n! edge2 did not respond");
  }

  @Test
  void doctorListsProblems() {
    assertThat(run("doctor")).isEqualTo(ExitCode.FAILED.code());
    assertThat(out.toString())
        .isEqualTo(
            """
            NODE   HEALTH    TUNNELS         RECORDS   VERSION
            edge1  healthy   2 of 2 healthy  synced    0.2.0
            edge2  degraded  1 of 1 healthy  outdated
            edge3  unknown                             0.1.0
            ! edge2: cni: no such directory
            ! edge3: the node is not responding
              fix: check that its agent is running
            - edge1: traffic to edge3 is relayed
            1 of 3 nodes are healthy
            """);
  }

  @Test
  void pingShowsReplyCountAndRoundTripTimes() {
    assertThat(run("ping", "edge1", "edge2", "-c", "3")).isZero();
    assertThat(out.toString())
        .isEqualTo(
            "edge1 to edge2 (10.244.2.254): 2 of 3 pings answered, round trip 12.50 to 17.50 ms,"
                + " average 15.00 ms\n");
  }

  private int run(String... args) {
    var all = new ArrayList<>(List.of(args));
    all.add("--socket");
    all.add(directory.resolve("node.sock").toString());
    return execute(all.toArray(String[]::new));
  }

  private int execute(String... args) {
    return commandLine
        .apply(args)
        .setOut(new PrintWriter(out))
        .setErr(new PrintWriter(err))
        .execute(args);
  }
}
