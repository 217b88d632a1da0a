// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import io.selvedge.driver.nft.FirewallDropLog;
import io.selvedge.driver.nft.FirewallDropLog.BlockedTraffic;
import io.selvedge.driver.nft.HostFirewall;
import io.selvedge.driver.nft.NftBlockedPortRecorder;
import io.selvedge.driver.nft.NftBlockedPortRecorder.PodPort;
import io.selvedge.driver.nft.NftDroppedFlowRecorder;
import io.selvedge.driver.nft.NftPacketTracer;
import io.selvedge.driver.nft.NftPacketTracer.Drop;
import io.selvedge.driver.nft.RequiredTraffic;
import io.selvedge.model.Cidr;
import io.selvedge.model.Problem;
import io.selvedge.model.TextFormatting;
import io.selvedge.node.health.HostRoutesCheck.TestFlow;
import io.selvedge.node.status.MonotonicClock;
import io.selvedge.paths.PathHealth;
import io.selvedge.plan.KernelIpResource;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.PeerTunnelPlan;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reports everything that the host's firewall blocks as one fault, with one command that repairs
 * it. The evidence comes from the test packets of {@link FirewallProber}, from the traces of other
 * components in the {@link FirewallDropLog}, and from real connections where the host cannot create
 * a test packet: to published ports, and from the pods of a cloud agent.
 */
final class FirewallCheck implements PeriodicHostCheck {
  private static final long CLOUD_AGENT_INTERVAL_MILLIS = 10_000;

  /** The time between two traces on a cloud agent that find no firewall. */
  private static final long TRACE_PAUSE_MILLIS = 60_000;

  private static final int MAX_FLOWS = 32;

  /** Matches the chains that enforce NetworkPolicies or may do so, whose drops are intended. */
  private static final Pattern POLICY_CHAIN = Pattern.compile("(?i)\\b(cali|kube|legacy)");

  private final HostChecks.Dependencies deps;
  private final Set<String> disabled;
  private final FirewallProber prober;
  private final Supplier<List<TestFlow>> testFlows;
  private final LongSupplier firewallChanges;
  private volatile Set<RequiredTraffic> blockedTraffic = Set.of();

  private long checkedRevision;
  private boolean isCloudAgent;
  private long nextTraceAt = Long.MIN_VALUE;
  private List<BlockedTraffic> toEdges = List.of();
  private Set<PodPort> blockedPorts = Set.of();

  /** The state for which the test packets last passed, so that unrelated events send none. */
  private @Nullable Object lastPassed;

  FirewallCheck(
      HostChecks.Dependencies deps,
      Supplier<List<TestFlow>> testFlows,
      LongSupplier firewallChanges) {
    this.deps = deps;
    this.testFlows = testFlows;
    this.firewallChanges = firewallChanges;
    disabled = deps.settings().disabledChecks();
    var gossip = deps.statusRegistry().gossipRequested();
    prober =
        new FirewallProber(
            deps.host(), deps.pod(), deps.settings().controlPort(), () -> gossip.set(true));
  }

  /** Returns the node's fault if the firewall blocks one of the kinds of traffic, or else null. */
  @Nullable Problem faultBlocking(RequiredTraffic... kinds) {
    return Stream.of(kinds).anyMatch(blockedTraffic::contains)
        ? deps.statusRegistry().problems().get(FirewallDropLog.FAULT)
        : null;
  }

  @Override
  public Object inputs(NodeNetworkPlan plan) {
    return List.of(
        firewallChanges.getAsLong(),
        deps.monitorEvents().getAsLong(),
        testFlows.get(),
        plan.cloud().connectorsByPrefix().isEmpty(),
        deps.drops().all());
  }

  @Override
  public long intervalMillis() {
    return isCloudAgent ? CLOUD_AGENT_INTERVAL_MILLIS : IDLE_INTERVAL_MILLIS;
  }

  @Override
  public @Nullable Problem run(NodeNetworkPlan plan) throws IOException {
    long revision = firewallChanges.getAsLong();
    boolean changed = revision != checkedRevision;
    checkedRevision = revision;
    var blocked = new ArrayList<>(deps.drops().all());
    var edges = plan.cloud().connectorsByPrefix().keySet();
    isCloudAgent = !edges.isEmpty() && !disabled.contains("forwarding");
    if (isCloudAgent) {
      blocked.addAll(observeConnectionsTo(edges, changed));
    }
    var probe = plan.first(KernelIpResource.ProbeNetns.class);
    if (probe != null && !disabled.contains(RequiredTraffic.PUBLISHED_PORTS.checkName())) {
      observePublishedPorts(probe.bridge(), changed, blocked);
    }
    var flows = testFlows.get();
    var state = List.of(revision, flows, MonotonicClock.nowMillis() / IDLE_INTERVAL_MILLIS);
    int observed = blocked.size();
    var withoutRule = state.equals(lastPassed) ? null : prober.run(flows, blocked);
    lastPassed = withoutRule == null && blocked.size() == observed ? state : null;
    blockedTraffic = blocked.stream().map(BlockedTraffic::traffic).collect(Collectors.toSet());
    return blocked.isEmpty() ? withoutRule : describe(plan, blocked);
  }

