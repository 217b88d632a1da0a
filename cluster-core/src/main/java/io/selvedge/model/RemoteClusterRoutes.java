// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A record in which a connector lists the other clusters that it reaches, for the nodes of its own
 * cluster.
 *
 * @param clusters the route to each cluster with which the connector should have contact, by name
 */
public record RemoteClusterRoutes(SortedMap<String, Route> clusters) implements Payload {
  public static final RemoteClusterRoutes NONE = new RemoteClusterRoutes(new TreeMap<>());

  /** The path from a connector to another cluster. */
  public enum State {
    DOWN,
    /** A tunnel to one of the cluster's connectors is healthy. */
    DIRECT,
    /** A connector of the host cluster forwards the traffic. */
    RELAYED
  }

  /**
   * The route to one cluster.
   *
   * @param connector the remote connector that receives the traffic, or that last received it;
   *     empty if the cluster was never reached
   * @param since the time of the last change between down and reachable, in seconds of the wall
   *     clock; used only for display
   */
  public record Route(State state, String connector, long since) {}

  public RemoteClusterRoutes {
    clusters = ImmutableCopies.sortedMap(clusters);
  }

  public boolean reaches(String cluster) {
    var route = clusters.get(cluster);
    return route != null && route.state() != State.DOWN;
  }

  @Override
  public RecordType type() {
    return RecordType.CLUSTER_ROUTES;
  }
}
