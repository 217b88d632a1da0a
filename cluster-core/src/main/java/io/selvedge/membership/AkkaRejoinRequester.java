// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import akka.actor.ActorRef;
import akka.actor.Address;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.cluster.UniqueAddress;
import java.util.function.Consumer;

/**
 * Asks a node to leave its Akka cluster for that of the sender. Akka cannot merge the clusters that
 * the nodes of a site form while they cannot reach each other.
 */
final class AkkaRejoinRequester {
  private static final String ACTOR_NAME = "rejoin";

  private AkkaRejoinRequester() {}

  static void send(RunningActorSystem from, Address to) {
    var self = from.cluster().selfMember().uniqueAddress();
    // The typed ActorRefResolver caches references in a thread-local. The calling thread
    // outlives the actor system, so that cache would leak the system at every restart.
    from.system()
        .classicSystem()
        .actorSelection(to + "/user/" + ACTOR_NAME)
        .tell(new akka.remote.UniqueAddress(self.address(), self.longUid()), ActorRef.noSender());
  }

  /**
   * Starts an actor that receives rejoin requests. The listener is called on an Akka thread with
   * the sender's unique address, which changes whenever the sender's actor system restarts.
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
