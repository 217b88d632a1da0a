// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.behavior;

import akka.actor.typed.ActorRef;
import io.selvedge.actors.authority.EntityFactory;
import io.selvedge.actors.behavior.EntityMessage.CommandReply;
import io.selvedge.actors.behavior.EntityMessage.CommandRequest;
import io.selvedge.actors.behavior.EntityMessage.QueryReply;
import io.selvedge.actors.behavior.EntityMessage.QueryRequest;
import io.selvedge.actors.entity.CommandEnvelope;
import io.selvedge.actors.entity.EntityCommand;
import io.selvedge.actors.entity.EntityDefinition;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.entity.EntityQuery;
import io.selvedge.actors.entity.EntityQueryResult;
import io.selvedge.model.Problem;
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
 * Runs all entities in one thread and measures the serialized size of each message, as it would be
 * sent to another cloud node.
 */
final class MessageSizeRecorder implements EntityClient {
  private final EntityFactory factory;
  private final ToIntFunction<Object> sizeOf;
  private final ActorRef<QueryReply> replyTo;
  private final Map<EntityId, Object> states = new HashMap<>();
  private final Map<String, Integer> maxSizes = new TreeMap<>();
  private final Set<EntityKind> disconnectedKinds = EnumSet.noneOf(EntityKind.class);
  private final List<SignedRecord> published = new ArrayList<>();

  MessageSizeRecorder(
      EntityFactory factory, ToIntFunction<Object> sizeOf, ActorRef<QueryReply> replyTo) {
    this.factory = factory;
    this.sizeOf = sizeOf;
    this.replyTo = replyTo;
  }

  /** Returns the size in bytes of the largest message of each type. */
  Map<String, Integer> maxSizes() {
    return maxSizes;
  }

  List<SignedRecord> published() {
    return published;
  }

  /** Makes all entities of the given kind ignore further commands. */
  void disconnect(EntityKind kind) {
    disconnectedKinds.add(kind);
  }

  @Override
  public CompletionStage<CommandReply> send(CommandEnvelope envelope) {
    var pending = new ArrayDeque<>(List.of(envelope));
    int decided = 0;
    var problems = new ArrayList<Problem>();
    for (var next = pending.poll(); next != null; next = pending.poll()) {
      var outcome = handle(factory.of(next.to()), next);
      pending.addAll(outcome.outgoing());
      decided += outcome.decided();
      problems.addAll(outcome.problems());
    }
    return CompletableFuture.completedFuture(new CommandReply(decided, problems, List.of(), null));
  }

  @Override
  public <R extends EntityQueryResult> CompletionStage<R> ask(
      EntityId entity, EntityQuery<R> query) {
    recordSize(query.getClass(), new QueryRequest(query, replyTo));
    var result = answer(factory.of(entity), entity, query);
    recordSize(result.getClass(), new QueryReply(result));
    return CompletableFuture.completedFuture(query.result().cast(result));
  }

  /** Handles a command in the same way as the actor of a sharded entity. */
  private <C extends EntityCommand, E, S> CommandReply handle(
      EntityDefinition<C, E, S> definition, CommandEnvelope envelope) {
    recordSize(envelope.command().getClass(), new CommandRequest(envelope.command(), null));
    if (disconnectedKinds.contains(envelope.to().kind())) {
      return new CommandReply(0, List.of(), List.of(), null);
    }
    var entity = definition.entity();
    S state = state(definition, envelope.to());
    var command = definition.commands().cast(envelope.command());
    var decision = entity.decide(state, command);
    for (var event : decision.events()) {
      state = entity.evolve(state, event);
      entity.published(event).ifPresent(published::add);
    }
    states.put(envelope.to(), Objects.requireNonNull(state));
    int decided = decision.events().size();
    var receipt = entity.receipt(state, command);
    recordSize(
        CommandReply.class,
        new CommandReply(
            decided, EntityBehavior.truncate(decision.problems()), List.of(), receipt));
    return new CommandReply(decided, decision.problems(), decision.outgoing(), receipt);
  }

  private <C extends EntityCommand, E, S> EntityQueryResult answer(
      EntityDefinition<C, E, S> definition, EntityId id, EntityQuery<?> query) {
    return definition.entity().query(state(definition, id), query);
  }

  @SuppressWarnings("unchecked") // only this entity stores a state under its id
  private <C extends EntityCommand, E, S> S state(
      EntityDefinition<C, E, S> definition, EntityId id) {
    return (S) states.computeIfAbsent(id, _ -> Objects.requireNonNull(definition.entity().empty()));
  }

  private void recordSize(Class<?> kind, Object message) {
    var name = kind.getName().replaceFirst(".*[.]", "").replace('$', '.');
    maxSizes.merge(name, sizeOf.applyAsInt(message), Math::max);
  }
}
