// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import akka.Done;
import akka.actor.ActorRef;
import akka.actor.Address;
import akka.actor.CoordinatedShutdown;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import akka.actor.typed.javadsl.Behaviors;
import akka.cluster.ClusterEvent.CurrentClusterState;
import akka.cluster.UniqueAddress;
import akka.cluster.typed.Cluster;
import akka.cluster.typed.JoinSeedNodes;
import akka.pattern.Patterns;
import com.typesafe.config.Config;
import io.selvedge.model.Backoff;
import io.selvedge.model.IpAddress;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The owner of the actor system {@code selvedge}: starts it, joins the cluster, and starts it again
 * whenever it ended, was downed, or holds on to a cluster that the cloud has left. Never ends the
 * JVM.
 *
 * <p>Thread-safe; no method blocks. One thread of its own does the work; only {@link #running} is
 * read by others.
 */
public final class AkkaClusterManager implements AutoCloseable {
    /** The name of the actor system, the same on every node: it is part of every address. */
    public static final String SYSTEM = "selvedge";

    private static final Logger LOG = LoggerFactory.getLogger(AkkaClusterManager.class);

    /** Artery flushes for a second; what takes longer does not end. */
    private static final Duration TERMINATION_MAX = Duration.ofSeconds(4);

    /** Above what Akka takes to join, or to find that nobody answers. */
    private static final Duration ASK_AGAIN = Duration.ofSeconds(8);

    /**
     * Between two words to other members while members come or go: whom to tell is drawn by lot,
     * and entities wait until all have seen it. At rest Akka's own interval is long.
     */
    private static final Duration HURRY = Duration.ofMillis(200);

    /** So long after the last change: who does not answer keeps the others from agreeing. */
    private static final Duration HURRY_MAX = Duration.ofSeconds(10);

    private final ClusterSettings settings;
    private final ClusterTimings timings;
    private final ReachableNodes inReach;
    private final ClusterComponent tenant;
    private final Config config;
    private final SilentNodes silentNodes = new SilentNodes();

    /** Its priority is that of all threads that it leads to: what moves packets goes first. */
    @SuppressWarnings("ThreadPriorityCheck") // a share of the time; nothing rests on an order
    private final ScheduledExecutorService thread =
            Executors.newSingleThreadScheduledExecutor(
                    Thread.ofPlatform()
                            .daemon()
                            .priority(Thread.MIN_PRIORITY)
                            .name("cluster-plane")
                            .factory());

    private final Mailboxes mailboxes =
            new Mailboxes(actor -> onThread(() -> restart("the mailbox of " + actor + " is full")));

    private volatile @Nullable RunningSystem running;
    private volatile boolean closed;
    private @Nullable Seeds seeds;
    private Backoff backoff;
    private long wellNanos;
    private long askedNanos;
    private @Nullable CurrentClusterState seen;
    private long changedNanos;
    private boolean hurrying;
    private RejoinNotifier summons = new RejoinNotifier();

    private AkkaClusterManager(
            ClusterSettings settings,
            ClusterTimings timings,
            ReachableNodes inReach,
            ClusterComponent tenant) {
        this.settings = settings;
        this.timings = timings;
        this.inReach = inReach;
        this.tenant = tenant;
        this.config = ClusterConfig.render(settings, tenant);
        this.backoff = timings.restart();
    }

    /** Begins to start the plane. It joins nothing before the first {@link #update}. */
    public static AkkaClusterManager start(
            ClusterSettings settings,
            ClusterTimings timings,
            ReachableNodes inReach,
            ClusterComponent tenant) {
        var plane = new AkkaClusterManager(settings, timings, inReach, tenant);
        long poll = timings.pollInterval().toNanos();
        plane.thread.execute(plane::startSystem);
        var _ = plane.thread.scheduleWithFixedDelay(plane::poll, poll, poll, TimeUnit.NANOSECONDS);
        return plane;
    }

    /**
     * Whom to ask for the cluster from now on, as the records say.
     *
     * @param cloud the fabric addresses of all cloud nodes
     */
    public void update(List<IpAddress> cloud) {
        mailboxes.joins().exempt(cloud);
        var latest = new Seeds(cloud);
        onThread(() -> {
            if (!latest.equals(seeds)) {
                seeds = latest;
                join();
            }
        });
    }

    /** The members as this node sees them now; empty while it is in no cluster. */
    public List<ClusterMember> members() {
        var current = running;
        return current == null ? List.of() : ClusterMember.seenBy(current.system());
    }

    /** Of all its actor systems, one after the other. */
    public Mailboxes mailboxes() {
        return mailboxes;
    }

    /** Since when the present actor system runs; zero while there is none. */
    public Duration uptime() {
        var current = running;
        return current == null ? Duration.ZERO : current.age();
    }

    /**
     * Asks the {@link RemoteQueryService} of another node, which may be cut off or not care to
     * answer.
     *
     * @param node its fabric address
     * @return fails when there is no answer in time, with an {@link IllegalStateException} where
     *     one can not be had
     */
    public CompletionStage<String> ask(IpAddress node, String line, Duration patience) {
        var current = running;
        if (current == null) {
            return CompletableFuture.failedFuture(
                    new IllegalStateException("the cluster plane is starting"));
        }
        var answers = address(node) + "/user/" + RemoteQueryService.NAME;
        var door = new InetSocketAddress(node.toInetAddress(), settings.port());
        // The typed ask sets no sender in the envelope, and only that sender is authenticated.
        var asked =
                Patterns.ask(
                        current.system().classicSystem().actorSelection(answers), line, patience);
        return silentNodes
                .await(door, asked.toCompletableFuture())
                // An actor system that ends meanwhile takes its own clock along.
                .orTimeout(patience.toMillis() * 2, TimeUnit.MILLISECONDS)
                .thenApply(String.class::cast)
                .exceptionallyComposeAsync(
                        silent -> CompletableFuture.failedFuture(known(door, silent)),
                        look -> Thread.ofVirtual().name("stranger").start(look));
    }

    private Throwable known(InetSocketAddress door, Throwable silent) {
        return new CaMismatchDetector(settings.stores()).answersAt(door)
                ? new IllegalStateException(
                        "its certificate is of another CA than this node's; see 'The CA is lost' in docs/authority-backup.md",
                        silent)
                : silent;
    }

    /** Ends the present actor system as a crash would; it comes back. */
    public void kill() {
        onThread(() -> restart("it was killed"));
    }

    /** Ends the plane for good, without waiting for it. */
    @Override
    public void close() {
        onThread(() -> {
            closed = true;
            if (running == null) {
                thread.shutdown();
            } else {
                terminate();
            }
        });
    }

    private void onThread(Runnable step) {
        try {
            thread.execute(step);
        } catch (RejectedExecutionException alreadyClosed) {
            LOG.debug("the cluster plane is closed");
        }
    }

    private void startSystem() {
        if (closed || running != null) {
            return;
        }
        try (var _ = new ServerSocket(0, 1, settings.fabricAddress().toInetAddress())) {
            LOG.debug("the fabric address {} is there", settings.fabricAddress());
        } catch (IOException notYet) {
            LOG.warn(
                    "the cluster plane cannot start on {} yet: {}",
                    settings.fabricAddress(),
                    notYet.getMessage());
            startLater();
            return;
        }
        try {
            var system = ActorSystem.create(guardian(), SYSTEM, mailboxes.setup(config));
            var current = new RunningSystem(system, Cluster.get(system), System.nanoTime());
            // Akka creates the manager on first use, which would fail while the system terminates.
            var _ = current.cluster().manager();
            wellNanos = System.nanoTime();
            running = current;
            summons = new RejoinNotifier();
            system.classicSystem().registerOnTermination(() -> onThread(() -> ended(current)));
            CoordinatedShutdown.get(system)
                    .addTask(
                            CoordinatedShutdown.PhaseActorSystemTerminate(),
                            "release",
                            () -> {
                                onThread(() -> releaseLater(current));
                                return CompletableFuture.completedFuture(Done.getInstance());
                            });
            join();
            // Behind an update that waits: others take their time to answer, and so does a tenant.
            onThread(() -> moveIn(current));
        } catch (RuntimeException failed) {
            // A shell: whatever keeps Akka from starting (port taken, no stores), try again.
            LOG.warn("the cluster plane cannot start on {}", settings.fabricAddress(), failed);
            startLater();
        }
    }

    private Behavior<Void> guardian() {
        return Behaviors.setup(context -> {
            if (!settings.isCloud()) {
                RejoinNotifier.hear(context, by -> onThread(() -> follow(by)));
            }
            tenant.spawn(context);
            return Behaviors.empty();
        });
    }

    private void moveIn(RunningSystem current) {
        if (!current.equals(running)) {
            return;
        }
        try {
            tenant.moveIn(current.system());
        } catch (RuntimeException failed) {
            LOG.warn("the tenant of the cluster plane cannot move in", failed);
            terminate();
        }
    }

    private void ended(RunningSystem ended) {
        if (ended.equals(running)) {
            running = null;
            if (closed) {
                thread.shutdown();
            } else if (ended.age().compareTo(backoff.max()) > 0) {
                backoff = backoff.reset();
            }
            startLater();
        }
    }

    private void startLater() {
        if (!closed) {
            long pause = backoff.pause().toNanos();
            var _ = thread.schedule(this::startSystem, pause, TimeUnit.NANOSECONDS);
            backoff = backoff.doubled();
        }
    }

    private void join() {
        var current = running;
        if (current == null || seeds == null || current.isMember()) {
            return;
        }
        askedNanos = System.nanoTime();
        var order = seeds.orderFor(settings.fabricAddress(), settings.isCloud(), tenant.mayForm());
        if (!order.isEmpty()) {
            var addresses = order.stream().map(this::address).toList();
            current.cluster().manager().tell(new JoinSeedNodes(addresses));
        }
    }

    private Address address(IpAddress fabricAddress) {
        return new Address("akka", SYSTEM, AkkaHost.of(fabricAddress), settings.port());
    }

    private void poll() {
        var current = running;
        if (current == null) {
            return;
        }
        if (!hurrying) {
            hurry();
        }
        if (settings.isCloud()) {
            gather(current);
        } else if (!lostTheCloud(current)) {
            wellNanos = System.nanoTime();
        } else if (System.nanoTime() - wellNanos > timings.rejoinAfter().toNanos()) {
            wellNanos = System.nanoTime();
            restart("the cloud answers but is no member any more; joining afresh");
        }
    }

    private void gather(RunningSystem current) {
        // Whether a tenant may form a cluster changes with time.
        if (System.nanoTime() - askedNanos > ASK_AGAIN.toNanos()) {
            join();
        }
        summons.due(current.absent(inReach.edges()), System.nanoTime())
                .forEach(edge -> RejoinNotifier.send(current, address(edge)));
    }

    private void hurry() {
        hurrying = false;
        var current = running;
        if (current == null) {
            return;
        }
        var state = current.cluster().state();
        if (!state.equals(seen)) {
            seen = state;
            changedNanos = System.nanoTime();
        }
        if ((settings.isCloud() || !current.isUp())
                && current.isInFlux()
                && System.nanoTime() - changedNanos < HURRY_MAX.toNanos()) {
            current.hurry();
            hurrying = true;
            var _ = thread.schedule(this::hurry, HURRY.toNanos(), TimeUnit.NANOSECONDS);
        }
    }

    private void follow(UniqueAddress by) {
        var current = running;
        if (current != null && current.isMember() && !current.knows(by)) {
            backoff = backoff.reset();
            restart("the cloud has formed a new cluster; joining that");
        }
    }

    private boolean lostTheCloud(RunningSystem current) {
        return current.isMember() && !current.reachesCloudMember() && inReach.cloud();
    }

    private void restart(String cause) {
        LOG.info("restarting the cluster plane: {}", cause);
        terminate();
    }

    private void terminate() {
        var current = running;
        if (current != null) {
            current.system().terminate();
            releaseLater(current);
        }
    }

    private void releaseLater(RunningSystem ending) {
        var _ =
                thread.schedule(
                        () -> release(ending), TERMINATION_MAX.toNanos(), TimeUnit.NANOSECONDS);
    }

    /**
     * Artery waits for all its streams, and now and then for one that never ends: then the system
     * would never end either, and hold its port. Its terminator goes on when told that all ended.
     */
    private void release(RunningSystem ending) {
        if (ending.equals(running)) {
            LOG.warn("the cluster plane does not end by itself; ending its streams");
            ending.system()
                    .classicSystem()
                    .actorSelection("/system/remoting-terminator")
                    .tell(Done.getInstance(), ActorRef.noSender());
            releaseLater(ending); // On a busy machine it may not have begun to wait yet.
        }
    }
}
