// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.install;

/**
 * The result of one preflight check.
 *
 * @param check the name of the check, which {@code --skip-check} accepts
 * @param fix the action that resolves the finding; empty if the check passed
 */
record PreflightFinding(Outcome outcome, String check, String message, String fix) {
  /** The effect of a finding. Only {@link #FAILED} stops the installation. */
  enum Outcome {
    PASSED("ok"),
    UNCHECKED("not checked"),
    WARNING("warning"),
    FAILED("FAILED");

    private final String label;

    Outcome(String label) {
      this.label = label;
    }
  }

  String text() {
    var prefix = outcome == Outcome.UNCHECKED ? "if necessary: " : "fix: ";
    return "  %-11s  %s: %s".formatted(outcome.label, check, message)
        + (fix.isEmpty() ? "" : "\n" + " ".repeat(15) + prefix + fix);
  }
}
