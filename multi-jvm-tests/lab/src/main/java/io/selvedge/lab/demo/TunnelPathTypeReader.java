// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab.demo;

import io.selvedge.lab.Lab;
import java.util.ArrayList;
import java.util.List;

/** Reads from the node statuses which path (direct, LAN or relay) each tunnel uses. */
final class TunnelPathTypeReader {
  private TunnelPathTypeReader() {}

  /**
   * Returns the tunnel path that the first node of the pair reports, or an explanation in
   * parentheses if the node is down or has no such tunnel.
   */
  static String of(Lab lab, DemoNodePairs.Pair pair) {
    var status = lab.status(pair.a());
    if (status == null) {
      return "(" + pair.a() + " is down)";
    }
    var tunnel = status.tunnel(pair.b());
    return tunnel == null ? "(no tunnel)" : tunnel.path();
  }

  /**
   * Describes each tunnel that should be direct but is not, checking both ends. Returns an empty
   * list if all such tunnels are direct.
   */
  static List<String> notDirect(DemoContext context) {
    var mismatches = new ArrayList<String>();
    for (var pair : context.pairs().direct()) {
      for (var direction : List.of(pair, new DemoNodePairs.Pair(pair.b(), pair.a()))) {
        var status = context.lab().status(direction.a());
        var tunnel = status == null ? null : status.tunnel(direction.b());
        var expected = context.pairs().expectedPath(pair);
        if (tunnel == null || !tunnel.isDirect() || !tunnel.path().equals(expected)) {
          mismatches.add(
              tunnel == null
                  ? direction + " has no tunnel"
                  : "%s has path %s and state %s (expected path %s)"
                      .formatted(direction, tunnel.path(), tunnel.state(), expected));
        }
      }
    }
    return mismatches;
  }
}
