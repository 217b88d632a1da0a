// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.NodeRole;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.replication.trust.TrustedFabricView;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Ranks a fabric's connectors for a node. The ranking depends only on records, so all nodes compute
 * the same result.
 */
public final class ConnectorRanker {
  /** The number of connectors to which an edge keeps tunnels. */
  public static final int PER_EDGE = 2;

  private ConnectorRanker() {}

  /**
   * Returns the connectors in the node's order of preference, using rendezvous hashing. Nodes
   * spread evenly across connectors, and removing a connector moves only the nodes that used it.
   */
  public static List<RecordSubjectId> preferred(
      RecordSubjectId node, Collection<RecordSubjectId> connectors) {
    return connectors.stream()
        .sorted(
            Comparator.<RecordSubjectId>comparingLong(connector -> weight(node, connector))
                .thenComparing(Comparator.naturalOrder()))
        .toList();
  }

  /**
   * Returns the fabric's connectors in the node's order of preference. Those of the node's region
   * come first, and those that are being drained come last.
   */
  public static List<RecordSubjectId> preferred(RecordSubjectId node, TrustedFabricView view) {
    var settings = view.fabricSettings();
    var own = view.nodeGrant(node);
    var region = own == null ? "" : own.region();
    var ranks = new HashMap<RecordSubjectId, Integer>();
    for (var each : settings == null ? Set.<RecordSubjectId>of() : settings.connectors().keySet()) {
      var grant = view.nodeGrant(each);
      if (grant != null && grant.isConnector()) {
        boolean near = region.isEmpty() || region.equals(grant.region());
        ranks.put(each, (grant.roles().contains(NodeRole.DRAINING) ? 2 : 0) + (near ? 0 : 1));
      }
    }
    return preferred(node, ranks.keySet()).stream()
        .sorted(Comparator.comparing(ranks::get))
        .toList();
  }

  /**
   * Returns the connectors to which a node has tunnels or should have them, those that it reports
   * as active first. A node that is not an edge uses all connectors.
   */
  public static List<RecordSubjectId> forReaching(RecordSubjectId node, TrustedFabricView view) {
    var all = preferred(node, view);
    var grant = view.nodeGrant(node);
    int limit = grant == null ? 0 : wanted(grant);
    return Stream.concat(
            view.connectorsOf(node).stream().filter(all::contains), all.stream().limit(limit))
        .distinct()
        .toList();
  }

  static int wanted(NodeGrant node) {
    return node.isEdge() ? PER_EDGE : Integer.MAX_VALUE;
  }

  /**
   * Returns the rendezvous hashing weight of a connector for a node. It applies the MurmurHash3
   * finalizer to two hash codes that are the same on every JVM.
   */
  private static long weight(RecordSubjectId node, RecordSubjectId connector) {
    long mixed = 0x9e3779b97f4a7c15L * node.uid().hashCode() + connector.uid().hashCode();
    mixed = (mixed ^ (mixed >>> 33)) * 0xff51afd7ed558ccdL;
    mixed = (mixed ^ (mixed >>> 33)) * 0xc4ceb9fe1a85ec53L;
    return mixed ^ (mixed >>> 33);
  }
}
