// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.status;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.selvedge.model.Problem;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class ActiveProblemsTest {
  private static Problem raised(String message, String fix) {
    var problems = new ActiveProblems();
    problems.set("part", Problem.error(message, fix));
    return problems.all().getFirst();
  }

  @Test
  void movesOutputOfProgramToDetails() {
    var message = "command 'nft' failed with exit code 1: " + "x".repeat(200);
    assertThat(raised(message, "")).hasToString("command 'nft' failed with exit code 1");
    assertThat(raised(message, "").details()).containsExactly(message);
  }

  @Test
  void limitsEveryMessageToOneLine() {
    assertThat(raised("x".repeat(200), "").message()).hasSize(120);
    assertThat(raised("one\ntwo", "").message()).isEqualTo("one two");
    assertThat(raised("failed: short", "retry").details()).isEmpty();
  }

  @Test
  void givesEveryWriteToFullDiskTheSameFix() {
    var full = catchThrowable(() -> Files.writeString(Path.of("/dev/full"), "x")).getMessage();
    assertThat(raised("failed to write: " + full, "make it writable"))
        .hasToString("the disk is full; free some space");
    assertThat(raised("command 'nft' failed: " + full, "").fix()).as("a kernel limit").isEmpty();
  }

  @Test
  void namesMissingProgram() {
    var missing = catchThrowable(() -> new ProcessBuilder("no-such-tool").start());
    assertThat(raised("failed to apply: " + missing.getMessage(), ""))
        .hasToString("the program no-such-tool is missing; install no-such-tool");
  }

  @Test
  void usesAdviceOfExceptionAsFix() {
    var problem = raised("IKE daemon not found; install the package charon-systemd", "");
    assertThat(problem.message()).isEqualTo("IKE daemon not found");
    assertThat(problem.fix()).isEqualTo("install the package charon-systemd");
  }
}
