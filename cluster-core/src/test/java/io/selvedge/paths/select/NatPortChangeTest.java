// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.select;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.NatMapping;
import io.selvedge.paths.IkeDaemonAction;
import io.selvedge.paths.IkeEndpoint;
import io.selvedge.paths.IkeSa;
import io.selvedge.paths.IkeSaAndRouteSnapshot;
import io.selvedge.paths.StunResult;
import io.selvedge.paths.liveness.ProbeReplyLog;
import io.selvedge.plan.Fabrics;
import io.selvedge.plan.Fabrics.Attachment;
import io.selvedge.plan.Fabrics.NodeShape;
import io.selvedge.plan.NodeNetworkPlan;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the repair of tunnels after a NAT has changed a port. Node 1 initiates to node 2. */
class NatPortChangeTest {
  private static final long HOLE_PUNCHED = 20;
  private static final long ATTEMPT = 21;

  private final ProbeReplyLog probes = new ProbeReplyLog();
  private final TunnelPathSelector logic = new TunnelPathSelector(probes);
  private final List<IkeDaemonAction> actions = new ArrayList<>();
  private NodeNetworkPlan plan = plan(1, 4500);
  private int peer = 2;
  private int connectorPort = 4500;
  private boolean attempting;
  private int stunRounds;
  private long now;
  private long in;

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void reauthenticatesOnceIfNothingArrivesForLongerThanAStall(int node) {
    become(node);
    run(5, false, false);
    assertThat(actions).isEmpty();

    run(2, false, false);
    assertThat(actions)
        .singleElement()
        .isInstanceOfSatisfying(
            IkeDaemonAction.Reauthenticate.class,
            action -> assertThat(action.saId()).isEqualTo(HOLE_PUNCHED));
    run(10, false, false);
    assertThat(actions).hasSize(1);
  }

  @Test
  void leavesTheRepairToTheEndThatReceivesNothing() {
    become(1);
    run(60, true, false);
    assertThat(actions).isEmpty();
  }

  @Test
  void waitsLongerOnLossyLinks() {
    become(2);
    for (int second = 0; second < 200; second++) {
      run(1, second % 2 == 0, second % 2 == 0);
    }
    run(15, false, false);
    assertThat(actions).isEmpty();
    run(60, false, false);
    assertThat(actions).singleElement().isInstanceOf(IkeDaemonAction.Reauthenticate.class);
  }

  @Test
  void doesNotReauthenticateATunnelThatNeverWorked() {
    run(15, false, false);
    assertThat(actions).isEmpty();
  }

  @Test
  void sendsOneExtraStunRequestForEachFailure() {
    become(2);
    run(2, true, true);
    assertThat(stunRounds).isZero();
    run(10, false, false);
    assertThat(stunRounds).isOne();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void endsAnUnansweredReauthentication(int node) {
    become(node);
    attempting = true;
    run(20, true, true);
    assertThat(actions).isEmpty();
    run(3, true, true);
    assertDeleted(ATTEMPT);
  }

  @Test
  void endsAReauthenticationWithAnOutdatedMapping() {
    become(2);
    attempting = true;
    plan = plan(2, 14_500);
    run(1, true, true);
    assertDeleted(ATTEMPT);
  }

  @Test
  void leavesAnUnplannedPortOfAConnectorWhenProbesFail() {
    become(1);
    connectorPort = 14_500;
    run(30, true, true);
    assertThat(actions).isEmpty();

    failConnectorProbes();
    assertDeleted(0);
  }

  @Test
  void keepsThePlannedPortOfAConnectorWhilePacketsArrive() {
    become(1);
    failConnectorProbes();
    assertThat(actions).isEmpty();
  }

  private void failConnectorProbes() {
    for (int second = 0; second < 8; second++) {
      probes.timedOut(Fabrics.fabricAddress(0));
      logic.onIkeProbeReply(new IkeEndpoint(Fabrics.underlay(0), 500), now);
      logic.onIkeProbeReply(new IkeEndpoint(Fabrics.underlay(0), 4500), now);
      run(actions.isEmpty() ? 1 : 0, true, true);
    }
  }

  private void assertDeleted(long id) {
    assertThat(actions)
        .singleElement()
        .isInstanceOfSatisfying(
            IkeDaemonAction.Terminate.class, action -> assertThat(action.saId()).isEqualTo(id));
  }

  /** Runs a node with working tunnels until just after its first STUN request. */
  private void become(int node) {
    plan = plan(node, 4500);
    peer = 3 - node;
    run(6, true, true);
    stunRounds = 0;
  }

  /**
   * Runs seconds in which the node sends four packets through each tunnel.
   *
   * @param receives whether packets arrive from the peer; those of the connector always do
   * @param answered whether the peer answers probes
   */
  private void run(int seconds, boolean receives, boolean answered) {
    for (int second = 0; second < seconds; second++) {
      now += 1_000;
      in += receives ? 1 : 0;
      if (answered) {
        probes.answered(Fabrics.fabricAddress(peer), 10, now);
      } else {
        probes.timedOut(Fabrics.fabricAddress(peer));
      }
      var direct = new ArrayList<>(List.of(sa(HOLE_PUNCHED, peer, 4500, in)));
      if (attempting) {
        direct.add(sa(ATTEMPT, peer, 4500, 0));
      }
      var decision =
          logic.step(
              plan,
              new IkeSaAndRouteSnapshot(
                  List.of(sa(0, 0, connectorPort, now)), direct, new TreeSet<>()),
              now);
      actions.addAll(decision.actions());
      attempting &= actions.isEmpty();
      for (var server : decision.natTraversal().stunServers()) {
        stunRounds++;
        logic.onStunResult(new StunResult(server, Fabrics.underlay(3 - peer), 4500));
      }
    }
  }

  private IkeSa sa(long id, int node, int port, long packetsIn) {
    var planned = Objects.requireNonNull(plan.peers().get(Fabrics.subject(node)));
    var connection = Objects.requireNonNull(planned.connection());
    var child =
        new IkeSa.ChildSa(
            id + 1,
            connection.localSelectors(),
            connection.remoteSelectors(),
            "",
            "",
            packetsIn,
            now / 250);
    boolean connecting = id == ATTEMPT;
    return new IkeSa(
        id,
        connection.name(),
        connection.remoteId(),
        connecting ? IkeSa.State.CONNECTING : IkeSa.State.ESTABLISHED,
        connecting || connection.initiator(),
        Fabrics.underlay(3 - peer),
        Fabrics.underlay(node),
        port,
        Duration.ZERO,
        false,
        connecting ? List.of() : List.of(child));
  }

  private static NodeNetworkPlan plan(int node, int initiatorPort) {
    var records =
        new ArrayList<>(
            Fabrics.of(
                List.of(
                    new NodeShape(1, "a", Attachment.NATED),
                    new NodeShape(2, "b", Attachment.NATED)),
                Map.of("line", List.of(1, 2))));
    records.add(Fabrics.selfRecord(1, new NatMapping(Fabrics.underlay(1), initiatorPort, false)));
    records.add(Fabrics.selfRecord(2, new NatMapping(Fabrics.underlay(2), 4500, false)));
    return Fabrics.plan(node, Fabrics.view(records));
  }
}
