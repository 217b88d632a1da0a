// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.paths;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.driver.memory.MemoryPinger;
import io.selvedge.model.IpAddress;
import io.selvedge.node.paths.IcmpProber.Purpose;
import io.selvedge.paths.HealthProbeHistory;
import io.selvedge.paths.PathQuality;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the probe rates of {@link IcmpProber} with a virtual clock. */
class IcmpProberTest {
  private static final IpAddress OWN = IpAddress.parse("100.71.0.10");
  private static final IpAddress PEER = IpAddress.parse("100.71.0.11");
  private static final SortedSet<IpAddress> PEERS = new TreeSet<>(List.of(PEER));

  private final MemoryPinger pinger = new MemoryPinger();
  private final PodTrafficIdleTracker activity = new PodTrafficIdleTracker(pinger::nowMillis);
  private final ProbeRateController rate =
      new ProbeRateController(pinger::nowMillis, () -> false, activity);
  private final List<Long> replies = new ArrayList<>();
  private final List<Long> losses = new ArrayList<>();

  private IcmpProber open(Purpose purpose) {
    pinger.responding().add(PEER);
    var listener =
        new IcmpProber.Listener() {
          @Override
          public void answered(IpAddress address, double millis) {
            if (address.equals(PEER)) {
              replies.add(pinger.nowMillis());
            }
          }

          @Override
          public void missed(IpAddress address) {
            losses.add(pinger.nowMillis());
          }
        };
    return new IcmpProber(pinger, OWN, 0, purpose, listener, rate);
  }

  /** Opens a prober and lets its initial fast mode end. */
  private IcmpProber idle(Purpose purpose, SortedSet<IpAddress> continuous) {
    var prober = open(purpose);
    prober.watch(PEERS, continuous);
    pinger.advance(10_000);
    replies.clear();
    pinger.opened().clear();
    return prober;
  }

  @Test
  void probesNewAddressFastAndThenEveryTwoSeconds() {
    open(Purpose.PATH).watch(PEERS, PEERS);
    pinger.advance(1_900);
    assertThat(replies).hasSize(24).startsWith(1L, 81L);

    pinger.advance(1_000);
    replies.clear();
    pinger.opened().clear();
    pinger.advance(60_000);
    assertThat(replies).hasSize(30);
    assertThat(pinger.opened()).as("new sockets").isEmpty();
  }

  @Test
  void usesNewFlowForEachHealthProbe() {
    idle(Purpose.HEALTH, PEERS);
    pinger.advance(60_000);
    assertThat(replies).hasSize(4);
    assertThat(pinger.opened()).hasSize(4);
  }

  @Test
  void probesOnlyTheNewAddressAtOnceAmongManyAndThenKeepsTheSchedule() {
    var targets = new TreeSet<IpAddress>();
    for (int i = 1; i <= 100; i++) {
      targets.add(IpAddress.parse("100.71.1." + i));
    }
    var prober = open(Purpose.HEALTH);
    prober.watch(targets, targets);
    pinger.advance(5_000);
    losses.clear();
    targets.add(PEER);
    prober.watch(targets, targets);
    pinger.advance(5_000);
    assertThat(replies).hasSize(1);
    assertThat(losses).as("the other addresses, which never reply").isEmpty();
    pinger.advance(9_000);
    assertThat(replies).hasSize(2);
  }

  @Test
  void keepsProbingHealthyAddressesWhileNewOnesProlongFastMode() {
    var targets = new TreeSet<>(PEERS);
    IntStream.range(1, 10).forEach(i -> targets.add(IpAddress.parse("100.71.1." + i)));
    var prober = open(Purpose.HEALTH);
    for (int second = 0; second < 180; second++) {
      if (second == 60) {
        replies.clear();
      }
      if (second % 20 == 0) {
        targets.add(IpAddress.parse("100.71.2." + second));
        prober.watch(targets, targets);
      }
      rate.startFastMode();
      pinger.advance(1_000);
    }
    assertThat(replies).hasSizeBetween(6, 9);
  }

  @Test
  void usesNewFlowEveryFiveSecondsWithinCloud() {
    idle(Purpose.IN_CLOUD, PEERS);
    pinger.advance(60_000);
    assertThat(replies).hasSize(120);
    assertThat(pinger.opened()).hasSize(12);
  }

  @Test
  void probesFastImmediatelyAfterLoss() {
    idle(Purpose.PATH, PEERS);
    pinger.responding().clear();
    pinger.advance(3_000);
    long first = losses.getFirst();
    assertThat(losses).startsWith(first, first + 500, first + 580, first + 660);

    pinger.advance(10_000);
    assertThat(rate.isFast()).as("a dead address does not keep the rate high").isFalse();
  }

  @Test
  void probesOtherAddressesOnlyInFastModeOfAnyProber() {
    idle(Purpose.PATH, new TreeSet<>());
    pinger.advance(10_000);
    assertThat(replies).isEmpty();

    rate.startFastMode();
    pinger.advance(10_000);
    assertThat(replies).hasSizeBetween(25, 27);
  }

