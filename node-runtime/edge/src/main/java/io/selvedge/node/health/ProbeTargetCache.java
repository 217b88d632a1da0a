// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import io.selvedge.driver.CommandRunner;
import io.selvedge.model.IpAddress;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.plan.KernelIpResource.ProbeNetns;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.PeerTunnelPlan;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Computes and caches the source and destination addresses of the health probes for each peer. Not
 * thread-safe.
 */
final class ProbeTargetCache {
  private final CommandRunner host;
  private final CommandRunner pod;
  private final Map<RecordSubjectId, List<ProbeTarget>> cache = new HashMap<>();
  private @Nullable NodeNetworkPlan cachedPlan;

  /**
   * Creates an instance with an empty cache.
   *
   * @param host runs programs on the node
   * @param pod runs programs in the probe pod
   */
  ProbeTargetCache(CommandRunner host, CommandRunner pod) {
    this.host = host;
    this.pod = pod;
  }

  /**
   * Returns the probe targets for a peer: one pod-to-pod target for each IP family that both ends
   * have, or a node-to-node target if there is none.
   */
  @SuppressWarnings(
      "ReferenceEquality") // called thousands of times per second; plans rarely change
  List<ProbeTarget> of(NodeNetworkPlan plan, PeerTunnelPlan peer) {
    if (plan != cachedPlan) {
      cachedPlan = plan;
      cache.clear();
    }
    return cache.computeIfAbsent(peer.peer(), _ -> find(plan, peer));
  }

  private List<ProbeTarget> find(NodeNetworkPlan plan, PeerTunnelPlan peer) {
    var targets = new ArrayList<ProbeTarget>();
    for (var remote : peer.pods()) {
      plan.cloud().gateways().stream()
          .filter(remote::hasFamilyOf)
          .forEach(own -> targets.add(new ProbeTarget(new ProbeSource(own, host), remote)));
      ownPods(plan)
          .filter(remote::hasFamilyOf)
          .findFirst()
          .ifPresent(own -> targets.add(new ProbeTarget(new ProbeSource(own, pod), remote)));
    }
    return targets.isEmpty() ? List.of(betweenNodes(plan, peer)) : List.copyOf(targets);
  }

  /**
   * Returns the probe target between the fabric addresses of this node and the peer. May be called
   * from any thread.
   */
  ProbeTarget betweenNodes(NodeNetworkPlan plan, PeerTunnelPlan peer) {
    var own =
        Objects.requireNonNull(
            plan.ownAddress(),
            "internal error: this node's desired state lists peers to probe, but no"
                + " fabric address to send the probes from");
    return new ProbeTarget(new ProbeSource(own, host), peer.address());
  }

  /**
   * On a node with several connectors, returns the pod address that is probed behind each
   * connector, mapped to that connector's fabric address.
   */
  Map<IpAddress, IpAddress> connectorsByTarget(NodeNetworkPlan plan) {
    var byPodAddress = new HashMap<IpAddress, IpAddress>();
    for (var peer : plan.peers().values()) {
      var connection = peer.connection();
      if (peer.kind() == PeerTunnelPlan.PeeringReason.CONNECTOR
          && connection != null
          && connection.initiator()
          && connection.transit() != null
          && isFromPod(of(plan, peer).getFirst())) {
        byPodAddress.put(of(plan, peer).getFirst().target(), peer.address());
      }
    }
    return byPodAddress;
  }

  /** Returns whether the probes for this target are sent from the probe pod. */
  boolean isFromPod(ProbeTarget probeTarget) {
    return probeTarget.from().commands().equals(pod);
  }

  private static Stream<IpAddress> ownPods(NodeNetworkPlan plan) {
    return plan.resources(ProbeNetns.class).stream()
        .flatMap(pod -> pod.podCidrs().stream())
        .map(cidr -> Objects.requireNonNull(cidr.probeAddress()));
  }
}
