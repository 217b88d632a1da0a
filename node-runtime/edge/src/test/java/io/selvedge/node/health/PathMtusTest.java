// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.node.health.PmtuSearch.Found;
import io.selvedge.paths.PeerPath;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests when full-size packets are probed, and which faults and MTU limits result.
 */
class PathMtusTest {
    private static final PeerPath PATH =
            new PeerPath(
                    "edge2",
                    PeerPath.State.UP,
                    PeerPath.Way.DIRECT,
                    List.of(),
                    List.of(),
                    0,
                    PeerPath.Course.PLAIN);

    private final PathMtus sizes = new PathMtus();

    @Test
    void whatPodsAloneLoseIsSaidAndNotClamped() {
        assertThat(sizes.found(PATH, new Found(0, 1_000), 0)).isFalse();
        assertThat(sizes.ofPods("edge2")).isNotNull();
        assertThat(sizes.fault("edge2")).isNull();
        assertThat(sizes.isDue(PATH, 21_000)).isTrue();

        assertThat(sizes.found(PATH, new Found(1_200, 0), 21_000)).isTrue();
        assertThat(sizes.ofPods("edge2")).isNull();
        assertThat(sizes.fault("edge2")).isNotNull();
    }

    @Test
    void anotherFirewallHasThemTriedSoonAndMoreChangesDoNotPutThatOff() {
        var _ = sizes.found(PATH, new Found(0, 0), 0);
        assertThat(sizes.isDue(PATH, 50_000)).isFalse();

        sizes.doubt(10_000);
        sizes.doubt(14_000);

        assertThat(sizes.isDue(PATH, 14_000)).isFalse();
        assertThat(sizes.isDue(PATH, 16_000)).isTrue();
    }
}
