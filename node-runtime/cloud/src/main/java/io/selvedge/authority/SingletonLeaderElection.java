// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import akka.actor.typed.PostStop;
import akka.actor.typed.javadsl.Behaviors;
import akka.cluster.typed.ClusterSingleton;
import akka.cluster.typed.ClusterSingletonSettings;
import akka.cluster.typed.SingletonActor;
import io.selvedge.membership.AkkaClusterComponent;
import java.util.List;
import java.util.function.BiConsumer;

/**
 * Elects one active node, among the cloud nodes that run this component, by means of an Akka
 * cluster singleton. A node that is partitioned from the others terminates its actor system, and so
 * gives up the role, before another node takes over.
 *
 * @param onActiveChanged is called with true when this node becomes active and with false when it
 *     stops being active; must not block
 */
record SingletonLeaderElection(String name, BiConsumer<ActorSystem<?>, Boolean> onActiveChanged)
    implements AkkaClusterComponent {
  @Override
  public List<String> roles() {
    return List.of(name);
  }

  @Override
  public void startOn(ActorSystem<?> system) {
    Behavior<Void> singleton =
        Behaviors.setup(_ -> {
          onActiveChanged.accept(system, true);
          return Behaviors.receive(Void.class)
              .onSignal(
                  PostStop.class,
                  _ -> {
                    onActiveChanged.accept(system, false);
                    return Behaviors.same();
                  })
              .build();
        });
    ClusterSingleton.get(system)
        .init(
            SingletonActor.of(singleton, name)
                .withSettings(ClusterSingletonSettings.create(system).withRole(name)));
  }
}
