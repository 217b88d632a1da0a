// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node;

import akka.actor.typed.ActorRef;
import io.selvedge.driver.Commands;
import io.selvedge.driver.ip.StalledConnections;
import io.selvedge.membership.AkkaClusterManager;
import io.selvedge.membership.ClusterComponent;
import io.selvedge.membership.ClusterSettings;
import io.selvedge.membership.ClusterTimings;
import io.selvedge.membership.RemoteQueryService;
import io.selvedge.membership.TlsStores;
import io.selvedge.model.Backoff;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.Role;
import io.selvedge.model.Subject;
import io.selvedge.node.cluster.ClusterJoinGate;
import io.selvedge.node.cluster.ReachedPeers;
import io.selvedge.node.core.NodeInput;
import io.selvedge.node.diagnostics.ChangeLog;
import io.selvedge.node.diagnostics.DiagnosticsService;
import io.selvedge.node.renewal.OwnCertificate;
import io.selvedge.node.renewal.Renewal;
import io.selvedge.node.report.ReportSink;
import io.selvedge.node.settings.Identity;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.node.status.Backlog;
import io.selvedge.node.status.StatusRegistry;
import io.selvedge.node.status.SteadyClock;
import io.selvedge.paths.Health;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.View;
import io.selvedge.report.Receipt;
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
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts the node's Akka cluster member once the node has its fabric address, and updates the seed nodes from the records.
 * <p>On a cloud node the authority runs in the Akka cluster, so the start is delayed until the journal can be opened. A failure of the Akka cluster does not affect the node agent.
 */
