// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.driver.Commands;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Subject;
import io.selvedge.node.health.UnreachablePeer.Kind;
import io.selvedge.paths.PeerHealth.Fault;
import io.selvedge.paths.PeerHealth.Step;
import io.selvedge.plan.AlternatePaths;
import io.selvedge.plan.PeerPlan;
import io.selvedge.plan.Reason;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Tests that an unresponsive peer is diagnosed immediately and then with backoff, and that the diagnosis is discarded when the peer responds.
 */
class DiagnosisCacheTest {
    private static final Fault FIREWALL = new Fault(Step.FIREWALL, "chain FORWARD");
    private final DiagnosisCache reasons = new DiagnosisCache();

    private static UnreachablePeer silent(String peer, Kind kind) {
        return silent(peer, kind, true);
    }

    private static UnreachablePeer silent(String peer, Kind kind, boolean fell) {
        var address = IpAddress.parse("100.71.0.9");
        var plan =
                new PeerPlan(
                        Subject.parse("site/" + peer),
                        peer,
                        PeerPlan.Kind.COMMUNITY,
                        address,
                        List.of(),
                        PeerPlan.Via.RELAY,
                        null,
                        List.of(),
                        new Reason("a test", List.of()),
                        AlternatePaths.NONE);
        return new UnreachablePeer(
                plan,
                kind,
                new ProbeTarget(new ProbeSource(address, new Commands(List.of())), address),
                fell);
    }

    private List<String> round(long now, UnreachablePeer... silences) {
        for (var silence : silences) {
            reasons.of(silence);
        }
        var due = reasons.endRound(now);
        reasons.searching(due, now);
        return due.stream().map(UnreachablePeer::key).toList();
    }

    @Test
    void whatIsFoundIsSaidUntilThePeerAnswers() {
        var edge4 = silent("edge4", Kind.ANSWERS);
        assertThat(round(0, edge4)).containsExactly("edge4");
        reasons.found(Map.of("edge4", FIREWALL));
        assertThat(reasons.of(edge4)).isEqualTo(FIREWALL);
        assertThat(reasons.of(silent("edge4", Kind.TUNNEL))).as("a different kind of failure").isNull();
        reasons.endRound(1);
        reasons.endRound(2);
        assertThat(reasons.of(edge4)).as("the peer responded in the meantime").isNull();
    }

    @Test
    void aReasonIsSoughtUntilItIsFoundOrWasSoughtInVain() {
        var edge4 = silent("edge4", Kind.TUNNEL);
        assertThat(reasons.isSought(edge4)).isTrue();
        round(0, edge4);
        assertThat(reasons.isSought(edge4)).as("diagnosis in progress").isTrue();
        round(DiagnosisCache.AGAIN_MILLIS, edge4);
        assertThat(reasons.isSought(edge4)).as("diagnosis found no cause").isFalse();

        round(0, silent("edge5", Kind.TUNNEL));
        reasons.found(Map.of("edge5", FIREWALL));
        assertThat(reasons.isSought(silent("edge5", Kind.TUNNEL))).isFalse();
    }

    @Test
    void aSilenceThatLastsIsLookedIntoEverMoreSeldom() {
        var edge4 = silent("edge4", Kind.ANSWERS);
        long hour = 3_600_000;
        long searched =
                IntStream.range(0, (int) hour / 1_000)
                        .filter(second -> !round(second * 1_000L, edge4).isEmpty())
                        .count();
        assertThat(searched).isBetween(hour / DiagnosisCache.AGAIN_MILLIS_MAX, 27L);
        reasons.doubt();
        assertThat(round(hour + DiagnosisCache.AGAIN_MILLIS, edge4)).as("after invalidation").isNotEmpty();
    }

    @Test
    void aTunnelIsGivenTheTimeToBegin() {
        var edge4 = silent("edge4", Kind.TUNNEL, false);
        assertThat(round(0, edge4)).isEmpty();
        assertThat(round(DiagnosisCache.BEGINS_MILLIS - 1, edge4)).isEmpty();
        assertThat(round(DiagnosisCache.BEGINS_MILLIS, edge4)).containsExactly("edge4");
    }

    @Test
    void nobodyCriesForADirectPathThatComesBackSoon() {
        var edge4 = silent("edge4", Kind.SHORTCUT);
        assertThat(round(0, edge4)).isEmpty();
        assertThat(round(DiagnosisCache.DETOUR_MILLIS - 1, edge4)).isEmpty();
        assertThat(round(DiagnosisCache.DETOUR_MILLIS, edge4)).containsExactly("edge4");
    }

    @Test
    void whyATunnelFellIsSearchedAtOnce() {
        var edge4 = silent("edge4", Kind.ANSWERS);
        assertThat(round(0, edge4)).containsExactly("edge4");
        assertThat(round(1, silent("edge4", Kind.TUNNEL))).containsExactly("edge4");
    }

    @Test
    void aFloodOfSilencesTakesTurns() {
        var all =
                IntStream.range(0, 3 * DiagnosisCache.AT_ONCE)
                        .mapToObj(i -> silent("edge" + i, Kind.ANSWERS))
                        .toArray(UnreachablePeer[]::new);
        var seen = new TreeSet<String>();
        for (int i = 0; i < 3; i++) {
            seen.addAll(round(i, all));
        }
        assertThat(seen).hasSize(all.length);
    }
}
