// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.failover;

import io.selvedge.actors.authority.Wishes;
import io.selvedge.actors.behavior.Entities;
import io.selvedge.actors.behavior.EntityMessage.Outcome;
import io.selvedge.actors.behavior.FedFabrics;
import io.selvedge.actors.behavior.IntentReconciler;
import io.selvedge.actors.entity.CommandEnvelope;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.IntentVersion;
import io.selvedge.actors.entity.Query;
import io.selvedge.actors.entity.QueryResult;
import io.selvedge.actors.persistence.EntityNames;
import io.selvedge.actors.resource.ResourceCommand;
import io.selvedge.model.Payload.Community;
import io.selvedge.model.Subject;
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
 * Generates load on one cloud node by continuously changing the desired state. Several clients each update one Community, and one client updates the whole fabric. A request that gets no reply is retried.
 */
final class Clients {
    private static final int COMMUNITIES = 6;
    private static final Duration PACE = Duration.ofMillis(400);
    private static final Duration FEED_PACE = Duration.ofSeconds(1);

    /**
     * The number of revision bits that are encoded in the members of a Community, one member per set bit.
     */
    private static final int BITS = 20;

    private final Entities entities;
    private final String name;
    private final Consumer<Word> says;
    private final ScheduledExecutorService threads =
            Executors.newScheduledThreadPool(
                    COMMUNITIES + 1, Thread.ofPlatform().daemon().name("client").factory());
    private volatile boolean resting;

    /**
     * Creates the clients without starting them.
     * @param node the name of the cloud node; the process id is appended, so that a restarted node uses different Communities
     */
    Clients(Entities entities, String node, Consumer<Word> says) {
        this.entities = entities;
        this.name = node + "-" + ProcessHandle.current().pid();
        this.says = says;
    }

    void start() {
        for (int i = 1; i <= COMMUNITIES; i++) {
            repeat(PACE, new Declaring("load-" + name + "-" + i));
        }
        repeat(FEED_PACE, new Feeding());
    }

    /**
     * Stops the clients from sending new requests.
     */
    void rest() {
        resting = true;
    }

    private void repeat(Duration pace, Runnable change) {
        var _ =
                threads.scheduleWithFixedDelay(
                        () -> {
                            if (!resting) {
                                change.run();
                            }
                        },
                        0,
                        pace.toMillis(),
                        TimeUnit.MILLISECONDS);
    }

    /**
     * Repeatedly declares a Community, with members that encode the current revision.
     */
    private final class Declaring implements Runnable {
        private final String community;
        private long revision = 1;

        Declaring(String community) {
            this.community = community;
        }

        @Override
        public void run() {
            var wanted = new Community(community, members(revision));
            var mandate = new IntentVersion(1, revision);
            var envelope =
                    new CommandEnvelope(community, new ResourceCommand.Declare(mandate, wanted));
            try {
                var outcome = entities.send(envelope).toCompletableFuture().get();
                // The event count is 0 if an earlier attempt succeeded but its reply was lost.
                says.accept(new Word.Told(journaled(envelope.to()), outcome.decided(), revision));
                revision++;
            } catch (ExecutionException unanswered) {
                // The next run retries the same command.
            } catch (InterruptedException ended) {
                Thread.currentThread().interrupt();
            }
        }

        private static SortedSet<Subject> members(long revision) {
            var members = new TreeSet<Subject>();
            for (int bit = 0; bit < BITS; bit++) {
                if ((revision >> bit & 1) == 1) {
                    members.add(new Subject(CloudMain.FABRIC, "member" + bit));
                }
            }
            return members;
        }
    }

    /**
     * Repeatedly applies a random desired state to the whole fabric, competing with the clients on other nodes.
     */
    private final class Feeding implements Runnable {
        private final Random random = new Random();
        private final IntentReconciler feed =
                new IntentReconciler(new Heard(), CloudMain.FABRIC, random);

        @Override
        public void run() {
            var wishes = Wishes.draw(random).community(name, random.nextInt(6), random.nextInt(6));
            try {
                var _ = feed.fulfil(FedFabrics.wish(wishes));
            } catch (IntentReconciler.Unanswered again) {
                // The next run reconciles all entities again.
            } catch (InterruptedException ended) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /**
     * Passes the reconciler's commands to the entities and reports each reply to the test.
     */
    private final class Heard implements Entities {
        @Override
        public CompletionStage<Outcome> send(CommandEnvelope envelope) {
            return entities.send(envelope)
                    .thenApply(outcome -> {
                        says.accept(new Word.Told(journaled(envelope.to()), outcome.decided(), 0));
                        return outcome;
                    });
        }

        @Override
        public <R extends QueryResult> CompletionStage<R> ask(EntityId entity, Query<R> query) {
            return entities.ask(entity, query);
        }
    }

    private static String journaled(EntityId entity) {
        return EntityNames.of(entity).id();
    }
}