  List<BlockedTraffic> observeConnectionsTo(Set<Cidr> edges, boolean changed) throws IOException {
    var flows =
        new NftDroppedFlowRecorder(deps.host()).read(edges).stream().limit(MAX_FLOWS).toList();
    if (flows.isEmpty() || changed) {
      toEdges = List.of();
      nextTraceAt = Long.MIN_VALUE;
    }
    if (toEdges.isEmpty() && !flows.isEmpty() && MonotonicClock.nowMillis() >= nextTraceAt) {
      var dropped =
          new NftPacketTracer(deps.host())
              .trace(flows, () -> {})
              .blocked(RequiredTraffic.PODS, flows);
      toEdges =
          dropped.stream()
              .filter(each ->
                  !POLICY_CHAIN.matcher(each.drop().table() + " " + each.drop().chain()).find())
              .toList();
      if (!dropped.isEmpty()) {
        nextTraceAt = MonotonicClock.nowMillis() + TRACE_PAUSE_MILLIS;
      }
    }
    return toEdges;
  }

  private void observePublishedPorts(String bridge, boolean changed, List<BlockedTraffic> blocked)
      throws IOException {
    var recorder = new NftBlockedPortRecorder(deps.host(), bridge);
    if (changed) {
      // Only the ports that were already reported are forgotten. Any other drop may be the
      // effect of this very change.
      recorder.forget(blockedPorts);
    }
    blockedPorts = recorder.read();
    var firewall = blockedPorts.isEmpty() ? null : new HostFirewall(deps.host());
    for (var port : blockedPorts.stream().limit(MAX_FLOWS).toList()) {
      var drop = Objects.requireNonNull(firewall).suspectedForwardChain(port.pod().isV6());
      if (drop != null) {
        blocked.add(new BlockedTraffic(RequiredTraffic.PUBLISHED_PORTS, port, drop));
      }
    }
  }

  /** Describes the firewall that blocks the most basic traffic. The details also name any other. */
  private Problem describe(NodeNetworkPlan plan, List<BlockedTraffic> blocked) throws IOException {
    var firewall = new HostFirewall(deps.host());
    blocked.sort(Comparator.comparing(BlockedTraffic::traffic).thenComparing(Object::toString));
    var names = new HashMap<Drop, String>();
    var details = new LinkedHashMap<Object, String>();
    for (var each : blocked) {
      names.computeIfAbsent(each.drop(), firewall::nameOf);
      details.putIfAbsent(
          List.of(each.traffic(), each.drop()),
          "%s: %s drops %s".formatted(each.traffic(), each.drop(), each.example()));
    }
    var name = Objects.requireNonNull(names.get(blocked.getFirst().drop()));
    blocked.removeIf(each -> !name.equals(names.get(each.drop())));
    var kinds = blocked.stream().map(BlockedTraffic::traffic).distinct().toList();
    kinds.stream()
        .filter(kind -> !kind.checkName().isEmpty())
        .forEach(kind -> details.put(kind, howToAccept(kind)));
    var rules = RequiredFirewallRuleTable.of(plan, deps.settings(), deps.edge(), blocked);
    var closed = RequiredFirewallRuleTable.closedPrefixes(plan, deps.edge());
    var problem =
        Problem.error(
                "the host's firewall (%s) blocks %s"
                    .formatted(name, TextFormatting.abbreviate(kinds, 4)),
                "run: " + firewall.allowCommand(blocked, rules, closed))
            .withDetails(details.values().toArray(String[]::new));
    return blockedTraffic.equals(Set.of(RequiredTraffic.TUNNELS)) && isConnected(plan)
        ? problem.withSeverity(Problem.Severity.WARNING)
        : problem;
  }

  /**
   * Returns whether a tunnel to or from a connector works. Dropped IKE packets are then no error,
   * because they may come from an unknown peer, and traffic between edges can use the relay.
   */
  private boolean isConnected(NodeNetworkPlan plan) {
    var tunnels = deps.statusRegistry().tunnels().health();
    return plan.peers().values().stream()
        .filter(peer -> peer.kind() == PeerTunnelPlan.PeeringReason.CONNECTOR)
        .map(peer -> tunnels.get(peer.name()))
        .anyMatch(tunnel -> tunnel != null && tunnel.health() == PathHealth.HEALTHY);
  }

  static String howToAccept(RequiredTraffic traffic) {
    return "to block %s on purpose, add %s to disabled-checks"
        .formatted(traffic, traffic.checkName());
  }
}
