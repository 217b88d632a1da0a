// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.report;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.disk.InMemoryFileStorage;
import io.selvedge.model.Report.LostReportsPlaceholder;
import io.selvedge.replication.gossip.GossipRateLimitTier;
import io.selvedge.report.OutboxSettings;
import java.io.IOException;
import java.time.Duration;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;

/**
 * Contract tests for report delivery: no report is journaled twice, and every lost report is
 * covered by a reported gap, despite network, process and disk failures.
 */
public abstract class OutboxContract {
  private static final OutboxSettings LARGE_OUTBOX =
      new OutboxSettings(
          1 << 20,
          300,
          4,
          Duration.ofMillis(500),
          Duration.ofSeconds(4),
          GossipRateLimitTier.AUTHORITY);
  private static final OutboxSettings SMALL_OUTBOX =
      new OutboxSettings(
          6_000, 300, 4, Duration.ofMillis(500), Duration.ofSeconds(4), GossipRateLimitTier.EDGE);

  private static final int TICKS_PER_HOUR = 36_000;

  /** Returns a new, empty destination for the reports of one simulation run. */
  protected abstract InspectableReportSink newSink(long seed);

  @Property(tries = 80)
  void deliversEveryReportOnceOverLossyNetwork(@ForAll long seed) throws IOException {
    var harness = new OutboxHarness(seed, LARGE_OUTBOX, 0.2, newSink(seed));
    harness.start();
    for (int i = 0; i < 200; i++) {
      harness.report();
      harness.tick();
    }
    harness.settle();
    harness.verifyJournal();
    assertThat(harness.journaled()).isEqualTo(harness.created());
  }

  @Property(tries = 150)
  void powerLossAtAnyWriteLosesNoDurableReport(@ForAll long seed) throws IOException {
    var harness = new OutboxHarness(seed, LARGE_OUTBOX, 0.2, newSink(seed));
    var random = harness.random();
    for (int incarnation = 0; incarnation < 12; incarnation++) {
      harness.disk().cutPowerAfter(random.nextInt(1, 40));
      run(harness, random.nextInt(60));
      if (random.nextBoolean()) {
        harness.losePower();
      } else {
        harness.kill();
      }
    }
    harness.settle();
    assertThat(harness.verifyJournal()).isZero();
    assertThat(harness.inGaps(LostReportsPlaceholder.LossCause.NO_ROOM)).isZero();
  }

  @Property(tries = 100)
  void fullOrFailingDiskDelaysReportsOrRecordsGap(@ForAll long seed) throws IOException {
    var harness = new OutboxHarness(seed, SMALL_OUTBOX, 0.2, newSink(seed));
    var random = harness.random();
    for (int incarnation = 0; incarnation < 8; incarnation++) {
      harness.disk().setCapacity(random.nextInt(200, 12_000));
      harness.disk().failForces(random.nextInt(1, 30), random.nextInt(1, 10));
      run(harness, random.nextInt(120));
      harness.disk().setCapacity(Long.MAX_VALUE);
      if (random.nextBoolean()) {
        harness.losePower();
      }
    }
    harness.settle();
    assertThat(harness.verifyJournal())
        .isLessThanOrEqualTo(harness.inGaps(LostReportsPlaceholder.LossCause.NO_ROOM));
  }

  @Property(tries = 150)
  void randomFaultsCauseNoDuplicateAndNoUnreportedLoss(@ForAll long seed) throws IOException {
    var harness = new OutboxHarness(seed, SMALL_OUTBOX, 0.3, newSink(seed));
    var random = harness.random();
    for (int incarnation = 0; incarnation < 15; incarnation++) {
      if (random.nextInt(3) == 0) {
        harness.disk().cutPowerAfter(random.nextInt(1, 40));
      }
      run(harness, random.nextInt(80));
      switch (random.nextInt(6)) {
        case 0 -> harness.loseDisk();
        case 1 -> harness.corruptOutboxFile();
        case 2 -> harness.stepClock();
        case 3 -> harness.kill();
        default -> harness.losePower();
      }
    }
    harness.settle();
    harness.verifyJournal();
  }

  @Test
  void longPartitionDropsReportsAndRecordsGap() throws IOException {
    var harness = new OutboxHarness(7, SMALL_OUTBOX, 1, newSink(7));
    harness.start();
    for (int i = 0; i < 400; i++) {
      harness.report();
      harness.tick();
    }
    assertThat(harness.disk().size()).isLessThan(2L * SMALL_OUTBOX.bytesMax());
    assertThat(harness.journaled()).isZero();
    harness.heal();
    harness.settle();
    assertThat(harness.verifyJournal())
        .isEqualTo(harness.inGaps(LostReportsPlaceholder.LossCause.NO_ROOM));
    assertThat(harness.inGaps(LostReportsPlaceholder.LossCause.NO_ROOM)).isBetween(100L, 399L);
  }

  /**
   * Simulates one hour of virtual time, with a report every 2 seconds and a power loss every 15
   * minutes.
   */
  @Test
  void deliversAllReportsAfterOneHourPartition() throws IOException {
    var harness = new OutboxHarness(11, OutboxSettings.DEFAULT, 1, newSink(11));
    for (int tick = 0; tick < TICKS_PER_HOUR; tick++) {
      harness.start();
      if (tick % 20 == 0) {
        harness.report();
      }
      harness.tick();
      if (tick % (TICKS_PER_HOUR / 4) == TICKS_PER_HOUR / 8) {
        harness.losePower();
      }
    }
    assertThat(harness.journaled()).isZero();
    harness.heal();
    harness.settle();
    assertThat(harness.verifyJournal()).as("reports lost in gaps").isZero();
    assertThat(harness.journaled()).isEqualTo(harness.created()).isEqualTo(1_800);
  }

  /**
   * Runs the given number of ticks and creates reports at random. Returns early if the power fails.
   */
  private static void run(OutboxHarness harness, int ticks) throws IOException {
    try {
      harness.start();
      for (int i = 0; i < ticks; i++) {
        if (harness.random().nextInt(3) > 0) {
          harness.report();
        }
        harness.tick();
      }
    } catch (InMemoryFileStorage.PowerCut expected) {
      harness.losePower();
    } catch (IOException diskFull) {
      harness.kill();
    }
  }
}
