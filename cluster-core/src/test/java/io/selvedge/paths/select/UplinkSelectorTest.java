// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.select;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.IpAddress;
import io.selvedge.paths.IkeProbe;
import io.selvedge.paths.select.UplinkSelector.Offer;
import io.selvedge.paths.select.UplinkSelector.Watching;
import io.selvedge.plan.Uplink;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

class UplinkSelectorTest {
    private static final Uplink WIFI = new Uplink("wlan0", IpAddress.parse("192.168.1.2"), null);
    private static final Uplink LTE = new Uplink("wwan0", IpAddress.parse("100.64.0.2"), null);
    private static final IkeProbe THERE = new IkeProbe(IpAddress.parse("203.0.113.1"), 4500);
    private static final IkeProbe AWAY = new IkeProbe(IpAddress.parse("203.0.113.2"), 4500);

    private final UplinkSelector watch = new UplinkSelector(null);
    private final Random chance = new Random(1);
    private final Map<Uplink, Double> loss = new HashMap<>(Map.of(WIFI, 0.0, LTE, 0.0));
    private List<Offer> offers =
            List.of(
                    new Offer(WIFI, Watching.ALWAYS, List.of(AWAY, THERE)),
                    new Offer(LTE, Watching.METERED, List.of(AWAY, THERE)));
    private int metered;

    private void round() {
        watch.next(offers, loss.getOrDefault(watch.chosen(), 0.0) == 1)
                .forEach((by, doors) -> {
                    metered += by.equals(LTE) ? doors.size() : 0;
                    doors.stream()
                            .filter(door ->
                                    door.equals(THERE)
                                            && chance.nextDouble() >= loss.getOrDefault(by, 0.0))
                            .forEach(door -> watch.answered(by, door));
                });
    }

    /**
     * Runs rounds until the uplink is selected and returns their number, or {@code most + 1} if the uplink is never selected.
     */
    private int until(Uplink uplink, int most) {
        int rounds = 0;
        while (!uplink.equals(watch.chosen()) && rounds++ < most) {
            round();
        }
        return rounds;
    }

    @Test
    void o9_whileTheBestWorksAMeteredOneCarriesNotEvenAKnock() {
        loss.put(WIFI, 0.01);
        assertThat(until(LTE, 600)).isGreaterThan(600);
        assertThat(metered).isZero();
    }

    @Test
    void o9_oneThatDiesIsLeftWithinFourRoundsAndReturnedToEverLater() {
        round();
        for (int patience : List.of(UplinkSelector.PATIENCE, 2 * UplinkSelector.PATIENCE)) {
            loss.put(WIFI, 1.0);
            assertThat(until(LTE, 60)).isLessThanOrEqualTo(4);
            loss.put(WIFI, 0.0);
            assertThat(until(WIFI, 600)).isBetween(patience, patience + 1);
        }
    }

    @Test
    void o9_oneThatLosesAThirdIsLeftAndStaysLeft() {
        round();
        loss.put(WIFI, 0.35);
        assertThat(until(LTE, 60)).isLessThan(20);
        assertThat(until(WIFI, 300)).isGreaterThan(300);
    }

    @Test
    void o9_whereAllFailNothingChangesAndAMeteredOneIsAskedSeldom() {
        round();
        loss.replaceAll((_, _) -> 1.0);
        assertThat(until(LTE, 600)).isGreaterThan(600);
        assertThat(metered).isBetween(1, 600 * 2);

        loss.put(LTE, 0.0);
        assertThat(until(LTE, 600)).isLessThanOrEqualTo(61);
    }

    @Test
    void o9_oneThatIsOfferedNoMoreIsLeftAtOnce() {
        round();
        offers = offers.subList(1, 2);
        assertThat(until(LTE, 60)).isOne();
        offers = List.of();
        round();
        assertThat(watch.chosen()).isNull();
    }
}
