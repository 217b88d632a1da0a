// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import akka.Done;
import akka.actor.ActorRef;
import akka.actor.Address;
import akka.actor.CoordinatedShutdown;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import akka.actor.typed.eventstream.EventStream;
import akka.actor.typed.javadsl.Behaviors;
import akka.cluster.ClusterEvent.CurrentClusterState;
import akka.cluster.ClusterEvent.MemberEvent;
import akka.cluster.UniqueAddress;
import akka.cluster.typed.Cluster;
import akka.cluster.typed.JoinSeedNodes;
import akka.pattern.Patterns;
import com.typesafe.config.Config;
import io.selvedge.failure.FailureReporter;
import io.selvedge.model.Backoff;
import io.selvedge.model.IpAddress;
import io.selvedge.socket.ExceptionLoggingScheduler;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts the actor system {@code selvedge} and joins it to the node's Akka cluster: that of the
 * cloud nodes, or that of its site (ADR 20). Restarts the actor system when it terminates or is
 * downed, and to merge two clusters of one site. Never exits the JVM.
 *
 * <p>Thread-safe; no method blocks. A dedicated thread does all the work, and other threads read
 * only {@link #running}.
 */
public final class AkkaClusterManager implements AutoCloseable {
  /**
   * The name of the actor system. It is part of every Akka address and must be the same on all
   * nodes.
   */
  public static final String SYSTEM = "selvedge";

  private static final Logger LOG = LoggerFactory.getLogger(AkkaClusterManager.class);
  private final FailureReporter failure =
      new FailureReporter("akka-cluster", "restart the node agent");

  /**
   * The time after which a terminating actor system is considered stuck. Artery needs about one
   * second to flush its messages.
   */
  private static final Duration TERMINATION_TIMEOUT = Duration.ofSeconds(4);

  /**
   * The interval between a node's attempts to join the cluster. It is longer than Akka needs to
   * join or to detect that no seed node responds.
   */
  private static final Duration JOIN_RETRY_INTERVAL = Duration.ofSeconds(8);

  /**
   * The shortened Akka gossip interval that is used while members are joining or leaving. Entities
   * must wait until all members have seen the membership change, which takes too long at Akka's
   * default interval.
   */
  private static final Duration FAST_GOSSIP_INTERVAL = Duration.ofMillis(200);

  /**
   * The longest time for which Akka gossip stays accelerated after a membership change. Gossip
   * never converges while a member is unresponsive, so without this limit it would stay
   * accelerated.
   */
  private static final Duration FAST_GOSSIP_DURATION = Duration.ofSeconds(10);

  /** The time for which an edge gossips at every poll while its site changes, on a slow link. */
  private static final Duration SITE_GOSSIP_DURATION = Duration.ofMinutes(1);

  /** The factor by which an edge polls less often while its membership is stable. */
  private static final int IDLE_POLL_FACTOR = 5;

  private final AkkaClusterSettings settings;
  private final AkkaClusterTimings timings;
  private final AkkaClusterComponent component;
  private final Config config;
  private final UnresponsiveNodeTracker unresponsiveNodes = new UnresponsiveNodeTracker();

  /**
   * The manager's thread. It has the lowest priority, which all Akka threads inherit, so that
   * packet forwarding gets the CPU first.
   */
  @SuppressWarnings("ThreadPriorityCheck") // affects only the CPU share, not correctness
  private final ScheduledExecutorService thread =
      new ExceptionLoggingScheduler(
          Thread.ofPlatform()
              .daemon()
              .priority(Thread.MIN_PRIORITY)
              .name("cluster-plane")
              .factory());

  private final MailboxLimiter mailboxes =
      new MailboxLimiter(actor -> onThread(() -> restart("the mailbox of " + actor + " is full")));

  private volatile @Nullable RunningActorSystem running;
  private volatile boolean closed;
  private @Nullable SeedNodes seeds;
  private Backoff backoff;
  private long lastMergeNanos;
  private long lastJoinNanos;
  private @Nullable CurrentClusterState lastClusterState;
  private long changedNanos;
  private boolean fastGossip;
  private @Nullable Future<?> nextPoll;
  private boolean idle;

  private AkkaClusterManager(
      AkkaClusterSettings settings, AkkaClusterTimings timings, AkkaClusterComponent component) {
    this.settings = settings;
    this.timings = timings;
    this.component = component;
    this.config = AkkaClusterConfig.render(settings, component);
    this.backoff = timings.restart();
  }

  /**
   * Starts the actor system asynchronously. The node does not join a cluster before the first call
   * to {@link #update}.
   */
  public static AkkaClusterManager start(
      AkkaClusterSettings settings, AkkaClusterTimings timings, AkkaClusterComponent component) {
    var manager = new AkkaClusterManager(settings, timings, component);
    manager.thread.execute(manager::startSystem);
    manager.thread.execute(manager::poll);
    return manager;
  }

  /**
   * Updates the seed nodes through which this node joins the Akka cluster.
   *
   * @param nodes the fabric addresses of all nodes that belong to this node's cluster, according to
   *     the current records
   */
  public void update(List<IpAddress> nodes) {
    if (settings.isCloud()) {
      mailboxes.joinLimiter().exempt(nodes);
    }
    var latest = new SeedNodes(nodes);
    onThread(() -> {
      if (!latest.equals(seeds)) {
        seeds = latest;
        join();
      }
    });
  }

  /**
   * Returns the Akka cluster members as this node currently sees them, or an empty list if the node
   * has not joined a cluster.
   */
  public List<AkkaClusterMember> members() {
    var current = running;
    return current == null ? List.of() : AkkaClusterMember.seenBy(current.cluster());
  }

  /** Removes nodes from the Akka cluster, without waiting until they are unreachable. */
  public void down(Set<IpAddress> nodes) {
    onThread(() -> {
      var current = running;
      if (current != null) {
        current.downOthers(nodes);
      }
    });
  }

  /** Returns the mailbox counters, which are shared across restarts of the actor system. */
  public MailboxLimiter mailboxes() {
    return mailboxes;
  }

  /** Returns how long the current actor system has been running, or zero if none is running. */
  public Duration uptime() {
    var current = running;
    return current == null ? Duration.ZERO : current.age();
  }

  /**
   * Sends a query to the {@link NodeQueryResponder} of another node. That node may be unreachable
   * or may ignore the query.
   *
   * @param node the fabric address of the node to query, which may be in another Akka cluster
   * @param timeout doubled if connections to the node must be opened first
   * @return the reply; fails on timeout, or with an {@link IllegalStateException} if the local
   *     actor system is not running or the two nodes use different CAs
   */
  public CompletionStage<String> query(IpAddress node, String line, Duration timeout) {
    var current = running;
    if (current == null) {
      return CompletableFuture.failedFuture(
          new IllegalStateException(
              "this node has not joined the Akka cluster yet because its"
                  + " actor system is starting"));
    }
    var servicePath = address(node) + "/user/" + NodeQueryResponder.ACTOR_NAME;
    var endpoint = new InetSocketAddress(node.toInetAddress(), settings.port());
    // Use the classic ask, because the typed ask sets no sender in the Artery envelope. The
    // receiver can authenticate only the envelope's sender.
    var allowed = unresponsiveNodes.needsConnection(endpoint) ? timeout.multipliedBy(2) : timeout;
    var reply =
        Patterns.ask(current.system().classicSystem().actorSelection(servicePath), line, allowed);
    return unresponsiveNodes
        .await(endpoint, reply.toCompletableFuture())
        // Akka's own timeout never fires if the actor system terminates in the meantime.
        .orTimeout(allowed.plusSeconds(1).toMillis(), TimeUnit.MILLISECONDS)
        .thenApply(String.class::cast)
        .exceptionallyComposeAsync(
            failure -> CompletableFuture.failedFuture(explainFailure(endpoint, failure)),
            task -> Thread.ofVirtual().name("ca-mismatch-check").start(task));
  }

  private Throwable explainFailure(InetSocketAddress endpoint, Throwable failure) {
    return new CaMismatchDetector(settings.stores()).hasMismatch(endpoint)
        ? new IllegalStateException(
            "the remote node's certificate was issued by a different CA than this node's; see"
                + " 'Recover from a lost CA' in docs/how-to/back-up-and-restore.md",
            failure)
        : failure;
  }

  /**
   * Terminates the current actor system to simulate a crash. The manager then restarts the actor
   * system.
   */
  public void kill() {
    onThread(() -> restart("termination was requested"));
  }

  /** Stops the actor system permanently, without waiting for it to terminate. */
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
      LOG.debug("ignoring a task because the Akka cluster manager is closed");
    }
  }

  private void startSystem() {
    if (closed || running != null) {
      return;
    }
    try (var _ = new ServerSocket(0, 1, settings.fabricAddress().toInetAddress())) {
      LOG.debug("fabric address {} is available", settings.fabricAddress());
    } catch (IOException notYet) {
      // The reconciler adds the address, and raises a fault if that fails.
      LOG.debug("the fabric address is not available yet", notYet);
      startLater();
      return;
    }
    try {
      var system =
          ActorSystem.create(guardian(), SYSTEM, mailboxes.setup(config).and(settings.peers()));
      var current = new RunningActorSystem(system, Cluster.get(system), System.nanoTime());
      // Create Akka's cluster manager actor now. Akka creates it on first use, which would
      // fail if the system were terminating by then.
      var _ = current.cluster().manager();
      lastMergeNanos = System.nanoTime();
      running = current;
      onMemberEvent();
      system.classicSystem().registerOnTermination(() -> onThread(() -> onTerminated(current)));
      CoordinatedShutdown.get(system)
          .addTask(
              CoordinatedShutdown.PhaseActorSystemTerminate(),
              "release",
              () -> {
                onThread(() -> forceStopLater(current));
                return CompletableFuture.completedFuture(Done.getInstance());
              });
      join();
      // Queue the component's slow startup, so that a pending update of the seed nodes runs
      // first and the join is not delayed.
      onThread(() -> startComponent(current));
    } catch (Exception failed) {
      // Akka throws checked exceptions without declaring them, such as that of a timeout.
      failure.retrying("failed to start the Akka actor system", failed);
      startLater();
    }
  }

  private Behavior<Void> guardian() {
    return Behaviors.setup(context -> {
      if (!settings.isCloud()) {
        AkkaRejoinRequester.listen(context, sender -> onThread(() -> onRejoinRequest(sender)));
        // Other members can send any message to this actor.
        var listener =
            Behaviors.receiveMessage(message -> {
              if (message instanceof MemberEvent) {
                onThread(this::onMemberEvent);
              }
              return Behaviors.same();
            });
        var members = context.spawn(listener, "members").<MemberEvent>narrow();
        context
            .getSystem()
            .eventStream()
            .tell(new EventStream.Subscribe<>(MemberEvent.class, members));
      }
      component.spawn(context);
      return Behaviors.empty();
    });
  }

  private void startComponent(RunningActorSystem current) {
    if (!current.equals(running)) {
      return;
    }
    try {
      component.startOn(current.system());
      failure.clear();
    } catch (Exception failed) {
      failure.occurred("failed to start a component of the Akka cluster", failed);
      terminate();
    }
  }

  private void onTerminated(RunningActorSystem terminated) {
    if (terminated.equals(running)) {
      running = null;
      if (closed) {
        thread.shutdown();
      } else if (terminated.age().compareTo(backoff.max()) > 0) {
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
    lastJoinNanos = System.nanoTime();
    var self = settings.fabricAddress();
    int rank = seeds.rank(self);
    // In a site, each node gives those with lower addresses time to form the cluster.
    boolean mayForm =
        settings.isCloud()
            ? rank == 0 && component.mayForm()
            : current.age().compareTo(timings.formationDelay().multipliedBy(rank)) >= 0;
    var order = seeds.orderFor(self, mayForm);
    if (!order.isEmpty()) {
      var addresses = order.stream().map(this::address).toList();
      current.cluster().manager().tell(new JoinSeedNodes(addresses));
    }
  }

  private Address address(IpAddress fabricAddress) {
    return new Address("akka", SYSTEM, AkkaAddressConverter.of(fabricAddress), settings.port());
  }

  private void poll() {
    var current = running;
    idle = false;
    try {
      if (current != null) {
        if (!fastGossip) {
          accelerateGossip();
        }
        // Retry periodically, because the right to form a cluster changes over time.
        if (System.nanoTime() - lastJoinNanos > JOIN_RETRY_INTERVAL.toNanos()) {
          join();
        }
        if (!settings.isCloud()) {
          pollAsEdge(current);
        }
      }
    } finally {
      schedulePoll();
    }
  }

  private void schedulePoll() {
    long delay = timings.pollInterval().toNanos() * (idle ? IDLE_POLL_FACTOR : 1);
    if (!thread.isShutdown()) {
      nextPoll = thread.schedule(this::poll, delay, TimeUnit.NANOSECONDS);
    }
  }

  private void onMemberEvent() {
    changedNanos = System.nanoTime();
    if (idle && nextPoll != null) {
      nextPoll.cancel(false);
      poll();
    }
  }

  /** Returns whether the cluster state has not changed recently. */
  private boolean isStable() {
    return System.nanoTime() - changedNanos >= FAST_GOSSIP_DURATION.toNanos();
  }

  private void pollAsEdge(RunningActorSystem current) {
    boolean siteChanging = !current.areAllMembersUp();
    if (siteChanging && System.nanoTime() - changedNanos < SITE_GOSSIP_DURATION.toNanos()) {
      current.gossipNow();
    } else if (siteChanging) {
      current.runLeaderActions();
    }
    idle = current.isUp() && !siteChanging && isStable();
    if (seeds != null
        && current.isMember()
        && settings.fabricAddress().equals(current.lowestReachable())) {
      current.downUnreachableExcept(seeds.nodes());
      if (System.nanoTime() - lastMergeNanos > timings.mergeInterval().toNanos()) {
        lastMergeNanos = System.nanoTime();
        var reachable = current.reachable();
        seeds.nodes().stream()
            .filter(node -> !reachable.contains(node))
            .forEach(node -> AkkaRejoinRequester.send(current, address(node)));
      }
    }
  }

  private void accelerateGossip() {
    fastGossip = false;
    var current = running;
    if (current == null) {
      return;
    }
    var state = current.cluster().state();
    if (!state.equals(lastClusterState)) {
      lastClusterState = state;
      changedNanos = System.nanoTime();
    }
    if ((settings.isCloud() || !current.isUp()) && current.isConverging() && !isStable()) {
      current.gossipNow();
      fastGossip = true;
      var _ =
          thread.schedule(
              this::accelerateGossip, FAST_GOSSIP_INTERVAL.toNanos(), TimeUnit.NANOSECONDS);
    }
  }

  private void onRejoinRequest(UniqueAddress sender) {
    var current = running;
    var from = RunningActorSystem.fabricAddress(sender.address());
    if (current != null
        && seeds != null
        && seeds.nodes().contains(from)
        && current.isMember()
        && !current.hasMember(sender)
        && from.compareTo(current.lowestReachable()) < 0) {
      backoff = backoff.reset();
      restart("node " + from + " has another cluster in this site");
    }
  }

  private void restart(String cause) {
    LOG.info("restarting the Akka actor system: {}", cause);
    terminate();
  }

  private void terminate() {
    var current = running;
    if (current != null) {
      current.system().terminate();
      forceStopLater(current);
    }
  }

  private void forceStopLater(RunningActorSystem terminating) {
    if (!thread.isShutdown()) {
      var _ =
          thread.schedule(
              () -> forceStop(terminating), TERMINATION_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS);
    }
  }

  /**
   * Forces a stuck actor system to terminate. Artery waits for all its streams to complete, and
   * occasionally a stream never does, which would leave the port bound forever. Sending {@code
   * Done} to the remoting terminator makes the shutdown continue.
   */
  private void forceStop(RunningActorSystem terminating) {
    if (terminating.equals(running)) {
      LOG.info("the Akka actor system did not terminate in time; forcing remoting to stop");
      terminating
          .system()
          .classicSystem()
          .actorSelection("/system/remoting-terminator")
          .tell(Done.getInstance(), ActorRef.noSender());
      forceStopLater(terminating); // Repeat later: on a busy host, the terminator may get the
      // message before it is ready for it.
    }
  }
}
