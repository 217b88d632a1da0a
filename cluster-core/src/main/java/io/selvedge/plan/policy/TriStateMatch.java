// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.policy;

/** The result of a condition that may depend on unknown labels or ports. */
enum TriStateMatch {
  NO,
  MAYBE,
  YES;

  static TriStateMatch of(boolean value) {
    return value ? YES : NO;
  }

  TriStateMatch and(TriStateMatch other) {
    return compareTo(other) <= 0 ? this : other;
  }

  TriStateMatch or(TriStateMatch other) {
    return compareTo(other) >= 0 ? this : other;
  }
}
