// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.jr.ob.JSON;
import io.selvedge.cli.node.LazySubcommands;
import io.selvedge.cli.node.NodeMain;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

class SelvedgeTest {
  private final StringWriter out = new StringWriter();
  private final StringWriter err = new StringWriter();

  @Test
  void printsVersionAsTextAndJson() throws Exception {
    assertThat(run("version")).isZero();
    assertThat(out.toString()).matches("selvedge \\d+\\.\\d+\\.\\d+\\S* \\(Java 25\\S*\\)\n");
    out.getBuffer().setLength(0);
    assertThat(run("version", "-o", "json")).isZero();
    assertThat(JSON.std.mapFrom(out.toString())).containsOnlyKeys("version", "java");
  }

  @Test
  void reportsUsageErrorInOneLine() {
    assertThat(run("weave")).isEqualTo(2);
    assertThat(err.toString()).startsWith("selvedge: ").contains("weave").hasLineCount(1);
    err.getBuffer().setLength(0);
    assertThat(run("version", "-o", "xml")).isEqualTo(2);
    assertThat(err.toString()).contains("xml").hasLineCount(1);
    err.getBuffer().setLength(0);
    assertThat(run()).isEqualTo(2);
    assertThat(err.toString())
        .startsWith("selvedge: missing subcommand: specify one of ")
        .contains("status")
        .endsWith("; see 'selvedge --help'\n")
        .doesNotContain("cds-train")
        .hasLineCount(1);
  }

  @Test
  void shippedCommandHasNoDeveloperTools() {
    var root = Selvedge.commandLine();
    assertThat(root.getSubcommands())
        .containsKey("status")
        .doesNotContainKeys(
            "bench build demo fuzz lab mutations package release simulate test".split(" "));
    assertHelpOmitsLabs(root);
  }

  @Test
  void shippedCommandRejectsTheLabOption() {
    assertThat(run("status", "--lab", "demo")).isEqualTo(2);
    assertThat(err.toString()).contains("Unknown option", "--lab");
  }

  @Test
  void helpOmitsEmptyGroups() {
    assertThat(Selvedge.commandLine().getUsageMessage())
        .containsSubsequence("Setup Commands:", "Configuration Commands:", "  apply ");
    assertThat(NodeMain.commandLine(LazySubcommands.NONE).getUsageMessage())
        .containsSubsequence("Troubleshooting Commands:", "  doctor ")
        .doesNotContain("Configuration Commands:");
  }

  @Test
  void edgeHasStatusAndExplainsWhereCloudCommandsRun() {
    var err = new StringWriter();
    var edge = NodeMain.commandLine(LazySubcommands.NONE).setErr(new PrintWriter(err));
    assertThat(edge.getSubcommands()).containsKey("status");
    edge.execute("history", "edge1");
    assertThat(err.toString()).contains("available only on cloud nodes");
  }

  private static void assertHelpOmitsLabs(CommandLine command) {
    assertThat(command.getUsageMessage()).doesNotContain("--lab", "selvedge lab");
    command.getSubcommands().values().forEach(SelvedgeTest::assertHelpOmitsLabs);
  }

  /** A logger lookup makes the JVM scan every jar, which takes longer than the command itself. */
  @Test
  void doesNotLookUpLoggersOnExit() throws Exception {
    var command =
        List.of(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-Xlog:class+load",
            "-XX:TieredStopAtLevel=1",
            "-XX:+UseSerialGC",
            "-cp",
            System.getProperty("java.class.path"),
            Selvedge.class.getName(),
            "version");
    var process = new ProcessBuilder(command).redirectErrorStream(true).start();
    var output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).isZero();
    assertThat(output).contains("selvedge 0.").doesNotContain("LoggerFinder");
  }

  private int run(String... args) {
    return Selvedge.commandLine()
        .setOut(new PrintWriter(out))
        .setErr(new PrintWriter(err))
        .execute(args);
  }
}
