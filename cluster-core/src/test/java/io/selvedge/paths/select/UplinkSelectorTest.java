// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.select;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.IpAddress;
import io.selvedge.paths.IkeEndpoint;
import io.selvedge.paths.select.UplinkSelector.Candidate;
import io.selvedge.paths.select.UplinkSelector.ProbePolicy;
import io.selvedge.plan.Uplink;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class UplinkSelectorTest {
  private static final Uplink WIFI = new Uplink("wlan0", IpAddress.parse("192.168.1.2"), null);
  private static final Uplink LTE = new Uplink("wwan0", IpAddress.parse("100.64.0.2"), null);
  private static final IkeEndpoint REACHABLE =
      new IkeEndpoint(IpAddress.parse("203.0.113.1"), 4500);
  private static final IkeEndpoint UNREACHABLE =
      new IkeEndpoint(IpAddress.parse("203.0.113.2"), 4500);

  private final UplinkSelector selector = new UplinkSelector(null);
  private final Random random = new Random(1);
  private final Map<Uplink, Double> loss = new HashMap<>(Map.of(WIFI, 0.0, LTE, 0.0));
  private List<Candidate> candidates =
      List.of(
          new Candidate(WIFI, ProbePolicy.ALWAYS, List.of(UNREACHABLE, REACHABLE)),
          new Candidate(LTE, ProbePolicy.METERED, List.of(UNREACHABLE, REACHABLE)));
  private int meteredProbes;

  private void round() {
    selector
        .next(candidates, loss.getOrDefault(selector.chosen(), 0.0) == 1)
        .forEach((uplink, endpoints) -> {
          meteredProbes += uplink.equals(LTE) ? endpoints.size() : 0;
          endpoints.stream()
              .filter(endpoint ->
                  endpoint.equals(REACHABLE)
                      && random.nextDouble() >= loss.getOrDefault(uplink, 0.0))
              .forEach(endpoint -> selector.answered(uplink, endpoint));
        });
  }

  /**
   * Runs rounds until the uplink is selected and returns their number, or {@code most + 1} if the
   * uplink is never selected.
   */
  private int roundsUntil(Uplink uplink, int most) {
    int rounds = 0;
    while (!uplink.equals(selector.chosen()) && rounds++ < most) {
      round();
    }
    return rounds;
  }

  @ParameterizedTest
  @CsvSource({"0, 0", "0, 1", "1, 1"})
  void findsTheUplinkThatPassesTunnelsWhateverTheProbesShow(double wifiLoss, double lteLoss) {
    loss.putAll(Map.of(WIFI, wifiLoss, LTE, lteLoss));
    int isolated = 0;
    for (int second = 0; second < 1_800; second++) {
      boolean fails = !LTE.equals(selector.chosen());
      isolated += fails ? 1 : 0;
      selector.observeIsolation(fails);
      round();
    }
    assertThat(isolated).isBetween(60, 62);
  }

  @Test
  void sendsNoProbesOnMeteredUplinkWhilePreferredWorks() {
    loss.put(WIFI, 0.01);
    assertThat(roundsUntil(LTE, 600)).isGreaterThan(600);
    assertThat(meteredProbes).isZero();
  }

  @Test
  void failsOverWithinFourRoundsAndBacksOffFailback() {
    round();
    for (int failbackRounds :
        List.of(UplinkSelector.FAILBACK_ROUNDS, 2 * UplinkSelector.FAILBACK_ROUNDS)) {
      loss.put(WIFI, 1.0);
      assertThat(roundsUntil(LTE, 60)).isLessThanOrEqualTo(4);
      loss.put(WIFI, 0.0);
      assertThat(roundsUntil(WIFI, 600)).isBetween(failbackRounds, failbackRounds + 1);
    }
  }

  @Test
  void leavesLossyUplinkAndDoesNotFailBack() {
    round();
    loss.put(WIFI, 0.35);
    assertThat(roundsUntil(LTE, 60)).isLessThan(20);
    assertThat(roundsUntil(WIFI, 300)).isGreaterThan(300);
  }

  @Test
  void keepsUplinkAndRarelyProbesMeteredWhenAllFail() {
    round();
    loss.replaceAll((_, _) -> 1.0);
    assertThat(roundsUntil(LTE, 600)).isGreaterThan(600);
    assertThat(meteredProbes).isBetween(1, 600 * 2);

    loss.put(LTE, 0.0);
    assertThat(roundsUntil(LTE, 600)).isLessThanOrEqualTo(61);
  }

  @Test
  void leavesRemovedUplinkImmediately() {
    round();
    candidates = candidates.subList(1, 2);
    assertThat(roundsUntil(LTE, 60)).isOne();
    candidates = List.of();
    round();
    assertThat(selector.chosen()).isNull();
  }
}
