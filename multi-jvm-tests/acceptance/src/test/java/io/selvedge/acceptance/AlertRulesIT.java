// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests with {@code promtool} the alert rules that {@link OperationsIT} does not trigger. */
@Tag("lab")
class AlertRulesIT {
  static final Set<String> TESTED_ALERTS =
      Set.of(
          "SelvedgeCloudUnreachable",
          "SelvedgeRolloutStopped",
          "SelvedgeConfirmationRequired",
          "SelvedgeIntentUnreadable",
          "SelvedgeBackupTooOld",
          "SelvedgeConntrackTableFull",
          "SelvedgePodAddressesLow",
          "SelvedgeHeapNearlyFull",
          "SelvedgeNearCapacity",
          "SelvedgeClusterUnreachable",
          "SelvedgeClusterRelayed",
          "SelvedgeClusterNotAdmitted",
          "SelvedgeClusterRecordsRejected");

  @Test
  void alertsFireOnlyWhileTheirConditionPersists() throws Exception {
    var tests = Path.of("../../deploy/validation/alert-tests.yaml");
    assertThat(Files.readString(tests)).contains(TESTED_ALERTS);

    var promtool =
        new ProcessBuilder("promtool", "test", "rules", tests.toString())
            .redirectErrorStream(true)
            .start();
    var output = new String(promtool.getInputStream().readAllBytes(), UTF_8);
    assertThat(promtool.waitFor()).as(output).isZero();
  }
}
