// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.check;

import io.selvedge.sim.ike.OverlayPacket;
import io.selvedge.sim.net.SimConnectorAccess;
import io.selvedge.sim.world.InvariantViolation;
import io.selvedge.sim.world.SimNode;
import io.selvedge.sim.world.SimulatedFabric;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Checks that an edge is connected within two minutes if any way to a connector passes packets. */
public final class ConnectorAccessInvariant {
  public static final String NAME = "an edge finds a way to a connector";
  public static final long TIMEOUT_MILLIS = 120_000;

  private record Outage(Set<SimConnectorAccess.Block> blocks, long since) {}

  private final SimulatedFabric world;
  private final Map<Integer, Outage> outages = new TreeMap<>();

  public ConnectorAccessInvariant(SimulatedFabric world) {
    this.world = world;
  }

  /** Returns a description of an edge that has a way but is not connected, or else null. */
  public @Nullable String check() {
    long now = world.timeline().now();
    var connectors = world.nodes().stream().filter(this::isConnector).toList();
    for (var edge : world.nodes()) {
      var blocks = world.underlay().access().passableBlocks(edge.number());
      if (blocks == null
          || isConnector(edge)
          || !edge.isRunning()
          || !connectors.stream().allMatch(SimNode::isRunning)
          || connectors.stream().anyMatch(connector -> reaches(edge, connector))) {
        outages.remove(edge.number());
        continue;
      }
      var outage =
          outages.merge(
              edge.number(),
              new Outage(blocks, now),
              (known, fresh) -> known.blocks().equals(blocks) ? known : fresh);
      if (now - outage.since() > TIMEOUT_MILLIS) {
        throw new InvariantViolation(
            NAME, "node %d is still disconnected behind %s".formatted(edge.number(), blocks));
      }
    }
    return outages.isEmpty() ? null : "disconnected: " + outages;
  }

  private boolean isConnector(SimNode node) {
    return world.scenario().isConnector(node.number());
  }

  private boolean reaches(SimNode edge, SimNode connector) {
    var replica = edge.replica();
    var from = replica == null ? null : replica.view().nodeGrant(edge.subject());
    var to = replica == null ? null : replica.view().nodeGrant(connector.subject());
    return from != null
        && to != null
        && world
            .packetTracer()
            .wouldAnswer(
                edge.number(), from.fabricAddress(), to.fabricAddress(), OverlayPacket.Kind.ECHO);
  }
}