  /**
   * Without this, a failure that starts just as the fast probing period ends would be detected
   * seconds late, because idle probes are infrequent.
   */
  @Test
  void resumesFastProbingWhenLastFastProbesAreLost() {
    open(Purpose.HEALTH).watch(PEERS, PEERS);
    pinger.advance(1_470);
    pinger.responding().clear();

    pinger.advance(ProbeRateController.FAST_MODE_MILLIS - 1_470 + 100);

    assertThat(losses).containsExactly(2_020L, 2_100L);
    assertThat(rate.isFast()).isTrue();
  }

  @Test
  void keepsConstantRateForRemoteClusters() {
    idle(Purpose.IDLE_CLUSTER, PEERS);
    pinger.responding().clear();
    pinger.advance(60_000);
    assertThat(losses).isNotEmpty();
    assertThat(pinger.opened()).isEmpty();
  }

  @Test
  void retriesEverySecondUntilSourceAddressExists() {
    pinger.missingSources().add(OWN);
    open(Purpose.HEALTH).watch(PEERS, PEERS);
    pinger.advance(9_500);
    assertThat(pinger.opened()).hasSize(10);

    pinger.missingSources().clear();
    pinger.advance(1_000);
    assertThat(replies).isNotEmpty();
    assertThat(losses).isEmpty();
  }

  @ParameterizedTest
  @EnumSource(Purpose.class)
  void followsSuddenRiseOfRoundTripAndStillDetectsOutage(Purpose purpose) {
    idle(purpose, PEERS);

    pinger.setRoundTripMillis(PEER, 3_000);
    pinger.advance(30_000);
    losses.clear();
    replies.clear();
    pinger.advance(60_000);
    assertThat(losses).isEmpty();
    assertThat(replies).hasSizeGreaterThan(2);
    assertThat(rate.isFast()).isFalse();

    pinger.responding().clear();
    pinger.advance(30_000);
    assertThat(losses).hasSizeGreaterThanOrEqualTo(HealthProbeHistory.DOWN_THRESHOLD);
  }

  /** A pause would make the near peer appear unresponsive next to the relay. */
  @Test
  void probesNearPeerWithoutPauseWhileRepliesOfFarPeerAreOutstanding() {
    var far = IpAddress.parse("100.71.0.12");
    pinger.responding().add(far);
    pinger.setRoundTripMillis(far, 3_000);
    var both = new TreeSet<>(List.of(PEER, far));
    open(Purpose.PATH).watch(both, both);
    pinger.advance(60_000);

    for (int i = 0; i < 400; i++) {
      rate.startFastMode();
      replies.clear();
      pinger.advance(100);
      assertThat(replies).as("replies at %d ms", pinger.nowMillis()).isNotEmpty();
    }
  }

  @Test
  void ignoresLossesOfEarlierSeriesAfterRecovery() {
    var prober = open(Purpose.HEALTH);
    pinger.responding().clear();
    prober.watch(PEERS, new TreeSet<>());
    pinger.advance(400);

    pinger.responding().add(PEER);
    prober.watch(PEERS, PEERS);
    pinger.advance(10_000);

    assertThat(losses).isEmpty();
  }

  @Test
  void probesRarelyWhileIdleAndImmediatelyAfterPodTraffic() {
    activity.monitoredIf(() -> true);
    idle(Purpose.PATH, PEERS);
    pinger.advance(PodTrafficIdleTracker.IDLE_AFTER_MILLIS);
    replies.clear();
    pinger.advance(300_000);
    assertThat(replies).hasSize(10);

    activity.record();
    pinger.advance(4_100);
    assertThat(replies).hasSize(13);
  }

  @Test
  void seldomProbesFastBecauseOfUsualLoss() {
    idle(Purpose.HEALTH, PEERS);
    var random = new SplittableRandom(1);
    for (int step = -60_000; step < 360_000; step++) {
      if (step == 0) {
        replies.clear();
      }
      if (random.nextInt(10) == 0) {
        pinger.responding().clear();
      } else {
        pinger.responding().add(PEER);
      }
      pinger.advance(10);
    }
    assertThat(replies).as("replies in an hour, with 240 on a clean link").hasSizeBetween(230, 500);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 100})
  void probesUntilOutageHasOutlastedStall(int addresses) {
    var all = new TreeSet<>(PEERS);
    IntStream.range(1, addresses).forEach(i -> all.add(IpAddress.parse("100.71.1." + i)));
    pinger.responding().addAll(all);
    open(Purpose.HEALTH).watch(all, all);
    pinger.advance(10_000);
    pinger.responding().remove(PEER);
    pinger.advance(15_000);

    assertThat(losses.getLast() - losses.getFirst())
        .isBetween((long) PathQuality.STALL_MILLIS, 8_000L);
  }

  @Test
  void stopsWhenClosed() {
    idle(Purpose.PATH, PEERS).close();
    rate.startFastMode();
    pinger.advance(60_000);
    assertThat(replies).isEmpty();
  }
}
