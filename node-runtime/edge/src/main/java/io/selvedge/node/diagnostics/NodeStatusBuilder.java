// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import static io.selvedge.model.EnumNames.kebab;

import io.selvedge.driver.ipsec.ActiveEspBackend;
import io.selvedge.driver.nft.DropCounters;
import io.selvedge.json.Json;
import io.selvedge.membership.AkkaClusterManager;
import io.selvedge.model.EnumNames;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.node.metrics.CertificateDates;
import io.selvedge.node.metrics.NodeMetrics;
import io.selvedge.node.paths.ProbeCounts;
import io.selvedge.node.status.DriverOperationCounter;
import io.selvedge.node.status.MonotonicClock;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.node.status.UplinkInterfaceState;
import io.selvedge.paths.HealthProbeHistory;
import io.selvedge.paths.PathHealth;
import io.selvedge.paths.PathQuality;
import io.selvedge.paths.PeerPath;
import io.selvedge.plan.PeerTunnelPlan;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Builds the {@link NodeStatus}. */
public final class NodeStatusBuilder {
  /**
   * The approximate start time of the process, accurate to a second. Reading the JVM's exact start
   * time would load about a hundred classes.
   */
  private static final long STARTED = System.nanoTime();

  private final String name;
  private final NodeStatusRegistry statusRegistry;
  private final DriverOperationCounter ledger;
  private final Supplier<Duration> agentUptime;
  private final Supplier<@Nullable AkkaClusterManager> cluster;
  private final Supplier<ActiveEspBackend> esp;
  private final DropCounters drops;

  public NodeStatusBuilder(
      String name,
      NodeStatusRegistry statusRegistry,
      DriverOperationCounter ledger,
      Supplier<Duration> agentUptime,
      Supplier<@Nullable AkkaClusterManager> cluster,
      Supplier<ActiveEspBackend> esp,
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
    return Json.write(status());
  }

  /** Returns the Prometheus metrics for the same status data. */
  public NodeMetrics metrics(ProbeCounts probes, Path enrollment) {
    return new NodeMetrics(
        statusRegistry, ledger, probes, drops, new CertificateDates(enrollment), this::uptimes);
  }

  /**
   * Returns the uptimes of the JVM, the node agent and the Akka cluster member. The uptime is zero
   * for a part that is not running.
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

  private NodeStatus status() {
    var fabric = statusRegistry.replication();
    var grant = fabric.grant();
    var clusterManager = cluster.get();
    var uptimes = new TreeMap<String, Double>();
    uptimes().forEach((part, uptime) -> uptimes.put(part, uptime.toMillis() / 1000.0));
    var digests = new LinkedHashMap<String, String>();
    fabric.digests().forEach((scope, digest) -> digests.put(scope.toString(), digest.hex()));
    var rejections = new LinkedHashMap<String, Long>();
    fabric.rejections().forEach((cause, count) -> rejections.put(kebab(cause), count));
    var selection = esp.get();
    return new NodeStatus(
        name,
        grant == null ? List.of() : List.copyOf(grant.roles()),
        grant == null ? null : grant.site(),
        grant == null ? null : grant.fabricAddress(),
        uptimes,
        clusterManager == null ? List.of() : clusterManager.members(),
        digests,
        statusRegistry.paths().peers().values().stream().map(this::tunnel).toList(),
        connectors(),
        RemoteClusterReport.ofNode(statusRegistry),
        selection.backend(),
        selection.fallbackReason(),
        statusRegistry.uplinks().stream().map(NodeStatusBuilder::uplink).toList(),
        statusRegistry.podAddresses(),
        PolicyEnforcementSummary.local(statusRegistry),
        statusRegistry.policyLatencies().samples(),
        ledger.entries(),
        rejections,
        drops(),
        outbox(),
        statusRegistry.problems().faults(),
        fabric.inSync(),
        statusRegistry.health());
  }

  /**
   * Returns the preferred and the active connectors of this node, or null if the node has no choice
   * of connectors.
   */
  private NodeStatus.@Nullable Connectors connectors() {
    var state = statusRegistry.viewAndPlan();
    var settings = state == null ? null : state.view().fabricSettings();
    if (state == null
        || settings == null
        || !settings.hasStandby()
        || settings.connectors().containsKey(state.self())) {
      return null;
    }
    var self = state.self();
    Function<List<RecordSubjectId>, List<String>> names =
        nodes ->
            nodes.stream()
                .flatMap(node -> Stream.ofNullable(state.plan().peers().get(node)))
                .map(PeerTunnelPlan::name)
                .toList();
    return new NodeStatus.Connectors(
        names.apply(state.plan().assignment().preferred()),
        names.apply(state.view().connectorsOf(self)));
  }

  static NodeStatus.Uplink uplink(UplinkInterfaceState state) {
    var budget = state.budget();
    var usage = state.usage();
    return new NodeStatus.Uplink(
        state.device(),
        state.use(),
        state.address(),
        budget == null ? null : budget.bytes(),
        usage == null ? null : usage.bytes(),
        usage == null ? null : usage.since().plusMonths(1).toString());
  }

  private NodeStatus.Tunnel tunnel(PeerPath path) {
    long now = MonotonicClock.nowMillis();
    var known = statusRegistry.tunnels().health().get(path.peer());
    var fault = known == null ? null : known.fault();
    var quality = known == null ? PathQuality.UNKNOWN : known.quality();
    return new NodeStatus.Tunnel(
        path.peer(),
        path.state(),
        path.type(),
        path.details().relay(),
        path.details().standby(),
        path.details().transport().isStream() ? EnumNames.lower(path.details().transport()) : "udp",
        path.details().postQuantum(),
        known == null ? PathHealth.UNKNOWN : known.health(),
        known == null || known.lastReplyAt() == HealthProbeHistory.ProbeSummary.NEVER
            ? null
            : Math.max(0, now - known.lastReplyAt()) / 1000.0,
        quality.isMeasured() ? Math.round(10 * quality.roundTripMillis()) / 10.0 : null,
        quality.isMeasured() ? Math.round(100 * quality.loss()) : null,
        fault == null ? null : new NodeStatus.TunnelFault(fault.step(), fault.text()),
        path.ikeIds(),
        path.childIds(),
        Instant.now().minusMillis(now - path.sinceMillis()));
  }

  private @Nullable Map<String, Long> drops() {
    if (!statusRegistry.started().toCompletableFuture().isDone()) {
      return null; // Frequent status requests would otherwise slow down the start.
    }
    try {
      var packets = new TreeMap<String, Long>();
      drops
          .read()
          .forEach(
              (counter, count) -> packets.put(counter.replace("_dropped", ""), count.packets()));
      return packets;
    } catch (IOException unreadable) {
      return null;
    }
  }

  private NodeStatus.@Nullable PendingReports outbox() {
    var reports = statusRegistry.reports();
    var status = reports.outbox();
    return status == null
        ? null
        : new NodeStatus.PendingReports(
            status.depth(),
            status.bytes(),
            status.oldest(),
            status.epoch(),
            status.acknowledged(),
            status.dropped(),
            reports.failure());
  }
}
