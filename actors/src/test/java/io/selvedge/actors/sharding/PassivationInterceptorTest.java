// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import akka.actor.typed.BehaviorInterceptor;
import akka.actor.typed.Signal;
import akka.actor.typed.TypedActorContext;
import akka.actor.typed.internal.PoisonPill;
import akka.actor.typed.javadsl.AskPattern;
import akka.actor.typed.javadsl.Behaviors;
import akka.cluster.sharding.ShardRegion.CurrentShardRegionState;
import akka.cluster.sharding.typed.ClusterShardingQuery;
import akka.cluster.sharding.typed.GetShardRegionState;
import akka.cluster.sharding.typed.javadsl.ClusterSharding;
import akka.cluster.sharding.typed.javadsl.EntityRef;
import akka.cluster.typed.Cluster;
import akka.cluster.typed.Join;
import akka.japi.function.Function;
import com.typesafe.config.ConfigFactory;
import io.selvedge.actors.persistence.JournalDatabase;
import io.selvedge.actors.persistence.TestJournals;
import io.selvedge.actors.sharding.Counter.State;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that idle entities are passivated and restarted on demand, even if they ignore the stop
 * signal.
 */
@Tag("integration")
class PassivationInterceptorTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final Duration ASK_TIMEOUT = Duration.ofSeconds(3);
  private static final Duration IDLE_TIMEOUT = Duration.ofMillis(300);
  private static final EntityShardingConfig.PassivationPolicy SHORT_RETENTION =
      new EntityShardingConfig.PassivationPolicy.PassivateWhenIdle(IDLE_TIMEOUT);

  @TempDir private Path directory;
  private final AtomicInteger starts = new AtomicInteger();
  private JournalDatabase journal;

  @SuppressWarnings("NullAway.Init") // each test calls start() first
  private ActorSystem<Void> system;

  @BeforeEach
  void open() throws Exception {
    journal = JournalDatabase.open(TestJournals.file(directory), TestJournals.singleNode("c1"));
  }

  @AfterEach
  void close() throws Exception {
    system.terminate();
    system.getWhenTerminated().toCompletableFuture().join();
    journal.close();
  }

  @Test
  void passivatesIdleEntityAndRecoversItsState() {
    assertPassivatesAndRecovers(Counter::create);
  }

  @Test
  void passivatesEntityThatIgnoresStopSignal() {
    assertPassivatesAndRecovers(id -> ignoringStop(Counter.create(id)));
  }

  private void assertPassivatesAndRecovers(Function<String, Behavior<Counter.Command>> entity) {
    var kind = kind(SHORT_RETENTION, entity);
    var sharding = start(kind);
    count(sharding, kind, "1");
    await()
        .atMost(TIMEOUT)
        .ignoreException(CompletionException.class)
        .until(() -> inMemory(kind) == 0);
    // If recovery takes longer than the idle timeout, one request can start the entity several
    // times.
    var before = starts.get();
    assertThat(count(sharding, kind, "2").count()).isEqualTo(2);
    assertThat(starts).hasValueGreaterThan(before);
  }

  @Test
  void startsRememberedEntityAfterRestartWithoutRequest() {
    var kind = kind(new EntityShardingConfig.PassivationPolicy.NeverPassivate(), Counter::create);
    count(start(kind), kind, "1");
    system.terminate();
    system.getWhenTerminated().toCompletableFuture().join();
    assertThat(starts).hasValue(1);
    start(kind);
    await().atMost(TIMEOUT).until(() -> starts.get() == 2);
  }

  private AuthoritySharding start(EntityShardingConfig<Counter.Command> kind) {
    var sharding =
        new AuthoritySharding(journal, List.of(kind), CloudNodes.HMAC_KEY, Duration.ofMillis(500));
    var config =
        ConfigFactory.parseString(
                """
                akka.actor.provider = cluster
                akka.cluster.roles = [cloud]
                akka.cluster.jmx.enabled = off
                akka.remote.artery.canonical { hostname = 127.0.79.20, port = 0 }
                akka.loglevel = ERROR
                """)
            .withFallback(sharding.settings())
            .withFallback(ConfigFactory.load());
    system = ActorSystem.create(Behaviors.<Void>empty(), "selvedge", config);
    sharding.startOn(system);
    var cluster = Cluster.get(system);
    cluster.manager().tell(Join.create(cluster.selfMember().address()));
    return sharding;
  }

  private EntityShardingConfig<Counter.Command> kind(
      EntityShardingConfig.PassivationPolicy retention,
      Function<String, Behavior<Counter.Command>> entity) {
    return new EntityShardingConfig<>(
        Counter.KEY,
        retention,
        context -> {
          starts.incrementAndGet();
          return entity.apply(context.getEntityId());
        });
  }

  /**
   * Wraps an entity so that it ignores the stop signal, which can happen if the entity restarts
   * while it is being passivated.
   */
  private static Behavior<Counter.Command> ignoringStop(Behavior<Counter.Command> entity) {
    return Behaviors.intercept(IgnoreStopInterceptor::new, entity);
  }

  private static final class IgnoreStopInterceptor
      extends BehaviorInterceptor<Counter.Command, Counter.Command> {
    IgnoreStopInterceptor() {
      super(Counter.Command.class);
    }

    @Override
    public Behavior<Counter.Command> aroundReceive(
        TypedActorContext<Counter.Command> context,
        Counter.Command message,
        ReceiveTarget<Counter.Command> target) {
      return target.apply(context, message);
    }

    @Override
    public Behavior<Counter.Command> aroundSignal(
        TypedActorContext<Counter.Command> context,
        Signal signal,
        SignalTarget<Counter.Command> target) {
      return signal instanceof PoisonPill ? Behaviors.same() : target.apply(context, signal);
    }
  }

  /** Returns the number of entities in memory. */
  private int inMemory(EntityShardingConfig<Counter.Command> kind) {
    var state =
        AskPattern.<ClusterShardingQuery, CurrentShardRegionState>ask(
            ClusterSharding.get(system).shardState(),
            to -> new GetShardRegionState(kind.key(), to),
            ASK_TIMEOUT,
            system.scheduler());
    return state.toCompletableFuture().join().getShards().stream()
        .mapToInt(shard -> shard.getEntityIds().size())
        .sum();
  }

  private static State count(
      AuthoritySharding sharding, EntityShardingConfig<Counter.Command> kind, String cause) {
    return await()
        .atMost(TIMEOUT)
        .until(
            () ->
                sharding
                    .entity(kind, "a")
                    .flatMap(entity -> ask(entity, to -> new Counter.Count(cause, to))),
            Optional::isPresent)
        .orElseThrow();
  }

  private static Optional<State> ask(
      EntityRef<Counter.Command> entity, Function<ActorRef<State>, Counter.Command> message) {
    try {
      return Optional.of(entity.ask(message, ASK_TIMEOUT).toCompletableFuture().join());
    } catch (CompletionException unanswered) {
      return Optional.empty();
    }
  }
}
