// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab.demo;

import io.selvedge.lab.Lab;
import java.util.ArrayList;
import java.util.List;

/**
 * Reads from the node statuses which path (direct, LAN or relay) each tunnel uses.
 */
final class Paths {
    private Paths() {}

    /**
     * Returns the tunnel path that the first node of the pair reports, or an explanation in parentheses if the node is down or has no such tunnel.
     */
    static String of(Lab lab, NodePairs.Pair pair) {
        var status = lab.status(pair.a());
        if (status == null) {
            return "(" + pair.a() + " is down)";
        }
        var tunnel = status.tunnel(pair.b());
        return tunnel == null ? "(no tunnel)" : tunnel.path();
    }

    /**
     * Describes each tunnel that should be direct but is not, checking both ends. Returns an empty list if all such tunnels are direct.
     */
    static List<String> notDirect(DemoStage stage) {
        var wrong = new ArrayList<String>();
        for (var pair : stage.pairs().direct()) {
            for (var end : List.of(pair, new NodePairs.Pair(pair.b(), pair.a()))) {
                var status = stage.lab().status(end.a());
                var tunnel = status == null ? null : status.tunnel(end.b());
                var best = stage.pairs().bestPath(pair);
                if (tunnel == null || !tunnel.isDirect() || !tunnel.path().equals(best)) {
                    wrong.add(
                            tunnel == null
                                    ? end + " has no tunnel"
                                    : "%s has path %s and state %s (expected path %s)"
                                            .formatted(end, tunnel.path(), tunnel.state(), best));
                }
            }
        }
        return wrong;
    }
}
