// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.failover;

import io.selvedge.actors.authority.FabricFixture;
import io.selvedge.actors.behavior.EntityClient;
import io.selvedge.actors.behavior.EntityMessage.CommandReply;
import io.selvedge.actors.behavior.IntentReconciler;
import io.selvedge.actors.behavior.ReconcilerFixtures;
import io.selvedge.actors.entity.CommandEnvelope;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.EntityQuery;
import io.selvedge.actors.entity.EntityQueryResult;
import io.selvedge.actors.entity.IntentVersion;
import io.selvedge.actors.persistence.PersistenceIds;
import io.selvedge.actors.resource.ResourceCommand;
import io.selvedge.model.Payload.Community;
import io.selvedge.model.RecordSubjectId;
import java.time.Duration;
import java.util.Random;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Generates load on one cloud node by continuously changing the desired state. Several clients each
 * update one Community, and one client updates the whole fabric. A request that gets no reply is
 * retried.
 */
final class LoadClients {
  private static final int COMMUNITIES = 6;
  private static final Duration COMMUNITY_INTERVAL = Duration.ofMillis(400);
  private static final Duration FABRIC_INTERVAL = Duration.ofSeconds(1);

  /**
   * The number of revision bits that are encoded in the members of a Community, one member per set
   * bit.
   */
  private static final int REVISION_BITS = 20;

  private final EntityClient entities;
  private final String name;
  private final Consumer<CloudProcessMessage> output;
  private final ScheduledExecutorService threads =
      Executors.newScheduledThreadPool(
          COMMUNITIES + 1, Thread.ofPlatform().daemon().name("client").factory());
  private volatile boolean stopped;

  /**
   * Creates the clients without starting them.
   *
   * @param node the name of the cloud node; the process id is appended, so that a restarted node
   *     uses different Communities
   */
  LoadClients(EntityClient entities, String node, Consumer<CloudProcessMessage> output) {
    this.entities = entities;
    this.name = node + "-" + ProcessHandle.current().pid();
    this.output = output;
  }

  void start() {
    for (int i = 1; i <= COMMUNITIES; i++) {
      repeat(COMMUNITY_INTERVAL, new CommunityClient("load-" + name + "-" + i));
    }
    repeat(FABRIC_INTERVAL, new FabricClient());
  }

  /** Stops the clients from sending new requests. */
  void stop() {
    stopped = true;
  }

  private void repeat(Duration interval, Runnable change) {
    var _ =
        threads.scheduleWithFixedDelay(
            () -> {
              if (!stopped) {
                change.run();
              }
            },
            0,
            interval.toMillis(),
            TimeUnit.MILLISECONDS);
  }

  /** Repeatedly declares a Community, with members that encode the current revision. */
  private final class CommunityClient implements Runnable {
    private final String community;
    private long revision = 1;

    CommunityClient(String community) {
      this.community = community;
    }

    @Override
    public void run() {
      var desired = new Community(community, members(revision));
      var version = new IntentVersion(1, revision);
      var envelope =
          new CommandEnvelope(community, new ResourceCommand.SetDesiredState(version, desired));
      try {
        var outcome = entities.send(envelope).toCompletableFuture().get();
        // The event count is 0 if an earlier attempt succeeded but its reply was lost.
        output.accept(
            new CloudProcessMessage.Reply(
                persistenceId(envelope.to()), outcome.decided(), revision));
        revision++;
      } catch (ExecutionException unanswered) {
        // The next run retries the same command.
      } catch (InterruptedException interrupted) {
        Thread.currentThread().interrupt();
      }
    }

    private static SortedSet<RecordSubjectId> members(long revision) {
      var members = new TreeSet<RecordSubjectId>();
      for (int bit = 0; bit < REVISION_BITS; bit++) {
        if ((revision >> bit & 1) == 1) {
          members.add(new RecordSubjectId(CloudMain.FABRIC, "member" + bit));
        }
      }
      return members;
    }
  }

  /**
   * Repeatedly applies a random desired state to the whole fabric, competing with the clients on
   * other nodes.
   */
  private final class FabricClient implements Runnable {
    private final Random random = new Random();
    private final IntentReconciler reconciler =
        new IntentReconciler(new ReportingClient(), CloudMain.FABRIC, random);

    @Override
    public void run() {
      var fabric =
          FabricFixture.generate(random).community(name, random.nextInt(6), random.nextInt(6));
      try {
        var _ = reconciler.reconcile(ReconcilerFixtures.desiredState(fabric));
      } catch (IntentReconciler.NoReplyException noReply) {
        // The next run reconciles all entities again.
      } catch (InterruptedException interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /** Passes the reconciler's commands to the entities and reports each reply to the test. */
  private final class ReportingClient implements EntityClient {
    @Override
    public CompletionStage<CommandReply> send(CommandEnvelope envelope) {
      return entities
          .send(envelope)
          .thenApply(outcome -> {
            output.accept(
                new CloudProcessMessage.Reply(persistenceId(envelope.to()), outcome.decided(), 0));
            return outcome;
          });
    }

    @Override
    public <R extends EntityQueryResult> CompletionStage<R> ask(
        EntityId entity, EntityQuery<R> query) {
      return entities.ask(entity, query);
    }
  }

  private static String persistenceId(EntityId entity) {
    return PersistenceIds.of(entity).id();
  }
}
