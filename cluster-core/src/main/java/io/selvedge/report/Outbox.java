// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.report;

import io.selvedge.model.Hlc;
import io.selvedge.model.Report;
import io.selvedge.model.Report.Gap;
import io.selvedge.model.TimestampedReport;
import io.selvedge.wire.ReportMessage;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Stores a node's reports until the authority acknowledges them. Reports have consecutive sequence numbers, and a report that has to be dropped is replaced by a {@link Gap}. When space runs out, telemetry is dropped before decisions.
 * <p>A sequence number is used only once per epoch. After a start from a file that may have lost data, the outbox requests a new epoch, learns which reports of the previous epoch were accepted, and renumbers the rest. Until then it accepts reports but sends none.
 * <p>Not thread-safe. The caller writes {@link #pending} to disk, confirms this with {@link #written}, and then sends the messages from {@link #due}, so no report is sent before it is on disk. Times in milliseconds are on a monotonic clock.
 */
public final class Outbox {
    /**
     * The number of acknowledged reports after which the acknowledgement must be written to disk. This limits how many reports are sent again after a restart.
     */
    private static final long UNWRITTEN_ACKS_MAX = 64;

    private final OutboxSettings settings;
    private final HybridClock clock;
    private final SendWindow delivery;
    private Deque<StoredReport> kept;
    private long bytes;
    private long epoch;
    private long former;
    private long formerLast;
    private long last;
    private long written;
    private long base;
    private long baseWritten;
    private boolean rewrite;
    private long nonce;
    private long dropped;

    /**
     * The write that is needed to bring the outbox file up to date.
     */
    public sealed interface Pending {}

    public record Nothing() implements Pending {}

    /**
     * Lines to append to the outbox file.
     */
    public record Append(List<OutboxLine> lines) implements Pending {}

    /**
     * Lines that replace the entire content of the outbox file.
     */
    public record Rewrite(List<OutboxLine> lines) implements Pending {}

    /**
     * The statistics of an outbox.
     * @param depth the number of unacknowledged reports
     * @param oldest the creation time of the oldest unacknowledged report; null if there is none
     * @param acknowledged the last acknowledged sequence number in {@code epoch}
     * @param dropped the number of reports that were replaced by gaps since the process started
     */
    public record Status(
            int depth,
            long bytes,
            @Nullable Instant oldest,
            long epoch,
            long acknowledged,
            long dropped) {}

    private Outbox(OutboxReplay reading, long nonce, OutboxSettings settings) {
        this.settings = settings;
        this.clock = new HybridClock(reading.hlc());
        this.delivery = new SendWindow(settings);
        this.kept = new ArrayDeque<>(reading.kept());
        this.bytes = cost(kept);
        this.epoch = reading.epoch();
        this.former = reading.former();
        this.formerLast = reading.formerLast();
        this.last = reading.last();
        this.written = reading.last();
        this.base = kept.isEmpty() ? last + 1 : kept.getFirst().first();
        this.baseWritten = base;
        this.nonce = nonce;
        this.rewrite = epoch == 0;
    }

    /**
     * Restores an outbox from the lines of its file.
     * @param damaged whether the file may have lost lines
     * @param nonce a value that this node has never used before, for requesting an epoch
     */
    public static Outbox of(
            List<OutboxLine> lines,
            boolean damaged,
            Instant now,
            long nonce,
            OutboxSettings settings) {
        return new Outbox(OutboxReplay.of(lines, damaged, now), nonce, settings);
    }

    /**
     * Adds a report. If the outbox exceeds its size limit, older reports are dropped.
     */
    public void add(Report report, Instant now) {
        var next = StoredReport.of(last + 1, new TimestampedReport(now, clock.next(now), report));
        kept.add(next);
        bytes += next.cost();
        last = next.last();
        if (bytes > settings.bytesMax()) {
            trim();
        }
    }

    /**
     * Records a gap for reports that were dropped for lack of space before they reached the outbox.
     */
    public void missed(long many, Instant now) {
        add(new Gap(Gap.Why.NO_ROOM, many, clock.last()), now);
        dropped += many;
    }

    /**
     * Returns the data that has not been written to disk yet.
     */
    public Pending pending() {
        if (rewrite) {
            return new Rewrite(image());
        }
        var lines = new ArrayDeque<OutboxLine>();
        for (var each = kept.descendingIterator(); each.hasNext(); ) {
            var next = each.next();
            if (next.first() <= written) {
                break;
            }
            lines.addFirst(new OutboxLine.Entry(epoch, next.first(), next.what()));
        }
        boolean ackDue =
                base > baseWritten
                        && (!lines.isEmpty()
                                || kept.isEmpty()
                                || base - baseWritten >= UNWRITTEN_ACKS_MAX);
        if (ackDue) {
            lines.addFirst(new OutboxLine.Acknowledged(epoch, base - 1));
        }
        return lines.isEmpty() ? new Nothing() : new Append(List.copyOf(lines));
    }

    /**
     * Confirms that the data returned by {@link #pending} is on disk.
     */
    public void written() {
        written = last;
        baseWritten = base;
        rewrite = false;
    }

    /**
     * Makes the next {@link #pending} write a full rewrite, which removes acknowledged reports from the file.
     */
    public void compact() {
        rewrite = true;
    }

    /**
     * Returns the messages to send now: report batches, or a request for an epoch if the outbox has none.
     */
    public List<ReportMessage.FromNode> due(long millis) {
        return epoch == 0
                ? delivery.ask(new ReportMessage.Hello(nonce, former), millis)
                : delivery.batches(kept, epoch, written, millis);
    }

    /**
     * Handles an acknowledgement or a new epoch from a gateway.
     */
    public void received(ReportMessage.FromGateway message, long millis) {
        clock.follow(message.now());
        switch (message) {
            case ReportMessage.Welcome welcome -> {
                if (epoch == 0 && welcome.nonce() == nonce) {
                    adopt(welcome);
                }
            }
            case ReportMessage.Ack(_, long acked, long upTo, _) -> {
                if (epoch != 0 && (acked > epoch || (acked == epoch && upTo > written))) {
                    ask();
                } else if (acked == epoch && upTo >= base) {
                    drop(kept, upTo);
                    base = upTo + 1;
                    bytes = cost(kept);
                    delivery.acknowledged(upTo, millis);
                }
            }
        }
    }

    /**
     * Returns the latest hybrid logical clock timestamp that the outbox has seen, including those of previous processes.
     */
    public Hlc time() {
        return clock.last();
    }

    /**
     * Returns the number of consecutive timeouts while waiting for a gateway's response.
     */
    public int silences() {
        return delivery.silences();
    }

    public Status status() {
        var oldest = kept.peekFirst();
        return new Status(
                kept.size(),
                bytes,
                oldest == null ? null : oldest.what().at(),
                epoch,
                epoch == 0 ? 0 : base - 1,
                dropped);
    }

    /**
     * Removes the reports up to and including a sequence number. A gap that spans that number is shortened.
     */
    static void drop(Deque<StoredReport> kept, long upTo) {
        while (!kept.isEmpty() && kept.getFirst().first() <= upTo) {
            var first = kept.removeFirst();
            if (first.last() > upTo) {
                kept.addFirst(first.behind(upTo));
            }
        }
    }

    private void ask() {
        former = epoch;
        formerLast = last;
        epoch = 0;
        nonce++;
        rewrite = true;
        delivery.restart();
    }

    private void adopt(ReportMessage.Welcome welcome) {
        drop(kept, Math.min(welcome.formerUpTo(), formerLast));
        var first = kept.peekFirst();
        boolean neverMissed = former == 0 && welcome.first();
        if (neverMissed && first != null && isLostDisk(first)) {
            kept.removeFirst();
        }
        var anew = new ArrayDeque<StoredReport>();
        long number = 0;
        for (var each : kept) {
            anew.add(each.at(number + 1));
            number = anew.getLast().last();
        }
        kept = anew;
        bytes = cost(kept);
        epoch = welcome.epoch();
        former = 0;
        formerLast = 0;
        last = number;
        written = 0;
        base = 1;
        baseWritten = 1;
        rewrite = true;
        delivery.restart();
    }

    private static boolean isLostDisk(StoredReport first) {
        return first.what().report() instanceof Gap(var why, _, _) && why == Gap.Why.DISK;
    }

    private void trim() {
        long target = settings.bytesMax() / 4 * 3;
        drop(each -> each.what().report().weight() == Report.Weight.TELEMETRY, target);
        if (bytes > settings.bytesMax() / 8 * 7) {
            drop(_ -> true, target);
        }
        rewrite = true;
    }

    /**
     * Replaces the oldest matching reports with gaps until the outbox fits the target size. The newest report is never dropped.
     */
    private void drop(Predicate<StoredReport> which, long target) {
        var row = new ArrayDeque<StoredReport>();
        long over = bytes - target;
        var newest = kept.peekLast();
        for (var each : kept) {
            var next = each;
            if (over > 0 && !each.equals(newest) && !each.isGap() && which.test(each)) {
                next = each.dropped();
                dropped++;
            }
            var before = row.peekLast();
            if (before != null && before.joins(next) && before.last() != formerLast) {
                next = row.removeLast().joined(next);
                over -= before.cost();
            }
            row.add(next);
            over -= each.cost() - next.cost();
        }
        kept = row;
        bytes = cost(kept);
    }

    private List<OutboxLine> image() {
        var lines = new ArrayList<OutboxLine>();
        long before = kept.isEmpty() ? last : kept.getFirst().first() - 1;
        lines.add(new OutboxLine.Head(epoch, before, clock.last()));
        for (var each : kept) {
            long of = epoch == 0 && each.first() <= formerLast ? former : epoch;
            lines.add(new OutboxLine.Entry(of, each.first(), each.what()));
        }
        return List.copyOf(lines);
    }

    private static long cost(Deque<StoredReport> kept) {
        return kept.stream().mapToLong(StoredReport::cost).sum();
    }
}
