// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.behavior;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import akka.actor.typed.javadsl.Behaviors;
import akka.cluster.sharding.typed.javadsl.ClusterSharding;
import akka.cluster.sharding.typed.javadsl.EntityContext;
import akka.cluster.sharding.typed.javadsl.EntityRef;
import akka.cluster.sharding.typed.javadsl.EntityTypeKey;
import io.selvedge.actors.authority.EntityFactory;
import io.selvedge.actors.behavior.EntityBehavior.Callbacks;
import io.selvedge.actors.behavior.EntityMessage.CommandReply;
import io.selvedge.actors.behavior.EntityMessage.CommandRequest;
import io.selvedge.actors.behavior.EntityMessage.QueryReply;
import io.selvedge.actors.behavior.EntityMessage.QueryRequest;
import io.selvedge.actors.entity.CommandEnvelope;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.entity.EntityQuery;
import io.selvedge.actors.entity.EntityQueryResult;
import io.selvedge.actors.persistence.JournalDatabase;
import io.selvedge.actors.persistence.PersistenceIds;
import io.selvedge.actors.sharding.AuthoritySharding;
import io.selvedge.actors.sharding.EntityShardingConfig;
import io.selvedge.actors.sharding.EntityShardingConfig.PassivationPolicy;
import io.selvedge.replication.record.SignedRecord;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Gives a cloud node access to the fabric's entities, which Akka Cluster Sharding distributes
 * across all cloud nodes. Register {@link #sharding} as a component of the Akka cluster.
 */
public final class ShardedEntityClient implements EntityClient {
  /**
   * The timeout for one attempt to reach an entity. A message is lost if the cloud node that runs
   * the entity fails. The retry then reaches the entity on the cloud node that takes it over.
   * Retries are safe, because a repeated command persists no duplicate events.
   */
  private static final Duration ASK_TIMEOUT = Duration.ofMillis(2_500);

  private static final int MAX_ATTEMPTS = 4;

  /**
   * The time that is added to Akka's request timeout to get a fallback timeout. The fallback is
   * needed because Akka's own timeout never fires after the actor system has terminated.
   */
  private static final Duration TIMEOUT_MARGIN = Duration.ofMillis(500);

  /**
   * The idle time after which a Tunnel or Site entity is passivated. A Community of 100 nodes has
   * 4,950 tunnels, and most of them are idle.
   */
  private static final Duration TUNNEL_IDLE_TIMEOUT = Duration.ofMinutes(2);

  /**
   * The idle time after which a single cloud node passivates a Service entity, whose actor needs
   * about 8 KB. It exceeds the interval at which an entity resends unanswered commands.
   */
  private static final Duration SERVICE_IDLE_TIMEOUT = Duration.ofSeconds(15);

  private final Map<EntityKind, EntityShardingConfig<EntityMessage>> kinds =
      new EnumMap<>(EntityKind.class);
  private final AuthoritySharding sharding;

  /**
   * Creates the sharded entity types of a fabric.
   *
   * @param recordSink receives the records that the entities on this cloud node publish; see {@link
   *     Callbacks}
   */
  public ShardedEntityClient(
      JournalDatabase journal, EntityFactory factory, Consumer<List<SignedRecord>> recordSink) {
    for (var kind : EntityKind.values()) {
      kinds.put(
          kind,
          new EntityShardingConfig<>(
              key(kind),
              retention(kind, journal.isEmbedded()),
              context -> behavior(kind, context, factory, recordSink)));
    }
    sharding = new AuthoritySharding(journal, List.copyOf(kinds.values()), factory.hmacKey());
  }

  /**
   * Returns how long an entity runs. An entity that is remembered moves when its node fails, and
   * publishes its records again in case they had not left that node. A single cloud node needs no
   * such protection, because it sends every entity a command when it restarts.
   */
  static PassivationPolicy retention(EntityKind kind, boolean singleNode) {
    if (kind == EntityKind.TUNNEL || kind == EntityKind.SITE) {
      return new PassivationPolicy.PassivateWhenIdle(TUNNEL_IDLE_TIMEOUT);
    }
    return kind == EntityKind.SERVICE && singleNode
        ? new PassivationPolicy.PassivateWhenIdle(SERVICE_IDLE_TIMEOUT)
        : new PassivationPolicy.NeverPassivate();
  }

  public AuthoritySharding sharding() {
    return sharding;
  }

  @Override
  public CompletionStage<CommandReply> send(CommandEnvelope envelope) {
    return entity(
        envelope.to(),
        entity ->
            entity.ask(replyTo -> new CommandRequest(envelope.command(), replyTo), ASK_TIMEOUT));
  }

  @Override
  public <R extends EntityQueryResult> CompletionStage<R> ask(EntityId id, EntityQuery<R> query) {
    return entity(
            id,
            entity ->
                entity.<QueryReply>ask(replyTo -> new QueryRequest(query, replyTo), ASK_TIMEOUT))
        .thenApply(reply -> query.result().cast(reply.result()));
  }

  private <T> CompletionStage<T> entity(
      EntityId id, Function<EntityRef<EntityMessage>, CompletionStage<T>> ask) {
    var kind =
        Objects.requireNonNull(
            kinds.get(id.kind()), "no sharded type is registered for this entity kind");
    return askWithRetry(
        () ->
            sharding
                .entity(kind, id.id())
                .map(ask)
                .orElseThrow(() ->
                    new IllegalStateException("the Akka cluster has not started on this node")),
        MAX_ATTEMPTS);
  }

  /**
   * Sends a request and retries it after a timeout. A terminating actor system throws on new
   * requests and cancels the timers of pending requests, so this method converts exceptions to
   * failed stages and adds its own timeout.
   */
  private static <T> CompletionStage<T> askWithRetry(
      Supplier<CompletionStage<T>> ask, int attempts) {
    var answer =
        CompletableFuture.completedFuture(ask)
            .thenCompose(Supplier::get)
            .orTimeout(ASK_TIMEOUT.plus(TIMEOUT_MARGIN).toMillis(), TimeUnit.MILLISECONDS);
    return attempts == 1
        ? answer
        : answer.exceptionallyCompose(failed ->
            isTimeout(failed)
                ? askWithRetry(ask, attempts - 1)
                : CompletableFuture.failedFuture(failed));
  }

  private static boolean isTimeout(Throwable failed) {
    return failed instanceof TimeoutException || failed.getCause() instanceof TimeoutException;
  }

  private static EntityTypeKey<EntityMessage> key(EntityKind kind) {
    return EntityTypeKey.create(EntityMessage.class, PersistenceIds.kind(kind));
  }

  private static Behavior<EntityMessage> behavior(
      EntityKind kind,
      EntityContext<EntityMessage> context,
      EntityFactory factory,
      Consumer<List<SignedRecord>> recordSink) {
    var id = new EntityId(kind, context.getEntityId());
    return Behaviors.setup(actor -> {
      var system = actor.getSystem();
      return EntityBehavior.create(
          id, factory.of(id), new Callbacks(recordSink, envelope -> post(system, envelope)));
    });
  }

  private static void post(ActorSystem<?> system, CommandEnvelope envelope) {
    ClusterSharding.get(system)
        .entityRefFor(key(envelope.to().kind()), envelope.to().id())
        .tell(new CommandRequest(envelope.command(), null));
  }
}
