// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.testkit;

/**
 * The settings of the current test run, which {@code ./selvedge test} passes as system properties.
 */
public final class TestRunSettings {
  private TestRunSettings() {}

  /**
   * Returns the seed from which tests generate random cases: 1 below the full level, a random seed
   * with {@code --full}, or the value of {@code --seed}. The seed is between 1 and 999,999,999.
   */
  public static int seed() {
    return Integer.getInteger("selvedge.test.seed", 1);
  }

  /**
   * Returns whether the tests run at the full level ({@code --full}), where they try more cases.
   */
  public static boolean isFull() {
    return Boolean.getBoolean("selvedge.test.full");
  }
}
