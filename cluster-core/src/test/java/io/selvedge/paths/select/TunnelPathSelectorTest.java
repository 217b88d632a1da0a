// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.select;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.paths.IkeDaemonAction;
import io.selvedge.paths.IkeDaemonAction.Initiate;
import io.selvedge.paths.IkeDaemonAction.Terminate;
import io.selvedge.paths.IkeSa;
import io.selvedge.paths.IkeSaAndRouteSnapshot;
import io.selvedge.paths.PathQuality;
import io.selvedge.paths.PathSelectionResult;
import io.selvedge.paths.PeerPath;
import io.selvedge.paths.PeerPath.PathType;
import io.selvedge.paths.PeerPath.State;
import io.selvedge.paths.liveness.ProbeReplyLog;
import io.selvedge.paths.sa.OrphanSaCleaner;
import io.selvedge.paths.sa.SaReconciler;
import io.selvedge.plan.Fabrics;
import io.selvedge.plan.Fabrics.Attachment;
import io.selvedge.plan.Fabrics.NodeShape;
import io.selvedge.plan.IpsecResource.Connection;
import io.selvedge.plan.KernelIpResource;
import io.selvedge.plan.KernelIpResource.Route;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.PeerTunnelPlan;
import io.selvedge.plan.PlannedHostResource;
import io.selvedge.replication.trust.TrustedFabricView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** Tests the routes and IKE actions that the path logic produces for each event. */
class TunnelPathSelectorTest {
  private static final IpAddress RELAY = Fabrics.fabricAddress(0);
  private static final IpAddress PEER = Fabrics.fabricAddress(2);

  /**
   * Node 1 is behind NAT and node 2 is public, so node 1 initiates the tunnels to both node 2 and
   * the connector.
   */
  private static final TrustedFabricView VIEW =
      Fabrics.view(
          Fabrics.of(
              List.of(
                  new NodeShape(1, "a", Attachment.NATED),
                  new NodeShape(2, "b", Attachment.PUBLIC)),
              Map.of("line", List.of(1, 2))));

  private final NodeNetworkPlan plan = Fabrics.plan(1, VIEW);

  private final ProbeReplyLog probes = new ProbeReplyLog();
  private final TunnelPathSelector logic = new TunnelPathSelector(probes);
  private final List<IkeSa> relay = List.of(up(1, connection(0)));
  private final List<IkeSa> direct = List.of(up(2, connection(2)));

  @Test
  void initiatesMissingPlannedTunnels() {
    assertThat(actions(List.of(), List.of(), 0))
        .extracting(action -> ((Initiate) action).connection())
        .containsExactlyInAnyOrder(connection(0), connection(2));
  }

  @Test
  void waitsBeforeInitiatingAgain() {
    assertThat(actions(List.of(), List.of(), 0)).hasSize(2);
    assertThat(actions(List.of(), List.of(), 500)).isEmpty();
    assertThat(actions(List.of(), List.of(), 1_000)).hasSize(2);
    assertThat(actions(List.of(), List.of(), 2_000)).isEmpty();
  }

  @Test
  void retriesPeerWithSlowlyGrowingBackoff() {
    var tries = new ArrayList<Long>();
    for (long millis = 0; millis < 600_000; millis += 100) {
      if (actions(relay, List.of(), millis).stream()
          .anyMatch(a -> a.connectionName().startsWith("node2"))) {
        tries.add(millis);
      }
    }
    for (int i = 1; i < tries.size(); i++) {
      long before = tries.get(i - 1);
      assertThat(tries.get(i) - before).isBetween(1_000L, Math.min(1_200 + before / 7, 30_100));
    }
    assertThat(tries).hasSizeLessThan(50);
  }

