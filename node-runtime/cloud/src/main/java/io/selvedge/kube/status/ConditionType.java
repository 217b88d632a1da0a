// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.status;

/** In which respect something is true of an object: the types of its conditions. */
enum ConditionType {
    /** Whether all that it says counts. */
    ACCEPTED("Accepted"),
    /** Whether packets pass as it wants them to. */
    CARRIES("Carries");

    private final String title;

    ConditionType(String title) {
        this.title = title;
    }

    String title() {
        return title;
    }
}
