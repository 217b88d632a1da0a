// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.behavior;

import akka.actor.typed.ActorRef;
import io.selvedge.actors.authority.EntityCores;
import io.selvedge.actors.behavior.EntityMessage.Look;
import io.selvedge.actors.behavior.EntityMessage.Order;
import io.selvedge.actors.behavior.EntityMessage.Outcome;
import io.selvedge.actors.behavior.EntityMessage.Sight;
import io.selvedge.actors.entity.CommandEnvelope;
import io.selvedge.actors.entity.EntityCommand;
import io.selvedge.actors.entity.EntityDefinition;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.entity.Query;
import io.selvedge.actors.entity.QueryResult;
import io.selvedge.replication.record.SignedRecord;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.ToIntFunction;

/**
 * Runs all entities in one thread and measures the serialized size of each message, as it would be sent to another cloud node.
 */
final class WeighedEntities implements Entities {
    private final EntityCores cores;
    private final ToIntFunction<Object> scales;
    private final ActorRef<Sight> asker;
    private final Map<EntityId, Object> states = new HashMap<>();
    private final Map<String, Integer> heaviest = new TreeMap<>();
    private final Set<EntityKind> deaf = EnumSet.noneOf(EntityKind.class);
    private final List<SignedRecord> published = new ArrayList<>();

    WeighedEntities(EntityCores cores, ToIntFunction<Object> scales, ActorRef<Sight> asker) {
        this.cores = cores;
        this.scales = scales;
        this.asker = asker;
    }

    /**
     * Returns the size in bytes of the largest message of each type.
     */
    Map<String, Integer> heaviest() {
        return heaviest;
    }

    List<SignedRecord> published() {
        return published;
    }

    /**
     * Makes all entities of the given kind ignore further commands.
     */
    void cutOff(EntityKind kind) {
        deaf.add(kind);
    }

    @Override
    public CompletionStage<Outcome> send(CommandEnvelope envelope) {
        var open = new ArrayDeque<>(List.of(envelope));
        int decided = 0;
        var problems = new ArrayList<String>();
        for (var next = open.poll(); next != null; next = open.poll()) {
            var outcome = take(cores.of(next.to()), next);
            open.addAll(outcome.outgoing());
            decided += outcome.decided();
            problems.addAll(outcome.problems());
        }
        return CompletableFuture.completedFuture(new Outcome(decided, problems, List.of(), null));
    }

    @Override
    public <R extends QueryResult> CompletionStage<R> ask(EntityId entity, Query<R> query) {
        weigh(query.getClass(), new Look(query, asker));
        var result = answer(cores.of(entity), entity, query);
        weigh(result.getClass(), new Sight(result));
        return CompletableFuture.completedFuture(query.result().cast(result));
    }

    /**
     * Handles a command in the same way as the actor of a sharded entity.
     */
    private <C extends EntityCommand, E, S> Outcome take(
            EntityDefinition<C, E, S> core, CommandEnvelope envelope) {
        weigh(envelope.command().getClass(), new Order(envelope.command(), null));
        if (deaf.contains(envelope.to().kind())) {
            return new Outcome(0, List.of(), List.of(), null);
        }
        var entity = core.entity();
        S state = state(core, envelope.to());
        var command = core.commands().cast(envelope.command());
        var decision = entity.decide(state, command);
        for (var event : decision.events()) {
            state = entity.evolve(state, event);
            entity.published(event).ifPresent(published::add);
        }
        states.put(envelope.to(), Objects.requireNonNull(state));
        int decided = decision.events().size();
        var receipt = entity.receipt(state, command);
        weigh(
                Outcome.class,
                new Outcome(
                        decided,
                        EntityBehavior.shortened(decision.problems()),
                        List.of(),
                        receipt));
        return new Outcome(decided, decision.problems(), decision.outgoing(), receipt);
    }

    private <C extends EntityCommand, E, S> QueryResult answer(
            EntityDefinition<C, E, S> core, EntityId id, Query<?> query) {
        return core.entity().query(state(core, id), query);
    }

    @SuppressWarnings("unchecked") // only this entity stores a state under its id
    private <C extends EntityCommand, E, S> S state(EntityDefinition<C, E, S> core, EntityId id) {
        return (S) states.computeIfAbsent(id, _ -> Objects.requireNonNull(core.entity().empty()));
    }

    private void weigh(Class<?> kind, Object message) {
        var name = kind.getName().replaceFirst(".*[.]", "").replace('$', '.');
        heaviest.merge(name, scales.applyAsInt(message), Math::max);
    }
}
