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
import io.selvedge.membership.ClusterComponent;
import java.util.List;
import java.util.function.Consumer;

/**
 * What one cloud node does at a time, of those that have this tenant: a cluster singleton. One that
 * is cut off from the others ends its actor system, and so its turn, before they go on.
 *
 * @param turn told when this node's begins and ends; must not wait
 */
record SingletonRole(String name, Consumer<Boolean> turn) implements ClusterComponent {
    @Override
    public List<String> roles() {
        return List.of(name);
    }

    @Override
    public void moveIn(ActorSystem<?> system) {
        Behavior<Void> onDuty =
                Behaviors.setup(_ -> {
                    turn.accept(true);
                    return Behaviors.receive(Void.class)
                            .onSignal(
                                    PostStop.class,
                                    _ -> {
                                        turn.accept(false);
                                        return Behaviors.same();
                                    })
                            .build();
                });
        ClusterSingleton.get(system)
                .init(
                        SingletonActor.of(onDuty, name)
                                .withSettings(
                                        ClusterSingletonSettings.create(system).withRole(name)));
    }
}
