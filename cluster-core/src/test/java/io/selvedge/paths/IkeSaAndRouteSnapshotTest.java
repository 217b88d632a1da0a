// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.Fabrics;
import io.selvedge.plan.Fabrics.Attachment;
import io.selvedge.plan.Fabrics.NodeShape;
import io.selvedge.plan.IpsecResource.Connection;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.PeerTunnelPlan;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/**
 * Tests the matching of IKE SAs to planned connections. An initiator often applies a new plan
 * before its responder, whose daemon then accepts the tunnel under the previous connection. Both
 * ends then have the same tunnel under different names.
 */
class IkeSaAndRouteSnapshotTest {
  private static final NodeNetworkPlan INITIATOR = plan(1);
  private static final NodeNetworkPlan RESPONDER = plan(2);

  private static NodeNetworkPlan plan(int node) {
    var edges =
        List.of(
            new NodeShape(1, "plant-a", Attachment.NATED),
            new NodeShape(2, "plant-b", Attachment.PUBLIC));
    return Fabrics.plan(node, Fabrics.view(Fabrics.of(edges, Map.of("line", List.of(1, 2)))));
  }

  @Test
  void matchesTunnelWithPreviousNameToPlannedConnection() {
    var planned = connection(RESPONDER, 1);
    var previous = sa(planned, Fabrics.underlay(1), planned.remoteSelectors());
    assertThat(matched(RESPONDER, previous).connection()).isEqualTo(planned.name());
  }

  @Test
  void doesNotMatchTunnelWithDifferentSelectors() {
    var planned = connection(RESPONDER, 1);
    var less = new TreeSet<>(List.of(planned.remoteSelectors().getLast()));
    var narrower = sa(planned, Fabrics.underlay(1), less);
    assertThat(matched(RESPONDER, narrower)).isEqualTo(narrower);
  }

  /**
   * The peer has moved. A tunnel to its old address may still be established, but passes no
   * traffic.
   */
  @Test
  void initiatorDoesNotMatchTunnelToDifferentAddress() {
    var planned = connection(INITIATOR, 2);
    var all = planned.remoteSelectors();
    var atPlannedAddress = sa(planned, Fabrics.underlay(2), all);
    assertThat(matched(INITIATOR, atPlannedAddress).connection()).isEqualTo(planned.name());
    var elsewhere = sa(planned, IpAddress.parse("203.0.113.7"), all);
    assertThat(matched(INITIATOR, elsewhere)).isEqualTo(elsewhere);
  }

  private static IkeSa matched(NodeNetworkPlan plan, IkeSa sa) {
    return new IkeSaAndRouteSnapshot(List.of(), List.of(sa), new TreeSet<>())
        .matchedTo(plan)
        .of(PeerTunnelPlan.IkeDaemon.DIRECT)
        .getFirst();
  }

  private static Connection connection(NodeNetworkPlan plan, int peer) {
    var planned = Objects.requireNonNull(plan.peers().get(Fabrics.subject(peer)));
    return Objects.requireNonNull(planned.connection());
  }

  /**
   * Returns an IKE SA that has the same keys as the given connection, but a different connection
   * name.
   */
  private static IkeSa sa(Connection current, IpAddress remote, SortedSet<Cidr> remoteSelectors) {
    var name = current.name().substring(0, current.name().length() - 16) + "0123456789abcdef";
    return new IkeSa(
        3,
        name,
        current.remoteId(),
        IkeSa.State.ESTABLISHED,
        current.initiator(),
        IpAddress.parse("192.0.2.1"),
        remote,
        4500,
        Duration.ofSeconds(9),
        false,
        List.of(new IkeSa.ChildSa(4, current.localSelectors(), remoteSelectors, "c1", "c2", 5, 5)));
  }
}
