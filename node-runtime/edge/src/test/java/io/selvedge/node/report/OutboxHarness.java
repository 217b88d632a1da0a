// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.report;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.disk.InMemoryFileStorage;
import io.selvedge.model.AuditEventCause;
import io.selvedge.model.Bytes;
import io.selvedge.model.HybridTimestamp;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.Report;
import io.selvedge.model.Report.LostReportsPlaceholder;
import io.selvedge.model.Report.PathKind;
import io.selvedge.model.Report.TunnelStage;
import io.selvedge.report.AuditReportOutbox;
import io.selvedge.report.OutboxSettings;
import io.selvedge.report.ReportAck;
import io.selvedge.wire.MalformedRecordException;
import io.selvedge.wire.ReportMessage;
import io.selvedge.wire.ReportMessage.FromGateway;
import io.selvedge.wire.ReportMessage.FromNode;
import io.selvedge.wire.ReportMessageCodec;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * A deterministic simulation of one node that sends reports to a reliable sink.
 *
 * <p>The node can restart and lose its disk, and the network drops, duplicates and delays messages.
 * All randomness comes from one seed. Reports are counted at both ends: each report that reached
 * the disk must be journaled exactly once or be covered by a gap.
 */
public final class OutboxHarness {
  public static final RecordSubjectId NODE = new RecordSubjectId("beijing", "edge1");
  public static final RecordSubjectId PEER = new RecordSubjectId("beijing", "edge2");

  private static final RecordPublicKey KEY = RecordPublicKey.ofHex("11".repeat(32));

  private static final Instant START_TIME = Instant.parse("2026-03-01T12:00:00Z");

  private final SplittableRandom random;
  private final OutboxSettings settings;
  private double lossRate;
  private final InspectableReportSink destination;
  private final PriorityQueue<InFlightMessage> inFlight = new PriorityQueue<>();
  private final Map<Integer, Boolean> durable = new HashMap<>();
  private InMemoryFileStorage disk = new InMemoryFileStorage();
  private @Nullable Incarnation incarnation;
  private long millis;
  private long clockOffset;
  private int starts;
  private int created;
  private boolean diskDamaged;
  private long order;

  /** A message in transit. */
  private record InFlightMessage(long at, long order, Bytes message, boolean toNode)
      implements Comparable<InFlightMessage> {
    @Override
    public int compareTo(InFlightMessage other) {
      return at != other.at ? Long.compare(at, other.at) : Long.compare(order, other.order);
    }
  }

  /** The in-memory state of one run of the node process. */
  private static final class Incarnation {
    final OutboxFile file;
    final AuditReportOutbox outbox;
    final List<Integer> unwritten = new ArrayList<>();

    Incarnation(OutboxFile file, AuditReportOutbox outbox) {
      this.file = file;
      this.outbox = outbox;
    }
  }

  OutboxHarness(
      long seed, OutboxSettings settings, double lossRate, InspectableReportSink destination) {
    this.destination = destination;
    this.random = new SplittableRandom(seed);
    this.settings = settings;
    this.lossRate = lossRate;
  }

  InMemoryFileStorage disk() {
    return disk;
  }

  SplittableRandom random() {
    return random;
  }

  int created() {
    return created;
  }

  /** Starts the node process unless it is already running. */
  void start() throws IOException {
    if (incarnation != null) {
      return;
    }
    disk.lock();
    var file = OutboxFile.open(disk);
    var found = file.contents();
    incarnation =
        new Incarnation(
            file,
            AuditReportOutbox.of(
                found.lines(), found.damaged(), now(), 1_000L * ++starts, settings));
  }

  /** Creates one report. Two out of three reports are decisions, and the rest are telemetry. */
  void report() {
    if (incarnation != null) {
      int number = ++created;
      var cause = AuditEventCause.of("report " + number);
      incarnation.outbox.add(
          switch (number % 6) {
            case 0, 3 -> new Report.RecordRejected("intruder", 1, cause);
            case 1 -> new Report.Tunnel(PEER, TunnelStage.RELAYED, PathKind.RELAY, cause);
            default -> new Report.Started("", cause);
          },
          now());
      incarnation.unwritten.add(number);
    }
  }

  /**
   * Advances time by 100 ms, writes and sends pending reports as the reports actor does, and
   * delivers the messages that are due.
   */
  void tick() {
    millis += 100;
    if (incarnation != null) {
      try {
        incarnation.file.write(incarnation.outbox.pending());
        incarnation.outbox.written();
        incarnation.unwritten.forEach(number -> durable.put(number, true));
        incarnation.unwritten.clear();
      } catch (IOException writeFailed) {
        // retried on the next tick
      }
      incarnation.outbox.due(millis).forEach(message -> send(message, false));
    }
    deliver();
  }

  /** Kills the node process. The disk keeps all written data. */
  void kill() {
    incarnation = null;
    disk.restart();
  }

  /** Cuts the host's power. Data that was not synced may be lost. */
  void losePower() {
    incarnation = null;
    disk.losePower(random);
  }

  void loseDisk() {
    incarnation = null;
    disk = new InMemoryFileStorage();
    diskDamaged = true;
    durable.clear(); // undelivered reports on the old disk are lost, and a gap records that
  }

  /** Stops the node process and flips a random bit of the outbox file. */
  void corruptOutboxFile() throws IOException {
    diskDamaged = true;
    incarnation = null;
    disk.restart();
    if (disk.list().contains(OutboxFile.NAME)) {
      int size = disk.read(OutboxFile.NAME).length;
      if (size > 0) {
        disk.flipBit(OutboxFile.NAME, random.nextLong(size * 8L));
      }
    }
  }

