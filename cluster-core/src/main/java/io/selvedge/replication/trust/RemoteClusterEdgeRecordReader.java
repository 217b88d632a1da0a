// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.trust;

import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.ExportedEdge;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RemoteEdgeTunnels;
import io.selvedge.model.ReplicationScope;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Reads the records about the edges that share a Community with an edge of another cluster. */
public final class RemoteClusterEdgeRecordReader {
  /** The limit on the remote edges to which one edge can have direct tunnels. */
  public static final int MAX_EDGES = 256;

  /** The limit on the total length of their names, so that one record can list them all. */
  private static final int MAX_NAME_CHARS = 10_000;

  private RemoteClusterEdgeRecordReader() {}

  /**
   * The records about one remote edge.
   *
   * @param chosen the copy of the connector that is in use, which has the current addresses
   * @param agreed whether all connectors list the same key. A connector that is not running may
   *     still list a revoked key.
   */
  public record RemoteEdgeRecords(
      TrustedFabricView.TrustedPayload<ExportedEdge> chosen, boolean agreed) {}

  /**
   * Returns the remote edges that share a Community with an edge of this cluster, each as its
   * cluster and its node name. The edges beyond the limits are omitted.
   */
  public static SortedSet<RecordSubjectId> of(TrustedClusterSetView set, String edge) {
    var edges = new TreeSet<RecordSubjectId>();
    var home = set.own();
    if (home == null || edge.equals(ClusterSetAdmission.CLOUD_MEMBER)) {
      return edges;
    }
    var communities = new TreeMap<>(home.admission().communities());
    communities.values().removeIf(members -> !members.contains(edge));
    int chars = 0;
    for (var partner : communities.isEmpty() ? List.<TrustedMemberCluster>of() : set.partners()) {
      var shared = new TreeMap<>(partner.admission().communities());
      shared.keySet().retainAll(communities.keySet());
      for (var name : edgesIn(shared)) {
        chars += partner.name().length() + name.length();
        if (edges.size() == MAX_EDGES || chars > MAX_NAME_CHARS) {
          return edges;
        }
        edges.add(new RecordSubjectId(partner.name(), name));
      }
    }
    return edges;
  }

  /** Returns the edges among the members of an admission's Communities. */
  public static SortedSet<String> edgesIn(Map<String, SortedSet<String>> communities) {
    var names = new TreeSet<String>();
    communities.values().forEach(names::addAll);
    names.remove(ClusterSetAdmission.CLOUD_MEMBER);
    return names;
  }

  /** Returns the remote edges that an edge reaches directly, or null if it has no such record. */
  public static @Nullable RemoteEdgeTunnels tunnelsOf(
      TrustedFabricView view, RecordSubjectId edge) {
    return NodePodsAndLatencyReader.reported(view, edge, RemoteEdgeTunnels.class);
  }

  /** Describes an edge of this cluster, as its connectors do for other clusters. */
  public static ExportedEdge describe(
      TrustedFabricView view, RecordSubjectId node, Payload.NodeGrant grant) {
    var seen = view.observation(node);
    var mapping = view.mapping(node);
    return new ExportedEdge(
        grant.name(),
        grant.ikeKey(),
        grant.reachableAddresses(seen == null ? null : seen.payload()).stream()
            .limit(Payload.Endpoint.MAX_ADDRESSES)
            .toList(),
        grant.reachablePort(),
        mapping == null || mapping.payload().port() == 0 ? null : mapping.payload());
  }

  /**
   * Returns the trusted records about the edges of a remote cluster, by node name.
   *
   * @param connector the remote connector whose copies are preferred
   */
  public static Map<String, RemoteEdgeRecords> read(
      TrustedFabricView view, TrustedMemberCluster cluster, String connector) {
    var edges = new HashMap<String, RemoteEdgeRecords>();
    var stored = view.stored(new ReplicationScope.OfExports(cluster.name()));

    var writers =
        cluster.connectors().stream()
            .sorted(Comparator.comparing(each -> !each.name().equals(connector)))
            .toList();
    for (var writer : writers) {
      for (var record : stored) {
        var header = record.header();
        if (record.payload() instanceof ExportedEdge edge
            && header.writer().equals(writer.recordKey())) {
          edges.merge(
              edge.name(),
              new RemoteEdgeRecords(
                  TrustedFabricView.TrustedPayload.of(edge, header.subject(), header.version()),
                  true),
              (first, _) ->
                  new RemoteEdgeRecords(
                      first.chosen(),
                      first.agreed()
                          && Objects.equals(first.chosen().payload().ikeKey(), edge.ikeKey())));
        }
      }
    }
    return edges;
  }
}
