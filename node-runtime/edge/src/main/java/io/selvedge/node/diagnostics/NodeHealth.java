// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import io.selvedge.model.EnumNames;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The health of one node, without the problems that other nodes cause.
 *
 * @param cause the message of the problem that explains the state; empty if the node is healthy
 * @param version the version of the agent, or its last known version; null if unknown
 * @param responded whether the node has a valid observation
 * @param current whether the node has applied the latest records
 * @param tunnels the number of tunnels to nodes that are not offline
 * @param failedPeers the peers of those tunnels that are not healthy
 */
public record NodeHealth(
    String node,
    State state,
    String cause,
    @Nullable String version,
    boolean responded,
    boolean current,
    List<HealthModelInputs.Trait> traits,
    int tunnels,
    List<String> failedPeers,
    NodeObservation.Measurements measured) {

  /** The health of a node, a site or the fabric, from worst to best. */
  public enum State {
    DOWN,
    /** No path to the node works. It may or may not be running. */
    OFFLINE,
    DEGRADED,
    UNKNOWN,
    HEALTHY;

    @Override
    public String toString() {
      return EnumNames.lower(this);
    }
  }

  public int healthyTunnels() {
    return tunnels - failedPeers.size();
  }

  public boolean isOffline() {
    return state == State.OFFLINE;
  }

  /** Returns whether the node is a spare that is offline, for which nothing waits. */
  public boolean isIdleSpare() {
    return isOffline() && traits.contains(HealthModelInputs.Trait.SPARE);
  }

  /** Returns whether the node is offline, and has a label that makes this normal. */
  public boolean isExpectedOffline() {
    return isIdleSpare()
        || (isOffline() && traits.contains(HealthModelInputs.Trait.EXPECTED_OFFLINE));
  }

  /** Returns whether the node itself is broken, and not merely affected by a peer. */
  public boolean isBroken() {
    return state == State.DOWN || state == State.DEGRADED;
  }

  /** Returns whether the node is up to date, and it and all its tunnels are healthy. */
  public boolean passes() {
    return state == State.HEALTHY && current && failedPeers.isEmpty();
  }
}
