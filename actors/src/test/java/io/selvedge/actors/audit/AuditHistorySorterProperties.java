// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.actors.audit.AuditTrail.HistoryResult;
import io.selvedge.model.Report.TunnelStage;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/**
 * Checks that the history of a tunnel is in a consistent order, although its two ends poll at
 * different times and have different clocks.
 */
class AuditHistorySorterProperties {
  private static final int LIFECYCLES = 3;

  /** One second, expressed in minutes, the time unit of {@link AuditEventFactory}. */
  private static final double SECOND = 1 / 60.0;

  private static final List<TunnelStage> TUNNEL_UP_STAGES =
      List.of(TunnelStage.ESTABLISHED, TunnelStage.RELAYED, TunnelStage.MOVED, TunnelStage.REKEYED);

  @Property(tries = 300)
  void neverShowsTunnelUpAfterItsRemoval(@ForAll long seed) {
    var random = new Random(seed);
    var factory = new AuditEventFactory();
    var reports = new ArrayList<AuditEvent>();
    for (int end = 1; end <= 2; end++) {
      double clockSkew = 4 * SECOND * random.nextDouble();
      for (int lifecycle = 0; lifecycle < LIFECYCLES; lifecycle++) {
        addReports(factory, reports, end, lifecycle, clockSkew, random);
      }
    }
    var trail = new MemoryAuditTrail();
    trail.record(List.of(factory.declared(1, "edge1", "", 0), factory.declared(2, "edge2", "", 0)));
    Collections.shuffle(reports, random);
    trail.record(numbered(reports));

    var found = (HistoryResult.Entries) trail.history(AuditQueries.all(null, "edge1|edge2"));
    var entries = found.entries();
    assertThat(entries).hasSameSizeAs(reports);
    for (int lifecycle = 0; lifecycle < LIFECYCLES; lifecycle++) {
      var events = events(entries, lifecycle);
      assertThat(events.subList(events.indexOf("removed"), events.size()))
          .as("seed %d, lifecycle %d", seed, lifecycle)
          .containsOnly("removed");
    }
    for (int end = 1; end <= 2; end++) {
      var reporter = AuditEventFactory.node(end).toString();
      assertThat(entries)
          .as("seed %d: the reports of end %d are in order", seed, end)
          .filteredOn(entry -> reporter.equals(entry.reporter()))
          .extracting(AuditHistoryEntry::happened)
          .isSorted();
    }
  }

  /**
   * Adds the reports of one end for one lifecycle of the tunnel, from planned to removed. Each
   * report is delayed by up to 2 s.
   */
  private static void addReports(
      AuditEventFactory factory,
      List<AuditEvent> reports,
      int end,
      int lifecycle,
      double clockSkew,
      Random random) {
    double start = lifecycle + clockSkew;
    var rule = "lifecycle " + lifecycle;
    reports.add(
        factory.reported(end, 3 - end, TunnelStage.PLANNED, rule, start + randomDelay(random)));
    double pollTime = start + 10 * SECOND;
    for (int pollsLeft = random.nextInt(4); pollsLeft >= 0; pollsLeft--) {
      // The last poll happens just before the tunnel is removed.
      pollTime = pollsLeft == 0 ? start + 20 * SECOND : pollTime + 2 * SECOND;
      var stage = TUNNEL_UP_STAGES.get(random.nextInt(TUNNEL_UP_STAGES.size()));
      reports.add(factory.reported(end, 3 - end, stage, rule, pollTime + randomDelay(random)));
    }
    reports.add(
        factory.reported(
            end,
            3 - end,
            TunnelStage.REMOVED,
            rule,
            start + (22.1 + 2 * random.nextDouble()) * SECOND));
  }

  private static double randomDelay(Random random) {
    return 1.9 * SECOND * random.nextDouble();
  }

  /** Assigns sequence numbers in list order, as the journal does in arrival order. */
  private static List<AuditEvent> numbered(List<AuditEvent> reports) {
    var numbered = new ArrayList<AuditEvent>();
    for (var each : reports) {
      var entry = each.entry();
      numbered.add(
          new AuditEvent(
              new AuditHistoryEntry(
                  entry.entity(),
                  numbered.size() + 1,
                  entry.event(),
                  entry.message(),
                  entry.happened(),
                  entry.nodeTime(),
                  entry.receivedAt(),
                  entry.reporter(),
                  entry.cause(),
                  entry.details()),
              each.changes(),
              each.name()));
    }
    return numbered;
  }

  private static List<String> events(List<AuditHistoryEntry> entries, int lifecycle) {
    return entries.stream()
        .filter(
            entry -> Objects.requireNonNull(entry.cause()).rule().equals("lifecycle " + lifecycle))
        .map(AuditHistoryEntry::event)
        .toList();
  }
}