  @Test
  void retriesConnectorFrequentlyDuringLongOutage() {
    int tries = 0;
    for (int millis = 0; millis < 60_000; millis += 500) {
      tries +=
          (int)
              actions(List.of(), direct, millis).stream()
                  .filter(a -> a.connectionName().startsWith("node0"))
                  .count();
    }
    assertThat(tries).isGreaterThanOrEqualTo(29);
  }

  @Test
  void usesDirectPathOnlyAfterProbesSucceed() {
    assertThat(toPeers(step(direct, none(), 0))).isEmpty();
    assertThat(pathType()).isEqualTo(PathType.RELAY);
    probes.answered(PEER, 0, 100);
    assertThat(toPeers(step(direct, none(), 100))).isEmpty();
    probes.answered(PEER, 0, 300);
    assertThat(toPeers(step(direct, none(), 300))).containsOnlyKeys(routes());
    assertThat(pathType()).isEqualTo(PathType.DIRECT);
  }

  /** The daemon's own routing table may be flushed, or the rule that selects it may be deleted. */
  @Test
  void installsConnectorRoutesWhileTunnelIsEstablished() {
    var toConnector = peer(0).routes().stream().map(KernelIpResource::key).toList();
    assertThat(toConnector).isNotEmpty();
    assertThat(step(direct, none(), 0).routes().keySet()).containsAll(toConnector);
    var cutOff = logic.step(plan, new IkeSaAndRouteSnapshot(List.of(), direct, List.of()), 100);
    assertThat(cutOff.routes().keySet()).doesNotContainAnyElementsOf(toConnector);
  }

  /**
   * The intent has changed and only one end has received the change. The other end needs the tunnel
   * to receive it.
   */
  @Test
  void usesConnectorTunnelWhenPlansDiffer() {
    var previous = other(1, "node0-" + keys(0) + "0123456789abcdef");
    for (var tunnel : List.of(previous, partial(1, connection(0)))) {
      logic.step(plan, new IkeSaAndRouteSnapshot(List.of(tunnel), List.of(), List.of()), 0);
      assertThat(path(0))
          .returns(PathType.DIRECT, PeerPath::type)
          .returns(State.UP, PeerPath::state);
    }
  }

  @Test
  void routesCommonPrefixesOverPartialTunnelOnceVerified() {
    var partialSas = List.of(partial(2, connection(2)));
    logic.step(plan, new IkeSaAndRouteSnapshot(List.of(), partialSas, List.of()), 0);
    assertThat(path(2).state()).isNotEqualTo(State.UP);
    probes.answered(PEER, 0, 100);
    probes.answered(PEER, 0, 300);
    var decision =
        logic.step(plan, new IkeSaAndRouteSnapshot(List.of(), partialSas, List.of()), 300);
    assertThat(decision.routes().keySet())
        .contains("route " + PEER + "/32 table 219 dev ipsec1 src " + Fabrics.fabricAddress(1))
        .noneMatch(route -> route.startsWith("route 10."));
    assertThat(path(2).state()).isEqualTo(State.UP);
  }

  @Test
  void recreatesPartialTunnelWithBackoff() {
    var deletions = new ArrayList<Integer>();
    for (int second = 0; second < 100; second++) {
      var actions = actions(List.of(partial(1, connection(0))), direct, second * 1_000L);
      if (!actions.isEmpty()) {
        assertDeletes(actions, 1);
        deletions.add(second);
      }
    }
    assertThat(deletions).containsExactly(5, 15, 35, 65, 95);
  }

  private PeerPath path(int peer) {
    return Objects.requireNonNull(logic.paths().get("node" + peer));
  }

  /** Without the probe route, the tunnel could never be verified. */
  @Test
  void addsProbeRouteWhenTunnelIsEstablished() {
    var probed = Route.probe(PEER, "ipsec1", Objects.requireNonNull(plan.ownAddress()));
    assertThat(step(direct, none(), 0).routes()).containsKey(probed.key());
    assertThat(step(List.of(), none(), 100).routes()).doesNotContainKey(probed.key());
  }

