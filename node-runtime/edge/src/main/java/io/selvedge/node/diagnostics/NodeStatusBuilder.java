// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import static io.selvedge.model.EnumNames.kebab;
import static io.selvedge.model.EnumNames.lower;

import io.selvedge.driver.ipsec.EspBackend;
import io.selvedge.driver.nft.DropCounters;
import io.selvedge.json.Json;
import io.selvedge.membership.AkkaClusterManager;
import io.selvedge.model.Subject;
import io.selvedge.node.metrics.CertificateDates;
import io.selvedge.node.metrics.NodeMetrics;
import io.selvedge.node.paths.ProbeCounts;
import io.selvedge.node.status.DriverOperationCounter;
import io.selvedge.node.status.MonotonicClock;
import io.selvedge.node.status.StatusRegistry;
import io.selvedge.node.status.UplinkState;
import io.selvedge.paths.HealthProbeHistory;
import io.selvedge.paths.PathHealth;
import io.selvedge.paths.PathQuality;
import io.selvedge.paths.PeerHealth;
import io.selvedge.paths.PeerPath;
import io.selvedge.plan.ConnectorRanker;
import io.selvedge.plan.PeerPlan;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Builds a node's status as a JSON document in the format of {@code status.schema.json}. */
public final class NodeStatusBuilder {
    /**
     * The approximate start time of the process, accurate to a second. Reading the JVM's exact
     * start time would load about a hundred classes.
     */
    private static final long STARTED = System.nanoTime();

    private final String name;
    private final StatusRegistry statusRegistry;
    private final DriverOperationCounter ledger;
    private final Supplier<Duration> agentUptime;
    private final Supplier<@Nullable AkkaClusterManager> cluster;
    private final Supplier<EspBackend> esp;
    private final DropCounters drops;

    public NodeStatusBuilder(
            String name,
            StatusRegistry statusRegistry,
            DriverOperationCounter ledger,
            Supplier<Duration> agentUptime,
            Supplier<@Nullable AkkaClusterManager> cluster,
            Supplier<EspBackend> esp,
            DropCounters drops) {
        this.esp = esp;
        this.name = name;
        this.statusRegistry = statusRegistry;
        this.ledger = ledger;
        this.agentUptime = agentUptime;
        this.cluster = cluster;
        this.drops = drops;
    }

    public String json() {
        return Json.write(document());
    }

    /** Returns the Prometheus metrics for the same status data. */
    public NodeMetrics metrics(ProbeCounts probes, Path enrollment) {
        return new NodeMetrics(
                statusRegistry,
                ledger,
                probes,
                drops,
                new CertificateDates(enrollment),
                this::uptimes);
    }

    /**
     * Returns the uptimes of the JVM, the node agent and the Akka cluster member. The uptime is
     * zero for a part that is not running.
     */
    SortedMap<String, Duration> uptimes() {
        var clusterManager = cluster.get();
        return new TreeMap<>(
                Map.of(
                        "jvm",
                        Duration.ofNanos(System.nanoTime() - STARTED),
                        "fabric",
                        agentUptime.get(),
                        "cluster",
                        clusterManager == null ? Duration.ZERO : clusterManager.uptime()));
    }

    private Map<String, @Nullable Object> document() {
        var fabric = statusRegistry.replication();
        var grant = fabric.grant();
        var clusterManager = cluster.get();
        var document = new LinkedHashMap<String, @Nullable Object>();
        document.put("node", name);
        document.put(
                "roles",
                grant == null
                        ? List.of()
                        : grant.roles().stream().map(role -> role.toString()).toList());
        document.put("site", grant == null ? null : grant.site());
        document.put("fabricAddress", grant == null ? null : grant.fabricAddress().toString());
        var uptimes = new LinkedHashMap<String, Double>();
        uptimes().forEach((part, uptime) -> uptimes.put(part, seconds(uptime)));
        document.put("uptimeSeconds", uptimes);
        document.put("members", clusterManager == null ? List.of() : members(clusterManager));
        var digests = new LinkedHashMap<String, String>();
        fabric.digests().forEach((scope, digest) -> digests.put(scope.toString(), digest.hex()));
        document.put("digests", digests);
        document.put(
                "tunnels",
                statusRegistry.paths().peers().values().stream().map(this::tunnel).toList());
        document.put("connectors", connectors());
        document.put("clusters", RemoteClusterReport.ofNode(statusRegistry));
        document.put("esp", esp.get().toString());
        document.put(
                "uplinks",
                statusRegistry.uplinks().stream().map(NodeStatusBuilder::uplink).toList());
        document.put("podAddresses", statusRegistry.podAddresses());
        document.put("networkPolicy", networkPolicy());
        document.put("operations", operations());
        var refusals = new LinkedHashMap<String, Long>();
        fabric.rejections().forEach((cause, count) -> refusals.put(kebab(cause), count));
        document.put("rejections", refusals);
        document.put("drops", drops());
        document.put("outbox", outbox());
        document.put("faults", statusRegistry.problems().faults());
        document.put("inSync", fabric.inSync());
        document.put("health", lower(statusRegistry.health()));
        return document;
    }

