// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import io.selvedge.testkit.SharedFixture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.extension.AfterTestExecutionCallback;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Base class for tests that share one demo lab. Annotate each subclass with
 * {@code @SharesFixture("demo-lab")}. A class starts with a stable lab without network cuts. It
 * must undo its other changes or discard the lab, and must not expect fresh logs, counters or
 * history.
 */
abstract class SharedDemoLab {
  static LabUnderTest fabric;

  @RegisterExtension
  static final SharedFixture<LabUnderTest> FIXTURE =
      new SharedFixture<>(LabUnderTest.class, () -> LabUnderTest.up("shared"));

  @RegisterExtension
  static final AfterTestExecutionCallback DIAGNOSTICS =
      context -> {
        if (context.getExecutionException().isPresent()) {
          System.out.println(fabric.diagnostics());
        }
      };

  @BeforeAll
  static void acquireLab() {
    fabric = FIXTURE.get();
    fabric.resetAndAwaitStable();
  }

  @AfterAll
  static void checkLab() {
    fabric.assertNoClearText();
    fabric.dnsMonitor().assertNoMismatches();
  }
}