  @Test
  void keepsDirectPathWithReducedMtu() {
    probes.answered(PEER, 0, 0);
    var full = step(direct, routes(), 0);
    assertThat(toPeers(full)).containsOnlyKeys(routes());
    logic.setPathMtu(PEER, 1280);
    var limited = toPeers(step(direct, routes(), 100));
    assertThat(limited.keySet()).isNotEmpty().allMatch(key -> key.endsWith(" mtu 1280"));
    logic.setPathMtu(PEER, 0);
    var installed = limited.values().stream().map(PlannedHostResource::resource).toList();
    assertThat(
            toPeers(logic.step(plan, new IkeSaAndRouteSnapshot(relay, direct, installed), 60_000)))
        .containsOnlyKeys(routes());
  }

  @Test
  void ignoresRepliesFromEarlierTunnel() {
    probes.answered(PEER, 0, 100);
    probes.answered(PEER, 0, 300);
    assertThat(toPeers(step(List.of(), none(), 300))).isEmpty();
    assertThat(toPeers(step(direct, none(), 400))).isEmpty();
  }

  @Test
  void takesNoActionWhenAllTunnelsAreEstablished() {
    probes.answered(PEER, 0, 0);
    var decision = step(direct, routes(), 0);
    assertThat(toPeers(decision)).containsOnlyKeys(routes());
    assertThat(decision.actions()).isEmpty();
  }

  @Test
  void keepsExistingDirectPathsAfterRestart() {
    assertThat(toPeers(step(direct, routes(), 0))).containsOnlyKeys(routes());
    assertThat(toPeers(step(direct, routes(), 60_000))).containsOnlyKeys(routes());
  }

  @Test
  void leavesUnresponsiveDirectPathWhileRelayResponds() {
    probes.answered(RELAY, 0, 0);
    assertThat(step(direct, routes(), 0).abandoned()).isEmpty();
    var decision = relayAnswers(ProbeReplyLog.MISS_THRESHOLD);
    assertThat(decision.abandoned()).containsOnlyKeys("node2");
    assertThat(toPeers(decision)).isEmpty();
    assertThat(decision.actions()).as("the tunnel stays established").isEmpty();
    assertThat(pathType()).isEqualTo(PathType.RELAY);
  }

  @Test
  void keepsDirectPathDuringStallOfPeer() {
    long now = 0;
    for (; now < PathQuality.STALL_MILLIS; now += 100) {
      probes.answered(RELAY, 0, now);
      probes.timedOut(PEER);
      assertThat(step(direct, routes(), now).abandoned()).isEmpty();
    }
    for (int delayed = 3_000; delayed > 0; delayed -= 100) {
      probes.answeredThroughRelay(PEER, delayed, now);
    }
    assertThat(step(direct, routes(), now).abandoned()).as("queued replies count once").isEmpty();

    assertThat(step(direct, routes(), now + 200).abandoned()).containsOnlyKeys("node2");
  }

  /** The probes of a slow path are far apart, so a sudden loss can explain 5 s without a reply. */
  @Test
  void waitsLongerForReplyOnSlowPath() {
    step(direct, routes(), 0);
    probes.answered(PEER, 2_800, 0);
    long now = 0;
    for (; now < 10_000; now += 400) {
      probes.answered(RELAY, 0, now);
      probes.timedOut(PEER);
      assertThat(step(direct, routes(), now).abandoned()).isEmpty();
    }
    probes.answered(RELAY, 0, 12_000);
    assertThat(step(direct, routes(), 12_000).abandoned()).containsOnlyKeys("node2");
  }

