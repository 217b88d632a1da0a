// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.select;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.IpAddress;
import io.selvedge.paths.IkeDaemonAction;
import io.selvedge.paths.IkeSa;
import io.selvedge.paths.IkeSaAndRouteSnapshot;
import io.selvedge.paths.liveness.ProbeReplyLog;
import io.selvedge.plan.ConnectorChoice;
import io.selvedge.plan.ConnectorEndpoint;
import io.selvedge.plan.Fabrics;
import io.selvedge.plan.Fabrics.Attachment;
import io.selvedge.plan.Fabrics.NodeShape;
import io.selvedge.plan.IpsecResource.Connection;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.PeerTunnelPlan;
import io.selvedge.plan.SelectedUplinks;
import io.selvedge.replication.record.DecodedRecord;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** Tests the plan and the IKE actions after the Fabric has started to require ML-KEM. */
class PostQuantumRequirementTest {
  private static final List<DecodedRecord> RECORDS =
      Fabrics.of(
          List.of(
              new NodeShape(1, "a", Attachment.NATED),
              new NodeShape(2, "b", Attachment.PUBLIC),
              new NodeShape(3, "c", Attachment.PUBLIC)),
          Map.of("line", List.of(1, 2)));

  private final NodeNetworkPlan before = Fabrics.plan(1, Fabrics.view(RECORDS));
  private final NodeNetworkPlan after =
      Fabrics.plan(1, Fabrics.view(Fabrics.requiringPostQuantum(RECORDS)));
  private final TunnelPathSelector selector = new TunnelPathSelector(new ProbeReplyLog());

  @Test
  void everyConnectionHasTheRequirementAlsoAfterFallback() {
    var view =
        Fabrics.view(
            Fabrics.requiringPostQuantum(Fabrics.withConnector(3, Fabrics.withWorkers(RECORDS))));
    var edge = Fabrics.plan(1, view);
    var tcp = new ConnectorEndpoint(ConnectorEndpoint.Transport.TCP, "192.0.2.1", 443);
    var choice =
        new ConnectorChoice(tcp, ConnectorEndpoint.parse("udp 192.0.2.1 port 500"), List.of());
    var connector = Objects.requireNonNull(edge.peers().get(Fabrics.subject(0))).name();

    for (var plan :
        List.of(
            Fabrics.plan(0, view),
            edge,
            Fabrics.plan(1, view, Map.of(connector, choice), SelectedUplinks.HOST_ROUTES))) {
      assertThat(plan.tunnels().map(PeerTunnelPlan::connection).filter(Objects::nonNull))
          .hasSizeGreaterThan(2)
          .allMatch(Connection::postQuantumOnly);
    }
  }

  @Test
  void retainsHybridSas() {
    for (long now = 0; now <= 20_000; now += 1_000) {
      assertThat(step(true, now)).isEmpty();
    }
    assertThat(selector.paths().values()).hasSize(2).allMatch(path -> path.details().postQuantum());
  }

  @Test
  void deletesClassicalSasAfterTheSettingCanHaveReachedThePeer() {
    for (long now = 0; now < 15_000; now += 1_000) {
      assertThat(step(false, now)).noneMatch(IkeDaemonAction.Terminate.class::isInstance);
    }
    assertThat(selector.paths().values()).noneMatch(path -> path.details().postQuantum());
    assertThat(step(false, 15_000))
        .filteredOn(IkeDaemonAction.Terminate.class::isInstance)
        .hasSize(2)
        .allMatch(action -> action.cause().contains("post-quantum"));
  }

  private List<IkeDaemonAction> step(boolean postQuantum, long now) {
    return selector
        .step(
            after,
            new IkeSaAndRouteSnapshot(
                    List.of(earlierSa(0, postQuantum, now)),
                    List.of(earlierSa(2, postQuantum, now)),
                    List.of())
                .matchedTo(after),
            now)
        .actions();
  }

  private IkeSa earlierSa(int node, boolean postQuantum, long packets) {
    var connection =
        Objects.requireNonNull(
            Objects.requireNonNull(before.peers().get(Fabrics.subject(node))).connection());
    var child =
        new IkeSa.ChildSa(
            node + 100,
            connection.localSelectors(),
            connection.remoteSelectors(),
            "c0",
            "c1",
            packets,
            packets);
    return new IkeSa(
        node + 1,
        connection.name(),
        connection.remoteId(),
        IkeSa.State.ESTABLISHED,
        true,
        IpAddress.parse("192.168.50.2"),
        connection.remoteAddresses().getFirst(),
        4500,
        Duration.ofSeconds(1),
        postQuantum,
        List.of(child));
  }
}
