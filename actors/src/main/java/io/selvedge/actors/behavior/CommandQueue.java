// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.behavior;

import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.BehaviorInterceptor;
import akka.actor.typed.TypedActorContext;
import akka.actor.typed.javadsl.Behaviors;
import io.selvedge.actors.behavior.EntityMessage.Next;
import io.selvedge.actors.behavior.EntityMessage.Order;
import java.util.ArrayDeque;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * Hands an event-sourced actor its messages one by one: those that wait do so here, and not in the
 * actor's own stash, in which Akka 2.8.5 was seen to end with the whole actor system.
 */
final class CommandQueue extends BehaviorInterceptor<EntityMessage, EntityMessage> {
    private final Queue<EntityMessage> waiting = new ArrayDeque<>();
    private final ActorRef<EntityMessage> self;
    private boolean isBusy;

    CommandQueue(ActorRef<EntityMessage> self) {
        super(EntityMessage.class);
        this.self = self;
    }

    /** Takes the message whose turn is next, if that is an order, to be handled with this one. */
    @Nullable Order nextOrder() {
        if (waiting.peek() instanceof Order next) {
            waiting.remove();
            return next;
        }
        return null;
    }

    /** To be called when all that a message led to is durable. */
    void done() {
        isBusy = false;
        if (!waiting.isEmpty()) {
            self.tell(new Next());
        }
    }

    @Override
    public Behavior<EntityMessage> aroundReceive(
            TypedActorContext<EntityMessage> context,
            EntityMessage message,
            ReceiveTarget<EntityMessage> target) {
        if (!(message instanceof Next)) {
            if (isBusy || !waiting.isEmpty()) {
                waiting.add(message);
                return Behaviors.same();
            }
            waiting.add(message);
        }
        isBusy = true;
        return target.apply(context, waiting.remove());
    }
}
