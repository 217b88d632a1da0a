// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import java.io.IOException;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * What Kubernetes confirms of a token (KEP-4193).
 *
 * @param id names it, however it is spelled
 * @param nodeUid of the Node that it is bound to, or that its pod runs on
 */
public record BoundToken(String id, Instant issued, String node, String nodeUid) {
    /** Who says so; called on many threads. */
    @FunctionalInterface
    public interface Review {
        /**
         * Asks, and may wait for seconds.
         *
         * @throws JoinRefused when it is no agent's token for this fabric; any other failure may
         *     pass
         */
        BoundToken of(String token) throws IOException;
    }

    /** The Nodes that there are just now; called on many threads. */
    @FunctionalInterface
    public interface Nodes {
        /** Null for one that there is not; may wait for seconds. */
        @Nullable String uidOf(String node) throws IOException;
    }
}
