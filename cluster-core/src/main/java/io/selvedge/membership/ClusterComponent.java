// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.ActorContext;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.util.List;
import java.util.stream.Stream;

/**
 * What lives in a cluster plane's actor system beside membership: on cloud nodes the authority's
 * entities. Called by the plane's one thread, each time anew when the system starts again.
 */
public interface ClusterComponent {
    /** Nobody: the actor system is a member of the cluster, and no more. */
    ClusterComponent NONE = new ClusterComponent() {};

    /** Laid over the plane's own settings. */
    default Config settings() {
        return ConfigFactory.empty();
    }

    /** Of Akka's kind, which the node has for it beside its own. */
    default List<String> roles() {
        return List.of();
    }

    /**
     * Spawns the component's top-level actors, which other nodes address as {@code /user/NAME}.
     * Unlike the other methods, this method is called by the guardian actor when the system starts.
     */
    default void spawn(ActorContext<?> guardian) {}

    /** Starts what lives here; it ends with the system. If this throws, the system ends. */
    default void moveIn(ActorSystem<?> system) {}

    /**
     * Whether this node may form a cluster, should it be the one to do so and nobody answer. A node
     * that is cut off from a cluster must not form another beside it. May wait for seconds.
     */
    default boolean mayForm() {
        return true;
    }

    /** This one and another beside it, moved in after it. */
    default ClusterComponent and(ClusterComponent other) {
        var first = this;
        return new ClusterComponent() {
            @Override
            public Config settings() {
                return other.settings().withFallback(first.settings());
            }

            @Override
            public void moveIn(ActorSystem<?> system) {
                first.moveIn(system);
                other.moveIn(system);
            }

            @Override
            public void spawn(ActorContext<?> guardian) {
                first.spawn(guardian);
                other.spawn(guardian);
            }

            @Override
            public List<String> roles() {
                return Stream.concat(first.roles().stream(), other.roles().stream()).toList();
            }

            @Override
            public boolean mayForm() {
                return first.mayForm() && other.mayForm();
            }
        };
    }
}
