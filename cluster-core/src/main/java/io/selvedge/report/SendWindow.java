// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.report;

import io.selvedge.model.Backoff;
import io.selvedge.ratelimit.FloodLimits;
import io.selvedge.ratelimit.Throttle;
import io.selvedge.wire.ReportMessage;
import io.selvedge.wire.ReportMessage.Batch;
import io.selvedge.wire.ReportMessage.FromNode;
import io.selvedge.wire.ReportMessageCodec;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.List;

/**
 * A sliding window of unacknowledged report batches. If no acknowledgement arrives in time, all batches are retransmitted and the timeout doubles. Sending is also rate-limited, so that the receiver never mistakes the batches for a flood. Times are milliseconds on a monotonic clock.
 */
final class SendWindow {
    private final OutboxSettings settings;

    private final Deque<Flight> flights = new ArrayDeque<>();
    private final Throttle pace;
    private final JournalQuota share = JournalQuota.kept();
    private long sentUpTo;
    private long patientUntil = Long.MIN_VALUE;
    private int silences;

    /**
     * An unacknowledged batch with its last sequence number.
     */
    private record Flight(Batch batch, long last) {}

    SendWindow(OutboxSettings settings) {
        this.settings = settings;
        var peak =
                settings.tier().isPaced() ? FloodLimits.PEAK_SEND : FloodLimits.AUTHORITY_PEAK_SEND;
        this.pace = new Throttle(FloodLimits.REPORT_SEND, peak);
    }

    /**
     * Returns the number of consecutive timeouts while waiting for a response.
     */
    int silences() {
        return silences;
    }

    /**
     * Clears the window and the timeout, because the reports are being renumbered for a new epoch.
     */
    void restart() {
        recall();
        silences = 0;
        patientUntil = Long.MIN_VALUE;
    }

    List<FromNode> ask(ReportMessage.Hello hello, long millis) {
        if (millis < patientUntil) {
            return List.of();
        }
        if (patientUntil != Long.MIN_VALUE) {
            silences++;
        }
        patientUntil = millis + resendTimeout();
        return List.of(hello);
    }

    /**
     * Returns the batches to send now. Only reports up to the sequence number {@code written}, which are on disk, are included.
     */
    List<FromNode> batches(Collection<StoredReport> kept, long epoch, long written, long millis) {
        if (!flights.isEmpty() && millis >= patientUntil) {
            recall();
            silences++;
        }
        if (flights.isEmpty()) {
            patientUntil = millis + resendTimeout();
        }
        var now = Instant.ofEpochMilli(millis);
        var batches = new ArrayList<FromNode>();
        var row = new ArrayList<StoredReport>();
        int size = 0;
        for (var each : kept) {
            if (!maySend(now) || each.last() > written) {
                break;
            }
            if (each.first() <= sentUpTo) {
                continue;
            }
            int more = each.size() + ReportMessageCodec.REPORT_OVERHEAD;
            if (!row.isEmpty() && size + more > room()) {
                batches.add(batch(kept, epoch, row));
                row.clear();
                size = 0;
            }
            row.add(each);
            size += more;
        }
        if (!row.isEmpty() && maySend(now)) {
            batches.add(batch(kept, epoch, row));
        }
        return batches;
    }

    void acknowledged(long upTo, long millis) {
        flights.removeIf(flight -> flight.last() <= upTo);
        silences = 0;
        patientUntil = millis + resendTimeout();
    }

    private Batch batch(Collection<StoredReport> kept, long epoch, List<StoredReport> row) {
        sentUpTo = row.getLast().last();
        var batch =
                new Batch(
                        epoch,
                        kept.iterator().next().first(),
                        row.getFirst().first(),
                        row.stream().map(StoredReport::what).toList());
        flights.add(new Flight(batch, sentUpTo));
        pace.take();
        share.spend(batch);
        return batch;
    }

    private boolean maySend(Instant now) {
        return flights.size() < settings.window()
                && pace.left(now) > 0
                && (settings.tier().isHub() || !share.isSpent(now));
    }

    private void recall() {
        flights.forEach(flight -> share.refund(flight.batch()));
        flights.clear();
        sentUpTo = 0;
    }

    private int room() {
        return settings.datagram() - ReportMessageCodec.BATCH_OVERHEAD;
    }

    private long resendTimeout() {
        return Backoff.delayAfter(
                settings.resendMin().toMillis(), silences, settings.resendMax().toMillis());
    }
}
