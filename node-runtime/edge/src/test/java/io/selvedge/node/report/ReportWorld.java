// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.report;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.disk.MemoryDisk;
import io.selvedge.model.Bytes;
import io.selvedge.model.Cause;
import io.selvedge.model.Hlc;
import io.selvedge.model.RecordKey;
import io.selvedge.model.Report;
import io.selvedge.model.Report.Gap;
import io.selvedge.model.Report.Stage;
import io.selvedge.model.Report.Way;
import io.selvedge.model.Subject;
import io.selvedge.report.Outbox;
import io.selvedge.report.OutboxSettings;
import io.selvedge.report.Receipt;
import io.selvedge.wire.MalformedRecord;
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
 * <p>The node can restart and lose its disk, and the network drops, duplicates and delays messages. All randomness comes from one seed. Reports are counted at both ends: each report that reached the disk must be journaled exactly once or be covered by a gap.
 */
public final class ReportWorld {
    public static final Subject NODE = new Subject("beijing", "edge1");
    public static final Subject PEER = new Subject("beijing", "edge2");

    private static final RecordKey KEY = RecordKey.ofHex("11".repeat(32));

    private static final Instant BEGIN = Instant.parse("2026-03-01T12:00:00Z");

    private final SplittableRandom random;
    private final OutboxSettings settings;
    private double loss;
    private final ReportLedger ledger;
    private final PriorityQueue<Flight> flights = new PriorityQueue<>();
    private final Map<Integer, Boolean> durable = new HashMap<>();
    private MemoryDisk disk = new MemoryDisk();
    private @Nullable Life life;
    private long millis;
    private long clockOff;
    private int lives;
    private int made;
    private boolean diskHarmed;
    private long order;

    /**
     * A message in transit.
     */
    private record Flight(long at, long order, Bytes message, boolean toNode)
            implements Comparable<Flight> {
        @Override
        public int compareTo(Flight other) {
            return at != other.at ? Long.compare(at, other.at) : Long.compare(order, other.order);
        }
    }

    /**
     * The in-memory state of one run of the node process.
     */
    private static final class Life {
        final OutboxFile file;
        final Outbox outbox;
        final List<Integer> unwritten = new ArrayList<>();

        Life(OutboxFile file, Outbox outbox) {
            this.file = file;
            this.outbox = outbox;
        }
    }

    ReportWorld(long seed, OutboxSettings settings, double loss, ReportLedger ledger) {
        this.ledger = ledger;
        this.random = new SplittableRandom(seed);
        this.settings = settings;
        this.loss = loss;
    }

    MemoryDisk disk() {
        return disk;
    }

    SplittableRandom random() {
        return random;
    }

    int made() {
        return made;
    }

    /**
     * Starts the node process unless it is already running.
     */
    void start() throws IOException {
        if (life != null) {
            return;
        }
        disk.lock();
        var file = OutboxFile.open(disk);
        var found = file.found();
        life =
                new Life(
                        file,
                        Outbox.of(
                                found.lines(), found.damaged(), now(), 1_000L * ++lives, settings));
    }

    /**
     * Creates one report. Two out of three reports are decisions, and the rest are telemetry.
     */
    void report() {
        if (life != null) {
            int number = ++made;
            var cause = Cause.of("report " + number);
            life.outbox.add(
                    switch (number % 6) {
                        case 0, 3 -> new Report.RecordRefused("intruder", 1, cause);
                        case 1 -> new Report.Tunnel(PEER, Stage.RELAYED, Way.RELAY, cause);
                        default -> new Report.Started(cause);
                    },
                    now());
            life.unwritten.add(number);
        }
    }

    /**
     * Advances time by 100 ms, writes and sends pending reports as the reports actor does, and delivers the messages that are due.
     */
    void tick() {
        millis += 100;
        if (life != null) {
            try {
                life.file.write(life.outbox.pending());
                life.outbox.written();
                life.unwritten.forEach(number -> durable.put(number, true));
                life.unwritten.clear();
            } catch (IOException notNow) {
                // retried on the next tick
            }
            life.outbox.due(millis).forEach(message -> send(message, false));
        }
        deliver();
    }

    /**
     * Kills the node process. The disk keeps all written data.
     */
    void kill() {
        life = null;
        disk.restart();
    }

    /**
     * Cuts the host's power. Data that was not synced may be lost.
     */
    void losePower() {
        life = null;
        disk.losePower(random);
    }

    void loseDisk() {
        life = null;
        disk = new MemoryDisk();
        diskHarmed = true;
        durable.clear(); // undelivered reports on the old disk are lost, and a gap records that
    }

    /**
     * Stops the node process and flips a random bit of the outbox file.
     */
    void rot() throws IOException {
        diskHarmed = true;
        life = null;
        disk.restart();
        if (disk.list().contains(OutboxFile.NAME)) {
            int size = disk.read(OutboxFile.NAME).length;
            if (size > 0) {
                disk.flip(OutboxFile.NAME, random.nextLong(size * 8L));
            }
        }
    }

    /**
     * Stops the network from dropping messages.
     */
    void heal() {
        loss = 0;
    }

