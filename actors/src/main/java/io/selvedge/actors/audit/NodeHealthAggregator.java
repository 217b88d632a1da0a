// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import io.selvedge.model.HealthChange;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Combines the reports about the health of one node at one point in time. Not thread-safe. */
final class NodeHealthAggregator {
  private FabricStatus.@Nullable NodeHealthPeriod own;

  private int connectorTunnels;

  /** The number of failures that a peer has reported but the node itself has not. */
  private int unnoticedFailures;

  private FabricStatus.@Nullable TunnelEnd firstUnnoticed;

  /** Adds the health that the node has reported for itself. */
  void add(FabricStatusBuilder.TimestampedFact dated, AuditFact.Health fact) {
    own = of(dated, fact);
  }

  static FabricStatus.NodeHealthPeriod of(
      FabricStatusBuilder.TimestampedFact dated, AuditFact.Health fact) {
    return new FabricStatus.NodeHealthPeriod(
        String.valueOf(fact.health()),
        fact.health() == HealthChange.Level.HEALTHY ? null : fact.cause(),
        dated.since(),
        dated.until());
  }

  /** Returns the node's end of a tunnel, combined with the health that it reported for it. */
  static FabricStatus.TunnelEnd applyTo(
      FabricStatus.TunnelEnd path, FabricStatus.@Nullable NodeHealthPeriod health) {
    if (health == null) {
      return path;
    }
    if (health.cause() == null) {
      var since = Collections.max(List.of(path.since(), health.since()));
      return new FabricStatus.TunnelEnd(
          path.reporter(), path.state(), path.detail(), since, null, null);
    }
    var state = TunnelHealth.valueOf(health.state().toUpperCase(Locale.ROOT));
    return new FabricStatus.TunnelEnd(
        path.reporter(),
        Collections.min(List.of(path.state(), state)),
        path.detail(),
        health.since(),
        health.cause(),
        health.until());
  }

  static boolean isFailure(FabricStatus.TunnelEnd end) {
    return end.state().compareTo(TunnelHealth.DOWN) <= 0
        && (end.cause() != null || end.state() == TunnelHealth.LOST);
  }

  /**
   * Records a tunnel that the node has to a connector, or as a connector.
   *
   * @param unnoticed the peer's end, if only the peer has reported a failure; otherwise null
   */
  void addConnectorTunnel(FabricStatus.@Nullable TunnelEnd unnoticed) {
    connectorTunnels++;
    if (unnoticed != null) {
      unnoticedFailures++;
      if (firstUnnoticed == null || unnoticed.since().isBefore(firstUnnoticed.since())) {
        firstUnnoticed = unnoticed;
      }
    }
  }

  boolean hasFault() {
    return own != null && own.cause() != null;
  }

  /**
   * Returns the health of the node, or null if it is not recorded. A node that is switched off
   * cannot report. Before its outage is recorded, it is therefore offline if its peers report most
   * of its connector tunnels as failed and the node itself does not.
   */
  FabricStatus.@Nullable NodeHealthPeriod ofNode(
      FabricStatusBuilder.@Nullable TimestampedFact outage) {
    if (outage != null) {
      return FabricStatus.NodeHealthPeriod.offline(outage.since(), outage.until());
    }
    if (firstUnnoticed == null || hasFault() || 2 * unnoticedFailures <= connectorTunnels) {
      return own;
    }
    return FabricStatus.NodeHealthPeriod.offline(firstUnnoticed.since(), firstUnnoticed.until());
  }
}
