// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.report;

import akka.actor.typed.Behavior;
import akka.actor.typed.javadsl.AbstractBehavior;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.javadsl.Receive;
import io.selvedge.failure.FailureReporter;
import io.selvedge.model.HybridTimestamp;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.replication.record.SignedEnvelope;
import io.selvedge.replication.record.Signer;
import io.selvedge.replication.trust.TrustedFabricView;
import io.selvedge.report.HybridClock;
import io.selvedge.report.NodeReportQuota;
import io.selvedge.report.NodeReportQuotaTable;
import io.selvedge.report.ReportAck;
import io.selvedge.wire.ReportMessage;
import io.selvedge.wire.ReportMessageCodec;
import java.time.InstantSource;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The actor that receives node reports on a cloud node. It passes each message to the {@link
 * AuditReportSink} and acknowledges the message once the sink has stored it. The actor can lose its
 * state without harm.
 */
public final class ReportGatewayActor extends AbstractBehavior<ReportGatewayActor.Command> {
  private static final Logger LOG = LoggerFactory.getLogger(ReportGatewayActor.class);
  private final FailureReporter failure = FailureReporter.ofAuthority();

  /**
   * The number of bytes that a hello message counts against the sender's rate limit. The value far
   * exceeds the datagram's size, because a hello starts a new report sequence and so adds a
   * permanent event to the journal.
   */
  private static final int HELLO_BYTES = 32 * 1024;

  /** The messages that the report gateway actor accepts. */
  public sealed interface Command {}

  /** Updates the gateway's view. */
  record UpdateView(TrustedFabricView view) implements Command {}

  /**
   * A report message received from a node.
   *
   * @param done must be run exactly once after the message is handled, so that the bounded queue
   *     can accept another message
   */
  record ReportReceived(
      ReportDatagramRouter.Sender from,
      ReportMessage.FromNode message,
      DatagramTransport transport,
      Runnable done)
      implements Command {}

  private record SinkCompleted(
      ReportReceived received,
      @Nullable NodeReportQuota quota,
      @Nullable ReportAck receipt,
      @Nullable Throwable failure)
      implements Command {}

  private final Signer signer;
  private final AuditReportSink sink;
  private final InstantSource wallClock;
  private final InstantSource monotonicClock;
  private final ReportRateLimiter rates = new ReportRateLimiter();
  private final NodeReportQuotaTable quotas = new NodeReportQuotaTable();
  private HybridClock clock = new HybridClock(HybridTimestamp.ZERO);
  private @Nullable TrustedFabricView view;

  private ReportGatewayActor(
      ActorContext<Command> context,
      Signer signer,
      AuditReportSink sink,
      InstantSource wallClock,
      InstantSource monotonicClock) {
    super(context);
    this.signer = signer;
    this.sink = sink;
    this.wallClock = wallClock;
    this.monotonicClock = monotonicClock;
  }

  public static Behavior<Command> create(
      Signer signer, AuditReportSink sink, InstantSource wallClock, InstantSource monotonicClock) {
    return Behaviors.setup(
        context -> new ReportGatewayActor(context, signer, sink, wallClock, monotonicClock));
  }

  @Override
  public Receive<Command> createReceive() {
    return newReceiveBuilder()
        .onMessage(UpdateView.class, this::onUpdateView)
        .onMessage(ReportReceived.class, this::onReport)
        .onMessage(SinkCompleted.class, this::onSinkCompleted)
        .build();
  }

  private Behavior<Command> onUpdateView(UpdateView update) {
    view = update.view();
    return this;
  }

  private Behavior<Command> onReport(ReportReceived received) {
    var from = view == null ? null : view.writerOf(received.from().key());
    var quota = view == null || from == null ? null : quota(view, from);
    if (view == null
        || from == null
        || (quota != null && quota.isExhausted(monotonicClock.instant()))
        || !rates.take(view, from, cost(received), monotonicClock.instant())) {
      LOG.atDebug()
          .addKeyValue("from", received.from().address())
          .log("rejected a report: unknown sender or rate limit exceeded");
      received.done().run();
      return this;
    }
    if (quota != null) {
      quota.spend(received.message());
    }

    getContext()
        .pipeToSelf(
            sink.submit(from, received.message()),
            (receipt, failure) -> new SinkCompleted(received, quota, receipt, failure));
    return this;
  }

  /**
   * Returns the quota that limits how much a node may write to the authority's journal. Returns
   * null for the local node, which has no quota.
   */
  private @Nullable NodeReportQuota quota(TrustedFabricView currentView, RecordSubjectId node) {
    var grant = currentView.nodeGrant(node);
    if (grant == null || !grant.isConnectorOrAuthority()) {
      return quotas.of(node);
    }
    return grant.recordKey().equals(signer.key())
        ? null
        : quotas.ofCloudNode(node, currentView.grants().size());
  }

  private static int cost(ReportReceived received) {
    return received.message() instanceof ReportMessage.OpenEpoch
        ? HELLO_BYTES
        : received.from().bytes();
  }

  private Behavior<Command> onSinkCompleted(SinkCompleted completed) {
    var received = completed.received();
    received.done().run();
    var receipt = completed.receipt();
    if (completed.quota() != null) {
      completed.quota().answered(received.message(), receipt);
    } else if (receipt != null) {
      quotas.journaled(received.message());
    }
    if (completed.failure() instanceof RejectedExecutionException) {
      return this;
    }
    if (receipt == null) {
      failure.retrying("failed to write the reports of nodes to the journal", completed.failure());
      return this;
    }
    failure.clear();
    advanceClock(received.message());
    var body = ReportMessageCodec.encode(answer(received, receipt));
    received.transport().send(received.from().address(), SignedEnvelope.sign(signer, body));
    return this;
  }

  /**
   * Advances the hybrid clock past the received reports, so that the response has a later
   * timestamp.
   */
  private void advanceClock(ReportMessage.FromNode message) {
    if (message instanceof ReportMessage.Batch batch) {
      clock.observe(batch.reports().getLast().hlc(), wallClock.instant());
    }
  }

  private ReportMessage answer(ReportReceived received, ReportAck receipt) {
    var node = received.from().key();
    if (clock.isTooFarAhead(wallClock.instant())) {
      clock = new HybridClock(HybridTimestamp.ZERO);
    }
    var now = clock.next(wallClock.instant());
    return switch (receipt) {
      case ReportAck.EpochOpened(long epoch, long previousUpTo, boolean first) ->
          new ReportMessage.EpochOpened(
              node, nonce(received.message()), epoch, previousUpTo, first, now);
      case ReportAck.Journaled(long epoch, long upTo) ->
          new ReportMessage.Ack(node, epoch, upTo, now);
    };
  }

  private static long nonce(ReportMessage.FromNode message) {
    return message instanceof ReportMessage.OpenEpoch(long nonce, _) ? nonce : 0;
  }
}
