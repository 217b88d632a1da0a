// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.connectivity;

import java.util.Locale;

/** A kind of path between two pods. The connectivity test covers each kind that exists. */
enum PodToPodPathKind {
  SAME_EDGE("there is no edge"),
  SAME_CLOUD_NODE("there is no cloud node"),
  CLOUD_CLOUD("there are fewer than two cloud nodes"),
  CONNECTOR_EDGE("there is no connector with an edge that has cloud access"),
  AGENT_EDGE("there is no cloud agent with an edge that has cloud access"),
  TCP_FALLBACK("no edge with cloud access uses a tunnel over TCP"),
  LAN("no two edges have a tunnel on the same LAN"),
  DIRECT("no two edges of different sites have a direct tunnel"),
  RELAYED("no two edges use a relay"),
  /** A path that should work, although the fabric does not report a healthy tunnel. */
  UNHEALTHY_TUNNEL("no tunnel is reported as unhealthy"),
  CROSS_CLUSTER("no nodes of two clusters share a Community"),
  NO_COMMUNITY("there are no two edges without a common Community"),
  ISOLATED_EDGE("no edge is isolated from the cloud"),
  CROSS_CLUSTER_NO_COMMUNITY("there are no nodes of two clusters without a common Community");

  private final String absence;

  PodToPodPathKind(String absence) {
    this.absence = absence;
  }

  /** Returns the reason why a cluster has no path of this kind. */
  String absence() {
    return absence;
  }

  /** Returns whether traffic on this kind of path must be dropped. */
  boolean isForbidden() {
    return this == NO_COMMUNITY || this == ISOLATED_EDGE || this == CROSS_CLUSTER_NO_COMMUNITY;
  }

  boolean crossesClusters() {
    return this == CROSS_CLUSTER || this == CROSS_CLUSTER_NO_COMMUNITY;
  }

  /** Returns whether a test has checks for this kind of path. */
  boolean supports(ConnectivityTestKind test) {
    return isForbidden()
        ? test == ConnectivityTestKind.ISOLATION
        : test == ConnectivityTestKind.POD
            || test == ConnectivityTestKind.MTU
            || (test != ConnectivityTestKind.ISOLATION && !crossesClusters());
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
