// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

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

  private static String complete(String line) {
    return CompletionCandidates.of(List.of(line.split(" ", -1)));
  }
}
