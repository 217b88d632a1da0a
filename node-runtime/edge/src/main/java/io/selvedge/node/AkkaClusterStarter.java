// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node;

import akka.actor.typed.ActorRef;
import io.selvedge.driver.CommandRunner;
import io.selvedge.driver.ip.PodPinger;
import io.selvedge.driver.ip.StalledConnectionAborter;
import io.selvedge.failure.FailureReporter;
import io.selvedge.membership.AkkaClusterComponent;
import io.selvedge.membership.AkkaClusterManager;
import io.selvedge.membership.AkkaClusterSettings;
import io.selvedge.membership.AkkaClusterTimings;
import io.selvedge.membership.NodeQueryResponder;
import io.selvedge.membership.TlsPeerAuthorizer;
import io.selvedge.membership.TlsStores;
import io.selvedge.model.Backoff;
import io.selvedge.model.IpAddress;
import io.selvedge.model.NodeRole;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.Problem;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.node.cluster.AkkaClusterJoinDelay;
import io.selvedge.node.core.NodeAgentInputEvent;
import io.selvedge.node.diagnostics.DiagnosticsService;
import io.selvedge.node.renewal.CertificateRenewal;
import io.selvedge.node.renewal.NodeCertificateManager;
import io.selvedge.node.report.AuditReportSink;
import io.selvedge.node.settings.NodeIdentity;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.node.status.MonotonicClock;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.node.status.QueueStats;
import io.selvedge.paths.PathHealth;
import io.selvedge.replication.index.RecordIndexEntry;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.TrustedFabricView;
import io.selvedge.report.ReportAck;
import io.selvedge.wire.ReportMessage;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts the node's Akka cluster member once the node has its fabric address, and updates the seed
 * nodes from the records.
 *
 * <p>On a cloud node the authority runs in the Akka cluster, so the start is delayed until the
 * journal can be opened. A failure of the Akka cluster does not affect the node agent.
 */
