// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.status;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.kube.status.ObservedObject.Stated;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Tests when and how often status changes are written to the API server.
 */
class StatusDebouncerTest {
    private static final String LINE = "communities/line-1";

    private final ToldFabric fabric = new ToldFabric();
    private final StatusDebouncer due = new StatusDebouncer();
    private ObservedObject line = fabric.object(LINE, Map.of());
    private Instant now = Instant.parse("2026-12-20T12:00:00Z");
    private Instant again = now;
    private int written;

    /**
     * Runs one debounce pass, applies the due write as an API server would, and returns the notable condition changes.
     */
    private List<Stated> look() {
        var found = due.of(List.of(line), fabric.assessment()::of, now, now);
        again = found.again();
        if (found.changes().isEmpty()) {
            return List.of();
        }
        var change = found.changes().getFirst();
        due.wrote(change, now);
        written++;
        line = fabric.object(LINE, change.next().status());
        assertThat(line).as("the written status is read back unchanged").isEqualTo(change.next());
        return change.news();
    }

    private void pass(Duration time) {
        now = now.plus(time);
    }

    private Stated carries() {
        return Objects.requireNonNull(line.said().get(ConditionType.CARRIES));
    }

    @Test
    void whatIsWellIsSaidAtOnceAndOnce() {
        assertThat(look()).isEmpty();
        assertThat(carries().finding().truth()).hasToString("True");
        assertThat(carries().generation()).isEqualTo(7);
        for (int hour = 0; hour < 10; hour++) {
            pass(Duration.ofHours(1));
            look();
        }
        assertThat(written).isOne();
        assertThat(again).isEqualTo(Instant.MAX);
    }

    @Test
    void whatFallsForAMomentIsNotWorthAWord() {
        look();
        fabric.tell("node1", 3, "node2");
        look();
        assertThat(again).isEqualTo(now.plusSeconds(20));
        pass(Duration.ofSeconds(10));
        fabric.tell("node1", 3);
        look();
        fabric.tell("node1", 3, "node2");
        pass(Duration.ofSeconds(10));
        look();
        assertThat(written).isOne();

        pass(Duration.ofSeconds(20));
        assertThat(look()).extracting(Stated::since).containsExactly(now);
        assertThat(carries().finding().truth()).hasToString("False");
    }

    /**
     * A cloud node cannot poll other nodes while it starts, although they may all be healthy.
     */
    @Test
    void silenceIsSaidWhenItLasts() {
        look();
        fabric.silence("node1");
        look();
        pass(Duration.ofSeconds(119));
        look();
        assertThat(carries().finding().truth()).hasToString("True");
        pass(Duration.ofSeconds(1));
        look();
        assertThat(carries().finding().truth()).hasToString("Unknown");
    }

    @Test
    void whatNeverRestsIsWrittenEverSoOften() {
        for (int i = 0; i < 3600; i++) {
            fabric.tell("node1", 3, i / 30 % 2 == 0 ? new String[0] : new String[] {"node2"});
            look();
            pass(Duration.ofSeconds(1));
        }
        assertThat(written).isBetween(8, 17);
    }

    @Test
    void aRefusalIsSaidAtOnceAndWhatCarriedGoesOn() {
        look();
        fabric.group(
                "beijing.connector",
                "beijing.node1",
                "beijing.node2",
                "beijing.node3",
                "beijing.node9");
        line = fabric.object(LINE, line.status());
        assertThat(look())
                .singleElement()
                .extracting(stated -> stated.finding().message())
                .asString()
                .contains("no Node is named node9");
        assertThat(carries().finding().truth()).hasToString("True");
    }

    @Test
    void aRefusalWaitsForSecondsHoweverManyCameBefore() {
        for (int i = 0; i < 10; i++) {
            var refusing =
                    new StatusCalculator(
                            fabric.wanted()
                                    .refused(List.of("Community line-1 is wrong; confirm " + i)),
                            Set.of(LINE),
                            null);
            var changes = due.of(List.of(line), refusing::of, now, now).changes();

            assertThat(changes).hasSize(1);
            due.wrote(changes.getFirst(), now);
            line = changes.getFirst().next();
            pass(Duration.ofSeconds(10));
        }
    }
}
