// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.check;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.LocalServicePods;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.ServiceSpec;
import io.selvedge.node.core.NodeAgentEffect;
import io.selvedge.paths.PathHealth;
import io.selvedge.plan.PacketFilterResource;
import io.selvedge.plan.service.ServiceFrontend;
import io.selvedge.sim.world.SimNode;
import io.selvedge.sim.world.SimWorkloads;
import io.selvedge.sim.world.SimulatedFabric;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks the service backends that simulated nodes select. After every change, a node's backends
 * must agree with what that node knows about the pods. After faults have stopped, the backends must
 * match the pods that actually run.
 */
public record SimulatedServiceChecks(SimulatedFabric world) {
  /**
   * Checks the backends that a node has selected for each service. The node must never select a pod
   * that it knows has stopped. If it knows a running, reachable pod, it must select at least one
   * backend, and no backend on a node that is down. This also applies if Kubernetes lists the pod
   * as not ready because the pod's kubelet has no connection to the API server.
   */
  void check(SimNode node, NodeAgentEffect.UpdateServices update) {
    for (int service : world.workloads().services()) {
      var known = update.services().get(SimWorkloads.name(service));
      if (known == null
          || update.view().grant(node.subject()) == null
          || update.plan().cni().isEmpty()) {
        continue;
      }
      var chosen = backends(node, service);
      var alive =
          known.spec().pods().stream().filter(pod -> isAlive(pod, service, node, update)).toList();
      SafetyInvariants.check(
          alive.isEmpty() || !chosen.isEmpty(),
          "no connection is rejected while a live endpoint exists",
          () ->
              ("node %d rejects connections to service %d, although it"
                      + " knows the live endpoints %s")
                  .formatted(node.number(), service, alive));
      for (var address : chosen) {
        checkApiIsRespected(node, update, known.spec(), service, address);
        var owner = hostOf(address).subject();
        boolean gone = isGone(update, known.spec(), owner, service, address);
        SafetyInvariants.check(
            !gone && (alive.isEmpty() || health(update, owner) != PathHealth.DOWN),
            "no endpoint known to be down is selected",
            () ->
                "node %d routes service %d to %s, while it knows the endpoints %s, of which %s are live"
                    .formatted(node.number(), service, address, known.spec().pods(), alive));
      }
    }
  }

  /** Checks that local knowledge does not bring back a pod that the API server has excluded. */
  private void checkApiIsRespected(
      SimNode node,
      NodeAgentEffect.UpdateServices update,
      ServiceSpec known,
      int service,
      IpAddress address) {
    var host = hostOf(address);
    var listed = known.pods().stream().filter(pod -> isOn(host, pod)).toList();
    Supplier<String> explanation =
        () ->
            "node %d routes service %d to %s, which it knows as %s"
                .formatted(node.number(), service, address, listed);
    SafetyInvariants.check(
        !listed.isEmpty() || !world.workloads().isRelabelled(host.number(), service),
        "no pod that the API has left out is selected",
        explanation);
    SafetyInvariants.check(
        !world.workloads().failedBeforeOutage(host.number(), service)
            || listed.stream()
                .anyMatch(
                    pod -> pod.attributes().condition() == ServiceSpec.EndpointCondition.READY)
            || claims(update, host.subject(), service, address)
                .anyMatch(LocalServicePods.ReportedState.READY::equals),
        "an outage does not make an unready pod ready",
        explanation);
  }

  private boolean isOn(SimNode host, ServiceSpec.Pod pod) {
    return hostOf(Objects.requireNonNull(pod.address())).equals(host);
  }

  boolean isAlive(
      ServiceSpec.Pod pod, int service, SimNode node, NodeAgentEffect.UpdateServices update) {
    var address = Objects.requireNonNull(pod.address());
    var owner = hostOf(address).subject();
    var pair = new PacketFilterResource.AllowedCidrPair(podCidr(node), podCidr(hostOf(address)));
    return owner.equals(pod.node())
        && (pod.attributes().condition() == ServiceSpec.EndpointCondition.READY
            || !world.workloads().hasEverFailed(hostOf(address).number(), service))
        && claims(update, owner, service, address)
            .noneMatch(LocalServicePods.ReportedState.GONE::equals)
        && update.plan().filter().containsKey(pair.key())
        && (owner.equals(node.subject())
            || (update.plan().peers().containsKey(owner)
                && health(update, owner) == PathHealth.HEALTHY));
  }

  /** A removed node's pods are listed without a node, and no node may report on such pods. */
  static boolean isGone(
      NodeAgentEffect.UpdateServices update,
      ServiceSpec spec,
      RecordSubjectId owner,
      int service,
      IpAddress address) {
    return claims(update, owner, service, address)
            .anyMatch(LocalServicePods.ReportedState.GONE::equals)
        && spec.pods().stream()
            .noneMatch(pod -> pod.node() == null && address.equals(pod.address()));
  }

  private static Stream<LocalServicePods.ReportedState> claims(
      NodeAgentEffect.UpdateServices update,
      RecordSubjectId hostNode,
      int service,
      IpAddress address) {
    return update.view().pods(hostNode).entries().stream()
        .filter(entry ->
            entry.service().equals(SimWorkloads.name(service)) && entry.address().equals(address))
        .map(LocalServicePods.Entry::claim);
  }

  static PathHealth health(NodeAgentEffect.UpdateServices update, RecordSubjectId peer) {
    var probed = update.peers().get(peer);
    return probed == null ? PathHealth.UNKNOWN : probed.health();
  }

  /**
   * Checks that each node routes every service to exactly the nearest running pods that it may
   * reach. Returns the problem, or null if there is none.
   */
  public @Nullable String checkBackends() {
    var desiredNodes = world.declaredNodes();
    for (int service : world.workloads().services()) {
      for (var node : desiredNodes) {
        var running =
            desiredNodes.stream()
                .filter(owner ->
                    world.workloads().servingAddress(owner.number(), service) != null
                        && mayCommunicate(node, owner))
                .toList();
        var expected =
            nearest(service, node, running).stream()
                .map(owner -> world.workloads().address(owner.number(), service))
                .toList();
        if (!backends(node, service).equals(expected)) {
          return "node %d routes service %d to %s, expected %s"
              .formatted(node.number(), service, backends(node, service), expected);
        }
      }
    }
    return null;
  }

  private List<SimNode> nearest(int service, SimNode node, List<SimNode> running) {
    var sameSite =
        running.stream()
            .filter(owner ->
                world.underlay().siteOf(owner.number()) == world.underlay().siteOf(node.number()))
            .toList();
    return service != 1 && running.contains(node)
        ? List.of(node)
        : service == 0 && !sameSite.isEmpty() ? sameSite : running;
  }

  private boolean mayCommunicate(SimNode node, SimNode other) {
    return node.equals(other) || world.mayConnect(node.number(), other.number());
  }

  public static List<IpAddress> backends(SimNode node, int service) {
    return node.host().services().backends(SimWorkloads.entry(service)).stream()
        .map(ServiceFrontend.Backend::address)
        .toList();
  }

  SimNode hostOf(IpAddress pod) {
    return world.nodes().get(pod.bytes().toArray()[2]);
  }

  private static Cidr podCidr(SimNode node) {
    return Cidr.parse("10.244." + node.number() + ".0/24");
  }
}
