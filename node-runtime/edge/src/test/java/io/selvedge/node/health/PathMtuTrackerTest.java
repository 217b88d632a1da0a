// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.node.health.PathMtuSearch.Result;
import io.selvedge.paths.PeerPath;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests when full-size packets are probed, and which faults and MTU limits result. */
class PathMtuTrackerTest {
  private static final PeerPath PATH =
      new PeerPath(
          "edge2",
          PeerPath.State.UP,
          PeerPath.PathType.DIRECT,
          List.of(),
          List.of(),
          0,
          PeerPath.Details.NONE);

  private final PathMtuTracker mtus = new PathMtuTracker(_ -> true);

  @Test
  void reportsPodOnlyMtuLossWithoutClamping() {
    assertThat(mtus.store(PATH, new Result(0, 1_000), 0)).isFalse();
    assertThat(mtus.podFault("edge2")).isNotNull();
    assertThat(mtus.tunnelFault("edge2")).isNull();
    assertThat(mtus.isDue(PATH, 21_000)).isTrue();

    assertThat(mtus.store(PATH, new Result(1_200, 0), 21_000)).isTrue();
    assertThat(mtus.podFault("edge2")).isNull();
    assertThat(mtus.tunnelFault("edge2")).isNotNull();
  }

  @Test
  void probesSoonAfterFirewallChangeDespiteFurtherChanges() {
    var _ = mtus.store(PATH, new Result(0, 0), 0);
    assertThat(mtus.isDue(PATH, 50_000)).isFalse();

    mtus.invalidate(10_000);
    mtus.invalidate(14_000);

    assertThat(mtus.isDue(PATH, 14_000)).isFalse();
    assertThat(mtus.isDue(PATH, 16_000)).isTrue();
  }

  @Test
  void measuresIdlePathRarelyUnlessFirewallChanges() {
    var idle = new PathMtuTracker(_ -> false);
    var _ = idle.store(PATH, new Result(0, 0), 0);
    assertThat(idle.isDue(PATH, 1_000_000)).isFalse();
    assertThat(idle.isDue(PATH, 2_000_000)).isTrue();

    idle.invalidate(1_000_000);
    assertThat(idle.isDue(PATH, 1_000_000)).isTrue();
  }
}
