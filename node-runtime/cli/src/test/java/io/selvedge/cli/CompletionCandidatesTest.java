// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CompletionCandidatesTest {
  @Test
  void completesCommandsOptionsAndValues() {
    assertThat(complete("--context x sta"))
        .startsWith("status\tShow ")
        .endsWith("\n:4\n")
        .hasLineCount(2);
    assertThat(complete("cluster inv")).startsWith("invite\t");
    assertThat(complete("help cluster inv")).startsWith("invite\t");
    assertThat(complete("describe --con")).contains("--config\t", "--context\t");
    assertThat(complete("describe -o j")).isEqualTo("json\njsonpath\n:4\n");
    assertThat(complete("describe --output=j")).isEqualTo("--output=json\n--output=jsonpath\n:4\n");
    assertThat(complete("")).contains("doctor\t").doesNotContain("cds-train");
  }

  @Test
  void leavesFileNamesToTheShell() {
    assertThat(complete("apply -f ")).isEqualTo(":0\n");
    assertThat(complete("--kubeconfig ")).isEqualTo(":0\n");
    assertThat(complete("restore ")).isEqualTo(":0\n");
  }

  @Test
  void completesContexts(@TempDir Path directory) throws IOException {
    var file = directory.resolve("kubeconfig");
    var line = "--kubeconfig %s status --context p".formatted(file);
    assertThat(complete(line)).isEqualTo(":4\n");
    Files.writeString(file, "contexts: [{ name: prod }, { name: test }]");
    assertThat(complete(line)).isEqualTo("prod\n:4\n");
  }

  /** Runs the script in the real shell, with a fake program that checks its arguments. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          fish | source script; complete -C 'selvedge cluster inv'
          zsh  | compdef() {}; _describe() { print -l $candidates }; source ./script; words=(selvedge cluster inv) CURRENT=3 PREFIX=inv; _selvedge
          """)
  void scriptShowsCandidatesWithDescriptions(String shell, String commands, @TempDir Path directory)
      throws IOException {
    assumeTrue(Files.isExecutable(Path.of("/usr/bin", shell)), shell + " is not installed");
    var script = new StringWriter();
    Selvedge.commandLine("completion").setOut(new PrintWriter(script)).execute("completion", shell);
    Files.writeString(directory.resolve("script"), script.toString());
    Files.writeString(directory.resolve("answer"), complete("cluster inv"));
    var program =
        Files.writeString(
            directory.resolve("selvedge"),
            "#!/bin/sh\n[ \"$*\" = '__complete cluster inv' ] && cat answer\n");
    assertThat(program.toFile().setExecutable(true)).isTrue();
    var builder = new ProcessBuilder(shell, "-c", commands).directory(directory.toFile());
    builder.environment().put("PATH", directory + ":" + System.getenv("PATH"));
    builder.environment().put("HOME", directory.toString());
    assertThat(builder.redirectErrorStream(true).start().getInputStream())
        .asString(StandardCharsets.UTF_8)
        .matches("invite[:\t]Print a one-time token.*\n");
  }

  private static String complete(String line) {
    return CompletionCandidates.of(List.of(line.split(" ", -1)));
  }
}