  @Test
  void keepsDirectPathUntilItsProbesTimeOut() {
    step(direct, routes(), 0);
    probes.answered(PEER, 0, 0);
    probes.timedOut(PEER);
    for (int i = 0; i < ProbeReplyLog.MISS_THRESHOLD_NO_TIMEOUT; i++) {
      probes.answered(RELAY, 0, i * 80L);
      probes.answeredThroughRelay(PEER, 0, i * 80L);
      assertThat(step(direct, routes(), i * 80L).abandoned()).isEmpty();
    }
    probes.timedOut(PEER);
    assertThat(step(direct, routes(), 1_600).abandoned()).containsOnlyKeys("node2");
  }

  @Test
  void leavesDirectPathLaterWhenNoTimeoutsAreReported() {
    step(direct, routes(), 0);
    for (int i = 0; i < ProbeReplyLog.MISS_THRESHOLD_NO_TIMEOUT; i++) {
      probes.answered(RELAY, 0, i * 80L);
      probes.answeredThroughRelay(PEER, 0, i * 80L);
      step(direct, routes(), i * 80L);
    }
    probes.answered(RELAY, 0, 1_600);
    assertThat(step(direct, routes(), 1_600).abandoned()).containsOnlyKeys("node2");
  }

  @Test
  void replyIsRelevantOnlyIfItCanChangePath() {
    step(direct, none(), 0);
    assertThat(logic.mayChangePath(plan, PEER, 0)).as("the reply verifies the path").isTrue();
    probes.answered(PEER, 0, 100);
    probes.answered(PEER, 0, 300);
    step(direct, none(), 300);
    assertThat(logic.mayChangePath(plan, PEER, 500)).as("the path is already healthy").isFalse();

    for (int i = 0; i < ProbeReplyLog.MISS_THRESHOLD; i++) {
      probes.answered(RELAY, 0, 600 + i);
      assertThat(logic.mayChangePath(plan, RELAY, 600 + i))
          .as("reply %d from the relay while the peer is unresponsive", i)
          .isEqualTo(i >= TunnelPathSelector.TOLERATED_MISSES);
    }
    probes.answered(PEER, 0, 700);
    assertThat(logic.mayChangePath(plan, RELAY, 700))
        .as("the relay and the peer both respond")
        .isFalse();
  }

  @Test
  void requiresMoreRepliesAfterPathFailure() {
    probes.answered(RELAY, 0, 0);
    step(direct, routes(), 0);
    relayAnswers(ProbeReplyLog.MISS_THRESHOLD);
    for (int i = 1; i < DirectOrRelayStateMachine.REQUIRED_REPLIES_IN_HOLD_DOWN; i++) {
      probes.answered(PEER, 0, 1_000 + i * 200L);
      assertThat(toPeers(step(direct, none(), 1_000 + i * 200L))).isEmpty();
    }
    probes.answered(PEER, 0, 4_000);
    assertThat(toPeers(step(direct, none(), 4_000))).isNotEmpty();
  }

  @Test
  void keepsDirectPathThatRespondsOccasionally() {
    for (int round = 0; round < 10; round++) {
      probes.answered(PEER, 0, round * 600L);
      assertThat(relayAnswers(ProbeReplyLog.MISS_THRESHOLD - 1).abandoned()).isEmpty();
    }
  }

  @Test
  void keepsFailedDirectPathWhenRelayIsAlsoDown() {
    probes.answered(PEER, 0, 0);
    probes.answered(RELAY, 0, 0);
    for (int millis = 0; millis < 60_000; millis += 200) {
      assertThat(toPeers(step(direct, routes(), millis))).isNotEmpty();
    }
  }

  @Test
  void leavesDirectPathWhenTunnelIsGone() {
    var decision = step(List.of(), routes(), 0);
    assertThat(toPeers(decision)).isEmpty();
    assertThat(decision.abandoned()).containsOnlyKeys("node2");
  }

  @Test
  void deletesUnplannedSaButNotForeignSa() {
    var unplanned = other(7, "node9-0123456789abcdef01234567");
    var foreign = other(8, "vpn-to-somewhere");
    assertThat(actions(relay, List.of(direct.getFirst(), unplanned, foreign), 0))
        .singleElement()
        .isInstanceOfSatisfying(
            Terminate.class, deletion -> assertThat(deletion.saId()).isEqualTo(7));
  }

