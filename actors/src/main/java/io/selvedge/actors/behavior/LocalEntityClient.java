// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.behavior;

import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import akka.actor.typed.javadsl.AbstractBehavior;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.AskPattern;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.javadsl.Receive;
import com.typesafe.config.ConfigFactory;
import io.selvedge.actors.authority.EntityFactory;
import io.selvedge.actors.behavior.EntityBehavior.Callbacks;
import io.selvedge.actors.behavior.EntityMessage.CommandReply;
import io.selvedge.actors.behavior.EntityMessage.CommandRequest;
import io.selvedge.actors.behavior.EntityMessage.QueryReply;
import io.selvedge.actors.behavior.EntityMessage.QueryRequest;
import io.selvedge.actors.entity.CommandEnvelope;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.EntityQuery;
import io.selvedge.actors.entity.EntityQueryResult;
import io.selvedge.actors.persistence.JournalDatabase;
import io.selvedge.actors.serialization.JournalJacksonModule;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Runs the entities of a fabric in a single process that has exclusive use of the journal, without
 * an Akka cluster. Enrollment uses this class before any node is running. A command completes only
 * after all commands that it triggers in other entities have completed.
 */
public final class LocalEntityClient implements EntityClient, AutoCloseable {
  /**
   * The timeout for an entity's reply. Local messages are never lost, so the timeout only has to
   * allow for an overloaded host.
   */
  private static final Duration ASK_TIMEOUT = Duration.ofMinutes(1);

  private sealed interface Message {}

  /** Forwards a message to an entity, starting the entity's actor if necessary. */
  private record Forward(EntityId to, EntityMessage message) implements Message {}

  /**
   * Signals that an entity's actor has stopped because a journal write failed. The next message
   * starts the actor again.
   */
  private record Stopped(EntityId entity) implements Message {}

  private final ActorSystem<Message> system;

  public LocalEntityClient(JournalDatabase journal, EntityFactory factory) {
    var settings =
        journal
            .settings()
            .withFallback(JournalJacksonModule.settings())
            .withFallback(
                ConfigFactory.parseMap(
                    Map.of(
                        "akka.actor.provider",
                        "local",
                        "akka.loggers",
                        List.of("akka.event.slf4j.Slf4jLogger"),
                        "akka.stdout-loglevel",
                        "OFF",
                        "akka.loglevel",
                        "WARNING")))
            .withFallback(ConfigFactory.defaultReference())
            .resolve();
    system = ActorSystem.create(Guardian.create(factory), "enrollment", settings);
  }

  @Override
  public CompletionStage<CommandReply> send(CommandEnvelope envelope) {
    return forward(envelope)
        .thenCompose(first -> {
          var sent = new HashSet<>(Set.of(envelope));
          var pending = new ArrayDeque<>(first.outgoing().stream().filter(sent::add).toList());
          return forwardAll(pending, sent, first);
        });
  }

  @Override
  public <R extends EntityQueryResult> CompletionStage<R> ask(
      EntityId entity, EntityQuery<R> query) {
    return this.<QueryReply>forward(entity, replyTo -> new QueryRequest(query, replyTo))
        .thenApply(reply -> query.result().cast(reply.result()));
  }

  /** Terminates the actor system and waits until all actors have stopped. */
  @Override
  public void close() {
    system.terminate();
    system.getWhenTerminated().toCompletableFuture().join();
  }

  private CompletionStage<CommandReply> forwardAll(
      Deque<CommandEnvelope> pending, Set<CommandEnvelope> sent, CommandReply soFar) {
    var envelope = pending.poll();
    if (envelope == null) {
      return CompletableFuture.completedFuture(soFar);
    }
    return forward(envelope)
        .thenCompose(outcome -> {
          outcome.outgoing().stream().filter(sent::add).forEach(pending::add);
          var problems = new LinkedHashSet<>(soFar.problems());
          problems.addAll(outcome.problems());
          return forwardAll(
              pending,
              sent,
              new CommandReply(
                  soFar.decided() + outcome.decided(),
                  List.copyOf(problems),
                  List.of(),
                  soFar.receipt()));
        });
  }

  private CompletionStage<CommandReply> forward(CommandEnvelope envelope) {
    return forward(envelope.to(), replyTo -> new CommandRequest(envelope.command(), replyTo));
  }

  private <T> CompletionStage<T> forward(
      EntityId to, Function<ActorRef<T>, EntityMessage> message) {
    return AskPattern.ask(
        system,
        replyTo -> new Forward(to, message.apply(replyTo)),
        ASK_TIMEOUT,
        system.scheduler());
  }

  private static final class Guardian extends AbstractBehavior<Message> {
    private final EntityFactory factory;
    private final Map<EntityId, ActorRef<EntityMessage>> running = new HashMap<>();

    private Guardian(ActorContext<Message> context, EntityFactory factory) {
      super(context);
      this.factory = factory;
    }

    static Behavior<Message> create(EntityFactory factory) {
      return Behaviors.setup(context -> new Guardian(context, factory));
    }

    @Override
    public Receive<Message> createReceive() {
      return newReceiveBuilder()
          .onMessage(Forward.class, this::onForward)
          .onMessage(Stopped.class, this::onStopped)
          .build();
    }

    private Behavior<Message> onForward(Forward forward) {
      running.computeIfAbsent(forward.to(), this::spawn).tell(forward.message());
      return this;
    }

    private Behavior<Message> onStopped(Stopped stopped) {
      running.remove(stopped.entity());
      return this;
    }

    private ActorRef<EntityMessage> spawn(EntityId id) {
      var entity =
          getContext()
              .spawn(
                  EntityBehavior.create(id, factory.of(id), new Callbacks(_ -> {}, null)),
                  URLEncoder.encode(id.toString(), StandardCharsets.UTF_8));
      getContext().watchWith(entity, new Stopped(id));
      return entity;
    }
  }
}
