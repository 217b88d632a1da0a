// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import io.selvedge.lab.ProcessRunner;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the upgrade test. It is skipped if the Git history lacks the commit of the last release. */
@Tag("alone")
@Tag("lab")
class UpgradeIT {
  private static final int NO_BASELINE = 77;

  @Test
  void upgradesFromTheLastReleaseAndRollsBack() {
    var script = LabUnderTest.checkout().resolve("deploy/validation/upgrade.sh");

    var result = ProcessRunner.run(List.of(script.toString()), "");

    assumeFalse(result.code() == NO_BASELINE, result.out().strip());
    assertThat(result.code()).as(result.out() + result.err()).isZero();
  }
}
