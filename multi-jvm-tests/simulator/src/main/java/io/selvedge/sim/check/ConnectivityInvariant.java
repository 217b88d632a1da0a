// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.check;

import io.selvedge.sim.ike.OverlayPacket;
import io.selvedge.sim.scenario.ScenarioEvent;
import io.selvedge.sim.world.InvariantViolation;
import io.selvedge.sim.world.PacketVerdict;
import io.selvedge.sim.world.SimulatedFabric;

/**
 * Checks that configuration changes never interrupt pod connectivity in a scenario without faults.
 * Once two pods can communicate, they must stay connected for as long as the desired state allows
 * it. A brief loss is tolerated during an IKE handshake, when only the responder has installed the
 * new SA.
 */
final class ConnectivityInvariant {
  /**
   * The time after a node leaves a Community during which its connectivity is not checked, because
   * its peers may still have stale state.
   */
  private static final long LEAVE_GRACE_MILLIS = 30_000;

  private final SimulatedFabric world;
  private final PacketInvariants packetChecks;
  private final boolean applies;
  private final boolean[][] reached;

  ConnectivityInvariant(SimulatedFabric world, PacketInvariants packetChecks) {
    this.world = world;
    this.packetChecks = packetChecks;
    this.applies = world.scenario().isFaultFree();
    int size = world.nodes().size();
    this.reached = new boolean[size][size];
  }

  boolean applies() {
    return applies;
  }

  void check() {
    for (int from = 0; from < reached.length; from++) {
      for (int to = 0; to < reached.length; to++) {
        if (from != to) {
          check(from, to);
        }
      }
    }
  }

  private void check(int from, int to) {
    if (!world.mayConnect(from, to)
        || leftRecently(from)
        || leftRecently(to)
        || world.areUnused(from, to)) {
      reached[from][to] = false;
      return;
    }
    var packet = packetChecks.packet(from, to);
    var verdict = world.packetTracer().send(from, packet);
    if (verdict instanceof PacketVerdict.Delivered) {
      reached[from][to] = true;
    } else if (reached[from][to]
        && !isHandshakePending(from, verdict, packet)
        && !isFirstStart(to, verdict)) {
      throw new InvariantViolation(
          "connectivity is never interrupted without a fault",
          ("pods of node %d no longer reach pods of node %d, although no"
                  + " fault was injected: %s")
              .formatted(from, to, verdict));
    }
  }

  private boolean isHandshakePending(int from, PacketVerdict verdict, OverlayPacket packet) {
    var links = world.scenario().links();
    return verdict instanceof PacketVerdict.Dropped(var at, _)
        && world
            .packetTracer()
            .isHandshakePending(
                from,
                at,
                packet,
                world.timeline().now(),
                links.delayMillis() + links.jitterMillis());
  }

  /**
   * Returns whether one of several connectors has dropped a packet because it has never learned
   * which connectors a new node uses.
   */
  private boolean isFirstStart(int to, PacketVerdict verdict) {
    if (!(verdict instanceof PacketVerdict.Dropped(var at, _))
        || !world.scenario().isConnector(at)
        || world.scenario().isConnector(to)) {
      return false;
    }
    var replica = world.nodes().get(at).replica();
    var settings = replica == null ? null : replica.view().settings();
    return replica != null
        && settings != null
        && settings.payload().hasStandby()
        && replica.view().connectorsOf(world.nodes().get(to).subject()).isEmpty();
  }

  private boolean leftRecently(int node) {
    long now = world.timeline().now();
    return world.scenario().events().stream()
        .anyMatch(event ->
            event instanceof ScenarioEvent.CommunityLeft(var at, _, var member)
                && member == node
                && at <= now
                && now - at < LEAVE_GRACE_MILLIS);
  }
}
