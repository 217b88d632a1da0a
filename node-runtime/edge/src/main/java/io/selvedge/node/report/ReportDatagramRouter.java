// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.report;

import io.selvedge.model.Bytes;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.node.status.QueueStats;
import io.selvedge.ratelimit.FloodLimits;
import io.selvedge.ratelimit.KeyedLimiter;
import io.selvedge.replication.record.RecordVerifier;
import io.selvedge.replication.record.SignedEnvelope;
import io.selvedge.replication.trust.TrustedFabricView;
import io.selvedge.wire.MalformedRecordException;
import io.selvedge.wire.ReportMessage;
import io.selvedge.wire.ReportMessageCodec;
import java.time.InstantSource;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Authenticates incoming report datagrams and routes them to the outbox or to the gateway.
 *
 * <p>A datagram is only accepted if a trusted node signed it and sent it from its own fabric
 * address. Each destination has a bounded queue, and excess datagrams are dropped. Must only be
 * used by the listener thread, and never blocks.
 */
final class ReportDatagramRouter implements BiConsumer<IpAddress, Bytes> {
  private static final Logger LOG = LoggerFactory.getLogger(ReportDatagramRouter.class);

  private final InFlightLimiter toOutbox = new InFlightLimiter();
  private final InFlightLimiter toGateway = new InFlightLimiter();
  private final RecordVerifier verifier = new RecordVerifier();
  private final ReportRateLimiter rates = new ReportRateLimiter();
  private final KeyedLimiter<RecordSubjectId> nodeLimiter =
      new KeyedLimiter<>(FloodLimits.REPORT_MESSAGES);

  /**
   * Rate-limits report messages from connectors and cloud nodes. They also report on other nodes,
   * so their allowance grows with the number of nodes and with each message accepted from those
   * nodes.
   */
  private final KeyedLimiter<RecordSubjectId> cloudLimiter =
      new KeyedLimiter<>(FloodLimits.REPORT_MESSAGES);

  private final RecordSubjectId self;
  private final Supplier<@Nullable TrustedFabricView> view;
  private final Receiver receiver;
  private final InstantSource monotonicClock;

  /**
   * The authenticated sender of a datagram.
   *
   * @param bytes the size of the datagram
   */
  record Sender(IpAddress address, RecordPublicKey key, int bytes) {}

  /**
   * Receives each accepted message. The receiver must run {@code done} exactly once, after it has
   * handled the message.
   */
  interface Receiver {
    void answer(Sender from, ReportMessage.FromGateway message, Runnable done);

    void report(Sender from, ReportMessage.FromNode message, Runnable done);
  }

  /**
   * Creates a router for the given local node.
   *
   * @param view returns the current view, or null if there is none yet
   */
  ReportDatagramRouter(
      RecordSubjectId self,
      Supplier<@Nullable TrustedFabricView> view,
      Receiver receiver,
      InstantSource monotonicClock) {
    this.self = self;
    this.view = view;
    this.receiver = receiver;
    this.monotonicClock = monotonicClock;
  }

  /** Returns the backlog of node reports that wait for the gateway. */
  QueueStats reports() {
    return toGateway.backlog();
  }

  /** Returns the backlog of gateway responses that wait for the outbox. */
  QueueStats answers() {
    return toOutbox.backlog();
  }

  @Override
  public void accept(IpAddress from, Bytes datagram) {
    try {
      var envelope = SignedEnvelope.parse(datagram);
      var sender = new Sender(from, envelope.sender(), datagram.size());
      var body = isAdmitted(sender) ? envelope.open(verifier) : null;
      if (body == null) {
        LOG.atDebug()
            .addKeyValue("from", from)
            .log("rejected a report datagram: unknown sender or rate limit exceeded");
        return;
      }
      switch (ReportMessageCodec.decode(body)) {
        case ReportMessage.FromGateway message -> {
          if (toOutbox.tryAcquire()) {
            receiver.answer(sender, message, toOutbox::release);
          }
        }
        case ReportMessage.FromNode message -> {
          if (toGateway.tryAcquire()) {
            receiver.report(sender, message, toGateway::release);
          }
        }
      }
    } catch (MalformedRecordException malformed) {
      LOG.atDebug()
          .addKeyValue("from", from)
          .log("rejected a malformed report datagram: {}", malformed.getMessage());
    }
  }

  private boolean isAdmitted(Sender sender) {
    var currentView = view.get();
    var node = currentView == null ? null : currentView.nodeAt(sender.address());
    var grant = currentView == null || node == null ? null : currentView.nodeGrant(node);
    return currentView != null
        && node != null
        && grant != null
        && grant.recordKey().equals(sender.key())
        && isWithinRate(currentView, node, grant)
        && rates.take(currentView, node, sender.bytes(), monotonicClock.instant());
  }

  private boolean isWithinRate(
      TrustedFabricView currentView, RecordSubjectId node, NodeGrant grant) {
    var now = monotonicClock.instant();
    if (grant.isConnectorOrAuthority()) {
      return isOwnGateway(currentView, node, grant)
          || cloudLimiter.bucket(node).withReserve(currentView.grants().size()).tryTake(1, now);
    }
    boolean allowed = nodeLimiter.tryTake(node, 1, now);
    if (allowed) {
      cloudLimiter.creditAll(1);
    }
    return allowed;
  }

  /**
   * Returns whether a node is a gateway to which this node may send its reports. Messages from such
   * a gateway are exempt from the message rate limit, because this node needs a response to each
   * report.
   */
  private boolean isOwnGateway(
      TrustedFabricView currentView, RecordSubjectId node, NodeGrant grant) {
    var own = currentView.nodeGrant(self);
    return (own != null && ReportGatewaySelector.acceptsReports(own))
        ? node.equals(self)
        : ReportGatewaySelector.acceptsReports(grant);
  }

  /** Limits the number of messages in flight to one destination. Thread-safe. */
  private static final class InFlightLimiter {
    private final Semaphore permits = new Semaphore(FloodLimits.MAX_QUEUED_REPORTS);
    private final AtomicLong shed = new AtomicLong();

    boolean tryAcquire() {
      boolean entered = permits.tryAcquire();
      if (!entered) {
        shed.incrementAndGet();
      }
      return entered;
    }

    void release() {
      permits.release();
    }

    QueueStats backlog() {
      return new QueueStats(
          FloodLimits.MAX_QUEUED_REPORTS - permits.availablePermits(), shed.get());
    }
  }
}
