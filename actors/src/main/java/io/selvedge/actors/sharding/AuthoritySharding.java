// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.sharding;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.DispatcherSelector;
import akka.cluster.MemberStatus;
import akka.cluster.sharding.typed.ClusterShardingSettings;
import akka.cluster.sharding.typed.javadsl.ClusterSharding;
import akka.cluster.sharding.typed.javadsl.Entity;
import akka.cluster.sharding.typed.javadsl.EntityRef;
import akka.cluster.typed.Cluster;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.selvedge.actors.persistence.JdbcAkkaMemberHeartbeats;
import io.selvedge.actors.persistence.JournalDatabase;
import io.selvedge.actors.serialization.JournalJacksonModule;
import io.selvedge.membership.AkkaClusterComponent;
import io.selvedge.model.Bytes;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The Akka cluster component that runs the authority's sharded entities on a cloud node. Each
 * entity runs on one node at a time. If two nodes run the same entity, the journal accepts each
 * sequence number from only one of them, and the other instance stops. Thread-safe.
 */
public final class AuthoritySharding implements AkkaClusterComponent {
  /**
   * The time that an entity gets to stop before it is stopped by force. A healthy entity recovers
   * and persists within seconds.
   */
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(10);

  /** A single cloud node starts its entities by commands, so Akka may take its time. */
  private static final String SINGLE_NODE_SETTINGS =
      "akka.cluster.sharding.entity-recovery-constant-rate-strategy.number-of-entities = 3";

  private final JournalDatabase journal;
  private final List<EntityShardingConfig<?>> kinds;
  private final Duration stopTimeout;
  private final Bytes hmacKey;
  private volatile @Nullable ClusterSharding running;

  /**
   * Creates the sharding component for the given entity kinds.
   *
   * @param hmacKey the secret HMAC key for messages between entities, which must be the same on all
   *     cloud nodes
   */
  public AuthoritySharding(
      JournalDatabase journal, List<EntityShardingConfig<?>> kinds, Bytes hmacKey) {
    this(journal, kinds, hmacKey, STOP_TIMEOUT);
  }

  AuthoritySharding(
      JournalDatabase journal,
      List<EntityShardingConfig<?>> kinds,
      Bytes hmacKey,
      Duration stopTimeout) {
    this.journal = journal;
    this.hmacKey = hmacKey;
    this.kinds = List.copyOf(kinds);
    this.stopTimeout = stopTimeout;
  }

  @Override
  public Config settings() {
    return journal
        .settings()
        .withFallback(
            ConfigFactory.parseMap(
                Map.of(HmacSerializer.KEY_SETTING, hmacKey.hex()), "entity HMAC key"))
        .withFallback(ConfigFactory.parseString(journal.isEmbedded() ? SINGLE_NODE_SETTINGS : ""))
        .withFallback(ConfigFactory.parseResources(AuthoritySharding.class, "sharding.conf"))
        .withFallback(JournalJacksonModule.settings());
  }

  @Override
  public void startOn(ActorSystem<?> system) {
    var sharding = ClusterSharding.get(system);
    var settings = ClusterShardingSettings.create(system);
    kinds.forEach(kind -> init(sharding, settings, kind));
    running = sharding;
    var self = Cluster.get(system);
    var interval = JdbcAkkaMemberHeartbeats.HEARTBEAT_INTERVAL;
    var _ =
        system
            .scheduler()
            .scheduleWithFixedDelay(
                interval,
                interval,
                () -> heartbeatIfMember(self),
                system.dispatchers().lookup(DispatcherSelector.blocking()));
  }

  @Override
  public boolean mayForm() {
    return journal.membership().mayForm();
  }

  private void heartbeatIfMember(Cluster self) {
    if (self.selfMember().status().equals(MemberStatus.up())) {
      journal.membership().heartbeat();
    }
  }

  /**
   * Returns a reference to an entity on any cloud node, or empty if the Akka cluster has not
   * started. The reference becomes invalid when the actor system restarts, so do not cache it.
   */
  public <M> Optional<EntityRef<M>> entity(EntityShardingConfig<M> kind, String id) {
    return Optional.ofNullable(running).map(sharding -> sharding.entityRefFor(kind.key(), id));
  }

  private <M> void init(
      ClusterSharding sharding, ClusterShardingSettings settings, EntityShardingConfig<M> kind) {
    boolean remembered =
        kind.retention() instanceof EntityShardingConfig.PassivationPolicy.NeverPassivate;
    sharding.init(
        Entity.of(
                kind.key(),
                context ->
                    PassivationInterceptor.of(
                        kind.behavior().apply(context),
                        kind.retention(),
                        stopTimeout,
                        context.getShard()))
            .withSettings(settings.withRememberEntities(remembered)));
  }
}
