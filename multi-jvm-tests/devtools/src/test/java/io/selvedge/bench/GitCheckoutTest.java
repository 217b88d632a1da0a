// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.selvedge.lab.LabException;
import io.selvedge.lab.ProcessRunner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests {@link GitCheckout} on a real Git repository whose launcher script prints its arguments.
 */
class GitCheckoutTest {
  @TempDir private Path directory;

  @BeforeEach
  void createTwoCommits() throws IOException {
    git("init", "-q");
    commit("echo old \"$@\"");
    commit("echo new \"$@\"; [ \"$1\" != break ] || { echo it broke >&2; exit 3; }");
  }

  @Test
  void runsEarlierCommitWithItsOwnLauncherAndRemovesWorktree() throws IOException {
    try (var current = GitCheckout.containing(Files.createDirectory(directory.resolve("target")))) {
      Path worktree;
      try (var previous = current.at("HEAD~1")) {
        worktree = previous.file("");
        assertThat(previous.selvedge("lab", "a b")).isEqualTo("old lab a b\n");
        assertThat(current.selvedge("lab")).isEqualTo("new lab\n");
        assertThat(previous.name()).isNotEqualTo(current.name());
      }
      assertThat(worktree).doesNotExist();
      assertThat(git("worktree", "list")).hasLineCount(1);
    }
    assertThat(directory.resolve("selvedge")).exists();
  }

  @Test
  void usesAnotherCheckoutInPlaceAndKeepsIt(@TempDir Path other) {
    git("worktree", "add", "--detach", other.toString(), "HEAD~1");
    try (var current = GitCheckout.containing(directory);
        var baseline = current.baseline(other.toString())) {
      assertThat(baseline.selvedge("lab")).isEqualTo("old lab\n");
    }
    assertThat(other.resolve("selvedge")).exists();
  }

  @Test
  void marksNameDirtyWhenTreeHasUncommittedChanges() throws IOException {
    assertThat(GitCheckout.containing(directory).name()).matches("[0-9a-f]+");
    Files.writeString(directory.resolve("selvedge"), "#!/bin/sh\n");
    assertThat(GitCheckout.containing(directory).name()).matches("[0-9a-f]+-dirty");
  }

  @Test
  void includesLastOutputInErrorWhenCommandFails() {
    try (var current = GitCheckout.containing(directory)) {
      assertThatThrownBy(() -> current.selvedge("break"))
          .isInstanceOf(LabException.class)
          .hasMessageContaining("'selvedge break' of build " + current.name())
          .hasMessageEndingWith("it broke");
      assertThatThrownBy(() -> current.at("nowhere"))
          .isInstanceOf(LabException.class)
          .hasMessageContaining("git");
    }
  }

  private void commit(String script) throws IOException {
    var launcher = directory.resolve("selvedge");
    Files.writeString(launcher, "#!/bin/sh\n" + script + "\n");
    Files.setPosixFilePermissions(launcher, PosixFilePermissions.fromString("rwxr-xr-x"));
    git("add", "selvedge");
    git("-c", "user.name=test", "-c", "user.email=test@localhost", "commit", "-qm", "one");
  }

  private String git(String... arguments) {
    var command = new ArrayList<>(List.of("git", "-C", directory.toString()));
    command.addAll(List.of(arguments));
    var result = ProcessRunner.run(command, "");
    assertThat(result.code()).as(result.err()).isZero();
    return result.out();
  }
}