final class AkkaClusterStarter implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(AkkaClusterStarter.class);
  private final FailureReporter failure = FailureReporter.ofAuthority();
  private static final Backoff BACKOFF =
      Backoff.between(Duration.ofSeconds(1), Duration.ofSeconds(30));

  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  /**
   * The maximum time to wait for the actor system at shutdown, so that the entities' last events
   * still reach the journal.
   */
  private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(5);

  /** The silence after which a connection is closed. A peer that still runs reconnects. */
  private static final Duration DEAD_CONNECTION_AGE = Duration.ofMinutes(15);

  private final AtomicLong sweptAt = new AtomicLong(MonotonicClock.nowMillis());
  private final NodeSettings settings;
  private final NodeIdentity identity;
  private final NodeStatusRegistry statusRegistry;
  private final BooleanSupplier overloaded;
  private final AkkaClusterJoinDelay joinGate;

  private final DiagnosticsService diagnostics;
  private final NodeCertificateManager certificate;
  private volatile @Nullable AkkaClusterManager clusterManager;
  private volatile @Nullable TrustedFabricView latest;
  private @Nullable Thread startThread;

  /** The component to run in the Akka cluster, or null until the cluster may start. */
  private @Nullable AkkaClusterComponent component;

  private volatile @Nullable EmbeddedAuthority authority;
  private @Nullable String site;
  private boolean closed;

  /**
   * Creates a starter that does nothing until the first {@link #update}.
   *
   * @param overloaded returns whether the host is overloaded, in which case tunnel setup has
   *     priority over joining
   */
  AkkaClusterStarter(
      NodeSettings settings,
      NodeIdentity identity,
      NodeStatusRegistry statusRegistry,
      BooleanSupplier overloaded,
      PodPinger pods) {
    this.settings = settings;
    this.identity = identity;
    this.statusRegistry = statusRegistry;
    this.overloaded = overloaded;
    this.joinGate = new AkkaClusterJoinDelay(overloaded, this::paths, TIMEOUT);
    this.diagnostics =
        new DiagnosticsService(
            statusRegistry,
            this::queryNode,
            pods::send,
            pods,
            this::absenceReason,
            this::problems,
            this::kubelets);
    this.certificate =
        new NodeCertificateManager(
            settings.enrollment(),
            key -> currentView().trust().isActiveAuthority(key),
            statusRegistry.problems());
    certificate.checkExpiry();
  }

  /**
   * Returns the current paths to this node's peers, and whether they are final and probed. More
   * peers may still appear while the node's records differ from those of its gossip neighbors, or
   * while it lacks the records of some Community members.
   */
  private NodeStatusRegistry.PeerPaths paths() {
    var paths = statusRegistry.paths();
    return new NodeStatusRegistry.PeerPaths(
        paths.peers(),
        paths.complete()
            && statusRegistry.replication().inSync()
            && statusRegistry.health() != PathHealth.UNKNOWN
            && knowsAllMembers(currentView()));
  }

  private boolean knowsAllMembers(TrustedFabricView view) {
    return view.communities().entrySet().stream()
        .filter(each -> view.isMember(identity.subject(), each.getKey()))
        .allMatch(each -> view.members(each.getKey()).equals(each.getValue().payload().members()));
  }

  /**
   * Returns the current view, which is the trusted state derived from the node's records. Must not
   * be called before the first {@link #update}.
   */
  private TrustedFabricView currentView() {
    return Objects.requireNonNull(latest);
  }

  private String handleRemoteQuery(IpAddress sender, String line) {
    return line.startsWith(CertificateRenewal.PREFIX)
        ? certificate.install(line)
        : diagnostics.answerRemote(sender, line);
  }

  private CompletionStage<String> deliver(IpAddress node, String renewal) {
    return node.equals(identity.grant().fabricAddress())
        ? CompletableFuture.completedStage(certificate.install(renewal))
        : queryNode(node, renewal, TIMEOUT);
  }

  /**
   * Terminates stalled Akka connections to peers that have recovered from an outage, so that Akka
   * reconnects immediately. Does not block.
   */
  void reconnect(Set<RecordSubjectId> peers) {
    var view = latest;
    if (view == null || clusterManager == null) {
      return;
    }
    closeDeadConnections();
    var addresses =
        peers.stream()
            .map(view::grant)
            .filter(Objects::nonNull)
            .map(grant -> grant.payload().fabricAddress())
            .collect(Collectors.toSet());
    Thread.ofVirtual()
        .name("reconnect")
        .start(() -> {
          try {
            aborter().abort(addresses);
          } catch (IOException failed) {
            LOG.info(
                "failed to reset stalled connections to {}, so"
                    + " reconnecting may take up to two minutes: {}",
                addresses,
                failed.getMessage());
          }
        });
  }

  /** Returns the Akka cluster manager, or null if the cluster has not started yet. */
  @Nullable AkkaClusterManager clusterManager() {
    return clusterManager;
  }

  /**
   * Returns the sink for node reports, or null if this is not a cloud node. The sink rejects
   * reports until the journal is open.
   */
  @Nullable AuditReportSink reports() {
    return identity.grant().roles().contains(NodeRole.CLOUD) ? this::submitReport : null;
  }

  private CompletionStage<ReportAck> submitReport(
      RecordSubjectId node, ReportMessage.FromNode message) {
    var open = authority;
    if (open == null) {
      return CompletableFuture.failedFuture(
          new IllegalStateException("the authority's journal is not open yet"));
    }
    return hasGossipBacklog() && overloaded.getAsBoolean()
        ? CompletableFuture.failedFuture(
            new IllegalStateException(
                "the host is overloaded, and the gossip backlog has" + " priority over reports"))
        : open.reports().submit(node, message);
  }

  private boolean hasGossipBacklog() {
    var gossip = statusRegistry.backlogs().get("gossip");
    return gossip != null && gossip.isLong();
  }

  /**
   * Applies a new view (the trusted state derived from the node's records) by updating the Akka
   * seed nodes. The first call starts the Akka cluster member in the background. Never waits for
   * the authority's journal.
   */
  synchronized void update(TrustedFabricView view, ActorRef<NodeGuardian.Message> guardian) {
    var before = latest;
    latest = view;
    var running = clusterManager;
    if (running != null) {
      updateSeeds(running, view);
      closeDeadConnections();
      // A node that is revoked itself must not remove the other members.
      if (before != null && view.grant(identity.subject()) != null) {
        disconnect(running, view.rejectedSince(before, identity.grant()));
      }
    } else if (component != null) {
      start(component); // Retry, because the TLS key could not be read earlier.
    } else if (startThread == null) {
      boolean cloud = identity.grant().roles().contains(NodeRole.CLOUD);
      startThread =
          Thread.ofVirtual().name("cluster-start").start(cloud ? () -> open(guardian) : this::join);
    }
  }

  /** Removes rejected nodes from the Akka cluster, and ends their connections even if idle. */
  private void disconnect(AkkaClusterManager running, Set<IpAddress> rejected) {
    if (rejected.isEmpty()) {
      return;
    }
    running.down(rejected);
    Thread.ofVirtual()
        .name("disconnect")
        .start(() -> {
          try {
            aborter().abortAll(rejected);
          } catch (IOException failed) {
            LOG.info(
                "the idle connections of revoked nodes remain until their next use: {}",
                failed.getMessage());
          }
        });
  }

  /** Closes the connections that rebooted peers have left behind, at most once per timeout. */
  private void closeDeadConnections() {
    long now = MonotonicClock.nowMillis();
    long last = sweptAt.get();
    if (now - last < DEAD_CONNECTION_AGE.toMillis() || !sweptAt.compareAndSet(last, now)) {
      return;
    }
    Thread.ofVirtual()
        .name("close-dead-connections")
        .start(() -> {
          try {
            aborter().abortIdleInbound(identity.grant().fabricAddress(), DEAD_CONNECTION_AGE);
          } catch (IOException failed) {
            LOG.info("failed to close dead connections: {}", failed.getMessage());
          }
        });
  }

  private StalledConnectionAborter aborter() {
    return new StalledConnectionAborter(new CommandRunner(List.of()), settings.clusterPort());
  }

  private void updateSeeds(AkkaClusterManager running, TrustedFabricView view) {
    var current = view.nodeGrant(identity.subject());
    var own = current == null ? identity.grant() : current;
    var open = authority;
    running.update(
        (own.isEdge() ? view.grants() : view.cloudGrants())
            .values().stream()
                .map(grant -> grant.payload())
                .filter(grant -> AkkaClusterSettings.shareCluster(own, grant))
                .filter(grant -> open == null || !open.isAlone() || grant.equals(own))
                .map(NodeGrant::fabricAddress)
                .toList());
    if (current != null) {
      if (own.isEdge() && site != null && !site.equals(own.site())) {
        running.kill(); // The restarted actor system joins the cluster of the new site.
      }
      site = own.site();
    }
  }

  private void join() {
    joinGate.await();
    synchronized (this) {
      if (!closed) {
        component = new NodeQueryResponder(this::handleRemoteQuery);
        start(component);
      }
    }
  }

  /** Opens the authority, retrying with backoff until its journal is available. */
  private void open(ActorRef<NodeGuardian.Message> guardian) {
    var provider = EmbeddedAuthority.Provider.find().orElse(null);
    if (provider == null) {
      new FailureReporter("authority", "run 'selvedge node install' again, and restart the node")
          .persists("this cloud node was started with the class path of an edge", null);
      return;
    }
    var backoff = BACKOFF;

    while (!Thread.currentThread().isInterrupted()) {
      try {
        startWithAuthority(provider.open(settings, host(guardian)));
        failure.clear();
        return;
      } catch (IOException | RuntimeException failed) {
        failure.occurred("cannot start the authority", failed);
        LockSupport.parkNanos(backoff.pause().toNanos());
        backoff = backoff.doubled();
      }
    }
  }

  private EmbeddedAuthority.AuthorityDependencies host(ActorRef<NodeGuardian.Message> guardian) {
    return new EmbeddedAuthority.AuthorityDependencies(
        identity,
        this::currentView,
        statusRegistry::serviceInputs,
        statusRegistry.problems(),
        this::deliver,
        this::lastSeen,
        diagnostics::answer,
        new RecordLookup() {
          @Override
          public CompletionStage<List<SignedRecord>> of(RecordPublicKey writer) {
            return of(writer, _ -> true);
          }

          @Override
          public CompletionStage<List<SignedRecord>> of(
              RecordPublicKey writer, Predicate<RecordIndexEntry> filter) {
            var answer = new CompletableFuture<List<SignedRecord>>();
            guardian.tell(
                new NodeGuardian.GetRecords(
                    each -> each.writer().equals(writer) && filter.test(each), answer));
            return answer;
          }
        },
        records ->
            guardian.tell(
                new NodeGuardian.InputReceived(
                    new NodeAgentInputEvent.AuthorityRecordsPublished(records))));
  }

  private Map<String, Instant> lastSeen() {
    var now = Instant.now();
    var lastSeen = statusRegistry.tunnels().lastProbeSuccess(now, MonotonicClock.nowMillis());
    // This node does not probe the edges that use other connectors.
    statusRegistry.fabricHealth().responding().forEach(node -> lastSeen.put(node, now));
    lastSeen.put(identity.grant().name(), now);
    return lastSeen;
  }

  private synchronized void startWithAuthority(EmbeddedAuthority opened) {
    if (closed) {
      opened.close();
    } else {
      authority = opened;
      statusRegistry.setIntentSource(opened::intentSource);
      statusRegistry.setLastBackup(opened::lastBackup);
      statusRegistry.setIntent(opened::intent);
      statusRegistry.setRollout(opened::rollout);
      diagnostics.setAuditReader(opened::readRecordedHealth);

      component = opened.component().and(new NodeQueryResponder(this::handleRemoteQuery));
      start(component);
    }
  }

  private void start(AkkaClusterComponent component) {
    try {
      var stores = TlsStores.in(settings.enrollment());
      var started =
          AkkaClusterManager.start(
              new AkkaClusterSettings(
                  identity.grant().fabricAddress(),
                  settings.clusterPort(),
                  identity.grant().hasAuthority(),
                  stores,
                  new TlsPeerAuthorizer((address, key) ->
                      currentView().acceptsTlsPeer(identity.grant(), address, key))),
              AkkaClusterTimings.defaults(),
              component);
      clusterManager = started;
      statusRegistry.registerQueue(
          "cluster-mailboxes",
          () -> new QueueStats(started.mailboxes().queued(), started.mailboxes().dropped()));
      if (latest != null) {
        updateSeeds(started, latest);
      }
    } catch (IOException unreadable) {
      new FailureReporter("tls-stores", "enroll the node again")
          .persists("failed to read the node's certificate", unreadable);
    }
  }

  private CompletionStage<String> queryNode(IpAddress node, String query, Duration timeout) {
    var running = clusterManager;
    return running == null
        ? CompletableFuture.failedStage(
            new IllegalStateException(
                "the local node has not started its Akka cluster member yet; try"
                    + " again shortly"))
        : running.query(node, query, timeout);
  }

  private Optional<String> absenceReason(String name) {
    var open = authority;
    return open == null ? Optional.empty() : open.absenceReason(name);
  }

  private Map<String, Boolean> kubelets() {
    var open = authority;
    return open == null ? Map.of() : open.kubelets();
  }

  private List<Problem> problems() {
    var open = authority;
    return open == null ? List.of() : open.problems();
  }

  /** Returns the service that answers diagnostic queries involving several nodes. */
  DiagnosticsService diagnostics() {
    return diagnostics;
  }

  /** Passes a request line to the authority's API and returns the JSON response. */
  String queryAuthority(String line) {
    var open = authority;
    if (open != null) {
      return open.answer(line);
    }
    return identity.grant().roles().contains(NodeRole.CLOUD)
        ? "{\"status\":503,\"body\":{\"problem\":\"the authority's journal is not open yet: try"
            + " again shortly, or check the node's log\"}}"
        : "{\"error\":\"this node does not run the authority\"}";
  }

  /**
   * Terminates the Akka cluster's actor system, which then restarts. Returns false if the cluster
   * has not started yet.
   */
  boolean restart() {
    var running = clusterManager;
    if (running != null) {
      running.kill();
    }
    return running != null;
  }

  @Override
  public synchronized void close() {
    closed = true;
    var running = clusterManager;
    if (running != null) {
      running.close();
    }
    if (startThread != null) {
      startThread.interrupt();
    }
    var open = authority;
    if (open != null) {
      long until = System.nanoTime() + SHUTDOWN_TIMEOUT.toNanos();
      while (running != null && !running.uptime().isZero() && System.nanoTime() - until < 0) {
        LockSupport.parkNanos(Duration.ofMillis(20).toNanos());
      }
      open.close();
    }
  }
}
