// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.connectivity;

import io.selvedge.cli.connectivity.ConnectivityTestPlan.TestedPath;
import java.util.Locale;

/**
 * The result of one connectivity check.
 *
 * @param from the client's node, or empty if the result concerns no particular nodes
 * @param to the server's node, or empty
 * @param message the reason for a failed or skipped check, or a measurement
 */
record ConnectivityCheckResult(
    ConnectivityTestKind test,
    PodToPodPathKind path,
    String from,
    String to,
    String check,
    Outcome outcome,
    String message) {
  enum Outcome {
    PASSED,
    FAILED,
    SKIPPED,
    /** The check would run, but this is a dry run. */
    PLANNED;

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  ConnectivityCheckResult {
    // Messages come from pods on edges, and must not control the terminal or break the XML.
    message = message.replaceAll("[^ -~]+", " ").strip();
  }

  static ConnectivityCheckResult of(
      ConnectivityTestKind test, TestedPath path, String check, Outcome outcome, String message) {
    return new ConnectivityCheckResult(
        test, path.kind(), path.from().label(), path.to().label(), check, outcome, message);
  }
}
