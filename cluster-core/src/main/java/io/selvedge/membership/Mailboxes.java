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
 * The mailboxes of one actor system: each bounded, all counted together. What comes from outside is
 * limited before it gets here, so one fills only when its actor does not work; and an actor that
 * has missed a message cannot be trusted, so the owner of the system starts it anew. Thread-safe.
 */
public final class Mailboxes extends Setup {
    /** Some for each of ten thousand peers. */
    static final int CAPACITY = 65_536;

    private final LongAdder waiting = new LongAdder();
    private final LongAdder shed = new LongAdder();
    private final JoinRateLimiter joins = new JoinRateLimiter();
    private final Consumer<String> full;

    /**
     * @param full told the path of an actor when its mailbox first has no room, by who sends
     */
    public Mailboxes(Consumer<String> full) {
        this.full = full;
    }

    /**
     * For an actor system of these settings, whose actors have such mailboxes unless they ask for
     * others.
     */
    public ActorSystemSetup setup(Config settings) {
        var type = CountedMailbox.class.getName();
        var ours =
                ConfigFactory.parseMap(
                        Map.of(
                                "akka.actor.default-mailbox.mailbox-type",
                                type,
                                // What Akka's own ask for, the cluster's daemon among them.
                                "akka.actor.mailbox.unbounded-queue-based.mailbox-type",
                                type,
                                "akka.actor.typed.default-mailbox.mailbox-type",
                                type));
        return ActorSystemSetup.create(BootstrapSetup.create(ours.withFallback(settings)), this);
    }

    /** Messages in all of them. */
    public long waiting() {
        return waiting.sum();
    }

    /** Messages that found no room. */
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
