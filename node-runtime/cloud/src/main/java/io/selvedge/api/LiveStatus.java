// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.api;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The part of the fabric's status that the authority knows only for the current moment and does not
 * record in the journal.
 *
 * @param seen the time at which each node last responded, by node name
 * @param problems messages that describe errors in the desired state
 * @param wanted the hash that identifies the authority's current desired state; null on a node that
 *     reads no manifests
 */
public record LiveStatus(
        Map<String, Instant> seen, List<String> problems, @Nullable String wanted) {
    static final LiveStatus UNKNOWN = new LiveStatus(Map.of(), List.of(), null);

    public LiveStatus {
        seen = Map.copyOf(seen);
        problems = List.copyOf(problems);
    }
}
