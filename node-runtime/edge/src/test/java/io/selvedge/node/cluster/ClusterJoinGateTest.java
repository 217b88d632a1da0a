// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.node.status.StatusRegistry.Paths;
import io.selvedge.paths.PeerPath;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;

class ClusterJoinGateTest {
    private static final Paths NONE = paths(0, false);

    private int looks;

    @Test
    void onAQuietMachineNobodyWaits() {
        await(() -> false, NONE);
        assertThat(looks).isEqualTo(1);
    }

    @Test
    void onABusyOnePathsComeFirstAsLongAsTheyComeUp() {
        await(() -> true, NONE, paths(1, false), paths(2, true), paths(2, true));
        assertThat(looks).isEqualTo(4);
    }

    @Test
    void aConnectorThatIsSlowToAnswerIsWaitedFor() {
        await(() -> true, NONE, NONE, NONE, paths(1, true), paths(1, true));

        assertThat(looks).isEqualTo(5);
    }

    @Test
    void nobodyWaitsForEver() {
        new ClusterJoinGate(() -> true, () -> paths(++looks, false), Duration.ofNanos(1)).await();
        assertThat(looks).isBetween(10, 20);
    }

    @Test
    void manyPathsAreWaitedForAsLongAsMoreComeAndThenLonger() {
        new ClusterJoinGate(() -> true, () -> many(Math.min(++looks, 20)), Duration.ofNanos(1))
                .await();
        assertThat(looks).isEqualTo(23);
    }

    private static Paths many(int count) {
        var peers = new TreeMap<String, PeerPath>();
        for (int i = 0; i < count; i++) {
            peers.put("edge" + i, paths(0, true).peers().get("edge1"));
        }
        return new Paths(peers, true);
    }

    private void await(BooleanSupplier busy, Paths... seen) {
        var coming = new ArrayDeque<>(List.of(seen));
        new ClusterJoinGate(
                        busy,
                        () -> {
                            looks++;
                            return coming.removeFirst();
                        },
                        Duration.ofNanos(1))
                .await();
    }

    private static Paths paths(int since, boolean complete) {
        var path =
                new PeerPath(
                        "edge1",
                        PeerPath.State.UP,
                        PeerPath.Way.LAN,
                        List.of(),
                        List.of(),
                        since,
                        PeerPath.Course.PLAIN);
        return new Paths(new TreeMap<>(Map.of("edge1", path)), complete);
    }
}
