// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import io.selvedge.cli.support.ExitCode;
import org.jspecify.annotations.Nullable;

/**
 * A simulated network partition in the lab. It either separates two nodes or sites from each other,
 * or isolates one node or site completely. A cut blocks both directions.
 *
 * @param a a node or site; if there are two names, the one that sorts first
 * @param b the other node or site, or null if {@code a} is completely isolated
 */
public record NetworkCut(String a, @Nullable String b) implements Comparable<NetworkCut> {

    public static NetworkCut of(String first, @Nullable String second) {
        if (second == null) {
            return new NetworkCut(first, null);
        }
        if (first.equals(second)) {
            throw new LabException(
                    ExitCode.USAGE,
                    ("cannot disconnect '%s' from itself; specify a different node"
                                    + " or site, or omit the second name to isolate it completely")
                            .formatted(first));
        }
        return first.compareTo(second) < 0
                ? new NetworkCut(first, second)
                : new NetworkCut(second, first);
    }

    static NetworkCut parse(String line) {
        int space = line.indexOf(' ');
        return space < 0
                ? new NetworkCut(line, null)
                : new NetworkCut(line.substring(0, space), line.substring(space + 1));
    }

    @Override
    public int compareTo(NetworkCut other) {
        return toString().compareTo(other.toString());
    }

    @Override
    public String toString() {
        return b == null ? a : a + " " + b;
    }
}