  @Test
  void keepsOldSaUntilReplacementIsVerified() {
    var old = previous(3);
    var unused = List.of(old, up(4, connection(2), 0));
    var inUse = List.of(old, up(4, connection(2), 1));
    assertThat(actions(relay, List.of(old), 0)).singleElement().isInstanceOf(Initiate.class);
    assertThat(actions(relay, unused, 100))
        .as("the new SA is established only at this end")
        .isEmpty();
    probes.answered(PEER, 0, 200);
    probes.answered(PEER, 0, 400);
    assertThat(actions(relay, unused, 400)).as("the replies came through the old SA").isEmpty();
    assertThat(actions(relay, inUse, 2_000)).as("the replies are too old").isEmpty();
    probes.answered(PEER, 0, 2_200);
    assertDeletes(actions(relay, inUse, 2_200), 3);
  }

  @Test
  void keepsOldConnectorSaUntilReplacementReceivesPackets() {
    var old = other(3, "node0-" + keys(0) + "0123456789abcdef");
    assertThat(actions(List.of(old, up(4, connection(0), 0)), direct, 0)).isEmpty();
    assertDeletes(actions(List.of(old, up(4, connection(0), 1)), direct, 100), 3);
  }

  @Test
  void repliesThroughOldSaDoNotChangeRoutes() {
    step(List.of(previous(3)), none(), 0);
    probes.answered(PEER, 0, 100);
    probes.answered(PEER, 0, 300);
    assertThat(toPeers(step(List.of(previous(3)), none(), 300))).isEmpty();
    var both = List.of(previous(3), up(4, connection(2), 0));
    assertThat(toPeers(step(both, none(), 400))).isEmpty();
    probes.answered(PEER, 0, 500);
    probes.answered(PEER, 0, 700);
    assertThat(toPeers(step(both, none(), 700))).isEmpty();
    var inUse = List.of(previous(3), up(4, connection(2), 1));
    assertThat(toPeers(step(inUse, none(), 800))).containsOnlyKeys(routes());
  }

  @Test
  void keepsExistingRoutesOnOldSa() {
    var first = new TreeSet<>(List.of(routes().first()));
    assertThat(routes()).hasSizeGreaterThan(1);
    assertThat(toPeers(step(List.of(previous(3)), first, 0))).containsOnlyKeys(first);
    assertThat(pathType()).as("the remaining prefixes use the relay").isEqualTo(PathType.RELAY);
    logic.step(
        plan, new IkeSaAndRouteSnapshot(List.of(), List.of(previous(3)), installed(first)), 100);
    assertThat(pathType()).as("no relay is available").isEqualTo(PathType.DIRECT);
  }

  @Test
  void deletesSaWithOutdatedKeyImmediately() {
    var old = other(3, "node2-0123456789abcdef01234567");
    assertThat(keys(2)).isNotEqualTo("01234567");
    assertThat(actions(relay, List.of(old), 0))
        .hasSize(2)
        .filteredOn(Terminate.class::isInstance)
        .singleElement()
        .isInstanceOfSatisfying(
            Terminate.class, deletion -> assertThat(deletion.saId()).isEqualTo(3));
  }

  /**
   * This happens when an intent change is reverted immediately. The peer sends through the newer
   * SA, which shadows the planned SA.
   */
  @Test
  void recreatesShadowedSaBeforeDeletingShadowingSa() {
    assertDeletes(actions(relay, List.of(up(2, connection(2), 0), previous(3)), 0), 2);
    assertThat(actions(relay, List.of(previous(3)), 100))
        .singleElement()
        .isInstanceOf(Initiate.class);
    var recreated = List.of(previous(3), up(4, connection(2), 1));
    assertThat(actions(relay, recreated, 300)).isEmpty();
    probes.answered(PEER, 0, 400);
    probes.answered(PEER, 0, 500);
    assertDeletes(actions(relay, recreated, 500), 3);
  }

