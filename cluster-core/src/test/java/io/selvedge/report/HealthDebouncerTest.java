// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.report;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.HealthChange;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class HealthDebouncerTest {
  private static final HealthDebouncer.Observation HEALTHY = HealthDebouncer.Observation.HEALTHY;
  private static final HealthDebouncer.Observation UNDIAGNOSED =
      new HealthDebouncer.Observation(HealthChange.Level.DOWN, null, "", true);
  private static final HealthDebouncer.Observation FIREWALL =
      new HealthDebouncer.Observation(HealthChange.Level.DOWN, "dropped", "firewall", false);

  private final HealthDebouncer debouncer = new HealthDebouncer(true);
  private long second;

  @Test
  void recordsNoOutageForSlowStartup() {
    assertThat(observe(UNDIAGNOSED, 100)).isEmpty();
    assertThat(observe(FIREWALL, 5)).isEmpty();
    assertThat(observe(HEALTHY, 1_000))
        .as("the first result ends any outage from before the restart")
        .containsExactly("105 healthy first result after the agent started");
  }

  @Test
  void recordsOutageThatExistsAtStartupFromItsStart() {
    observe(UNDIAGNOSED, 5);
    assertThat(observe(FIREWALL, 25)).containsExactly("0 down dropped");
  }

  @Test
  void isSettledOnlyAfterGoodHealthHasBeenReported() {
    for (int outages = 0; outages < 2; outages++) {
      assertThat(observe(HEALTHY, 3)).isEmpty();
      assertThat(debouncer.isSettled()).isFalse();
      assertThat(observe(HEALTHY, 1)).hasSize(1);
      assertThat(debouncer.isSettled()).isTrue();
      observe(FIREWALL, 10);
    }
  }

  @Test
  void recordsPeerThatNeverComesUp() {
    assertThat(observe(UNDIAGNOSED, 500)).hasSize(1);
  }

  @Test
  void recordsOutageWithCauseStartAndEnd() {
    observe(HEALTHY, 10);
    assertThat(observe(UNDIAGNOSED, 5)).isEmpty();
    assertThat(observe(FIREWALL, 50)).containsExactly("10 down dropped");
    assertThat(observe(HEALTHY, 10)).containsExactly("65 healthy recovered after 55 s");
  }

  @Test
  void recordsOutageThatEndsBeforeItsDiagnosisButNotBriefLoss() {
    observe(HEALTHY, 10);
    observe(UNDIAGNOSED, 1);
    assertThat(observe(HEALTHY, 9)).isEmpty();
    observe(UNDIAGNOSED, 6);
    assertThat(observe(HEALTHY, 9))
        .containsExactly(
            "20 down no reply arrives; the cause is unknown", "26 healthy recovered after 6 s");
  }

  @Test
  void reportsNewCauseButNotChangedCounter() {
    observe(HEALTHY, 10);
    observe(FIREWALL, 10);
    var reports = new ArrayList<String>();
    for (int lost = 3; lost < 9; lost++) {
      reports.addAll(
          observe(
              new HealthDebouncer.Observation(
                  HealthChange.Level.DEGRADED, lost + " lost", "loss", true),
              10));
    }
    assertThat(reports).containsExactly("20 degraded 3 lost");
  }

  @Test
  void recordsFlappingAsFewLongOutages() {
    observe(HEALTHY, 10);
    var reports = new ArrayList<String>();
    while (second < 3_600) {
      reports.addAll(observe(FIREWALL, 5));
      assertThat(reports.getLast()).contains("down");
      reports.addAll(observe(HEALTHY, 5));
    }
    long end = second - 5;
    reports.addAll(observe(HEALTHY, 300));
    assertThat(reports).hasSizeLessThan(50);
    assertThat(reports.getLast()).startsWith(end + " healthy").contains("flapping");
  }

  /** Observes once per second, and returns each change with the second in which it happened. */
  private List<String> observe(HealthDebouncer.Observation observation, int seconds) {
    var reports = new ArrayList<String>();
    for (int i = 0; i < seconds; i++, second++) {
      for (var change : debouncer.observe(observation, second * 1_000)) {
        long start = second - change.ageMillis() / 1_000;
        reports.add(start + " " + change.level() + " " + change.cause());
      }
    }
    return reports;
  }
}
