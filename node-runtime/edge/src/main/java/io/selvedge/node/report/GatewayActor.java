// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.report;

import akka.actor.typed.Behavior;
import akka.actor.typed.javadsl.AbstractBehavior;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.javadsl.Receive;
import io.selvedge.model.Hlc;
import io.selvedge.model.Subject;
import io.selvedge.node.status.SteadyClock;
import io.selvedge.replication.record.Envelope;
import io.selvedge.replication.record.Signer;
import io.selvedge.replication.trust.View;
import io.selvedge.report.HybridClock;
import io.selvedge.report.JournalQuota;
import io.selvedge.report.JournalQuotas;
import io.selvedge.report.Receipt;
import io.selvedge.wire.ReportMessage;
import io.selvedge.wire.ReportMessageCodec;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The actor that receives node reports on a connector. It passes each message to the {@link ReportSink} and acknowledges the message once the sink has stored it. The actor can lose its state without harm.
 */
public final class GatewayActor extends AbstractBehavior<GatewayActor.Command> {
    private static final Logger LOG = LoggerFactory.getLogger(GatewayActor.class);

    /**
     * The size in bytes that a hello message is charged against the rate limit. The datagram is small, but opening an epoch adds a permanent event to the journal.
     */
    private static final int HELLO_BYTES = 32 * 1024;

    /**
     * The time without a failure after which recovery is logged. The delay is needed because some reports succeed and others fail under load.
     */
    private static final Duration CALM = Duration.ofSeconds(10);

/**
     * The messages that the report gateway actor accepts.
     */
    public sealed interface Command {}

    /**
     * Updates the gateway's view.
     */
    record Believe(View view) implements Command {}

    /**
     * A report message received from a node.
     * @param done must be run exactly once, to release the message's slot in the queue
     */
    record Arrived(
            ReportRouter.Sender from,
            ReportMessage.FromNode message,
            Transport transport,
            Runnable done)
            implements Command {}

    private record Answered(
            Arrived arrived,
            @Nullable JournalQuota share,
            @Nullable Receipt receipt,
            @Nullable Throwable failure)
            implements Command {}

    private final Signer signer;
    private final ReportSink sink;
    private final InstantSource wall;
    private final ReportRates rates = new ReportRates();
    private final JournalQuotas shares = new JournalQuotas();
    private HybridClock clock = new HybridClock(Hlc.ZERO);
    private @Nullable View view;
    private @Nullable Instant failed;

    private GatewayActor(
            ActorContext<Command> context, Signer signer, ReportSink sink, InstantSource wall) {
        super(context);
        this.signer = signer;
        this.sink = sink;
        this.wall = wall;
    }

    public static Behavior<Command> create(Signer signer, ReportSink sink, InstantSource wall) {
        return Behaviors.setup(context -> new GatewayActor(context, signer, sink, wall));
    }

    @Override
    public Receive<Command> createReceive() {
        return newReceiveBuilder()
                .onMessage(Believe.class, this::onBelieve)
                .onMessage(Arrived.class, this::onArrived)
                .onMessage(Answered.class, this::onAnswered)
                .build();
    }

    private Behavior<Command> onBelieve(Believe believe) {
        view = believe.view();
        return this;
    }

    private Behavior<Command> onArrived(Arrived arrived) {
        var from = view == null ? null : view.writerOf(arrived.from().key());
        var share = view == null || from == null ? null : share(view, from);
        if (view == null
                || from == null
                || (share != null && share.isSpent(SteadyClock.CLOCK.instant()))
                || !rates.take(view, from, cost(arrived))) {
            LOG.atDebug()
                    .addKeyValue("from", arrived.from().address())
                    .log("rejected a report: unknown sender or rate limit exceeded");
            arrived.done().run();
            return this;
        }
        if (share != null) {
            share.spend(arrived.message());
        }

        getContext()
                .pipeToSelf(
                        sink.hand(from, arrived.message()),
                        (receipt, failure) -> new Answered(arrived, share, receipt, failure));
        return this;
    }

    /**
     * Returns a node's journal quota, or null for the local node, which has no quota.
     */
    private @Nullable JournalQuota share(View believed, Subject node) {
        var grant = believed.grant(node);
        if (grant == null || !grant.payload().isHub()) {
            return shares.of(node);
        }
        return grant.payload().recordKey().equals(signer.key())
                ? null
                : shares.ofHub(node, believed.grants().size());
    }

    private static int cost(Arrived arrived) {
        return arrived.message() instanceof ReportMessage.Hello
                ? HELLO_BYTES
                : arrived.from().bytes();
    }

    private Behavior<Command> onAnswered(Answered answered) {
        var arrived = answered.arrived();
        arrived.done().run();
        var receipt = answered.receipt();
        if (answered.share() != null) {
            answered.share().answered(arrived.message(), receipt);
        } else if (receipt != null) {
            shares.journaled(arrived.message());
        }
        if (receipt == null) {
            if (failed == null) {
                LOG.atWarn()
                        .addKeyValue("cause", String.valueOf(answered.failure()))
                        .log("failed to write reports to the journal; the nodes will resend them");
            }
            failed = SteadyClock.CLOCK.instant();
            return this;
        }
        if (failed != null && failed.plus(CALM).isBefore(SteadyClock.CLOCK.instant())) {
            failed = null;
            LOG.info("reports are being written to the journal again");
        }
        receive(arrived.message());
        var body = ReportMessageCodec.encode(answer(arrived, receipt));
        arrived.transport()
                .send(arrived.from().address(), Envelope.seal(Envelope.Kind.REPORTS, signer, body));
        return this;
    }

    /**
     * Advances the hybrid clock past the received reports, so that the response has a later timestamp.
     */
    private void receive(ReportMessage.FromNode message) {
        if (message instanceof ReportMessage.Batch batch) {
            clock.observe(batch.reports().getLast().hlc(), wall.instant());
        }
    }

    private ReportMessage answer(Arrived arrived, Receipt receipt) {
        var node = arrived.from().key();
        if (clock.isAstray(wall.instant())) {
            clock = new HybridClock(Hlc.ZERO);
        }
        var now = clock.next(wall.instant());
        return switch (receipt) {
            case Receipt.Opened(long epoch, long formerUpTo, boolean first) ->
                    new ReportMessage.Welcome(
                            node, nonce(arrived.message()), epoch, formerUpTo, first, now);
            case Receipt.Journaled(long epoch, long upTo) ->
                    new ReportMessage.Ack(node, epoch, upTo, now);
        };
    }

    private static long nonce(ReportMessage.FromNode message) {
        return message instanceof ReportMessage.Hello(long nonce, _) ? nonce : 0;
    }
}
