// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.report;

import io.selvedge.model.Bytes;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.RecordKey;
import io.selvedge.model.Subject;
import io.selvedge.node.status.Backlog;
import io.selvedge.node.status.SteadyClock;
import io.selvedge.ratelimit.FloodLimits;
import io.selvedge.ratelimit.KeyedLimiter;
import io.selvedge.replication.record.Envelope;
import io.selvedge.replication.record.RecordVerifier;
import io.selvedge.replication.trust.View;
import io.selvedge.wire.MalformedRecord;
import io.selvedge.wire.ReportMessage;
import io.selvedge.wire.ReportMessageCodec;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sorts what arrives: to the outbox, or to the gateway. Lets in what a believed node signed and
 * sent from its own fabric address. Each has room for a bounded number of messages; the rest is
 * lost, as any datagram may be. Owned by the thread that listens; never blocks.
 */
final class ReportRouter implements BiConsumer<IpAddress, Bytes> {
    private static final Logger LOG = LoggerFactory.getLogger(ReportRouter.class);

    private final Room toOutbox = new Room();
    private final Room toGateway = new Room();
    private final RecordVerifier verifier = new RecordVerifier();
    private final ReportRates rates = new ReportRates();
    private final KeyedLimiter<Subject> shares = new KeyedLimiter<>(FloodLimits.REPORT_MESSAGES);

    /** Limits cloud nodes, which also get a reserve and a token for each message of other nodes. */
    private final KeyedLimiter<Subject> hubs = new KeyedLimiter<>(FloodLimits.REPORT_MESSAGES);

    private final Subject self;
    private final Supplier<@Nullable View> view;
    private final Receiver receiver;

    /**
     * Who sent a datagram, proven.
     *
     * @param bytes the size of the datagram
     */
    record Sender(IpAddress address, RecordKey key, int bytes) {}

    /** Told of each message; {@code done} is to be run once, when it is dealt with. */
    interface Receiver {
        void answer(Sender from, ReportMessage.FromGateway message, Runnable done);

        void report(Sender from, ReportMessage.FromNode message, Runnable done);
    }

    /**
     * @param view what is believed now; null before anything is
     */
    ReportRouter(Subject self, Supplier<@Nullable View> view, Receiver receiver) {
        this.self = self;
        this.view = view;
        this.receiver = receiver;
    }

    /** What nodes report, on its way to the gateway. */
    Backlog reports() {
        return toGateway.backlog();
    }

    /** What gateways answer, on its way to the outbox. */
    Backlog answers() {
        return toOutbox.backlog();
    }

    @Override
    public void accept(IpAddress from, Bytes datagram) {
        try {
            var envelope = Envelope.parse(Envelope.Kind.REPORTS, datagram);
            var sender = new Sender(from, envelope.sender(), datagram.size());
            var body = mayBeHeard(sender) ? envelope.open(verifier) : null;
            if (body == null) {
                LOG.atDebug().addKeyValue("from", from).log("refused: a stranger's, or too many");
                return;
            }
            switch (ReportMessageCodec.decode(body)) {
                case ReportMessage.FromGateway message -> {
                    if (toOutbox.enter()) {
                        receiver.answer(sender, message, toOutbox::leave);
                    }
                }
                case ReportMessage.FromNode message -> {
                    if (toGateway.enter()) {
                        receiver.report(sender, message, toGateway::leave);
                    }
                }
            }
        } catch (MalformedRecord malformed) {
            LOG.atDebug().addKeyValue("from", from).log("refused: {}", malformed.getMessage());
        }
    }

    private boolean mayBeHeard(Sender sender) {
        var believed = view.get();
        var node = believed == null ? null : believed.nodeAt(sender.address());
        var grant = believed == null || node == null ? null : believed.grant(node);
        return believed != null
                && node != null
                && grant != null
                && grant.payload().recordKey().equals(sender.key())
                && keepsPace(believed, node, grant.payload())
                && rates.take(believed, node, sender.bytes());
    }

    private boolean keepsPace(View believed, Subject node, NodeGrant grant) {
        var now = SteadyClock.CLOCK.instant();
        if (grant.isHub()) {
            return mayAnswer(believed, node, grant)
                    || hubs.bucket(node).withReserve(believed.grants().size()).tryTake(1, now);
        }
        boolean keeps = shares.tryTake(node, 1, now);
        if (keeps) {
            hubs.creditAll(1);
        }
        return keeps;
    }

    /** Whether this node may report there, and so needs to hear as much as it has said. */
    private boolean mayAnswer(View believed, Subject node, NodeGrant grant) {
        var own = believed.grant(self);
        return (own != null && Gateways.takesReports(own.payload()))
                ? node.equals(self)
                : Gateways.takesReports(grant);
    }

    /** For a bounded number of messages. Thread-safe. */
    private static final class Room {
        private final Semaphore places = new Semaphore(FloodLimits.MAX_QUEUED_REPORTS);
        private final AtomicLong shed = new AtomicLong();

        boolean enter() {
            boolean entered = places.tryAcquire();
            if (!entered) {
                shed.incrementAndGet();
            }
            return entered;
        }

        void leave() {
            places.release();
        }

        Backlog backlog() {
            return new Backlog(
                    FloodLimits.MAX_QUEUED_REPORTS - places.availablePermits(), shed.get());
        }
    }
}
