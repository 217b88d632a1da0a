// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.status;

import org.jspecify.annotations.Nullable;

/**
 * What is true of an object in one respect.
 *
 * @param reason one word, for programs
 * @param message what people are told; made of what does not change by itself, as each change is
 *     written
 * @param tunnels where there are some to count; null elsewhere
 */
record StatusCondition(Truth truth, String reason, String message, @Nullable TunnelCount tunnels) {
    StatusCondition(Truth truth, String reason, String message) {
        this(truth, reason, message, null);
    }

    /** As Kubernetes writes it. */
    enum Truth {
        TRUE("True"),
        FALSE("False"),
        UNKNOWN("Unknown");

        private final String word;

        Truth(String word) {
            this.word = word;
        }

        @Override
        public String toString() {
            return word;
        }

        static Truth of(String word) {
            return word.equals("True") ? TRUE : word.equals("False") ? FALSE : UNKNOWN;
        }
    }

    /** Tunnels that there are when all is well, and those that packets pass now. */
    record TunnelCount(int planned, int carrying) {}
}
