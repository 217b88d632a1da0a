// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.driver.CommandRunner;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Problem;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.node.health.UnreachablePeer.Kind;
import io.selvedge.paths.PeerHealth.FailureStage;
import io.selvedge.paths.PeerHealth.Fault;
import io.selvedge.plan.PeerTunnelPlan;
import io.selvedge.plan.PlanEntryExplanation;
import io.selvedge.plan.TunnelFallbackOptions;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Tests that an unresponsive peer is diagnosed immediately and then with backoff, and that the
 * diagnosis is discarded when the peer responds.
 */
class PeerFaultDiagnosisCacheTest {
  private static final Fault FIREWALL =
      new Fault(FailureStage.FIREWALL, Problem.error("chain FORWARD"));
  private final PeerFaultDiagnosisCache cache = new PeerFaultDiagnosisCache();

  private static UnreachablePeer unreachable(String peer, Kind kind) {
    return unreachable(peer, kind, true);
  }

  private static UnreachablePeer unreachable(String peer, Kind kind, boolean wasUp) {
    var address = IpAddress.parse("100.71.0.9");
    var plan =
        new PeerTunnelPlan(
            RecordSubjectId.parse("site/" + peer),
            peer,
            PeerTunnelPlan.PeeringReason.COMMUNITY,
            address,
            List.of(),
            PeerTunnelPlan.PathType.RELAY,
            null,
            List.of(),
            new PlanEntryExplanation("a test", List.of()),
            TunnelFallbackOptions.Relayed.NONE);
    return new UnreachablePeer(
        plan,
        kind,
        new ProbeTarget(new ProbeSource(address, new CommandRunner(List.of())), address),
        wasUp);
  }

  private List<String> round(long now, UnreachablePeer... peers) {
    for (var peer : peers) {
      cache.of(peer);
    }
    var due = cache.endRound(now);
    cache.markStarted(due, now);
    return due.stream().map(UnreachablePeer::key).toList();
  }

  @Test
  void keepsDiagnosisUntilPeerResponds() {
    var edge4 = unreachable("edge4", Kind.PING);
    assertThat(round(0, edge4)).containsExactly("edge4");
    cache.storeFaults(Map.of("edge4", FIREWALL));
    assertThat(cache.of(edge4)).isEqualTo(FIREWALL);
    assertThat(cache.of(unreachable("edge4", Kind.TUNNEL)))
        .as("a different kind of failure")
        .isNull();
    cache.endRound(1);
    cache.endRound(2);
    assertThat(cache.of(edge4)).as("the peer responded in the meantime").isNull();
  }

  @Test
  void diagnosisIsPendingUntilCauseIsFoundOrAttemptFails() {
    var edge4 = unreachable("edge4", Kind.TUNNEL);
    assertThat(cache.isPending(edge4)).isTrue();
    round(0, edge4);
    assertThat(cache.isPending(edge4)).as("diagnosis in progress").isTrue();
    round(PeerFaultDiagnosisCache.RETRY_MIN_MILLIS, edge4);
    assertThat(cache.isPending(edge4)).as("diagnosis found no cause").isFalse();

    round(0, unreachable("edge5", Kind.TUNNEL));
    cache.storeFaults(Map.of("edge5", FIREWALL));
    assertThat(cache.isPending(unreachable("edge5", Kind.TUNNEL))).isFalse();
  }

  @Test
  void backsOffWhilePeerStaysUnresponsive() {
    var edge4 = unreachable("edge4", Kind.PING);
    long hour = 3_600_000;
    long diagnosisCount =
        IntStream.range(0, (int) hour / 1_000)
            .filter(second -> !round(second * 1_000L, edge4).isEmpty())
            .count();
    assertThat(diagnosisCount).isBetween(hour / PeerFaultDiagnosisCache.RETRY_MAX_MILLIS, 27L);
    cache.invalidate();
    assertThat(round(hour + PeerFaultDiagnosisCache.RETRY_MIN_MILLIS, edge4))
        .as("after invalidation")
        .isNotEmpty();
  }

  @Test
  void delaysDiagnosisOfNewTunnel() {
    var edge4 = unreachable("edge4", Kind.TUNNEL, false);
    assertThat(round(0, edge4)).isEmpty();
    assertThat(round(PeerFaultDiagnosisCache.STARTUP_GRACE_MILLIS - 1, edge4)).isEmpty();
    assertThat(round(PeerFaultDiagnosisCache.STARTUP_GRACE_MILLIS, edge4)).containsExactly("edge4");
  }

  @Test
  void delaysDiagnosisOfRelayFallback() {
    var edge4 = unreachable("edge4", Kind.DIRECT_PATH);
    assertThat(round(0, edge4)).isEmpty();
    assertThat(round(PeerFaultDiagnosisCache.RELAYED_GRACE_MILLIS - 1, edge4)).isEmpty();
    assertThat(round(PeerFaultDiagnosisCache.RELAYED_GRACE_MILLIS, edge4)).containsExactly("edge4");
  }

  @Test
  void knowsWhenNextDiagnosisIsDue() {
    var edge4 = unreachable("edge4", Kind.DIRECT_PATH);
    long grace = PeerFaultDiagnosisCache.RELAYED_GRACE_MILLIS;
    round(0, edge4);
    assertThat(cache.nextDueAt()).isEqualTo(grace);

    round(grace, edge4);
    round(grace + 1, edge4);
    assertThat(cache.nextDueAt()).isEqualTo(grace + PeerFaultDiagnosisCache.RETRY_MIN_MILLIS);

    round(grace + 2);
    assertThat(cache.nextDueAt()).isEqualTo(Long.MAX_VALUE);
  }

  @Test
  void diagnosesFailedTunnelImmediately() {
    var edge4 = unreachable("edge4", Kind.PING);
    assertThat(round(0, edge4)).containsExactly("edge4");
    assertThat(round(1, unreachable("edge4", Kind.TUNNEL))).containsExactly("edge4");
  }

  @Test
  void diagnosesManyPeersInTurn() {
    var all =
        IntStream.range(0, 3 * PeerFaultDiagnosisCache.BATCH_SIZE)
            .mapToObj(i -> unreachable("edge" + i, Kind.PING))
            .toArray(UnreachablePeer[]::new);
    var diagnosed = new TreeSet<String>();
    for (int i = 0; i < 3; i++) {
      diagnosed.addAll(round(i, all));
    }
    assertThat(diagnosed).hasSize(all.length);
  }
}
