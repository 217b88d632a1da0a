// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.liveness;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.IpAddress;
import io.selvedge.paths.IkeSa;
import io.selvedge.paths.IkeSaAndRouteSnapshot;
import io.selvedge.plan.Fabrics;
import io.selvedge.plan.Fabrics.Attachment;
import io.selvedge.plan.Fabrics.NodeShape;
import io.selvedge.plan.NodeNetworkPlan;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class ProbeTargetSelectorTest {
  private static final IpAddress FIRST = Fabrics.fabricAddress(1);
  private static final IpAddress SECOND = Fabrics.fabricAddress(2);

  private final ProbeTargetSelector schedule = new ProbeTargetSelector(new ProbeReplyLog());

  @Test
  void bothEndsProbeEstablishedTunnel() {
    assertThat(schedule.step(plan(1), tunnel(1, 0, 0), 0)).containsExactly(SECOND);
    assertThat(schedule.step(plan(2), tunnel(2, 0, 0), 0)).containsExactly(FIRST);
  }

  @Test
  void suspectsTunnelWithUnansweredPacketsOncePerCooldown() {
    int sent = 5 + ProbeTargetSelector.UNANSWERED_THRESHOLD;
    assertThat(unanswered(5, 0)).isEmpty();
    assertThat(unanswered(sent - 1, 60_000)).isEmpty();
    assertThat(unanswered(sent, 61_000)).containsExactly(FIRST);
    assertThat(unanswered(sent + 9, 62_000)).isEmpty();
    assertThat(unanswered(sent + 9, 61_000 + ProbeTargetSelector.COOLDOWN_MILLIS))
        .containsExactly(FIRST);
  }

  private SortedSet<IpAddress> unanswered(long out, long now) {
    schedule.step(plan(2), tunnel(2, 5, out), now);
    return schedule.unanswered();
  }

  /** Returns the plan of a node. Node 1 is behind NAT, so it is the initiator. */
  private static NodeNetworkPlan plan(int self) {
    return Fabrics.plan(
        self,
        Fabrics.view(
            Fabrics.of(
                List.of(
                    new NodeShape(1, "a", Attachment.NATED),
                    new NodeShape(2, "b", Attachment.PUBLIC)),
                Map.of("line", List.of(1, 2)))));
  }

  private static IkeSaAndRouteSnapshot tunnel(int self, long in, long out) {
    var peer = Objects.requireNonNull(plan(self).peers().get(Fabrics.subject(3 - self)));
    var connection = Objects.requireNonNull(peer.connection());
    var sa =
        new IkeSa(
            7,
            connection.name(),
            peer.name(),
            IkeSa.State.ESTABLISHED,
            connection.initiator(),
            IpAddress.parse("10.99.1.2"),
            IpAddress.parse("10.99.2.2"),
            4500,
            Duration.ofMinutes(1),
            false,
            List.of(
                new IkeSa.ChildSa(
                    1,
                    connection.localSelectors(),
                    connection.remoteSelectors(),
                    "c1",
                    "c2",
                    in,
                    out)));
    return new IkeSaAndRouteSnapshot(List.of(), List.of(sa), new TreeSet<>());
  }
}
