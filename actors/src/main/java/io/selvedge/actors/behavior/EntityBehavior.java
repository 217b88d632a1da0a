// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.behavior;

import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.javadsl.TimerScheduler;
import akka.persistence.typed.RecoveryCompleted;
import akka.persistence.typed.javadsl.CommandHandler;
import akka.persistence.typed.javadsl.Effect;
import akka.persistence.typed.javadsl.EffectBuilder;
import akka.persistence.typed.javadsl.EventHandler;
import akka.persistence.typed.javadsl.EventSourcedBehavior;
import akka.persistence.typed.javadsl.RetentionCriteria;
import akka.persistence.typed.javadsl.SignalHandler;
import io.selvedge.actors.behavior.EntityMessage.Look;
import io.selvedge.actors.behavior.EntityMessage.Order;
import io.selvedge.actors.behavior.EntityMessage.Outcome;
import io.selvedge.actors.behavior.EntityMessage.Repeat;
import io.selvedge.actors.behavior.EntityMessage.Sight;
import io.selvedge.actors.command.FabricCommand;
import io.selvedge.actors.command.NodeCommand;
import io.selvedge.actors.entity.CommandEnvelope;
import io.selvedge.actors.entity.Decision;
import io.selvedge.actors.entity.Entity;
import io.selvedge.actors.entity.EntityCommand;
import io.selvedge.actors.entity.EntityDefinition;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.entity.MessageChunks;
import io.selvedge.actors.persistence.EntityNames;
import io.selvedge.replication.record.SignedRecord;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The actor around a pure entity: persists what it decides, then publishes, tells others and
 * answers. What is open is told again after a recovery, and every ten seconds. Ends when the
 * journal fails; whoever hosts it brings it back.
 */