final class ClusterStarter implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterStarter.class);
    private static final Backoff BACKOFF =
            Backoff.between(Duration.ofSeconds(1), Duration.ofSeconds(30));

    private static final Duration PATIENCE = Duration.ofSeconds(10);
    private static final Duration GLANCE = Duration.ofMillis(100);
    private static final int FIRST_PROBES = 10;

    /**
     * The maximum time to wait for the actor system at shutdown, so that the entities' last events still reach the journal.
     */
    private static final Duration END_WITHIN = Duration.ofSeconds(5);

    private final NodeSettings settings;
    private final Identity identity;
    private final StatusRegistry board;
    private final BooleanSupplier busy;
    private final ClusterJoinGate turn;
    private final ChangeLog changes = new ChangeLog(System::nanoTime);
    private final DiagnosticsService inquiry;
    private final OwnCertificate certificate;
    private volatile @Nullable AkkaClusterManager plane;
    private volatile @Nullable View latest;
    private @Nullable Thread opening;

    /**
     * The component to run in the Akka cluster, or null until the cluster may start.
     */
    private @Nullable ClusterComponent tenant;

    private volatile @Nullable NodeAuthority authority;
    private boolean closed;

    /**
     * Creates a starter that does nothing until the first {@link #update}.
     * @param busy returns whether the host is overloaded, in which case tunnel setup has priority over joining
     */
    ClusterStarter(
            NodeSettings settings,
            Identity identity,
            StatusRegistry board,
            BooleanSupplier busy,
            DiagnosticsService.Pods pods) {
        this.settings = settings;
        this.identity = identity;
        this.board = board;
        this.busy = busy;
        this.turn = new ClusterJoinGate(busy, this::paths, PATIENCE);
        this.inquiry =
                new DiagnosticsService(
                        board, changes, this::askNode, pods, this::absent, this::problems);
        this.certificate =
                new OwnCertificate(
                        settings.enrolment(),
                        key -> believed().trust().isUnlimited(key),
                        board.faults());
        certificate.watch();
    }

    /**
     * Returns the current peer paths. They are marked incomplete while more peers are expected, that is, while records are out of sync with gossip neighbors or a Community has members whose grants are unknown.
     */
    private StatusRegistry.Paths paths() {
        var view = believed();
        boolean known =
                view.communities().entrySet().stream()
                        .filter(each -> view.isMember(identity.subject(), each.getKey()))
                        .allMatch(each ->
                                view.members(each.getKey())
                                        .equals(each.getValue().payload().members()));
        var paths = board.paths();
        return new StatusRegistry.Paths(
                paths.peers(), paths.complete() && known && board.fabric().inSync());
    }

    /**
     * Returns the current view. Must not be called before the first {@link #update}.
     */
    private View believed() {
        return Objects.requireNonNull(latest);
    }

    private String tell(IpAddress asker, String line) {
        return line.startsWith(Renewal.START) ? certificate.take(line) : inquiry.tell(asker, line);
    }

    private CompletionStage<String> deliver(IpAddress node, String renewal) {
        return node.equals(identity.grant().fabricAddress())
                ? CompletableFuture.completedStage(certificate.take(renewal))
                : askNode(node, renewal, PATIENCE);
    }

    /**
     * Terminates stalled Akka connections to peers that have recovered from an outage, so that Akka reconnects immediately. Does not block.
     */
    void reconnect(Set<Subject> peers) {
        var view = latest;
        if (view == null || plane == null) {
            return;
        }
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
                        new StalledConnections(new Commands(List.of()), settings.clusterPort())
                                .end(addresses);
                    } catch (IOException failed) {
                        LOG.info(
                                "failed to reset stalled connections to {}, so" + " reconnecting may take up to two minutes: {}",
                                addresses,
                                failed.getMessage());
                    }
                });
    }

    /**
     * Returns the Akka cluster manager, or null if the cluster has not started yet.
     */
    @Nullable AkkaClusterManager plane() {
        return plane;
    }

    /**
     * Returns the sink for node reports, or null if this is not a cloud node. The sink rejects reports until the journal is open.
     */
    @Nullable ReportSink reports() {
        return identity.grant().roles().contains(Role.CLOUD) ? this::hand : null;
    }

    private CompletionStage<Receipt> hand(Subject node, ReportMessage.FromNode message) {
        var open = authority;
        if (open == null) {
            return CompletableFuture.failedFuture(
                    new IllegalStateException("the authority's journal is not open yet"));
        }
        return isGossipBehind() && busy.getAsBoolean()
                ? CompletableFuture.failedFuture(
                        new IllegalStateException("the host is overloaded, and the gossip backlog has" + " priority over reports"))
                : open.reports().hand(node, message);
    }

    private boolean isGossipBehind() {
        var gossip = board.backlogs().get("gossip");
        return gossip != null && gossip.isLong();
    }

    /**
     * Applies a new view, and starts the Akka cluster in the background on the first call. Never waits for the journal.
     */
    synchronized void update(View view, ActorRef<NodeGuardian.Message> guardian) {
        latest = view;
        changes.believe(view);
        var running = plane;
        if (running != null) {
            updateSeeds(running, view);
        } else if (tenant != null) {
            start(tenant); // Retry, because the TLS key could not be read earlier.
        } else if (opening == null) {
            boolean cloud = identity.grant().roles().contains(Role.CLOUD);
            opening =
                    Thread.ofVirtual()
                            .name("cluster-start")
                            .start(cloud ? () -> open(guardian) : this::join);
        }
    }

    private static void updateSeeds(AkkaClusterManager running, View view) {
        running.update(
                view.grants().values().stream()
                        .map(grant -> grant.payload())
                        .filter(NodeGrant::hasAuthority)
                        .map(NodeGrant::fabricAddress)
                        .toList());
    }

    private void join() {
        // Let the first health probes finish, because they take less time than starting the Akka
        // cluster.
        for (int i = 0; i < FIRST_PROBES && board.health() == Health.UNKNOWN; i++) {
            LockSupport.parkNanos(GLANCE.toNanos());
        }
        turn.await();
        synchronized (this) {
            if (!closed) {
                tenant = new RemoteQueryService(this::tell);
                start(tenant);
            }
        }
    }

    /**
     * Opens the authority, retrying with backoff until its journal is available.
     */
    private void open(ActorRef<NodeGuardian.Message> guardian) {
        var provider = NodeAuthority.Provider.find().orElse(null);
        if (provider == null) {
            LOG.error(
                    "this cloud node was started with an edge node's class path," + " which lacks the authority: run 'selvedge node install' again" + " and restart the node");
            return;
        }
        var backoff = BACKOFF;
        var said = "";
        while (!Thread.currentThread().isInterrupted()) {
            try {
                begin(provider.open(settings, host(guardian)));
                return;
            } catch (IOException | RuntimeException refused) {
                var why = String.valueOf(refused.getMessage());
                if (!why.equals(said)) {
                    LOG.error("cannot start the authority and the Akka cluster on this node yet: {}", why);
                    said = why;
                }
                LockSupport.parkNanos(backoff.pause().toNanos());
                backoff = backoff.doubled();
            }
        }
    }

    private NodeAuthority.Host host(ActorRef<NodeGuardian.Message> guardian) {
        return new NodeAuthority.Host(
                identity,
                this::believed,
                board.faults(),
                this::deliver,
                this::seen,
                inquiry::answer,
                changes::heard,
                writer -> {
                    var answer = new CompletableFuture<List<SignedRecord>>();
                    guardian.tell(new NodeGuardian.Give(writer, answer));
                    return answer;
                },
                records ->
                        guardian.tell(new NodeGuardian.Happened(new NodeInput.Published(records))));
    }

    private Map<String, Instant> seen() {
        var now = Instant.now();
        var seen = board.tunnels().provenAt(now, SteadyClock.nowMillis());
        seen.put(identity.grant().name(), now);
        return seen;
    }

    private synchronized void begin(NodeAuthority opened) {
        if (closed) {
            opened.close();
        } else {
            authority = opened;
            tenant = opened.tenant().and(new RemoteQueryService(this::tell));
            start(tenant);
        }
    }

    private void start(ClusterComponent tenant) {
        try {
            var stores = TlsStores.in(settings.enrolment());
            var started =
                    AkkaClusterManager.start(
                            ClusterSettings.of(identity.grant(), settings.clusterPort(), stores),
                            ClusterTimings.defaults(),
                            new ReachedPeers(board),
                            tenant);
            plane = started;
            board.watch(
                    "cluster-mailboxes",
                    () -> new Backlog(started.mailboxes().waiting(), started.mailboxes().shed()));
            if (latest != null) {
                updateSeeds(started, latest);
            }
        } catch (IOException unreadable) {
            LOG.atError().setCause(unreadable).log("failed to start the Akka cluster because the TLS stores cannot be" + " read: enroll the node again");
        }
    }

    private CompletionStage<String> askNode(IpAddress node, String question, Duration patience) {
        var running = plane;
        return running == null
                ? CompletableFuture.failedStage(
                        new IllegalStateException("the local node has not started its Akka cluster member yet"))
                : running.ask(node, question, patience);
    }

    private Optional<String> absent(String name) {
        var open = authority;
        return open == null ? Optional.empty() : open.absent(name);
    }

    private List<String> problems() {
        var open = authority;
        return open == null ? List.of() : open.problems();
    }

    /**
     * Returns the service that answers diagnostic queries involving several nodes.
     */
    DiagnosticsService inquiry() {
        return inquiry;
    }

    /**
     * Passes a request line to the authority's API and returns the JSON response.
     */
    String ask(String line) {
        var open = authority;
        return open == null
                ? "{\"error\":\"this node does not run the authority, or its journal" + " is not open yet: if the node has just started, try again shortly;" + " otherwise check its log\"}"
                : open.answer(line);
    }

    /**
     * Terminates the Akka cluster's actor system, which then restarts. Returns false if the cluster has not started yet.
     */
    boolean restart() {
        var running = plane;
        if (running != null) {
            running.kill();
        }
        return running != null;
    }

    @Override
    public synchronized void close() {
        closed = true;
        var running = plane;
        if (running != null) {
            running.close();
        }
        if (opening != null) {
            opening.interrupt();
        }
        var open = authority;
        if (open != null) {
            long until = System.nanoTime() + END_WITHIN.toNanos();
            while (running != null && !running.uptime().isZero() && System.nanoTime() - until < 0) {
                LockSupport.parkNanos(Duration.ofMillis(20).toNanos());
            }
            open.close();
        }
    }
}
