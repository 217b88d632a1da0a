// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import akka.actor.BootstrapSetup;
import akka.actor.setup.ActorSystemSetup;
import akka.actor.setup.Setup;
import akka.cluster.InternalClusterAction;
import akka.dispatch.Envelope;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;

/**
 * Bounds the mailboxes of an actor system and counts their queued and dropped messages. External input is rate-limited earlier, so a mailbox fills up only if its actor is stuck. An actor that has lost a message is unreliable, so the owner of the actor system then restarts it. Thread-safe.
 */
public final class Mailboxes extends Setup {
    /**
     * The capacity of each mailbox, which allows several messages from each of ten thousand peers.
     */
    static final int CAPACITY = 65_536;

    private final LongAdder waiting = new LongAdder();
    private final LongAdder shed = new LongAdder();
    private final JoinRateLimiter joins = new JoinRateLimiter();
    private final Consumer<String> full;

    /**
     * Creates a monitor with all counters at zero.
     * @param onOverflow receives the path of an actor the first time its mailbox overflows; called on the sender's thread
     */
    public Mailboxes(Consumer<String> full) {
        this.full = full;
    }

    /**
     * Returns an actor system setup with the given settings, in which actors use counted mailboxes by default.
     */
    public ActorSystemSetup setup(Config settings) {
        var type = CountedMailbox.class.getName();
        var ours =
                ConfigFactory.parseMap(
                        Map.of(
                                "akka.actor.default-mailbox.mailbox-type",
                                type,
                                // Used by Akka's internal actors, including the cluster daemon.
                                "akka.actor.mailbox.unbounded-queue-based.mailbox-type",
                                type,
                                "akka.actor.typed.default-mailbox.mailbox-type",
                                type));
        return ActorSystemSetup.create(BootstrapSetup.create(ours.withFallback(settings)), this);
    }

    /**
     * Returns the total number of messages queued in all mailboxes.
     */
    public long waiting() {
        return waiting.sum();
    }

    /**
     * Returns the number of messages dropped because a mailbox was full.
     */
    public long shed() {
        return shed.sum();
    }

    JoinRateLimiter joins() {
        return joins;
    }

    boolean isTooSoon(Envelope envelope) {
        return envelope.message() instanceof InternalClusterAction.InitJoin
                && !joins.allows(envelope.sender().path().address(), System.nanoTime());
    }

    void count(int more) {
        waiting.add(more);
    }

    void refuse(String actor, boolean first) {
        shed.increment();
        if (first) {
            full.accept(actor);
        }
    }
}
