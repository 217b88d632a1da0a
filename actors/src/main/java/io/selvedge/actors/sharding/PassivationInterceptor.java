// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.sharding;

import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.BehaviorInterceptor;
import akka.actor.typed.Signal;
import akka.actor.typed.TypedActorContext;
import akka.actor.typed.internal.PoisonPill;
import akka.actor.typed.javadsl.Behaviors;
import akka.cluster.sharding.typed.javadsl.ClusterSharding.Passivate;
import akka.cluster.sharding.typed.javadsl.ClusterSharding.ShardCommand;
import io.selvedge.actors.sharding.EntityShardingConfig.PassivationPolicy;
import java.time.Duration;

/**
 * Passivates an idle entity, and stops an entity by force if it does not stop in time. Without the
 * forced stop, Akka 2.8.5 would wait for the entity indefinitely and buffer its messages. If the
 * entity's shard were moving to another node, all entities of that shard would be blocked for a
 * minute.
 */
final class PassivationInterceptor<M> extends BehaviorInterceptor<Object, M> {
  private enum TimeoutSignal {
    IDLE,
    OVERDUE
  }

  private final PassivationPolicy retention;
  private final Duration stopTimeout;
  private final ActorRef<ShardCommand> shard;

  private PassivationInterceptor(
      PassivationPolicy retention, Duration stopTimeout, ActorRef<ShardCommand> shard) {
    super(Object.class);
    this.retention = retention;
    this.stopTimeout = stopTimeout;
    this.shard = shard;
  }

  /** Wraps the behavior of a sharded entity with idle passivation and a stop timeout. */
  static <M> Behavior<M> of(
      Behavior<M> entity,
      PassivationPolicy retention,
      Duration stopTimeout,
      ActorRef<ShardCommand> shard) {
    // The cast is safe because this interceptor consumes the only messages that are not of type
    // M.
    return Behaviors.intercept(
            () -> new PassivationInterceptor<M>(retention, stopTimeout, shard), entity)
        .unsafeCast();
  }

  @Override
  public Behavior<M> aroundStart(TypedActorContext<Object> context, PreStartTarget<M> target) {
    if (retention instanceof PassivationPolicy.PassivateWhenIdle(var idle)) {
      context.asJava().setReceiveTimeout(idle, TimeoutSignal.IDLE);
    }
    return target.start(context);
  }

  @Override
  public Behavior<M> aroundReceive(
      TypedActorContext<Object> context, Object message, ReceiveTarget<M> target) {
    if (message.equals(TimeoutSignal.IDLE)) {
      shard.tell(new Passivate<>(context.asJava().getSelf()));
      return Behaviors.same();
    }
    if (message.equals(TimeoutSignal.OVERDUE)) {
      context
          .asJava()
          .getLog()
          .warn("entity did not stop within the timeout; stopping it by force");
      return Behaviors.stopped();
    }
    @SuppressWarnings("unchecked")
    var typed = (M) message;
    return target.apply(context, typed);
  }

  @Override
  public Behavior<M> aroundSignal(
      TypedActorContext<Object> context, Signal signal, SignalTarget<M> target) {
    if (signal instanceof PoisonPill) {
      var self = context.asJava();
      self.cancelReceiveTimeout();
      var _ = self.scheduleOnce(stopTimeout, self.getSelf(), TimeoutSignal.OVERDUE);
    }
    return target.apply(context, signal);
  }
}