  /**
   * The SA was initiated for an earlier plan, and its response arrived after the planned SA had
   * been established.
   */
  @Test
  void detectsShadowingByEarlierSaThatCompletedLater() {
    var late = withChild(previous(1), 9);
    assertDeletes(actions(relay, List.of(late, up(2, connection(2), 0)), 0), 2);
  }

  /**
   * The shadowing SA is a backbone tunnel that was initiated before the Community was known, and
   * whose response arrived late.
   */
  @Test
  void keepsPartlyShadowedSa() {
    var nodes = partial(1, connection(2)).children().getFirst().remote();
    var late = withChild(sa(1, previous(1).connection(), connection(2), nodes, 1), 9);
    var both = List.of(late, up(2, connection(2)));

    assertThat(actions(relay, both, 0)).isEmpty();
    assertDeletes(actions(relay, both, OrphanSaCleaner.GRACE_MILLIS), 1);
  }

  @Test
  void staysOnRelayWhileShadowingSaIsConnecting() {
    var template = previous(1);
    var late =
        new IkeSa(
            1,
            template.connection(),
            template.remoteId(),
            IkeSa.State.CONNECTING,
            true,
            template.localAddress(),
            template.remoteAddress(),
            template.remotePort(),
            template.age(),
            false,
            List.of());
    var both = List.of(late, up(2, connection(2)));
    var probed = Route.probe(PEER, "ipsec1", Fabrics.fabricAddress(1)).key();
    assertThat(step(both, none(), 0).routes()).doesNotContainKey(probed);
    assertThat(step(both, routes(), 0).routes())
        .as("a path that is already in use")
        .containsKey(probed);
    assertDeletes(actions(relay, both, OrphanSaCleaner.GRACE_MILLIS), 1);
    assertThat(step(direct, none(), 3_100).routes()).containsKey(probed);
  }

  private static IkeSa withChild(IkeSa tunnel, long child) {
    var of = tunnel.children().getFirst();
    var other = new IkeSa.ChildSa(child + 100, of.local(), of.remote(), "c0", "c1", 90, 0);
    return new IkeSa(
        tunnel.id(),
        tunnel.connection(),
        tunnel.remoteId(),
        tunnel.state(),
        tunnel.initiator(),
        tunnel.localAddress(),
        tunnel.remoteAddress(),
        tunnel.remotePort(),
        tunnel.age(),
        false,
        List.of(other));
  }

  /**
   * The peer may have no matching SA. Otherwise it would have initiated the shadowed connection
   * again.
   */
  @Test
  void responderDeletesShadowingSaAfterGracePeriod() {
    var peers = Fabrics.plan(2, VIEW);
    var peer = Objects.requireNonNull(peers.peers().get(Fabrics.subject(1)));
    var planned = Objects.requireNonNull(peer.connection());
    assertThat(planned.initiator()).isFalse();
    var other = planned.name().substring(0, planned.name().length() - 16) + "0123456789abcdef";
    var template = planned.remoteSelectors();
    var tunnels =
        List.of(sa(3, planned.name(), planned, template, 1), sa(4, other, planned, template, 0));
    var observed = new IkeSaAndRouteSnapshot(List.of(), tunnels, List.of());
    var first = logic.step(peers, observed, 0);
    assertThat(deletions(first)).isEmpty();
    assertThat(first.actions())
        .as("the peer's traffic is moved to the planned SA first")
        .anyMatch(action -> action instanceof IkeDaemonAction.Rekey keys && keys.childId() == 103);
    assertThat(logic.step(peers, observed, 1_000).actions())
        .noneMatch(IkeDaemonAction.Rekey.class::isInstance);
    assertDeletes(deletions(logic.step(peers, observed, OrphanSaCleaner.GRACE_MILLIS)), 4);
  }