  /** Stops the network from dropping messages. */
  void heal() {
    lossRate = 0;
  }

  /** Sets the wall clock to a random offset of up to one hour. */
  void stepClock() {
    clockOffset = random.nextLong(-3_600_000, 3_600_000);
  }

  /** Clears the injected power and capacity faults, and runs until all reports are acknowledged. */
  void settle() throws IOException {
    disk.cancelPowerCut();
    disk.setCapacity(Long.MAX_VALUE);
    start();
    var running = Objects.requireNonNull(incarnation);
    int ticks = 0;
    do {
      tick();
      assertThat(++ticks).as("ticks until all reports are acknowledged").isLessThan(5_000);
    } while (running.outbox.status().depth() > 0 || running.outbox.status().epoch() == 0);
  }

  /**
   * Asserts that the journal is in order, has no duplicates, and covers every missing report with a
   * gap.
   *
   * @return the number of reports that reached the disk but were not journaled
   */
  long verifyJournal() {
    var seen = new HashSet<Integer>();
    var last = HybridTimestamp.ZERO;
    long epoch = 0;
    long number = 0;
    long gaps = 0;
    for (var journaled : destination.journal()) {
      assertThat(journaled).isInstanceOf(InMemoryReportSink.Entry.class);
      var entry = (InMemoryReportSink.Entry) journaled;
      assertThat(entry.number()).isEqualTo(entry.epoch() > epoch ? 1 : number + 1);
      if (!diskDamaged || entry.epoch() == epoch) { // the logical clock is also stored on the
        // disk
        assertThat(entry.timestamped().hlc()).isGreaterThan(last);
      }
      epoch = entry.epoch();
      number = entry.number() + entry.timestamped().report().numbers() - 1;
      last = entry.timestamped().hlc();
      if (entry.timestamped().report() instanceof LostReportsPlaceholder gap) {
        gaps += gap.numbers();
      } else {
        assertThat(seen.add(number(entry.timestamped().report()))).as("%s", entry).isTrue();
      }
    }
    long missing = durable.keySet().stream().filter(each -> !seen.contains(each)).count();
    if (inGaps(LostReportsPlaceholder.LossCause.DISK)
        == 0) { // after a disk failure, the number of lost reports is
      // unknown
      assertThat(missing)
          .as("reports that reached the disk but were not journaled")
          .isLessThanOrEqualTo(gaps);
    }
    return missing;
  }

  /** Returns the number of journal entries. */
  long journaled() {
    return destination.journal().size();
  }

  /** Returns the number of reports that the journaled gaps with the given reason cover. */
  long inGaps(LostReportsPlaceholder.LossCause reason) {
    return destination.journal().stream()
        .map(each -> ((InMemoryReportSink.Entry) each).timestamped().report())
        .filter(report -> report instanceof LostReportsPlaceholder gap && gap.reason() == reason)
        .mapToLong(Report::numbers)
        .sum();
  }

  private static int number(Report report) {
    var cause =
        switch (report) {
          case Report.Started(_, var why) -> why;
          case Report.RecordRejected(_, _, var why) -> why;
          case Report.Tunnel(_, _, _, var why) -> why;
          default -> throw new AssertionError(report);
        };
    return Integer.parseInt(cause.rule().substring("report ".length()));
  }

  private void deliver() {
    while (!inFlight.isEmpty() && inFlight.peek().at() <= millis) {
      var next = inFlight.poll();
      try {
        switch (ReportMessageCodec.decode(next.message())) {
          case FromNode message -> respond(message);
          case FromGateway message -> {
            if (incarnation != null) {
              incarnation.outbox.received(message, millis);
            }
          }
        }
      } catch (MalformedRecordException impossible) {
        throw new AssertionError(impossible);
      }
    }
  }

  private void respond(FromNode message) {
    destination
        .sink()
        .submit(NODE, message)
        .whenComplete((receipt, failure) -> {
          if (failure == null) {
            send(respond(message, receipt), true);
          }
        });
  }

  private ReportMessage respond(FromNode message, ReportAck receipt) {
    var clock = new HybridTimestamp(Math.max(0, START_TIME.toEpochMilli() + millis), 0);
    return switch (receipt) {
      case ReportAck.EpochOpened(long epoch, long previousUpTo, boolean first) ->
          new ReportMessage.EpochOpened(
              KEY, ((ReportMessage.OpenEpoch) message).nonce(), epoch, previousUpTo, first, clock);
      case ReportAck.Journaled(long epoch, long upTo) ->
          new ReportMessage.Ack(KEY, epoch, upTo, clock);
    };
  }

  /** Some are lost, some doubled, some come after those that were sent later, or much later. */
  private void send(ReportMessage message, boolean toNode) {
    int copies = random.nextInt(10) == 0 ? 2 : 1;
    for (int copy = 0; copy < copies; copy++) {
      if (random.nextDouble() >= lossRate) {
        long delay = random.nextInt(20) == 0 ? random.nextLong(20_000) : random.nextLong(150);
        inFlight.add(
            new InFlightMessage(
                millis + delay, order++, ReportMessageCodec.encode(message), toNode));
      }
    }
  }

  private Instant now() {
    return START_TIME.plus(Duration.ofMillis(millis + clockOffset));
  }
}
