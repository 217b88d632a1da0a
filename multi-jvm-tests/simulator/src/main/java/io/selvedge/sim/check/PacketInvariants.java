// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.check;

import io.selvedge.model.Cidr;
import io.selvedge.plan.KernelIpResource.Route;
import io.selvedge.plan.PacketFilterResource;
import io.selvedge.plan.PacketFilterResource.AllowedCidrPair;
import io.selvedge.sim.ike.OverlayPacket;
import io.selvedge.sim.world.InvariantViolation;
import io.selvedge.sim.world.PacketVerdict;
import io.selvedge.sim.world.SimNode;
import io.selvedge.sim.world.SimulatedFabric;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;

/**
 * Checks that simulated pod traffic flows only where the records of both nodes allow it, and never
 * leaves a host unencrypted.
 */
final class PacketInvariants {
  private final SimulatedFabric world;
  private final List<Cidr> pods = new ArrayList<>();

  /** Decides whether a node is authorized to forward packets between a pair of pod CIDRs. */
  @FunctionalInterface
  interface Permission {
    boolean allows(int node, AllowedCidrPair pair);
  }

  /** Decides whether a node must already block unencrypted packets to another node's pods. */
  @FunctionalInterface
  interface Protection {
    boolean protects(int node, int destination);
  }

  PacketInvariants(SimulatedFabric world) {
    this.world = world;
    for (var node : world.nodes()) {
      pods.add(node.podCidr());
    }
  }

  void check(SimNode node, Permission permission, Protection protection) {
    checkFailsClosed(node);
    for (var other : world.nodes()) {
      if (other.number() != node.number()) {
        check(node.number(), other.number(), permission, protection);
        check(other.number(), node.number(), permission, protection);
      }
    }
  }

  private void check(int from, int to, Permission permission, Protection protection) {
    if (world.nodes().get(from).host().tables().pods().isEmpty()) {
      return;
    }
    var scenario = world.scenario();
    var sender = world.nodes().get(from).host();
    if (!scenario.isConnector(from)
        && !scenario.isConnector(to)
        && scenario.clusterOf(from) == scenario.clusterOf(to)
        && sender.tables().pairs().contains(new AllowedCidrPair(pods.get(from), pods.get(to)))
        // The real filter changes in one transaction.
        && !sender.filter().isPartlyApplied()
        && permission.allows(from, new AllowedCidrPair(pods.get(from), pods.get(to)))
        && world.packetTracer().revealsToConnector(from, packet(from, to))) {
      throw new InvariantViolation(
          "relays cannot read pod traffic",
          "node %d sends the packets for the pods of node %d to a connector".formatted(from, to));
    }
    switch (world.packetTracer().send(from, packet(from, to))) {
      case PacketVerdict.Dropped _ -> {}
      case PacketVerdict.Leaked(var at) -> {
        if (!world.nodes().get(at).host().cannotFailClosed() && protection.protects(at, to)) {
          throw new InvariantViolation(
              "fail closed",
              ("a packet from a pod of node %d to a pod of node %d" + " left node %d unencrypted")
                  .formatted(from, to, at));
        }
      }
      case PacketVerdict.Delivered _ -> {
        var pair = new AllowedCidrPair(pods.get(from), pods.get(to));
        for (int end : new int[] {from, to}) {
          if (!permission.allows(end, pair)) {
            throw new InvariantViolation(
                "no path between unauthorized peers",
                ("pods of node %d reach pods of node %d, but no"
                        + " record stored on node %d allows it")
                    .formatted(from, to, end));
          }
        }
      }
    }
  }

  OverlayPacket packet(int from, int to) {
    return new OverlayPacket(
        pods.get(from).address(5),
        world.clusterOf(from).addressOf(world.clusterOf(to), pods.get(to).address(5)),
        OverlayPacket.Kind.POD,
        100,
        null);
  }

  /**
   * Checks that a host with a pod network fails closed: it must have the unreachable routes and the
   * packet filter that block pod traffic when no tunnel exists.
   */
  private void checkFailsClosed(SimNode node) {
    var host = node.host();
    if (host.cni().installed().isEmpty() || host.hasFalseSuccess()) {
      return;
    }
    var unreachable = new TreeSet<String>();
    boolean filtered = false;
    for (var resource : host.ip().installed()) {
      if (resource instanceof Route route && route.failsClosed()) {
        unreachable.add(route.to().toString());
      }
    }
    for (var resource : host.filter().installed()) {
      filtered |= resource instanceof PacketFilterResource.FixedRules;
      if (resource instanceof PacketFilterResource.ClusterCidr(var cidr)
          && !unreachable.contains(cidr.toString())) {
        filtered = false;
      }
    }
    if (!filtered || unreachable.size() < 2) {
      throw new InvariantViolation(
          "fail closed",
          ("node %d has a pod network, but its unreachable routes are %s" + " and its filter is %s")
              .formatted(
                  node.number(),
                  unreachable,
                  filtered ? "installed" : "missing or inconsistent with the routes"));
    }
  }
}
