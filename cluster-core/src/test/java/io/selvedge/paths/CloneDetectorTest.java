// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.IpAddress;
import io.selvedge.plan.Fabrics;
import io.selvedge.plan.Fabrics.Attachment;
import io.selvedge.plan.Fabrics.NodeShape;
import io.selvedge.plan.NodeNetworkPlan;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class CloneDetectorTest {
  private static final IpAddress HOME = IpAddress.parse("198.51.100.1");
  private static final IpAddress OFFICE = IpAddress.parse("198.51.100.2");

  private final NodeNetworkPlan plan =
      Fabrics.plan(
          0,
          Fabrics.view(Fabrics.of(List.of(new NodeShape(1, "home", Attachment.NATED)), Map.of())));
  private final CloneDetector detector = new CloneDetector();
  private long now;

  @Test
  void namesBothAddressesUntilTheCloneIsGone() {
    assertThat(takeOver(2, true)).isEmpty();
    assertThat(takeOver(3, true)).isEmpty();
    assertThat(takeOver(4, true)).isEqualTo(Map.of("node1", List.of(HOME, OFFICE)));

    now += 120_000;
    assertThat(step(sa(4, 100))).isEmpty();
  }

  @Test
  void acceptsHostThatAlternatesBetweenASlowAndAFastUplink() {
    for (int id = 2; id < 20; id++) {
      assertThat(takeOver(id, /* olderKeepsSending= */ id % 2 == 0)).isEmpty();
    }
  }

  private Map<String, List<IpAddress>> takeOver(int id, boolean olderKeepsSending) {
    step(sa(id - 1, 10), sa(id, 1));
    return step(sa(id - 1, olderKeepsSending ? 12 : 10), sa(id, 3));
  }

  private Map<String, List<IpAddress>> step(IkeSa... sas) {
    now += 5_000;
    return detector.step(
        plan, new IkeSaAndRouteSnapshot(List.of(sas), List.of(), new TreeSet<>()), now);
  }

  private IkeSa sa(int id, long packetsIn) {
    var connection = Objects.requireNonNull(plan.peers().values().iterator().next().connection());
    var child =
        new IkeSa.ChildSa(
            id, connection.localSelectors(), connection.remoteSelectors(), "", "", packetsIn, 0);
    return new IkeSa(
        id,
        connection.name(),
        "node1",
        IkeSa.State.ESTABLISHED,
        false,
        HOME,
        id % 2 == 0 ? HOME : OFFICE,
        4500,
        Duration.ZERO,
        false,
        List.of(child));
  }
}
