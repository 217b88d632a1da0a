// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bootstrap;

import io.selvedge.model.IpAddress;
import java.time.Duration;
import java.util.Set;

/**
 * Which cloud nodes there are, while none that answers is in a cluster; all by their fabric
 * addresses.
 *
 * @param known by records and settings, this one too
 * @param running those whose pods run; empty where Kubernetes does not say
 * @param answering this one too
 */
record SeedElection(
        IpAddress self, Set<IpAddress> known, Set<IpAddress> running, Set<IpAddress> answering) {
    /** For those that should be there, and do not answer. */
    static final Duration PATIENCE = Duration.ofSeconds(3);

    /**
     * Whether it is this node's turn to form one. Of a minority it is only the very first's: each
     * other may be cut off from a majority, which it would keep waiting.
     */
    boolean isOwnTurn(Duration waited) {
        // A list without this very node is of other pods.
        var expected = running.contains(self) ? running : known;
        return isFirstOf(answering)
                && (isFirstOf(known) || 2 * answering.size() > known.size())
                && (answering.containsAll(expected) || waited.compareTo(PATIENCE) >= 0);
    }

    private boolean isFirstOf(Set<IpAddress> nodes) {
        return nodes.stream().allMatch(node -> self.compareTo(node) <= 0);
    }
}
