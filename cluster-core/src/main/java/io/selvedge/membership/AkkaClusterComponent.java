// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.ActorContext;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.selvedge.model.ImmutableCopies;
import java.util.List;

/**
 * A component that runs in a node's clustered actor system, such as the authority's entities on
 * cloud nodes. The thread of {@link AkkaClusterManager} starts the component again after every
 * restart of the actor system.
 */
public interface AkkaClusterComponent {
  /** An empty component: the actor system only joins the cluster. */
  AkkaClusterComponent NONE = new AkkaClusterComponent() {};

  /**
   * Returns the Akka configuration that this component needs. It overrides the node's cluster
   * configuration.
   */
  default Config settings() {
    return ConfigFactory.empty();
  }

  /** Returns the Akka cluster roles that this component adds to the node's own roles. */
  default List<String> roles() {
    return List.of();
  }

  /**
   * Spawns the component's top-level actors, which other nodes address as {@code /user/NAME}.
   * Unlike the other methods, this method is called by the guardian actor when the system starts.
   */
  default void spawn(ActorContext<?> guardian) {}

  /**
   * Starts the component's actors, which stop with the actor system. If this method throws, the
   * actor system is terminated.
   */
  default void startOn(ActorSystem<?> system) {}

  /**
   * Returns whether this node may form a new Akka cluster if it is the first seed node and no other
   * seed node responds. A node that is partitioned from an existing cluster must not form a second
   * cluster. May block for several seconds.
   */
  default boolean mayForm() {
    return true;
  }

  /** Returns a component that starts this component and then {@code other}. */
  default AkkaClusterComponent and(AkkaClusterComponent other) {
    var first = this;
    return new AkkaClusterComponent() {
      @Override
      public Config settings() {
        return other.settings().withFallback(first.settings());
      }

      @Override
      public void startOn(ActorSystem<?> system) {
        first.startOn(system);
        other.startOn(system);
      }

      @Override
      public void spawn(ActorContext<?> guardian) {
        first.spawn(guardian);
        other.spawn(guardian);
      }

      @Override
      public List<String> roles() {
        return ImmutableCopies.concat(first.roles(), other.roles());
      }

      @Override
      public boolean mayForm() {
        return first.mayForm() && other.mayForm();
      }
    };
  }
}
