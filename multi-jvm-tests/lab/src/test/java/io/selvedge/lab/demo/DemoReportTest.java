// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab.demo;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.node.testing.JsonSchemas;
import java.util.List;
import org.junit.jupiter.api.Test;

class DemoReportTest {
  private static final DemoReport.Result PASSED = new DemoReport.Result("up", true, 21.3, "fine");
  private static final DemoReport.Result FAILED =
      new DemoReport.Result("relay", false, 0.1, "lost \"3\"\nof them");

  @Test
  void reportMatchesSchema() {
    var report = new DemoReport(List.of(PASSED, FAILED), 0, 1200, 3);
    assertThat(JsonSchemas.violations("report.schema.json", report.json())).isEmpty();
    assertThat(JsonSchemas.violations("report.schema.json", report.json().replace("1200", "-1")))
        .isNotEmpty();
    assertThat(JsonSchemas.violations("report.schema.json", report.json().replace("detail", "de")))
        .isNotEmpty();
  }

  @Test
  void isOkOnlyWhenEveryCheckPasses() {
    assertThat(new DemoReport(List.of(PASSED), 0, 10, 0).ok()).isTrue();
    assertThat(new DemoReport(List.of(PASSED, FAILED), 0, 10, 0).ok()).isFalse();
    assertThat(new DemoReport(List.of(PASSED), 1, 10, 0).ok()).isFalse();
    assertThat(new DemoReport(List.of(PASSED), -1, 10, 0).ok()).isFalse();
    assertThat(new DemoReport(List.of(PASSED), 0, 10, 1).ok()).isFalse();
  }
}
