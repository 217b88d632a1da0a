// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.policy;

/** The result of a condition that may depend on unknown labels or ports. */
enum Certainty {
    NO,
    MAYBE,
    YES;

    static Certainty of(boolean value) {
        return value ? YES : NO;
    }

    Certainty and(Certainty other) {
        return compareTo(other) <= 0 ? this : other;
    }

    Certainty or(Certainty other) {
        return compareTo(other) >= 0 ? this : other;
    }
}
