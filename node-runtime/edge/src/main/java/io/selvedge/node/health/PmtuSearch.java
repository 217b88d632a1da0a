// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import io.selvedge.plan.HostConfig;
import io.selvedge.plan.IpResource;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Finds the largest packet that passes, by echoes. Blocks for two seconds at each size that does
 * not.
 */
final class PmtuSearch {
    /** Nothing passes, so that size does not matter. */
    static final int NONE = -1;

    /** Of tunnel devices: larger packets are never sent into one. */
    private static final int FULL = HostConfig.TUNNEL_MTU;

    private static final int[] SIZES = {576, 800, 1_000, 1_100, 1_200, 1_240, 1_280, 1_320, 1_360};

    /** Headers of IP and ICMP. */
    private static final int HEADERS = 28;

    private static final int HEADERS_V6 = 48;

    /** Full packets take longer than small ones on a thin link. */
    private static final String TIMEOUT_MILLIS = "1000";

    private PmtuSearch() {}

    /**
     * The largest sizes that pass; 0 where full ones do.
     *
     * @param tunnel between the two nodes themselves
     * @param pods on the way of pods, tried where the tunnel takes full ones
     */
    record Found(int tunnel, int pods) {}

    @FunctionalInterface
    private interface Trial {
        boolean passes(int size) throws IOException;
    }

    /**
     * @param nodes between fabric addresses: in one piece, and by the tunnel that probes of paths
     *     take, whatever limit its routes have
     * @param ofPods in pieces where a device or route asks for that, which loses nothing
     */
    static Found of(ProbeTarget nodes, List<ProbeTarget> ofPods) throws IOException {
        var whole = List.of("--retry=1", "--dontfrag", "--tos=" + IpResource.PROBE_TOS);
        int tunnel = largest(size -> passes(nodes, size, whole));
        for (var way : tunnel == 0 ? ofPods : List.<ProbeTarget>of()) {
            int pods = largest(size -> passes(way, size, List.of("--retry=1")));
            // Nothing is clamped by it, so it is the surer for one more try.
            if (pods > 0 && !passes(way, FULL, List.of("--retry=2"))) {
                return new Found(0, pods);
            }
        }
        return new Found(tunnel, 0);
    }

    private static int largest(Trial trial) throws IOException {
        if (trial.passes(FULL)) {
            return 0;
        }
        if (!trial.passes(SIZES[0])) {
            return NONE;
        }
        int largest = SIZES[0];
        int low = 1;
        int high = SIZES.length - 1;
        while (low <= high) {
            int middle = (low + high) / 2;
            if (trial.passes(SIZES[middle])) {
                largest = SIZES[middle];
                low = middle + 1;
            } else {
                high = middle - 1;
            }
        }
        // The way may have come back meanwhile, for packets of all sizes.
        return trial.passes(FULL) ? 0 : largest;
    }

    private static boolean passes(ProbeTarget way, int size, List<String> how) throws IOException {
        var command =
                new ArrayList<>(
                        List.of(
                                "fping",
                                "--quiet",
                                "--timeout=" + TIMEOUT_MILLIS,
                                "--backoff=1",
                                "--size=" + (size - (way.target().isV6() ? HEADERS_V6 : HEADERS)),
                                "--src=" + way.from().source()));
        command.addAll(how);
        command.add(way.target().toString());
        return way.from().commands().attempt(Map.of(), "", command).exit() == 0;
    }
}
