// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.status;

/**
 * How full a queue is.
 *
 * @param length how many wait
 * @param shed how many found no room since the queue was made
 */
public record Backlog(long length, long shed) {
    /** Whether more wait than do by chance. */
    public boolean isLong() {
        return length >= 16;
    }
}