    /**
     * Sets the wall clock to a random offset of up to one hour.
     */
    void jump() {
        clockOff = random.nextLong(-3_600_000, 3_600_000);
    }

    /**
     * Clears the injected power and capacity faults, and runs until all reports are acknowledged.
     */
    void settle() throws IOException {
        disk.keepPower();
        disk.holdAtMost(Long.MAX_VALUE);
        start();
        var now = Objects.requireNonNull(life);
        int ticks = 0;
        do {
            tick();
            assertThat(++ticks).as("ticks until all reports are acknowledged").isLessThan(5_000);
        } while (now.outbox.status().depth() > 0 || now.outbox.status().epoch() == 0);
    }

    /**
     * Asserts that the journal is in order, has no duplicates, and covers every missing report with a gap.
     *
     * @return the number of reports that reached the disk but were not journaled
     */
    long check() {
        var seen = new HashSet<Integer>();
        var last = Hlc.ZERO;
        long epoch = 0;
        long number = 0;
        long gaps = 0;
        for (var journaled : ledger.journal()) {
            assertThat(journaled).isInstanceOf(MemorySink.Entry.class);
            var entry = (MemorySink.Entry) journaled;
            assertThat(entry.number()).isEqualTo(entry.epoch() > epoch ? 1 : number + 1);
            if (!diskHarmed || entry.epoch() == epoch) { // the logical clock is also stored on the
                                                         // disk
                assertThat(entry.what().hlc()).isGreaterThan(last);
            }
            epoch = entry.epoch();
            number = entry.number() + entry.what().report().numbers() - 1;
            last = entry.what().hlc();
            if (entry.what().report() instanceof Gap gap) {
                gaps += gap.numbers();
            } else {
                assertThat(seen.add(number(entry.what().report()))).as("%s", entry).isTrue();
            }
        }
        long missing = durable.keySet().stream().filter(each -> !seen.contains(each)).count();
        if (inGaps(Gap.Why.DISK) == 0) { // after a disk failure, the number of lost reports is
                                         // unknown
            assertThat(missing)
                    .as("reports that reached the disk but were not journaled")
                    .isLessThanOrEqualTo(gaps);
        }
        return missing;
    }

    /**
     * Returns the number of journal entries.
     */
    long journaled() {
        return ledger.journal().size();
    }

    /**
     * Returns the number of reports that the journaled gaps with the given reason cover.
     */
    long inGaps(Gap.Why why) {
        return ledger.journal().stream()
                .map(each -> ((MemorySink.Entry) each).what().report())
                .filter(report -> report instanceof Gap gap && gap.why() == why)
                .mapToLong(Report::numbers)
                .sum();
    }

    private static int number(Report report) {
        var cause =
                switch (report) {
                    case Report.Started(var why) -> why;
                    case Report.RecordRefused(_, _, var why) -> why;
                    case Report.Tunnel(_, _, _, var why) -> why;
                    default -> throw new AssertionError(report);
                };
        return Integer.parseInt(cause.rule().substring("report ".length()));
    }

    private void deliver() {
        while (!flights.isEmpty() && flights.peek().at() <= millis) {
            var flight = flights.poll();
            try {
                switch (ReportMessageCodec.decode(flight.message())) {
                    case FromNode message -> answer(message);
                    case FromGateway message -> {
                        if (life != null) {
                            life.outbox.received(message, millis);
                        }
                    }
                }
            } catch (MalformedRecord impossible) {
                throw new AssertionError(impossible);
            }
        }
    }

    private void answer(FromNode message) {
        ledger.sink()
                .hand(NODE, message)
                .whenComplete((receipt, failure) -> {
                    if (failure == null) {
                        send(answer(message, receipt), true);
                    }
                });
    }

    private ReportMessage answer(FromNode message, Receipt receipt) {
        var clock = new Hlc(Math.max(0, BEGIN.toEpochMilli() + millis), 0);
        return switch (receipt) {
            case Receipt.Opened(long epoch, long formerUpTo, boolean first) ->
                    new ReportMessage.Welcome(
                            KEY,
                            ((ReportMessage.Hello) message).nonce(),
                            epoch,
                            formerUpTo,
                            first,
                            clock);
            case Receipt.Journaled(long epoch, long upTo) ->
                    new ReportMessage.Ack(KEY, epoch, upTo, clock);
        };
    }

    /** Some are lost, some doubled, some come after those that were sent later, or much later. */
    private void send(ReportMessage message, boolean toNode) {
        int copies = random.nextInt(10) == 0 ? 2 : 1;
        for (int copy = 0; copy < copies; copy++) {
            if (random.nextDouble() >= loss) {
                long delay =
                        random.nextInt(20) == 0 ? random.nextLong(20_000) : random.nextLong(150);
                flights.add(
                        new Flight(
                                millis + delay,
                                order++,
                                ReportMessageCodec.encode(message),
                                toNode));
            }
        }
    }

    private Instant now() {
        return BEGIN.plus(Duration.ofMillis(millis + clockOff));
    }
}
