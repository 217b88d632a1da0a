// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import io.selvedge.driver.icmp.IcmpEchoRequestFormat;
import io.selvedge.driver.icmp.IcmpPinger;
import io.selvedge.driver.nft.NftQuotaTrafficDetector;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Problem;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.KernelIpResource;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.replication.trust.TrustedFabricView;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks the whole path from a cloud agent through the connector to the pod network of an edge. One
 * responding edge proves the path, for each next hop.
 *
 * <p>Edges may be switched off, so missing replies alone are not a fault. They are a fault if an
 * edge responds at its fabric address, which the agent reaches through its own tunnel.
 */
final class CloudToEdgePathCheck implements PeriodicHostCheck {

  private static final long INTERVAL_MILLIS = 10_000;

  /**
   * The number of quick runs after edges stop responding. The connector needs these probes to trace
   * a drop, because it starts tracing only after the first probes were lost.
   */
  private static final int QUICK_RUNS = 3;

  /** The number of further edges to probe if the edge that responded last does not respond. */
  private static final int BATCH_SIZE = 8;

  private final IcmpPinger pinger;
  private final NodeStatusRegistry status;

  private final LongSupplier firewall;

  /** The pod CIDR of the edge that responded last, by next hop. */
  private final Map<KernelIpResource.NextHop, Cidr> lastResponders = new HashMap<>();

  /** The position of the next batch. It starts at random, so that agents probe different edges. */
  private int cursor = ThreadLocalRandom.current().nextInt(1 << 20);

  private long interval = IDLE_INTERVAL_MILLIS;

  /** The number of consecutive runs in which no edge responded through some next hop. */
  private int unansweredRuns;

  CloudToEdgePathCheck(IcmpPinger pinger, NodeStatusRegistry status, LongSupplier firewall) {

    this.pinger = pinger;
    this.status = status;

    this.firewall = firewall;
  }

  @Override
  public Object inputs(NodeNetworkPlan plan) {
    return plan.cloud().connectorAddresses().isEmpty()
        ? List.of()
        : List.of(System.identityHashCode(plan), firewall.getAsLong());
  }

  @Override
  public long intervalMillis() {
    return unansweredRuns > 0 && unansweredRuns <= QUICK_RUNS ? 0 : interval;
  }

  @Override
  public @Nullable Problem run(NodeNetworkPlan plan) throws IOException {
    int unansweredBefore = unansweredRuns;
    unansweredRuns = 0;
    var state = status.viewAndPlan();
    var own = plan.ownAddress();
    var prefixes = plan.cloud().connectorsByPrefix();
    if (state == null || own == null || prefixes.isEmpty()) {
      return null;
    }
    var view = state.view();
    // With more agents than edges, the agents together still probe each edge only once per
    // interval, because an edge's uplink may be metered.
    long agents =
        view.grants().values().stream()
            .filter(each -> !each.payload().isEdge() && !each.payload().isConnector())
            .count();
    interval = INTERVAL_MILLIS * Math.max(1, agents / prefixes.size());
    var byHop = new LinkedHashMap<KernelIpResource.NextHop, List<Cidr>>();
    for (var planned : plan.ip().values()) {
      if (planned.resource() instanceof KernelIpResource.Route route
          && route.table() == HostNetworkSettings.EDGE_TABLE
          && !plan.cloud().connectorsByRemotePrefix().containsKey(route.to())) {
        var to = route.to();
        var hop = route.nextHop();
        var connectors =
            prefixes.getOrDefault(to, List.of()).stream().filter(to::hasFamilyOf).toList();
        if (hop != null) {
          byHop.computeIfAbsent(hop, _ -> new ArrayList<>()).add(to);
        } else if (!connectors.isEmpty()
            && plan.cloud().gateways().stream().anyMatch(to::hasFamilyOf)) {
          return Problem.error(
              "pods cannot reach edges: no working next hop to the connector's address "
                  + connectors.getFirst(),
              "check that Flannel or Calico runs on both nodes");
        }
      }
    }
    lastResponders.keySet().retainAll(byHop.keySet());
    for (var each : byHop.entrySet()) {
      var unanswered = probe(each.getKey(), each.getValue());
      if (!unanswered.isEmpty()) {
        unansweredRuns = unansweredBefore + 1;
        var fault = diagnose(each.getKey(), unanswered, own, view);
        if (fault != null) {
          return fault;
        }
      }
    }
    return null;
  }

  /** Probes some edges, and returns them if none responds. Otherwise returns an empty set. */
  private Set<Cidr> probe(KernelIpResource.NextHop hop, List<Cidr> edges) throws IOException {
    var batch = new LinkedHashSet<Cidr>();
    var last = lastResponders.get(hop);
    if (last != null && edges.contains(last)) {
      var probed = Objects.requireNonNullElse(last.probeAddress(), last.gateway());
      if (!ping(hop.source(), List.of(probed), 1).isEmpty()) {
        return Set.of();
      }
      batch.add(last);
    }
    for (int i = 0; i < BATCH_SIZE; i++) {
      batch.add(edges.get(Math.floorMod(cursor++, edges.size())));
    }
    // An edge whose own forward chain drops the probes still responds at its gateway address.
    var byPodAddress = new HashMap<IpAddress, Cidr>();
    for (var pods : batch) {
      byPodAddress.put(pods.gateway(), pods);
      Stream.ofNullable(pods.probeAddress()).forEach(each -> byPodAddress.put(each, pods));
    }
    var responders = ping(hop.source(), byPodAddress.keySet(), 4);
    if (responders.isEmpty()) {
      return batch;
    }
    lastResponders.put(hop, Objects.requireNonNull(byPodAddress.get(responders.getFirst())));
    return Set.of();
  }

  /** Returns the fault for edges that do not respond, or null if they may be switched off. */
  private @Nullable Problem diagnose(
      KernelIpResource.NextHop hop, Set<Cidr> edges, IpAddress own, TrustedFabricView view)
      throws IOException {

    var byFabricAddress = new HashMap<IpAddress, Cidr>();
    for (var pods : edges) {
      var node = view.podCidrOwner(pods);
      var grant = view.nodeGrant(node);
      if (grant != null) {
        byFabricAddress.put(grant.fabricAddress(), pods);
      }
    }
    var running = ping(own, byFabricAddress.keySet(), 1);
    if (!running.isEmpty()) {
      var pods = Objects.requireNonNull(byFabricAddress.get(running.getFirst()));
      lastResponders.put(hop, pods);
      var format =
          IcmpEchoRequestFormat.of(hop.source(), NftQuotaTrafficDetector.AGENT_PROBE_BYTES);
      var patient = new IcmpPinger.PingSeries(format, List.of(pods.gateway()), 10, 50, 3_500);
      if (pinger.send(patient).stream().anyMatch(IcmpPinger.EchoResult::isAnswered)) {
        return null; // The link is too slow for the short timeout, or has loss.
      }
      return Problem.symptom("pods cannot reach edges")
          .withDetails(
              "the pod network %s does not respond via %s on %s, although its edge is running"
                  .formatted(pods, hop.via(), hop.device()));
    }
    return null;
  }

  /** Returns the addresses that respond to one of at most {@code attempts} pings. */
  private SortedSet<IpAddress> ping(IpAddress from, Collection<IpAddress> to, int attempts)
      throws IOException {
    var format = IcmpEchoRequestFormat.of(from, NftQuotaTrafficDetector.AGENT_PROBE_BYTES);
    return pinger.responders(format, to, attempts, attempts == 1 ? 1_000 : 500);
  }
}
