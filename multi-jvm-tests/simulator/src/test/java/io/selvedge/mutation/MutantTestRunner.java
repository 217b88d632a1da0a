// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.mutation;

import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectPackage;

import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.discovery.ClassNameFilter;
import org.junit.platform.launcher.LauncherDiscoveryRequest;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/**
 * Runs tests against a mutant and exits at the first failure. Runs the test class given as the
 * argument or, if the argument is empty, the tests of the core with the fastest first.
 */
public final class MutantTestRunner {
  static final int ALL_PASSED = 0;
  static final int CAUGHT = 3;
  static final String FAILURE_PREFIX = "caught by: ";

  private MutantTestRunner() {}

  public static void main(String[] arguments) {
    if (!arguments[0].isEmpty()) {
      run(LauncherDiscoveryRequestBuilder.request().selectors(selectClass(arguments[0])));
      System.exit(ALL_PASSED);
    }
    run(
        LauncherDiscoveryRequestBuilder.request()
            .selectors(
                selectPackage("io.selvedge.replication"),
                selectPackage("io.selvedge.plan"),
                selectPackage("io.selvedge.paths"),
                selectPackage("io.selvedge.node.core"))
            .filters(ClassNameFilter.includeClassNamePatterns(".*(Test|Properties|Simulation)")));
    System.setProperty("selvedge.sim.fixed", "60");
    System.setProperty("selvedge.sim.calm", "30");
    run(
        LauncherDiscoveryRequestBuilder.request()
            .selectors(
                selectPackage("io.selvedge.node.store"),
                selectClass("io.selvedge.sim.SimulationIT"))
            .filters(ClassNameFilter.includeClassNamePatterns(".*(Test|Properties)")));
    System.exit(ALL_PASSED);
  }

  private static void run(LauncherDiscoveryRequestBuilder request) {
    LauncherDiscoveryRequest built = request.build();
    LauncherFactory.create().execute(built, new ExitOnFirstFailure());
  }

  private static final class ExitOnFirstFailure implements TestExecutionListener {
    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
      if (result.getStatus() == TestExecutionResult.Status.FAILED) {
        var name = test.getUniqueIdObject().getSegments();
        var message = String.valueOf(result.getThrowable().map(Throwable::getMessage).orElse(""));
        System.out.println(
            FAILURE_PREFIX
                + String.join(
                    " ",
                    name.stream()
                        .skip(1)
                        .map(segment -> segment.getValue().replaceAll(".*\\.", ""))
                        .toList())
                + ": "
                + message.lines().findFirst().orElse(""));
        System.out.flush();
        Runtime.getRuntime().halt(CAUGHT);
      }
    }
  }
}
