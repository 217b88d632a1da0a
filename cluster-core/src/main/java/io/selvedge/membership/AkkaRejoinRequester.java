// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import akka.actor.ActorRef;
import akka.actor.Address;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.cluster.UniqueAddress;
import io.selvedge.model.IpAddress;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;

/**
 * Sends rejoin requests from a cloud node to reachable edge nodes that are not members of its Akka
 * cluster. Such an edge may still be in a cluster that the cloud nodes have left, and would
 * otherwise need minutes to notice. Not thread-safe.
 */
final class AkkaRejoinRequester {
    /**
     * The maximum number of edges notified per round. Each rejoin costs the cloud node TLS
     * handshakes and causes gossip to all members.
     */
    static final int MAX_PER_ROUND = 16;

    static final Duration RESEND_INTERVAL = Duration.ofSeconds(30);

    private static final String ACTOR_NAME = "rejoin";

    private final Map<IpAddress, Long> notifiedAt = new HashMap<>();

    /**
     * Returns the edges to notify in this round, longest-waiting first, and records them as
     * notified.
     *
     * @param nanos the current time in nanoseconds on a monotonic clock
     */
    List<IpAddress> due(Set<IpAddress> absent, long nanos) {
        notifiedAt.keySet().retainAll(absent);
        long never = nanos - 2 * RESEND_INTERVAL.toNanos();
        ToLongFunction<IpAddress> waited = edge -> nanos - notifiedAt.getOrDefault(edge, never);
        var due =
                absent.stream()
                        .filter(edge -> waited.applyAsLong(edge) >= RESEND_INTERVAL.toNanos())
                        .sorted(Comparator.comparingLong(waited).reversed())
                        .limit(MAX_PER_ROUND)
                        .toList();
        due.forEach(edge -> notifiedAt.put(edge, nanos));
        return due;
    }

    static void send(RunningActorSystem from, Address to) {
        var self = from.cluster().selfMember().uniqueAddress();
        // The typed ActorRefResolver caches references in a thread-local. The calling thread
        // outlives the actor system, so that cache would leak the system at every restart.
        from.system()
                .classicSystem()
                .actorSelection(to + "/user/" + ACTOR_NAME)
                .tell(
                        new akka.remote.UniqueAddress(self.address(), self.longUid()),
                        ActorRef.noSender());
    }

    /**
     * Starts an actor that receives rejoin requests from cloud nodes. The listener is called on an
     * Akka thread with the sender's unique address, which changes whenever the sender's actor
     * system restarts.
     */
    static void listen(ActorContext<?> guardian, Consumer<UniqueAddress> listener) {
        // Other nodes can send messages of any type, and these must not stop the actor.
        guardian.spawn(
                Behaviors.receiveMessage(message -> {
                    if (message instanceof akka.remote.UniqueAddress sender) {
                        listener.accept(new UniqueAddress(sender.address(), sender.uid()));
                    }
                    return Behaviors.same();
                }),
                ACTOR_NAME);
    }
}
