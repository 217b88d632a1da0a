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
 * What of an outbox is on its way: a window of batches, all of them sent again when nothing is
 * acknowledged for a while, which doubles each time. However fast they are acknowledged, they are
 * never as many as a hub takes for a flood. Times are milliseconds of a clock that never jumps.
 */
final class SendWindow {
    private final OutboxSettings settings;

    private final Deque<Flight> flights = new ArrayDeque<>();
    private final Throttle pace;
    private final JournalQuota share = JournalQuota.kept();
    private long sentUpTo;
    private long patientUntil = Long.MIN_VALUE;
    private int silences;

    /** A batch that is on its way, and its last number. */
    private record Flight(Batch batch, long last) {}

    SendWindow(OutboxSettings settings) {
        this.settings = settings;
        var peak =
                settings.tier().isPaced() ? FloodLimits.PEAK_SEND : FloodLimits.AUTHORITY_PEAK_SEND;
        this.pace = new Throttle(FloodLimits.REPORT_SEND, peak);
    }

    /** How often in a row nothing was heard when it should have been. */
    int silences() {
        return silences;
    }

    /** Forgets what is on its way: the numbers are others now. */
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

    /** The batches to send of what rests on disk, which are the numbers up to {@code written}. */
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
