// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.tree;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import io.selvedge.testkit.FixtureResetExtension;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.junit.platform.launcher.EngineFilter;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;

/** Runs a sample class with {@link FixtureResetExtension}, and fails chosen steps of that class. */
class ResetAfterFailureTest {
  private static final List<String> STEPS = new ArrayList<>();
  private static final List<Integer> FAILING = new ArrayList<>();

  @Test
  void passingTestsShareOneFixture() {
    assertThat(runFailingAt().getTotalFailureCount()).isZero();
    assertThat(STEPS).containsExactly("up", "a", "b", "c", "down");
  }

  @Test
  void theTestAfterAFailureGetsANewFixture() {
    var summary = runFailingAt(1);
    assertThat(STEPS).containsExactly("up", "a", "down", "up", "b", "c", "down");
    assertThat(summary.getTotalFailureCount()).isOne();
  }

  @Test
  void aFailureOfTheLastTestTearsDownOnce() {
    runFailingAt(3);
    assertThat(STEPS).containsExactly("up", "a", "b", "c", "down");
  }

  @Test
  void aFailureOfTheTearDownIsReportedWithTheFailedTest() {
    var summary = runFailingAt(1, 2);
    assertThat(summary.getTestsSucceededCount()).isEqualTo(2);
    assertThat(summary.getFailures().getFirst().getException())
        .hasMessage("a")
        .hasSuppressedException(new AssertionError("down"));
  }

  @Test
  void aFixtureThatDoesNotStartAgainIsTriedOnceAndCleanedUp() {
    var summary = runFailingAt(1, 3);
    assertThat(STEPS).containsExactly("up", "a", "down", "up", "down");
    assertThat(summary.getTestsFailedCount()).isEqualTo(2);
    assertThat(summary.getTestsAbortedCount()).isOne();
  }

  /** Runs the sample class. The steps at these positions, counted from 0, fail. */
  private static TestExecutionSummary runFailingAt(Integer... positions) {
    STEPS.clear();
    FAILING.clear();
    FAILING.addAll(List.of(positions));
    var listener = new SummaryGeneratingListener();
    var request =
        LauncherDiscoveryRequestBuilder.request()
            .selectors(selectClass(SharedFixtureSample.class))
            .filters(EngineFilter.includeEngines("junit-jupiter"))
            .build();
    LauncherFactory.create().execute(request, listener);
    return listener.getSummary();
  }

  @ExtendWith(FixtureResetExtension.class)
  @TestInstance(TestInstance.Lifecycle.PER_CLASS)
  @TestMethodOrder(MethodOrderer.MethodName.class)
  static class SharedFixtureSample {
    @BeforeAll
    static void up(@TempDir Path directory) {
      assertThat(directory).isDirectory();
      step("up");
    }

    @AfterAll
    void down() {
      step("down");
    }

    @ParameterizedTest
    @ValueSource(strings = {"a", "b"})
    void first(String name) {
      step(name);
    }

    @Test
    void second() {
      step("c");
    }

    private static void step(String name) {
      STEPS.add(name);
      if (FAILING.contains(STEPS.size() - 1)) {
        throw new AssertionError(name);
      }
    }
  }
}
