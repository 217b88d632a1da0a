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
import io.selvedge.actors.authority.EntityCores;
import io.selvedge.actors.behavior.EntityBehavior.Surroundings;
import io.selvedge.actors.behavior.EntityMessage.Look;
import io.selvedge.actors.behavior.EntityMessage.Order;
import io.selvedge.actors.behavior.EntityMessage.Outcome;
import io.selvedge.actors.behavior.EntityMessage.Sight;
import io.selvedge.actors.entity.CommandEnvelope;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.Query;
import io.selvedge.actors.entity.QueryResult;
import io.selvedge.actors.persistence.Journal;
import io.selvedge.actors.serialization.JournalModule;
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
 * Runs the entities of a fabric in a single process that has exclusive use of the journal, without an Akka cluster. Enrollment uses this class before any node is running. A command completes only after all commands that it triggers in other entities have completed.
 */
public final class LocalEntities implements Entities, AutoCloseable {
    /**
     * The timeout for an entity's reply. Local messages are never lost, so the timeout only has to allow for an overloaded host.
     */
    private static final Duration ASK = Duration.ofMinutes(1);

    private sealed interface Message {}

    /**
     * Forwards a message to an entity, starting the entity's actor if necessary.
     */
    private record Pass(EntityId to, EntityMessage message) implements Message {}

    /**
     * Signals that an entity's actor has stopped because a journal write failed. The next message starts the actor again.
     */
    private record Stopped(EntityId entity) implements Message {}

    private final ActorSystem<Message> system;

    public LocalEntities(Journal journal, EntityCores cores) {
        var settings =
                journal.settings()
                        .withFallback(JournalModule.settings())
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
        system = ActorSystem.create(Guardian.create(cores), "enrolment", settings);
    }

    @Override
    public CompletionStage<Outcome> send(CommandEnvelope envelope) {
        return pass(envelope)
                .thenCompose(first -> {
                    var said = new HashSet<>(Set.of(envelope));
                    var open =
                            new ArrayDeque<>(first.outgoing().stream().filter(said::add).toList());
                    return follow(open, said, first);
                });
    }

    @Override
    public <R extends QueryResult> CompletionStage<R> ask(EntityId entity, Query<R> query) {
        return this.<Sight>pass(entity, replyTo -> new Look(query, replyTo))
                .thenApply(sight -> query.result().cast(sight.result()));
    }

    /**
     * Terminates the actor system and waits until all actors have stopped.
     */
    @Override
    public void close() {
        system.terminate();
        system.getWhenTerminated().toCompletableFuture().join();
    }

    private CompletionStage<Outcome> follow(
            Deque<CommandEnvelope> open, Set<CommandEnvelope> said, Outcome soFar) {
        var envelope = open.poll();
        if (envelope == null) {
            return CompletableFuture.completedFuture(soFar);
        }
        return pass(envelope)
                .thenCompose(outcome -> {
                    outcome.outgoing().stream().filter(said::add).forEach(open::add);
                    var problems = new LinkedHashSet<>(soFar.problems());
                    problems.addAll(outcome.problems());
                    return follow(
                            open,
                            said,
                            new Outcome(
                                    soFar.decided() + outcome.decided(),
                                    List.copyOf(problems),
                                    List.of(),
                                    soFar.receipt()));
                });
    }

    private CompletionStage<Outcome> pass(CommandEnvelope envelope) {
        return pass(envelope.to(), replyTo -> new Order(envelope.command(), replyTo));
    }

    private <T> CompletionStage<T> pass(EntityId to, Function<ActorRef<T>, EntityMessage> message) {
        return AskPattern.ask(
                system, replyTo -> new Pass(to, message.apply(replyTo)), ASK, system.scheduler());
    }

    private static final class Guardian extends AbstractBehavior<Message> {
        private final EntityCores cores;
        private final Map<EntityId, ActorRef<EntityMessage>> running = new HashMap<>();

        private Guardian(ActorContext<Message> context, EntityCores cores) {
            super(context);
            this.cores = cores;
        }

        static Behavior<Message> create(EntityCores cores) {
            return Behaviors.setup(context -> new Guardian(context, cores));
        }

        @Override
        public Receive<Message> createReceive() {
            return newReceiveBuilder()
                    .onMessage(Pass.class, this::onPass)
                    .onMessage(Stopped.class, this::onStopped)
                    .build();
        }

        private Behavior<Message> onPass(Pass pass) {
            running.computeIfAbsent(pass.to(), this::spawn).tell(pass.message());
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
                                    EntityBehavior.create(
                                            id, cores.of(id), new Surroundings(_ -> {}, null)),
                                    URLEncoder.encode(id.toString(), StandardCharsets.UTF_8));
            getContext().watchWith(entity, new Stopped(id));
            return entity;
        }
    }
}
