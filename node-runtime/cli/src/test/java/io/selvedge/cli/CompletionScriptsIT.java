// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("packaging")
class CompletionScriptsIT {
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
    var script = new StringWriter();
    Selvedge.commandLine("completion").setOut(new PrintWriter(script)).execute("completion", shell);
    Files.writeString(directory.resolve("script"), script.toString());
    Files.writeString(
        directory.resolve("answer"), CompletionCandidates.of(List.of("cluster", "inv")));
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
}
