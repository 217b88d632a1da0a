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
public record NetworkPartition(String a, @Nullable String b)
    implements Comparable<NetworkPartition> {

  public static NetworkPartition of(String first, @Nullable String second) {
    if (second == null) {
      return new NetworkPartition(first, null);
    }
    if (first.equals(second)) {
      throw new LabException(
          ExitCode.USAGE,
          ("cannot disconnect '%s' from itself; specify a different node"
                  + " or site, or omit the second name to isolate it completely")
              .formatted(first));
    }
    return first.compareTo(second) < 0
        ? new NetworkPartition(first, second)
        : new NetworkPartition(second, first);
  }

  static NetworkPartition parse(String line) {
    int space = line.indexOf(' ');
    return space < 0
        ? new NetworkPartition(line, null)
        : new NetworkPartition(line.substring(0, space), line.substring(space + 1));
  }

  @Override
  public int compareTo(NetworkPartition other) {
    return toString().compareTo(other.toString());
  }

  @Override
  public String toString() {
    return b == null ? a : a + " " + b;
  }
}
