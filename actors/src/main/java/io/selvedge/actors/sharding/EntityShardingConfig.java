// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.sharding;

import akka.actor.typed.Behavior;
import akka.cluster.sharding.typed.javadsl.EntityContext;
import akka.cluster.sharding.typed.javadsl.EntityTypeKey;
import akka.japi.function.Function;
import java.time.Duration;

/**
 * The sharding configuration of one entity kind, such as {@code Node} or {@code Tunnel}.
 *
 * <p>The behavior must stop instead of restarting if its journal fails, because a restart would
 * discard a pending request to stop.
 */
public record EntityShardingConfig<M>(
    EntityTypeKey<M> key,
    PassivationPolicy retention,
    Function<EntityContext<M>, Behavior<M>> behavior) {
  /** The policy for how long a sharded entity remains in memory. */
  public sealed interface PassivationPolicy {
    /**
     * The entity remains in memory permanently. Akka remembers it and starts it again even if it
     * receives no message.
     */
    record NeverPassivate() implements PassivationPolicy {}

    /**
     * The entity is passivated after it has received no message for the given time. The next
     * message starts it again.
     */
    record PassivateWhenIdle(Duration idle) implements PassivationPolicy {
      public PassivateWhenIdle {
        if (!idle.isPositive()) {
          throw new IllegalArgumentException("the idle timeout of an entity must be positive");
        }
      }
    }
  }
}
