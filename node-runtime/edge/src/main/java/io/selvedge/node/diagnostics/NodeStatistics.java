// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import io.selvedge.model.IpAddress;
import io.selvedge.model.Problem;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The public address of a node according to the records, and the node's own last measurements.
 *
 * @param measuredAt the time at which the measurements arrived, or null if the node has sent none
 */
public record NodeStatistics(
    @Nullable IpAddress publicAddress,
    @Nullable NatBehavior nat,
    @Nullable Instant measuredAt,
    Measurements measured) {
  /** The treatment of a node's tunnels by the NAT in front of it, from best to worst. */
  public enum NatBehavior {
    NONE,
    /** The node is behind a NAT, and has not needed a direct tunnel through it. */
    UNTESTED,
    PORT_PRESERVING,
    /** The NAT changes the source port, and may or may not be symmetric. */
    PORT_CHANGING,
    SYMMETRIC
  }

  /**
   * The values that a node sends about itself.
   *
   * @param roundTripMillis the round-trip time of the fastest working tunnel to a connector
   * @param podBytes the pod traffic through the node's tunnels in the last 24 hours
   * @param selvedgeBytes Selvedge's own traffic in that time
   * @param policyDrops the packets that network policies have denied in the last 10 minutes
   * @param uplinks the configured uplinks, with the usage of those that are metered
   * @param firewall the node's firewall fault, which may block the queries for it
   */
  public record Measurements(
      @Nullable Long roundTripMillis,
      @Nullable Long lossPercent,
      @Nullable Long podBytes,
      @Nullable Long selvedgeBytes,
      @Nullable Long policyDrops,
      List<NodeStatus.Uplink> uplinks,
      @Nullable Problem firewall) {
    public static final Measurements NONE =
        new Measurements(null, null, null, null, null, List.of(), null);
  }

  /** The statistics of all nodes, by name. */
  public record ByNode(Map<String, NodeStatistics> nodes) {}
}
