// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.devtools;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.cli.Selvedge;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the generated completion script in a real bash. */
@ExtendWith(DevToolsExtension.class)
class CompletionCommandTest {

  /** A script that calls the completion function as bash does when the user presses Tab. */
  private static final String COMPLETE_SCRIPT =
      """
      source "$0"
      compopt() { :; } # bash allows compopt only during interactive completion
      COMP_WORDS=("$@") COMP_CWORD=$(($# - 1)) COMP_LINE="$*" COMP_POINT=${#COMP_LINE}
      [[ $(complete -p selvedge) =~ -F\\ ([^ ]+) ]] && "${BASH_REMATCH[1]}"
      printf '%s\\n' "${COMPREPLY[@]}"
      """;

  @TempDir private static Path directory;

  @BeforeAll
  static void writeTheScript() throws IOException {
    var script = new StringWriter();
    var line = Selvedge.commandLine().setOut(new PrintWriter(script));
    assertThat(line.execute("completion", "bash")).isZero();
    Files.writeString(directory.resolve("script"), script.toString());
  }

  @ParameterizedTest
  @CsvSource({
    "selvedge stat, status",
    "selvedge lab cu, cut",
    "selvedge get enrollments --kube, --kubeconfig",
    "selvedge lab add edge5 --comm, --community",
    "selvedge history --foll, --follow",
    "selvedge status -o ya, yaml",
    "selvedge enroll node --auth, --authority"
  })
  void completesPartialArgument(String typed, String completed) throws IOException {
    var command =
        new ArrayList<>(
            List.of("bash", "-c", COMPLETE_SCRIPT, directory.resolve("script").toString()));
    command.addAll(List.of(typed.split(" ")));
    var bash = new ProcessBuilder(command).redirectErrorStream(true).start();
    var output = new String(bash.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(output.lines().map(String::strip)).containsExactly(completed);
  }
}
