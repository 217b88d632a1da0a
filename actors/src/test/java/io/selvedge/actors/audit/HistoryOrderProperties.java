// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.actors.audit.AuditTrail.Found;
import io.selvedge.actors.audit.AuditTrail.Query;
import io.selvedge.model.Report.Stage;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/**
 * Checks that the history of a tunnel is in a consistent order, although its two ends poll at different times and have different clocks.
 */
class HistoryOrderProperties {
    private static final int LIVES = 3;

    /**
     * One second, expressed in minutes, the time unit of {@link Past}.
     */
    private static final double SECOND = 1 / 60.0;

    private static final List<Stage> CARRYING =
            List.of(Stage.ESTABLISHED, Stage.RELAYED, Stage.MOVED, Stage.REKEYED);

    @Property(tries = 300)
    void nothingCarriesWhatWasGivenUp(@ForAll long seed) {
        var random = new Random(seed);
        var past = new Past();
        var told = new ArrayList<AuditEvent>();
        for (int end = 1; end <= 2; end++) {
            double clock = 4 * SECOND * random.nextDouble();
            for (int life = 0; life < LIVES; life++) {
                tell(past, told, end, life, clock, random);
            }
        }
        var trail = new MemoryAuditTrail();
        trail.record(List.of(past.declared(1, "edge1", "", 0), past.declared(2, "edge2", "", 0)));
        Collections.shuffle(told, random);
        trail.record(numbered(told));

        var found = (Found.Entries) trail.history(Query.of(null, "edge1|edge2"));
        var entries = found.entries();
        assertThat(entries).hasSameSizeAs(told);
        for (int life = 0; life < LIVES; life++) {
            var events = events(entries, life);
            assertThat(events.subList(events.indexOf("removed"), events.size()))
                    .as("seed %d, lifecycle %d", seed, life)
                    .containsOnly("removed");
        }
        for (int end = 1; end <= 2; end++) {
            var reporter = Past.node(end).toString();
            assertThat(entries)
                    .as("seed %d: the reports of end %d are in order", seed, end)
                    .filteredOn(entry -> reporter.equals(entry.reporter()))
                    .extracting(HistoryEntry::happened)
                    .isSorted();
        }
    }

    /**
     * Adds the reports of one end for one lifecycle of the tunnel, from planned to removed. Each report is delayed by up to 2 s.
     */
    private static void tell(
            Past past, List<AuditEvent> told, int end, int life, double clock, Random random) {
        double begin = life + clock;
        var rule = "lifecycle " + life;
        told.add(past.told(end, 3 - end, Stage.PLANNED, rule, begin + late(random)));
        double seen = begin + 10 * SECOND;
        for (int look = random.nextInt(4); look >= 0; look--) {
            // The last poll happens just before the tunnel is removed.
            seen = look == 0 ? begin + 20 * SECOND : seen + 2 * SECOND;
            var stage = CARRYING.get(random.nextInt(CARRYING.size()));
            told.add(past.told(end, 3 - end, stage, rule, seen + late(random)));
        }
        told.add(
                past.told(
                        end,
                        3 - end,
                        Stage.REMOVED,
                        rule,
                        begin + (22.1 + 2 * random.nextDouble()) * SECOND));
    }

    private static double late(Random random) {
        return 1.9 * SECOND * random.nextDouble();
    }

    /**
     * Assigns sequence numbers in list order, as the journal does in arrival order.
     */
    private static List<AuditEvent> numbered(List<AuditEvent> told) {
        var numbered = new ArrayList<AuditEvent>();
        for (var each : told) {
            var entry = each.entry();
            numbered.add(
                    new AuditEvent(
                            new HistoryEntry(
                                    entry.entity(),
                                    numbered.size() + 1,
                                    entry.event(),
                                    entry.says(),
                                    entry.happened(),
                                    entry.nodeTime(),
                                    entry.receivedAt(),
                                    entry.reporter(),
                                    entry.cause(),
                                    entry.details()),
                            each.standings(),
                            each.name()));
        }
        return numbered;
    }

    private static List<String> events(List<HistoryEntry> entries, int life) {
        return entries.stream()
                .filter(entry ->
                        Objects.requireNonNull(entry.cause()).rule().equals("lifecycle " + life))
                .map(HistoryEntry::event)
                .toList();
    }
}
