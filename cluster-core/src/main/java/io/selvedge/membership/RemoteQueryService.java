// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import akka.actor.AbstractActor;
import akka.actor.ActorRef;
import akka.actor.ActorSystem;
import akka.actor.Props;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.selvedge.model.IpAddress;
import java.util.concurrent.Semaphore;

/** Answers what another node asks by {@link AkkaClusterManager#ask}, a line by a line. */
public final class RemoteQueryService implements ClusterComponent {
    static final String NAME = "answers";
    private static final int AT_ONCE = 8;

    private final To to;

    public RemoteQueryService(To to) {
        this.to = to;
    }

    /** Called by threads of its own, a few at a time; who finds them all taken has no answer. */
    @FunctionalInterface
    public interface To {
        /**
         * Answers a question.
         *
         * @param asker the fabric address that the answer goes to: nobody else can read it
         * @return below 64 kB, or empty for those who may not ask
         */
        String answer(IpAddress asker, String line);
    }

    @Override
    public Config settings() {
        return ConfigFactory.empty();
    }

    @Override
    public void moveIn(ActorSystem system) {
        system.actorOf(Props.create(Answering.class, () -> new Answering(to)), NAME);
    }

    private static final class Answering extends AbstractActor {
        private final To to;
        private final Semaphore free = new Semaphore(AT_ONCE);

        Answering(To to) {
            this.to = to;
        }

        @Override
        public Receive createReceive() {
            return receiveBuilder().match(String.class, this::answer).build();
        }

        private void answer(String line) {
            var asker = getSender();
            var address = asker.path().address().getHost().map(AkkaHost::parse);
            if (address.isPresent() && free.tryAcquire()) {
                Thread.ofVirtual()
                        .name("answer")
                        .start(() -> {
                            try {
                                var text = to.answer(address.get(), line);
                                if (!text.isEmpty()) {
                                    asker.tell(text, ActorRef.noSender());
                                }
                            } finally {
                                free.release();
                            }
                        });
            }
        }
    }
}
