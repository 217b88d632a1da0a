// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Problem;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RemoteClusterRoutes;
import io.selvedge.plan.IpsecResource.Connection;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The part of a node's plan that lists the remote clusters that the node should reach, and on a
 * connector the tunnels to their connectors. The routes are chosen at run time from probe results.
 *
 * @param connector whether this node is a connector
 * @param host whether this cluster is the host
 * @param controlAddress this connector's control address; null on other nodes, and until the
 *     cluster's profile lists this connector
 * @param clusters the remote clusters, by name
 * @param ownConnectors the connectors of this cluster
 * @param sources the source addresses for packets from the host itself, one per IP family
 * @param problems on a connector, the reason why a cluster is not trusted, by cluster name
 * @param edges on an edge, the remote edges with which it tries to establish direct tunnels. They
 *     are not among the {@link NodeNetworkPlan#peers}, so they take no part in gossip, reports or
 *     health checks.
 * @param relayedEdges the reason why no tunnel is possible, for each other remote edge
 */
public record RemoteClusterPathPlan(
    boolean connector,
    boolean host,
    @Nullable IpAddress controlAddress,
    SortedMap<String, RemoteCluster> clusters,
    List<RecordSubjectId> ownConnectors,
    List<IpAddress> sources,
    SortedMap<String, Problem> problems,
    SortedMap<RecordSubjectId, PeerTunnelPlan> edges,
    SortedMap<RecordSubjectId, String> relayedEdges) {

  public static final RemoteClusterPathPlan NONE =
      new RemoteClusterPathPlan(
          false,
          false,
          null,
          new TreeMap<>(),
          List.of(),
          List.of(),
          new TreeMap<>(),
          new TreeMap<>(),
          new TreeMap<>());

  public RemoteClusterPathPlan {
    clusters = Collections.unmodifiableSortedMap(clusters);
    ownConnectors = List.copyOf(ownConnectors);
    sources = List.copyOf(sources);
    problems = Collections.unmodifiableSortedMap(problems);
    edges = Collections.unmodifiableSortedMap(edges);
    relayedEdges = Collections.unmodifiableSortedMap(relayedEdges);
  }

  RemoteClusterPathPlan withEdges(
      SortedMap<RecordSubjectId, PeerTunnelPlan> planned,
      SortedMap<RecordSubjectId, String> relayed) {
    return new RemoteClusterPathPlan(
        connector,
        host,
        controlAddress,
        clusters,
        ownConnectors,
        sources,
        problems,
        planned,
        relayed);
  }

  /**
   * Returns whether the connectors of this cluster can relay traffic to a peer. For a remote edge,
   * one of them must report a route to its cluster.
   */
  public boolean canRelayTo(PeerTunnelPlan peer) {
    return !peer.isRemoteEdge() || reaches(peer.peer().cluster());
  }

  private boolean reaches(String cluster) {
    var remote = clusters.get(cluster);
    return remote != null
        && remote.reported().values().stream()
            .anyMatch(route -> route.state() != RemoteClusterRoutes.State.DOWN);
  }

  /**
   * Another cluster of the cluster set.
   *
   * @param partner whether the cluster shares a Community with this cluster
   * @param prefixes the pod CIDRs that this node routes to the cluster through the overlay
   * @param tunnels the tunnels to the cluster's connectors in order of preference; empty unless
   *     this node is a connector
   * @param reported the route to the cluster that each connector of this cluster has published
   */
  public record RemoteCluster(
      String name,
      boolean host,
      boolean partner,
      SortedSet<Cidr> prefixes,
      List<Tunnel> tunnels,
      SortedMap<RecordSubjectId, RemoteClusterRoutes.Route> reported) {
    public RemoteCluster {
      prefixes = Collections.unmodifiableSortedSet(prefixes);
      tunnels = List.copyOf(tunnels);
      reported = Collections.unmodifiableSortedMap(reported);
    }
  }

  /**
   * The tunnel to one connector of a remote cluster. Either end may initiate it.
   *
   * @param connector the node name of the remote connector
   * @param address the control address of the remote connector
   * @param preferred whether this end initiates first and resolves duplicate IKE SAs
   * @param inbound the connection that accepts the remote connector from any address
   * @param outbound one connection for each public address of the remote connector
   */
  public record Tunnel(
      String cluster,
      String connector,
      IpAddress address,
      boolean preferred,
      Connection inbound,
      List<Connection> outbound) {
    public Tunnel {
      outbound = List.copyOf(outbound);
    }

    /** Returns the IKE identity of the remote connector, which is unique in the cluster set. */
    public String id() {
      return inbound.remoteId();
    }

    public Stream<Connection> connections() {
      return Stream.concat(Stream.of(inbound), outbound.stream());
    }
  }

  /** Returns the tunnels to the connectors of all remote clusters. */
  public List<Tunnel> tunnels() {
    return clusters.values().stream().flatMap(each -> each.tunnels().stream()).toList();
  }
}
