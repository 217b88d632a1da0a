// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.behavior;

import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.BehaviorInterceptor;
import akka.actor.typed.TypedActorContext;
import akka.actor.typed.javadsl.Behaviors;
import io.selvedge.actors.behavior.EntityMessage.CommandRequest;
import io.selvedge.actors.behavior.EntityMessage.ProcessNext;
import java.util.ArrayDeque;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * Queues the messages of an event-sourced actor and delivers them one at a time. This avoids the
 * actor's internal stash, which was observed to terminate the whole actor system in Akka 2.8.5.
 */
final class EntityCommandQueue extends BehaviorInterceptor<EntityMessage, EntityMessage> {
  private final Queue<EntityMessage> waiting = new ArrayDeque<>();
  private final ActorRef<EntityMessage> self;
  private boolean isBusy;

  EntityCommandQueue(ActorRef<EntityMessage> self) {
    super(EntityMessage.class);
    this.self = self;
  }

  /**
   * Removes and returns the next queued message if it is a command, so that it can be batched with
   * the current command. Otherwise returns null.
   */
  @Nullable CommandRequest pollCommand() {
    if (waiting.peek() instanceof CommandRequest next) {
      waiting.remove();
      return next;
    }
    return null;
  }

  /**
   * Releases the next queued message. Call this method after all events of the current message are
   * persisted.
   */
  void done() {
    isBusy = false;
    if (!waiting.isEmpty()) {
      self.tell(new ProcessNext());
    }
  }

  @Override
  public Behavior<EntityMessage> aroundReceive(
      TypedActorContext<EntityMessage> context,
      EntityMessage message,
      ReceiveTarget<EntityMessage> target) {
    if (!(message instanceof ProcessNext)) {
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