    /**
     * Returns the preferred and the active connectors of this node, or null if the node has no
     * choice of connectors.
     */
    private @Nullable Map<String, List<String>> connectors() {
        var state = statusRegistry.viewAndPlan();
        var settings = state == null ? null : state.view().settings();
        if (state == null
                || settings == null
                || !settings.payload().hasStandby()
                || settings.payload().connectors().containsKey(state.plan().self())) {
            return null;
        }
        var self = state.plan().self();
        Function<List<Subject>, List<String>> names =
                nodes ->
                        nodes.stream()
                                .flatMap(node -> Stream.ofNullable(state.plan().peers().get(node)))
                                .map(PeerPlan::name)
                                .toList();
        return new TreeMap<>(
                Map.of(
                        "preferred",
                        names.apply(
                                ConnectorRanker.preferred(
                                        self, settings.payload().connectors().keySet())),
                        "active",
                        names.apply(state.view().connectorsOf(self))));
    }

    private Map<String, @Nullable Object> networkPolicy() {
        var state = statusRegistry.policyState();
        var policy = PolicySummary.local(statusRegistry).fields();
        policy.put("updating", state.policies().updating());
        policy.put("pods", state.attachments().size());
        var samples = statusRegistry.policyLatencies().samples();
        policy.put(
                "changes",
                Map.of("count", samples.count(), "recentMicros", samples.recentMicros()));
        return policy;
    }

    private static Map<String, @Nullable Object> uplink(UplinkState state) {
        var uplink = new LinkedHashMap<String, @Nullable Object>();
        var budget = state.budget();
        var usage = state.usage();
        uplink.put("device", state.device());
        uplink.put("state", lower(state.use()));
        uplink.put("address", Objects.toString(state.address(), null));
        uplink.put("budgetBytes", budget == null ? null : budget.bytes());
        uplink.put("usedBytes", usage == null ? null : usage.bytes());
        uplink.put("renews", usage == null ? null : usage.since().plusMonths(1).toString());
        return uplink;
    }

    private static List<Map<String, Object>> members(AkkaClusterManager clusterManager) {
        return clusterManager.members().stream()
                .<Map<String, Object>>map(member ->
                        Map.of(
                                "address", member.address(),
                                "status", member.status(),
                                "dataCenter", member.dataCenter(),
                                "reachable", member.reachable()))
                .toList();
    }

    private static void health(Map<String, @Nullable Object> tunnel, @Nullable PeerHealth known) {
        tunnel.put("health", lower(known == null ? PathHealth.UNKNOWN : known.health()));
        tunnel.put(
                "lastProbeSuccessSecondsAgo",
                known == null || known.lastReplyAt() == HealthProbeHistory.ProbeSummary.NEVER
                        ? null
                        : (MonotonicClock.nowMillis() - known.lastReplyAt()) / 1000.0);
        var path = known == null ? PathQuality.UNKNOWN : known.quality();
        tunnel.put(
                "roundTripMillis",
                path.isMeasured() ? Math.round(10 * path.roundTripMillis()) / 10.0 : null);
        tunnel.put("lossPercent", path.isMeasured() ? Math.round(100 * path.loss()) : null);
        var fault = known == null ? null : known.fault();
        tunnel.put(
                "fault",
                fault == null
                        ? null
                        : Map.of("step", lower(fault.step()), "message", fault.text()));
    }

    private Map<String, @Nullable Object> tunnel(PeerPath path) {
        long age = MonotonicClock.nowMillis() - path.sinceMillis();
        var tunnel = new LinkedHashMap<String, @Nullable Object>();
        tunnel.put("peer", path.peer());
        tunnel.put("state", lower(path.state()));
        tunnel.put("path", lower(path.type()));
        tunnel.put("relay", path.details().relay());
        tunnel.put("standby", path.details().standby());
        tunnel.put("transport", path.details().tcp() ? "tcp" : "udp");
        health(tunnel, statusRegistry.tunnels().health().get(path.peer()));
        tunnel.put("ikeIds", path.ikeIds());
        tunnel.put("childIds", path.childIds());
        tunnel.put("since", Instant.now().minusMillis(age).toString());
        return tunnel;
    }

    private Map<String, Object> operations() {
        var operations = new LinkedHashMap<String, Object>();
        ledger.entries()
                .forEach((driver, entry) -> {
                    var counted = new LinkedHashMap<String, @Nullable Object>();
                    counted.put("count", entry.count());
                    counted.put("lastCause", entry.lastCause());
                    var at = entry.lastAt();
                    counted.put("lastAt", at == null ? null : at.toString());
                    operations.put(driver, counted);
                });
        return operations;
    }

    private @Nullable Map<String, Long> drops() {
        if (!statusRegistry.started().toCompletableFuture().isDone()) {
            return null; // Frequent status requests would otherwise slow down the start.
        }
        try {
            var packets = new TreeMap<String, Long>();
            drops.read()
                    .forEach((counter, count) ->
                            packets.put(counter.replace("_dropped", ""), count.packets()));
            return packets;
        } catch (IOException unreadable) {
            return null;
        }
    }

    private @Nullable Map<String, @Nullable Object> outbox() {
        var reports = statusRegistry.reports();
        var status = reports.outbox();
        if (status == null) {
            return null;
        }
        var outbox = new LinkedHashMap<String, @Nullable Object>();
        outbox.put("depth", status.depth());
        outbox.put("bytes", status.bytes());
        outbox.put("oldest", status.oldest() == null ? null : status.oldest().toString());
        outbox.put("epoch", status.epoch());
        outbox.put("acknowledged", status.acknowledged());
        outbox.put("dropped", status.dropped());
        outbox.put("failure", reports.failure());
        return outbox;
    }

    private static double seconds(Duration duration) {
        return duration.toMillis() / 1000.0;
    }
}
