// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.lab.ProcessRunner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks the GitHub workflows with actionlint. Requires micromamba or Go, and fails without. */
@Tag("slow")
class WorkflowsIT {
  private static final Path CHECKOUT = LabUnderTest.checkout();
  private static final Path CI = CHECKOUT.resolve(".github/workflows/ci.yml");
  private static final Path FULL = CHECKOUT.resolve(".github/workflows/full.yml");
  private static final Path RELEASE = CHECKOUT.resolve(".github/workflows/release.yml");
  private static final String ACTIONLINT = CHECKOUT.resolve("deploy/release/actionlint").toString();

  @Test
  void actionlintAcceptsTheWorkflows() {
    var result = ProcessRunner.run(List.of(ACTIONLINT), "");
    assertThat(result.code()).as(result.out() + result.err()).isZero();
  }

  @Test
  void actionlintRejectsMisspelledExpression(@TempDir Path directory) throws IOException {
    var broken = directory.resolve("ci.yml");
    Files.writeString(broken, Files.readString(CI).replace("failure()", "falure()"));

    var result = ProcessRunner.run(List.of(ACTIONLINT, broken.toString()), "");

    assertThat(result.code()).isOne();
    assertThat(result.out()).contains("undefined function \"falure\"");
  }

  @Test
  void workflowsCallTheDocumentedCommands() {
    assertThat(CHECKOUT.resolve("README.md")).content().contains("./selvedge test ");
    assertThat(CI).content().contains("run: .ci/run\n");
    assertThat(CHECKOUT.resolve(".ci/run")).content().contains("\n./selvedge test ||");
    assertThat(FULL).content().contains("schedule:", "run: ./selvedge test --full --part ");
    assertThat(RELEASE)
        .content()
        .contains("uses: ./.github/workflows/ci.yml\n", "run: ./selvedge release\n");
  }

  @Test
  void actionsArePinnedToCommits() throws IOException {
    for (var workflow : List.of(CI, FULL, RELEASE)) {
      assertThat(Files.readAllLines(workflow))
          .filteredOn(line -> line.contains("uses: ") && !line.contains("uses: ./"))
          .isNotEmpty()
          .allMatch(line -> line.matches(".*@[0-9a-f]{40} # v[0-9.]+"));
    }
  }
}
