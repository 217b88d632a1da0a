// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.selvedge.cli.support.ExitCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LabPathsTest {
  @TempDir private Path base;

  /**
   * A user who has lost the authority directory must still be able to open the lab in order to
   * recover it.
   */
  @Test
  void readsLabWhenAuthorityDirectoryIsMissing() throws IOException {
    var lab = up("nc");
    assertThat(lab.authority("cloud1")).doesNotExist();
    assertThat(Lab.fabric(lab).authority()).isEqualTo("cloud1");
  }

  @Test
  void listsRunningLabsWhenNameIsUnknown() throws IOException {
    assertUnknown("start one with 'selvedge lab up");
    up("nc");
    up("demo");
    Files.createDirectories(base.resolve("half"));
    assertUnknown("use --lab to select a running lab: demo, nc");
  }

  private void assertUnknown(String hint) {
    assertThatThrownBy(() -> Lab.open(new LabPaths(base, "ncc")))
        .isInstanceOfSatisfying(
            LabException.class, unknown -> assertThat(unknown.code()).isEqualTo(ExitCode.NOT_FOUND))
        .hasMessageContainingAll("lab 'ncc' is not running", hint);
  }

  private LabPaths up(String name) throws IOException {
    var lab = new LabPaths(base, name);
    Files.createDirectories(lab.root());
    new LabFabricDescription("cloud1", LabFixtures.protectedCidrs(), new TreeMap<>())
        .write(lab.fabric());
    return lab;
  }
}
