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
 * Starts the cluster plane once the node has its fabric address, and tells it whom the records
 * name; on a cloud node the authority lives there, so it starts when the journal can be opened.
 * Whatever becomes of it, the fabric plane goes on.
 */
final class ClusterStarter implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterStarter.class);
    private static final Backoff BACKOFF =
            Backoff.between(Duration.ofSeconds(1), Duration.ofSeconds(30));

    private static final Duration PATIENCE = Duration.ofSeconds(10);
    private static final Duration GLANCE = Duration.ofMillis(100);
    private static final int FIRST_PROBES = 10;

    /** What entities persist while the node ends still reaches the journal. */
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

    /** Who lives in the plane; null until it may start. */
    private @Nullable ClusterComponent tenant;

    private volatile @Nullable NodeAuthority authority;
    private boolean closed;

    /**
     * @param busy whether the machine has more to do than it can: then paths come first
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
     * More are to come while neighbours hold other records, or a Community lists members of whom
     * nothing is known.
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

    /** Nothing asks before there was a first {@link #update}. */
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

    /** Has the plane connect anew to those that are back after a cut; waits for nothing. */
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
                                "connections to {} may rest for two minutes yet: {}",
                                addresses,
                                failed.getMessage());
                    }
                });
    }

    /** The plane, or null before it has started. */
    @Nullable AkkaClusterManager plane() {
        return plane;
    }

    /** Where nodes' reports go, as soon as the journal is open; null where no authority lives. */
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
                        new IllegalStateException("gossip is behind, and goes first"))
                : open.reports().hand(node, message);
    }

    private boolean isGossipBehind() {
        var gossip = board.backlogs().get("gossip");
        return gossip != null && gossip.isLong();
    }

    /** Never waits for a journal. */
    synchronized void update(View view, ActorRef<NodeGuardian.Message> guardian) {
        latest = view;
        changes.believe(view);
        var running = plane;
        if (running != null) {
            updateSeeds(running, view);
        } else if (tenant != null) {
            start(tenant); // Its key could not be read before.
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
        // Not while the first probes are under way, which take less than this plane's start.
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

    /** Tries until the journal is open. */
    private void open(ActorRef<NodeGuardian.Message> guardian) {
        var provider = NodeAuthority.Provider.find().orElse(null);
        if (provider == null) {
            LOG.error(
                    "this is a cloud node, and was started as an edge is, without the authority: do"
                            + " 'selvedge node install' again, then restart it");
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
                    LOG.error("no authority and no cluster plane on this node yet: {}", why);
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
            LOG.atError().setCause(unreadable).log("no cluster plane: enrol the node again");
        }
    }

    private CompletionStage<String> askNode(IpAddress node, String question, Duration patience) {
        var running = plane;
        return running == null
                ? CompletableFuture.failedStage(
                        new IllegalStateException("this node's cluster plane has not started"))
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

    /** What takes the knowledge of several nodes. */
    DiagnosticsService inquiry() {
        return inquiry;
    }

    /** Answers a line about what the authority decided. */
    String ask(String line) {
        var open = authority;
        return open == null
                ? "{\"error\":\"this node holds no authority, or its journal is not open yet: after a start ask again soon, else see its log\"}"
                : open.answer(line);
    }

    /** Ends the cluster plane's actor system, which starts anew; false before it has started. */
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
