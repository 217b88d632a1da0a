// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.paths;

import io.selvedge.paths.NatTraversalActions;

/** What a node does outside of its tunnels, so that they come to stand. Used by one thread. */
@FunctionalInterface
public interface Traversal extends AutoCloseable {
    /**
     * Does what is to be done now, and keeps what is to stand; what fails is tried at the next
     * call.
     */
    void keep(NatTraversalActions errands);

    @Override
    default void close() {}
}
