// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.pods;

import io.selvedge.model.IpAddress;
import io.selvedge.plan.service.RunningPod;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * What somebody on the machine knows of pods.
 *
 * @param known the ids of all sandboxes that it knows, also those that have ended
 */
record Sandboxes(Set<String> known, List<RunningPod> running) {
    /** None of what is no address. */
    static Stream<IpAddress> address(String text) {
        try {
            return Stream.of(IpAddress.parse(text.replaceFirst("/.*", "")));
        } catch (IllegalArgumentException none) {
            return Stream.of();
        }
    }
}
