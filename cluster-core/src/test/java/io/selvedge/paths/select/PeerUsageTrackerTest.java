// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.select;

import static io.selvedge.paths.select.PeerUsageTracker.ACTIVE_MILLIS;
import static io.selvedge.paths.select.PeerUsageTracker.ATTEMPT_MILLIS;
import static io.selvedge.paths.select.PeerUsageTracker.MAX_RECENT;
import static io.selvedge.paths.select.PeerUsageTracker.RECENT_MILLIS;
import static io.selvedge.paths.select.PeerUsageTracker.RETRY_MIN_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.IpAddress;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.paths.select.PeerUsageTracker.Link;
import io.selvedge.plan.Fabrics;
import io.selvedge.plan.IncrementalPlanner;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.OnDemandPeers;
import io.selvedge.plan.PeerUsage;
import io.selvedge.replication.trust.TrustedFabricView;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests which peers node 1 connects in a Community of 60 edges. */
class PeerUsageTrackerTest {
  private final TrustedFabricView view =
      Fabrics.view(
          Fabrics.of(
              IntStream.rangeClosed(1, 60)
                  .mapToObj(n -> new Fabrics.NodeShape(n, "site" + n, Fabrics.Attachment.NATED))
                  .toList(),
              Map.of("all", IntStream.rangeClosed(1, 60).boxed().toList())));
  private final IncrementalPlanner planner =
      new IncrementalPlanner(Fabrics.subject(1), Fabrics.DEFAULTS);
  private final Map<RecordSubjectId, Link> links = new HashMap<>();
  private PeerUsageTracker tracker = new PeerUsageTracker(Map.of(), 0);
  private final OnDemandPeers onDemand = plan().onDemand();
  private final List<RecordSubjectId> others =
      onDemand.peers().keySet().stream()
          .filter(each -> !onDemand.neighbours().contains(each))
          .toList();
  private final RecordSubjectId peer = others.getFirst();
  private boolean isolated;
  private long now;

  @Test
  void retainsAllActivePeersAndThenOnlyTheMostRecentForThreeDays() {
    for (var each : others) {
      packet(each);
      pass(1);
    }
    pass(ACTIVE_MILLIS - 1_000);
    assertThat(connected()).isEqualTo(others);
    pass(1_000);
    assertThat(connected()).isEqualTo(others.subList(others.size() - MAX_RECENT, others.size()));

    tracker = new PeerUsageTracker(tracker.lastUses(onDemand), now);
    pass(RECENT_MILLIS - 2 * ACTIVE_MILLIS);
    assertThat(connected()).hasSize(MAX_RECENT);
    pass(ACTIVE_MILLIS);
    assertThat(connected()).isEmpty();
    assertThat(tracker.usage()).isEqualTo(new PeerUsage(onDemand.neighbours(), Set.of()));
  }

  @Test
  void triesAnOfflinePeerAgainForAPacketOrItsRequestAndOtherwiseRarely() {
    links.put(peer, Link.MISSING);
    packet(peer);
    assertAttemptFails();
    packet(peer);
    assertAttemptFails();

    pass(2 * RETRY_MIN_MILLIS - 1);
    assertThat(connected()).isEmpty();
    pass(1);
    assertAttemptFails();

    links.clear();
    request(Objects.requireNonNull(onDemand.peers().get(peer)).address());
    pass(ATTEMPT_MILLIS);
    assertThat(connected()).containsExactly(peer);
    assertThat(tracker.usage().offline()).isEmpty();
  }

  @Test
  void keepsTryingARetainedPeerWithoutTheCloud() {
    packet(peer);
    links.put(peer, Link.UNRESPONSIVE);
    isolated = true;
    pass(5 * ATTEMPT_MILLIS);
    assertThat(connected()).containsExactly(peer);
    isolated = false;
    assertAttemptFails();
  }

  @Test
  void briefIsolationDoesNotProlongAnAttempt() {
    links.put(peer, Link.MISSING);
    packet(peer);
    for (long end = now + ATTEMPT_MILLIS; now < end; isolated = !isolated) {
      pass(1_000);
    }
    assertThat(connected()).isEmpty();
  }

  @Test
  void releasedPeerCannotRestoreItsDirectTunnelAtOnce() {
    var source = Objects.requireNonNull(onDemand.peers().get(peer)).sources().getFirst();
    request(source);
    assertThat(connected()).containsExactly(peer);
    pass(ATTEMPT_MILLIS);
    request(source);
    assertThat(connected()).isEmpty();
    pass(ATTEMPT_MILLIS);
    request(source);
    assertThat(connected()).containsExactly(peer);
  }

  private void assertAttemptFails() {
    pass(ATTEMPT_MILLIS - 1);
    assertThat(connected()).containsExactly(peer);
    pass(1);
    assertThat(connected()).isEmpty();
    assertThat(tracker.usage().offline()).containsExactly(peer);
  }

  private void packet(RecordSubjectId to) {
    request(Objects.requireNonNull(onDemand.peers().get(to)).pods().first().address(7));
  }

  private void request(IpAddress address) {
    tracker.onPacket(onDemand, address, isolated, now);
  }

  private void pass(long millis) {
    for (long step : List.of(0L, 0L, millis)) {
      now += step;
      tracker.step(plan(), each -> links.getOrDefault(each.peer(), Link.UP), isolated, now);
    }
  }

  private NodeNetworkPlan plan() {
    return planner.next(view, Fabrics.using(tracker.usage()));
  }

  private List<RecordSubjectId> connected() {
    return others.stream().filter(plan().peers()::containsKey).toList();
  }
}
