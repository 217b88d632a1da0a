// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.api;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What an authority knows of this moment alone, which no journal tells.
 *
 * @param seen when nodes last answered, by name
 * @param problems sentences on what is wrong in what is wanted
 * @param wanted names what the authority wants by now; null where no manifests are read
 */
public record LiveStatus(
        Map<String, Instant> seen, List<String> problems, @Nullable String wanted) {
    static final LiveStatus UNKNOWN = new LiveStatus(Map.of(), List.of(), null);

    public LiveStatus {
        seen = Map.copyOf(seen);
        problems = List.copyOf(problems);
    }
}
