// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.node;

import io.selvedge.model.ExportedEdge;
import io.selvedge.model.RecordHeader;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordType;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.index.IndexedRecordSet;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.RemoteClusterEdgeRecordReader;
import io.selvedge.replication.trust.TrustedFabricView;
import io.selvedge.replication.trust.TrustedMemberCluster;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Signs the records in which a connector describes the edges of its cluster that are in shared
 * Communities. An edge that loses its grant or its Communities gets a record without a key. Not
 * thread-safe.
 */
final class ExportedEdgeRecordPublisher {
  private final LocalRecordPublisher own;
  private final RecordPublicKey key;
  private final Consumer<String> onFailure;

  /** The stored records by subject, or null if they must be read from the store again. */
  private @Nullable Map<RecordSubjectId, ExportedEdge> published;

  private @Nullable TrustedFabricView last;

  ExportedEdgeRecordPublisher(
      LocalRecordPublisher own, RecordPublicKey key, Consumer<String> onFailure) {
    this.own = own;
    this.key = key;
    this.onFailure = onFailure;
  }

  /** Signals that the store may contain other records of this connector than were signed here. */
  void invalidate() {
    published = null;
  }

  /** Returns the records that bring the store up to date. The caller must store them. */
  @SuppressWarnings("ReferenceEquality") // a view is replaced whenever it changes
  List<SignedRecord> changes(IndexedRecordSet stored, TrustedFabricView view) {
    var home = view.clusterSet().own();
    if (home == null || !home.hasConnector(key) || (view == last && published != null)) {
      return List.of();
    }
    var previous = last;
    last = view;
    if (published != null && previous != null && !mayDiffer(previous, view, home)) {
      return List.of();
    }
    var scope = new ReplicationScope.OfExports(home.name());
    var before = published == null ? read(stored, scope) : published;
    var desired = describe(view, home);
    before.forEach((subject, edge) -> desired.putIfAbsent(subject, edge.withdrawn()));
    var signed = new ArrayList<SignedRecord>();
    desired.forEach((subject, edge) -> {
      if (!edge.equals(before.get(subject))) {
        var header = new RecordHeader(edge.type(), subject, key, scope, own.nextVersion());
        try {
          signed.add(own.sign(header, edge));
        } catch (IllegalArgumentException unsupported) {
          onFailure.accept(
              "failed to describe edge %s to other clusters: %s"
                  .formatted(edge.name(), unsupported.getMessage()));
        }
      }
    });
    published = desired;
    return signed;
  }

  /** Returns whether an edge in a shared Community may have another description. */
  private static boolean mayDiffer(
      TrustedFabricView before, TrustedFabricView view, TrustedMemberCluster home) {
    if (!home.equals(before.clusterSet().own())) {
      return true;
    }
    var nodes = new HashSet<>(view.rewrittenSince(before));
    nodes.addAll(view.since(before).changedEndpoints());
    return nodes.stream()
        .flatMap(node -> Stream.of(before.grant(node), view.grant(node)))
        .filter(Objects::nonNull)
        .anyMatch(grant ->
            home.admission().communities().values().stream()
                .anyMatch(members -> members.contains(grant.payload().name())));
  }

  private static SortedMap<RecordSubjectId, ExportedEdge> describe(
      TrustedFabricView view, TrustedMemberCluster home) {
    var edges = new TreeMap<RecordSubjectId, ExportedEdge>();
    var shared = RemoteClusterEdgeRecordReader.edgesIn(home.admission().communities());
    if (!shared.isEmpty()) {
      view.grants()
          .forEach((node, trusted) -> {
            var grant = trusted.payload();
            if (grant.isEdge()
                && shared.contains(grant.name())
                && RemoteClusterEdgeRecordReader.tunnelsOf(view, node) != null) {
              var edge = RemoteClusterEdgeRecordReader.describe(view, node, grant);
              edges.put(ExportedEdge.subject(home.name(), edge.name()), edge);
            }
          });
    }
    return edges;
  }

  private Map<RecordSubjectId, ExportedEdge> read(IndexedRecordSet stored, ReplicationScope scope) {
    var edges = new HashMap<RecordSubjectId, ExportedEdge>();
    for (var record : stored.matching(scope, entry -> entry.writer().equals(key))) {
      var subject = record.subject();
      if (record.type().equals(RecordType.EXPORTED_EDGE)
          && record.decodePayload() instanceof ExportedEdge edge) {
        edges.put(subject, edge);
      }
    }
    return edges;
  }
}