  @Test
  void deletesLastingDuplicateOnceNewerSaReceivesPackets() {
    assertThat(actions(relay, duplicates(1), 0)).isEmpty();
    assertThat(actions(relay, duplicates(0), SaReconciler.DUPLICATE_MILLIS)).isEmpty();
    assertDeletes(actions(relay, duplicates(1), SaReconciler.DUPLICATE_MILLIS), 2);
  }

  @Test
  void retainsOlderDuplicateWhoseChildSaWasRekeyedLast() {
    var sas = List.of(rekeyed(up(2, connection(2), 90)), up(5, connection(2), 1));

    assertThat(actions(relay, sas, 0)).isEmpty();
    assertDeletes(actions(relay, sas, SaReconciler.DUPLICATE_MILLIS), 5);
  }

  @Test
  void movesPeerOffDuplicateBeforeDeletingIt() {
    long grace = SaReconciler.DUPLICATE_MILLIS;
    assertThat(actions(relay, duplicates(1), 0)).isEmpty();
    var crossed = List.of(up(2, connection(2), 95), up(5, connection(2), 1));
    assertThat(actions(relay, crossed, 1_000)).isEmpty();

    assertThat(actions(relay, crossed, grace))
        .as("the peer's last packet arrived through the older SA")
        .singleElement()
        .isInstanceOfSatisfying(
            IkeDaemonAction.Rekey.class, rekey -> assertThat(rekey.childId()).isEqualTo(105));
    assertThat(actions(relay, crossed, grace + 1_000)).isEmpty();
    var agreed = List.of(up(2, connection(2), 95), rekeyed(up(5, connection(2), 4)));
    assertDeletes(actions(relay, agreed, 2 * grace), 2);
  }

  @Test
  void responderRetainsDuplicateThatReceivesPacketsAndRekeysLaterThanInitiator() {
    var responder = Fabrics.plan(2, VIEW);
    var peer = Objects.requireNonNull(responder.peers().get(Fabrics.subject(1)));
    var planned = Objects.requireNonNull(peer.connection());
    for (int round = 1; round <= 5; round++) {
      var sas = List.of(up(2, planned, round), up(5, planned, round));
      var observed = new IkeSaAndRouteSnapshot(List.of(), sas, List.of());

      assertThat(logic.step(responder, observed, round * 10_000L).actions())
          .filteredOn(action -> !(action instanceof Initiate))
          .hasSize(round == 4 ? 1 : 0)
          .allMatch(IkeDaemonAction.Rekey.class::isInstance);
    }
  }

  /** Returns a copy of the IKE SA whose CHILD_SA is newer than those of all other IKE SAs. */
  private static IkeSa rekeyed(IkeSa sa) {
    var old = sa.children().getFirst();
    return new IkeSa(
        sa.id(),
        sa.connection(),
        sa.remoteId(),
        sa.state(),
        sa.initiator(),
        sa.localAddress(),
        sa.remoteAddress(),
        sa.remotePort(),
        sa.age(),
        false,
        List.of(new IkeSa.ChildSa(999, old.local(), old.remote(), "c2", "c3", old.packetsIn(), 0)));
  }

  private List<IkeSa> duplicates(long in) {
    return List.of(up(2, connection(2), 90), up(5, connection(2), in));
  }

  private static List<IkeDaemonAction> deletions(PathSelectionResult decision) {
    return decision.actions().stream().filter(Terminate.class::isInstance).toList();
  }

  private static void assertDeletes(List<IkeDaemonAction> actions, long sa) {
    assertThat(actions)
        .singleElement()
        .isInstanceOfSatisfying(
            Terminate.class, deletion -> assertThat(deletion.saId()).isEqualTo(sa));
  }