public final class EntityBehavior<C extends EntityCommand, E, S>
        extends EventSourcedBehavior<EntityMessage, E, S> {
    private static final Duration REPEAT = Duration.ofSeconds(10);

    /** The Cluster's state grows with the fabric, so it is written more rarely. */
    private static final int CLUSTER_SNAPSHOT_EVERY = 1_000;

    private static final int SNAPSHOT_EVERY = 100;
    private static final int SNAPSHOTS = 2;

    /** No further order joins so many orders, or events: fewer than lie between two snapshots. */
    private static final int TOGETHER = 64;

    /**
     * What an entity's actor works with.
     *
     * @param audience told what is published, all that stands after a recovery and then what is
     *     new; called in the actor's thread, and must not wait
     * @param post takes what others must hear; null when whoever asks passes that on
     */
    public record Surroundings(
            Consumer<List<SignedRecord>> audience, @Nullable Consumer<CommandEnvelope> post) {}

    private final EntityId id;
    private final Class<C> commands;
    private final Entity<C, E, S> entity;
    private final Surroundings surroundings;
    private final ActorContext<EntityMessage> context;
    private final TimerScheduler<EntityMessage> timers;
    private final CommandQueue messages;

    private EntityBehavior(
            EntityId id,
            EntityDefinition<C, E, S> core,
            Surroundings surroundings,
            ActorContext<EntityMessage> context,
            TimerScheduler<EntityMessage> timers,
            CommandQueue messages) {
        super(EntityNames.of(id));
        this.id = id;
        this.commands = core.commands();
        this.entity = core.entity();
        this.surroundings = surroundings;
        this.context = context;
        this.timers = timers;
        this.messages = messages;
    }

    public static <C extends EntityCommand, E, S> Behavior<EntityMessage> create(
            EntityId id, EntityDefinition<C, E, S> core, Surroundings surroundings) {
        return Behaviors.setup(context ->
                Behaviors.withTimers(timers -> {
                    var messages = new CommandQueue(context.getSelf());
                    return Behaviors.intercept(
                            () -> messages,
                            new EntityBehavior<>(
                                    id, core, surroundings, context, timers, messages));
                }));
    }

    @Override
    public S emptyState() {
        return entity.empty();
    }

    @Override
    public CommandHandler<EntityMessage, E, S> commandHandler() {
        return newCommandHandlerBuilder()
                .forAnyState()
                .onCommand(Order.class, this::order)
                .onCommand(Look.class, this::look)
                .onCommand(Repeat.class, (_, _) -> then(Effect().none(), this::resend))
                .build();
    }

    @Override
    public EventHandler<S, E> eventHandler() {
        return entity::evolve;
    }

    @Override
    public SignalHandler<S> signalHandler() {
        return newSignalHandlerBuilder()
                .onSignal(
                        RecoveryCompleted.class,
                        (state, _) -> {
                            publish(entity.standing(state));
                            resend(state);
                        })
                .build();
    }

    @Override
    public Set<String> tagsFor(E event) {
        return Set.of(EntityNames.tag(id));
    }

    @Override
    public RetentionCriteria retentionCriteria() {
        int every = id.kind() == EntityKind.CLUSTER ? CLUSTER_SNAPSHOT_EVERY : SNAPSHOT_EVERY;
        return RetentionCriteria.snapshotEvery(every, SNAPSHOTS);
    }

    /**
     * With the orders that wait behind it, each decided on what those before it lead to: all wait
     * for the disk once, and none is answered before.
     */
    private Effect<E, S> order(S state, Order first) {
        var events = new ArrayList<E>();
        var answers = new ArrayList<Runnable>();
        var reached = state;
        for (var order = first; order != null; order = following(events, answers)) {
            var command = commands.cast(order.command());
            var decision = entity.decide(reached, command);
            for (var event : decision.events()) {
                reached = entity.evolve(reached, event);
            }
            events.addAll(decision.events());
            var after = reached;
            var replyTo = order.replyTo();
            answers.add(() -> answer(after, command, decision, replyTo));
        }
        return then(
                events.isEmpty() ? Effect().none() : Effect().persist(events),
                _ -> answers.forEach(Runnable::run));
    }

    private @Nullable Order following(List<E> events, List<Runnable> answers) {
        return Math.max(events.size(), answers.size()) < TOGETHER ? messages.nextOrder() : null;
    }

    private Effect<E, S> look(S state, Look look) {
        var sight = new Sight(entity.query(state, look.query()));
        return then(Effect().none(), _ -> look.replyTo().tell(sight));
    }

    /** Every message ends here. */
    private Effect<E, S> then(EffectBuilder<E, S> effect, Consumer<S> act) {
        return effect.thenRun((S after) -> {
            act.accept(after);
            messages.done();
        });
    }

    private void answer(
            S after, C command, Decision<E> decision, @Nullable ActorRef<Outcome> replyTo) {
        publish(
                decision.events().stream()
                        .flatMap(event -> entity.published(event).stream())
                        .toList());
        var told = new ArrayList<CommandEnvelope>();
        if (surroundings.post() == null) {
            told.addAll(decision.outgoing());
            told.addAll(entity.outstanding(after));
        } else {
            decision.outgoing().forEach(surroundings.post());
            if (command instanceof NodeCommand.Declare) {
                entity.outstanding(after).stream()
                        .filter(open -> open.command() instanceof FabricCommand.Allocate)
                        .forEach(told::add);
            }
            remind(after);
        }
        int decided = decision.events().size();
        if (replyTo != null) {
            replyTo.tell(
                    new Outcome(
                            decided,
                            shortened(decision.problems()),
                            told,
                            entity.receipt(after, command)));
        } else if (decided > 0) {
            decision.problems().forEach(problem -> context.getLog().warn(problem));
        }
    }

    private void publish(List<SignedRecord> records) {
        if (!records.isEmpty()) {
            surroundings.audience().accept(records);
        }
    }

    private void resend(S state) {
        if (surroundings.post() != null) {
            entity.outstanding(state).forEach(surroundings.post());
            remind(state);
        }
    }

    private void remind(S state) {
        if (!timers.isTimerActive(Repeat.class) && !entity.outstanding(state).isEmpty()) {
            timers.startSingleTimer(Repeat.class, new Repeat(), REPEAT);
        }
    }

    /** As many as a message has room for. */
    static List<String> shortened(List<String> problems) {
        var first =
                MessageChunks.first(problems.iterator(), MessageChunks::size, MessageChunks.SIZE);
        int more = problems.size() - first.size();
        if (more > 0) {
            first.add("%d more problems: mend those above to see them".formatted(more));
        }
        return first;
    }
}
