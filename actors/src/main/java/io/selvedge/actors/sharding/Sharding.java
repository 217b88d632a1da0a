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
import io.selvedge.actors.persistence.Journal;
import io.selvedge.actors.persistence.JournalMembers;
import io.selvedge.actors.serialization.JournalModule;
import io.selvedge.membership.ClusterComponent;
import io.selvedge.model.Bytes;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The authority's entities on one cloud node: the tenant of its cluster plane. An entity is decided
 * by one node at a time; should two believe that it is theirs, the journal takes each number from
 * one of them and the other's entity ends. Thread-safe.
 */
public final class Sharding implements ClusterComponent {
    /** An entity recovers and persists within seconds; this is for one that cannot. */
    private static final Duration STOP_WITHIN = Duration.ofSeconds(10);

    private final Journal journal;
    private final List<ShardedKind<?>> kinds;
    private final Duration stopWithin;
    private final Bytes sealKey;
    private volatile @Nullable ClusterSharding running;

    /**
     * @param sealKey the same on all cloud nodes, and known to nobody else
     */
    public Sharding(Journal journal, List<ShardedKind<?>> kinds, Bytes sealKey) {
        this(journal, kinds, sealKey, STOP_WITHIN);
    }

    Sharding(Journal journal, List<ShardedKind<?>> kinds, Bytes sealKey, Duration stopWithin) {
        this.journal = journal;
        this.sealKey = sealKey;
        this.kinds = List.copyOf(kinds);
        this.stopWithin = stopWithin;
    }

    @Override
    public Config settings() {
        return journal.settings()
                .withFallback(
                        ConfigFactory.parseMap(
                                Map.of(HmacSerializer.KEY, sealKey.hex()), "seal key"))
                .withFallback(ConfigFactory.parseResources(Sharding.class, "sharding.conf"))
                .withFallback(JournalModule.settings());
    }

    @Override
    public void moveIn(ActorSystem<?> system) {
        var sharding = ClusterSharding.get(system);
        var settings = ClusterShardingSettings.create(system);
        kinds.forEach(kind -> init(sharding, settings, kind));
        running = sharding;
        var self = Cluster.get(system);
        var beat = JournalMembers.BEAT;
        var _ =
                system.scheduler()
                        .scheduleWithFixedDelay(
                                beat,
                                beat,
                                () -> tellIfMember(self),
                                system.dispatchers().lookup(DispatcherSelector.blocking()));
    }

    @Override
    public boolean mayForm() {
        return journal.membership().mayForm();
    }

    private void tellIfMember(Cluster self) {
        if (self.selfMember().status().equals(MemberStatus.up())) {
            journal.membership().beat();
        }
    }

    /**
     * The way to an entity from this node, wherever it lives; empty before the cluster plane has
     * started. It is good for one life of the actor system: ask for it each time.
     */
    public <M> Optional<EntityRef<M>> entity(ShardedKind<M> kind, String id) {
        return Optional.ofNullable(running).map(sharding -> sharding.entityRefFor(kind.key(), id));
    }

    private <M> void init(
            ClusterSharding sharding, ClusterShardingSettings settings, ShardedKind<M> kind) {
        boolean remembered = kind.stay() instanceof ShardedKind.Stay.Remembered;
        sharding.init(
                Entity.of(
                                kind.key(),
                                context ->
                                        Passivation.of(
                                                kind.behavior().apply(context),
                                                kind.stay(),
                                                stopWithin,
                                                context.getShard()))
                        .withSettings(settings.withRememberEntities(remembered)));
    }
}
