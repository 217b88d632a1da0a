// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import akka.cluster.Cluster;
import akka.cluster.sharding.typed.ShardedDaemonProcessSettings;
import akka.cluster.sharding.typed.javadsl.ShardedDaemonProcess;
import akka.persistence.jdbc.query.javadsl.JdbcReadJournal;
import akka.projection.ProjectionBehavior;
import akka.projection.ProjectionId;
import akka.projection.eventsourced.javadsl.EventSourcedProvider;
import akka.projection.jdbc.javadsl.JdbcProjection;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.entity.PolicyEntityIds;
import io.selvedge.actors.persistence.AkkaProjectionPartition;
import io.selvedge.actors.persistence.JournalDatabase;
import io.selvedge.actors.persistence.PersistenceIds;
import io.selvedge.membership.AkkaClusterComponent;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * Runs the Akka projections that copy journal events into the audit tables. The events of each
 * entity kind are split into partitions (slices), with one projection per partition. Each
 * projection runs on one cloud node and fails over to another. Rows and offsets commit in one
 * transaction, so every event is recorded exactly once.
 */
public final class AuditProjections implements AkkaClusterComponent {
  /**
   * The maximum number of events that a projection writes in one transaction. A smaller batch is
   * written when the batch timeout expires.
   */
  private static final int BATCH_SIZE = 200;

  private static final Duration BATCH_TIMEOUT = Duration.ofMillis(100);
  private static final Duration BACKOFF_MIN = Duration.ofMillis(500);
  private static final Duration BACKOFF_MAX = Duration.ofSeconds(10);
  private static final String NAME = "audit";

  /**
   * The delay before the audit projections start. It lets the entities recover from the journal
   * first, without competing with the projections for the database. Entities take priority because
   * callers are waiting for their replies.
   */
  private static final Duration START_DELAY = Duration.ofSeconds(3);

  private final JournalDatabase journal;
  private final BooleanSupplier shouldWait;

  /** The input of one audit projection: one partition (slice) of the events of one entity kind. */
  record ProjectionSource(EntityKind kind, AkkaProjectionPartition slice) {
    static final List<ProjectionSource> ALL =
        Stream.of(EntityKind.values())
            .filter(kind -> kind != EntityKind.POLICY)
            .map(PersistenceIds::taggedAs)
            .distinct()
            .flatMap(kind ->
                AkkaProjectionPartition.all().stream()
                    .map(slice -> new ProjectionSource(kind, slice)))
            .toList();

    /**
     * The history of network policies. It runs in a separate process, because the length of {@link
     * #ALL} must be the same in all releases that run in one Akka cluster.
     */
    static final ProjectionSource POLICIES =
        new ProjectionSource(
            EntityKind.POLICY,
            AkkaProjectionPartition.of(PersistenceIds.of(PolicyEntityIds.HISTORY)));

    String tag() {
      return slice.tag(PersistenceIds.kind(kind));
    }
  }

  /**
   * Creates audit projections whose start is delayed while more urgent work is pending.
   *
   * @param shouldWait returns whether more urgent work is pending; polled until it first returns
   *     false
   */
  public AuditProjections(JournalDatabase journal, BooleanSupplier shouldWait) {
    this.journal = journal;
    this.shouldWait = shouldWait;
  }

  @Override
  public Config settings() {
    return ConfigFactory.parseResources(AuditProjections.class, "audit.conf");
  }

  @Override
  public void startOn(ActorSystem<?> system) {
    Cluster.get(system).registerOnMemberUp(() -> startLater(system));
  }

  private void startLater(ActorSystem<?> system) {
    var _ =
        system
            .scheduler()
            .scheduleOnce(
                START_DELAY,
                () -> {
                  if (shouldWait.getAsBoolean()) {
                    startLater(system);
                  } else {
                    start(system);
                  }
                },
                system.executionContext());
  }

  private void start(ActorSystem<?> system) {
    start(system, NAME, ProjectionSource.ALL);
    start(system, NAME + "-policies", List.of(ProjectionSource.POLICIES));
  }

  private void start(ActorSystem<?> system, String name, List<ProjectionSource> sources) {
    ShardedDaemonProcess.get(system)
        .init(
            ProjectionBehavior.Command.class,
            name,
            sources.size(),
            number -> projection(system, sources.get(number)),
            ShardedDaemonProcessSettings.create(system),
            Optional.of(ProjectionBehavior.stopMessage()));
  }

  Behavior<ProjectionBehavior.Command> projection(ActorSystem<?> system, ProjectionSource source) {
    var events =
        EventSourcedProvider.<Object>eventsByTag(
            system, JdbcReadJournal.Identifier(), source.tag());
    return ProjectionBehavior.create(
        JdbcProjection.groupedWithin(
                ProjectionId.of(NAME, source.tag()),
                events,
                journal::session,
                () -> new AuditProjectionHandler(system),
                system)
            .withGroup(BATCH_SIZE, BATCH_TIMEOUT)
            .withRestartBackoff(BACKOFF_MIN, BACKOFF_MAX, 0.2));
  }
}
