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
import io.selvedge.actors.sharding.ShardedKind.Stay;
import java.time.Duration;

/**
 * Passivates an idle entity, and stops an entity by force if it does not stop in time. Akka 2.8.5 would wait indefinitely and buffer the entity's messages in the meantime. During a shard handoff, the whole shard would be blocked for a minute.
 */
final class Passivation<M> extends BehaviorInterceptor<Object, M> {
    private enum Notice {
        IDLE,
        OVERDUE
    }

    private final Stay stay;
    private final Duration stopWithin;
    private final ActorRef<ShardCommand> shard;

    private Passivation(Stay stay, Duration stopWithin, ActorRef<ShardCommand> shard) {
        super(Object.class);
        this.stay = stay;
        this.stopWithin = stopWithin;
        this.shard = shard;
    }

    /**
     * Wraps the behavior of a sharded entity with idle passivation and a stop timeout.
     */
    static <M> Behavior<M> of(
            Behavior<M> entity, Stay stay, Duration stopWithin, ActorRef<ShardCommand> shard) {
        // The cast is safe because this interceptor consumes the only messages that are not of type
        // M.
        return Behaviors.intercept(() -> new Passivation<M>(stay, stopWithin, shard), entity)
                .unsafeCast();
    }

    @Override
    public Behavior<M> aroundStart(TypedActorContext<Object> context, PreStartTarget<M> target) {
        if (stay instanceof Stay.While(var idle)) {
            context.asJava().setReceiveTimeout(idle, Notice.IDLE);
        }
        return target.start(context);
    }

    @Override
    public Behavior<M> aroundReceive(
            TypedActorContext<Object> context, Object message, ReceiveTarget<M> target) {
        if (message.equals(Notice.IDLE)) {
            shard.tell(new Passivate<>(context.asJava().getSelf()));
            return Behaviors.same();
        }
        if (message.equals(Notice.OVERDUE)) {
            context.asJava().getLog().warn("entity did not stop within the timeout; stopping it by force");
            return Behaviors.stopped();
        }
        @SuppressWarnings("unchecked")
        var told = (M) message;
        return target.apply(context, told);
    }

    @Override
    public Behavior<M> aroundSignal(
            TypedActorContext<Object> context, Signal signal, SignalTarget<M> target) {
        if (signal instanceof PoisonPill) {
            var self = context.asJava();
            self.cancelReceiveTimeout();
            var _ = self.scheduleOnce(stopWithin, self.getSelf(), Notice.OVERDUE);
        }
        return target.apply(context, signal);
    }
}