  private PathSelectionResult step(List<IkeSa> tunnels, SortedSet<String> routes, long now) {
    return logic.step(plan, new IkeSaAndRouteSnapshot(relay, tunnels, installed(routes)), now);
  }

  /** Returns the planned routes that have the given keys. */
  private List<Route> installed(SortedSet<String> keys) {
    return plan.peers().values().stream()
        .flatMap(peer -> peer.routes().stream())
        .filter(route -> keys.contains(route.key()))
        .toList();
  }

  private List<IkeDaemonAction> actions(List<IkeSa> connectors, List<IkeSa> peers, long now) {
    return logic.step(plan, new IkeSaAndRouteSnapshot(connectors, peers, List.of()), now).actions();
  }

  private PathSelectionResult relayAnswers(int times) {
    var decision = step(direct, routes(), 0);
    for (int i = 1; i <= times; i++) {
      probes.answered(RELAY, 0, i * 200L);
      probes.answeredThroughRelay(PEER, 0, i * 200L);
      probes.timedOut(PEER);
      decision = step(direct, routes(), i * 200L);
    }
    return decision;
  }

  /**
   * Returns the routes to peers, without the probe routes and without the routes to the connector,
   * which exist as long as its tunnel does.
   */
  private SortedMap<String, PlannedHostResource<KernelIpResource>> toPeers(
      PathSelectionResult decision) {
    var routes = new TreeMap<>(decision.routes());
    peer(0).routes().forEach(route -> routes.remove(route.key()));
    routes.keySet().removeIf(key -> key.contains(" table 222 "));
    return routes;
  }

  private PathType pathType() {
    return Objects.requireNonNull(logic.paths().get("node2")).type();
  }

  private static SortedSet<String> none() {
    return new TreeSet<>();
  }

  private SortedSet<String> routes() {
    var keys = new TreeSet<String>();
    peer(2).routes().forEach(route -> keys.add(route.key()));
    return keys;
  }

  private PeerTunnelPlan peer(int node) {
    return Objects.requireNonNull(plan.peers().get(Fabrics.subject(node)));
  }

  private Connection connection(int node) {
    return Objects.requireNonNull(peer(node).connection());
  }

  private static IkeSa up(long id, Connection connection) {
    return up(id, connection, 1);
  }

  private static IkeSa up(long id, Connection connection, long in) {
    return sa(id, connection.name(), connection, connection.remoteSelectors(), in);
  }

  /**
   * Returns an IKE SA with a peer whose plan differs. The SA covers only the fabric addresses of
   * the nodes.
   */
  private static IkeSa partial(long id, Connection connection) {
    var nodes = new TreeSet<Cidr>();
    connection.remoteSelectors().stream()
        .filter(cidr -> cidr.contains(RELAY) || cidr.contains(PEER))
        .forEach(nodes::add);
    return sa(id, connection.name(), connection, nodes, 1);
  }

  /** Returns an IKE SA with node 2 that belongs to a previously planned connection. */
  private IkeSa previous(long id) {
    return other(id, "node2-" + keys(2) + "0123456789abcdef");
  }

  private IkeSa other(long id, String connection) {
    var template = connection(2);
    return sa(id, connection, template, template.remoteSelectors(), 90);
  }

  /** Returns the part of a connection name that is derived from the two keys. */
  private String keys(int node) {
    var name = connection(node).name();
    return name.substring("node0-".length(), "node0-".length() + 8);
  }

  private static IkeSa sa(
      long id, String connection, Connection template, SortedSet<Cidr> remote, long in) {
    var local = template.localSelectors();
    var child = new IkeSa.ChildSa(id + 100, local, remote, "c0", "c1", in, 0);
    return new IkeSa(
        id,
        connection,
        "any-peer",
        IkeSa.State.ESTABLISHED,
        true,
        IpAddress.parse("192.168.50.2"),
        IpAddress.parse("10.99.2.2"),
        4500,
        Duration.ofSeconds(1),
        false,
        List.of(child));
  }
}
