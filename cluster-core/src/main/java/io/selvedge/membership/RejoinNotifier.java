// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import akka.actor.Address;
import akka.actor.typed.ActorRefResolver;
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
 * A cloud node's word to edges that it reaches and that are no members of its cluster. They may
 * hold on to one that the cloud has left, and by its silence alone would know after minutes. Owned
 * by one thread.
 */
final class RejoinNotifier {
    /** In one round: each that follows costs the cloud handshakes, and all members a word. */
    static final int AT_ONCE = 16;

    static final Duration AGAIN = Duration.ofSeconds(30);

    private static final String NAME = "summons";

    private final Map<IpAddress, Long> summoned = new HashMap<>();

    /**
     * Whose turn it is; they count as summoned.
     *
     * @param nanos now, by a clock that never jumps
     */
    List<IpAddress> due(Set<IpAddress> absent, long nanos) {
        summoned.keySet().retainAll(absent);
        long never = nanos - 2 * AGAIN.toNanos();
        ToLongFunction<IpAddress> waited = edge -> nanos - summoned.getOrDefault(edge, never);
        var due =
                absent.stream()
                        .filter(edge -> waited.applyAsLong(edge) >= AGAIN.toNanos())
                        .sorted(Comparator.comparingLong(waited).reversed())
                        .limit(AT_ONCE)
                        .toList();
        due.forEach(edge -> summoned.put(edge, nanos));
        return due;
    }

    static void send(RunningSystem from, Address to) {
        var self = from.cluster().selfMember().uniqueAddress();
        ActorRefResolver.get(from.system())
                .resolveActorRef(to + "/user/" + NAME)
                .tell(new akka.remote.UniqueAddress(self.address(), self.longUid()));
    }

    /** Tells, in a thread of the system's, which life of which node has called. */
    static void hear(ActorContext<?> guardian, Consumer<UniqueAddress> listener) {
        // Other nodes can send messages of any type, and these must not stop the actor.
        guardian.spawn(
                Behaviors.receiveMessage(message -> {
                    if (message instanceof akka.remote.UniqueAddress by) {
                        listener.accept(new UniqueAddress(by.address(), by.uid()));
                    }
                    return Behaviors.same();
                }),
                NAME);
    }
}
