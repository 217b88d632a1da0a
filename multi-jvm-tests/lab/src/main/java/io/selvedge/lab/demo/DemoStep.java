// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab.demo;

/** A step of the demo, which demonstrates and verifies one guarantee. */
interface DemoStep {
  /**
   * Returns the short title of the step, which is printed and used as {@code name} in the JSON
   * report.
   */
  String name();

  /**
   * Runs the step and returns a one-line summary with its measurements.
   *
   * @throws io.selvedge.lab.LabException if the check fails
   */
  String run(DemoContext context);
}
