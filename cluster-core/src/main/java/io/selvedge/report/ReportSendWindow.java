// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.report;

import io.selvedge.model.Backoff;
import io.selvedge.paths.PathQuality;
import io.selvedge.paths.PathRttLossEstimator;
import io.selvedge.ratelimit.DualTokenBucketThrottle;
import io.selvedge.ratelimit.FloodLimits;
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
 * A sliding window of unacknowledged report batches. If no acknowledgement arrives in time, all
 * batches are retransmitted and the timeout doubles. Sending is also rate-limited, so that the
 * receiver never mistakes the batches for a flood. Times are milliseconds on a monotonic clock.
 */
final class ReportSendWindow {
  private final OutboxSettings settings;

  private final Deque<InFlightBatch> inFlight = new ArrayDeque<>();
  private final DualTokenBucketThrottle rateLimiter;
  private final NodeReportQuota quota = NodeReportQuota.forSender();
  private final PathRttLossEstimator path = new PathRttLossEstimator();

  /** The time since which an acknowledgement is awaited. */
  private long waitingSince;

  private long sentUpTo;
  private long deadline = Long.MIN_VALUE;
  private int consecutiveTimeouts;

  /** An unacknowledged batch with its last sequence number. */
  private record InFlightBatch(Batch batch, long last) {}

  ReportSendWindow(OutboxSettings settings) {
    this.settings = settings;
    var peak =
        settings.tier().isRateLimited() ? FloodLimits.PEAK_SEND : FloodLimits.AUTHORITY_PEAK_SEND;
    this.rateLimiter = new DualTokenBucketThrottle(FloodLimits.REPORT_SEND, peak);
  }

  /** Returns the number of consecutive timeouts while waiting for a response. */
  int consecutiveTimeouts() {
    return consecutiveTimeouts;
  }

  /**
   * Clears the window and the timeout, because the reports are being renumbered for a new epoch.
   */
  void restart() {
    clearInFlight();
    consecutiveTimeouts = 0;
    deadline = Long.MIN_VALUE;
  }

  List<FromNode> requestEpoch(ReportMessage.OpenEpoch hello, long millis) {
    if (millis < deadline) {
      return List.of();
    }
    if (deadline != Long.MIN_VALUE) {
      consecutiveTimeouts++;
    }
    deadline = millis + resendTimeout();
    return List.of(hello);
  }

  /**
   * Returns the batches to send now. Only reports up to the sequence number {@code written}, which
   * are on disk, are included.
   */
  List<FromNode> batches(
      Collection<QueuedAuditReport> reports, long epoch, long written, long millis) {
    if (!inFlight.isEmpty() && millis >= deadline) {
      clearInFlight();
      consecutiveTimeouts++;
    }
    if (inFlight.isEmpty()) {
      waitingSince = consecutiveTimeouts == 0 ? millis : waitingSince;
      deadline = millis + resendTimeout();
    }
    var now = Instant.ofEpochMilli(millis);
    var batches = new ArrayList<FromNode>();
    var batchReports = new ArrayList<QueuedAuditReport>();
    int size = 0;
    for (var each : reports) {
      if (!maySend(now) || each.last() > written) {
        break;
      }
      if (each.first() <= sentUpTo) {
        continue;
      }
      int more = each.size() + ReportMessageCodec.REPORT_OVERHEAD;
      if (!batchReports.isEmpty() && size + more > batchCapacity()) {
        batches.add(batch(reports, epoch, batchReports));
        batchReports.clear();
        size = 0;
      }
      batchReports.add(each);
      size += more;
    }
    if (!batchReports.isEmpty() && maySend(now)) {
      batches.add(batch(reports, epoch, batchReports));
    }
    return batches;
  }

  void acknowledged(long upTo, long millis) {
    // A sample includes retransmissions, which errs on the slow side, but not an outage.
    if (inFlight.removeIf(sent -> sent.last() <= upTo)
        && millis - waitingSince < PathQuality.STALL_MILLIS) {
      path.addSample((double) (millis - waitingSince));
    }
    waitingSince = millis;
    consecutiveTimeouts = 0;
    deadline = millis + resendTimeout();
  }

  private Batch batch(
      Collection<QueuedAuditReport> reports, long epoch, List<QueuedAuditReport> batchReports) {
    sentUpTo = batchReports.getLast().last();
    var batch =
        new Batch(
            epoch,
            reports.iterator().next().first(),
            batchReports.getFirst().first(),
            batchReports.stream().map(QueuedAuditReport::timestamped).toList());
    inFlight.add(new InFlightBatch(batch, sentUpTo));
    rateLimiter.take();
    quota.spend(batch);
    return batch;
  }

  private boolean maySend(Instant now) {
    return inFlight.size() < settings.window()
        && rateLimiter.left(now) > 0
        && (settings.tier().isConnectorOrAuthority() || !quota.isExhausted(now));
  }

  private void clearInFlight() {
    inFlight.forEach(sent -> quota.refund(sent.batch()));
    inFlight.clear();
    sentUpTo = 0;
  }

  private int batchCapacity() {
    return settings.datagram() - ReportMessageCodec.BATCH_OVERHEAD;
  }

  private long resendTimeout() {
    return Backoff.delayAfter(
        Math.clamp(
            path.timeoutMillis(), settings.resendMin().toMillis(), settings.resendMax().toMillis()),
        consecutiveTimeouts,
        settings.resendMax().toMillis());
  }
}
