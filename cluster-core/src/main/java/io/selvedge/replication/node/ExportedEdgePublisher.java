// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.node;

import io.selvedge.model.ExportedEdge;
import io.selvedge.model.RecordHeader;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordType;
import io.selvedge.model.Scope;
import io.selvedge.model.Subject;
import io.selvedge.replication.index.IndexedRecordSet;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.RemoteEdgeRecordReader;
import io.selvedge.replication.trust.TrustedMemberCluster;
import io.selvedge.replication.trust.View;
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
final class ExportedEdgePublisher {
  private final LocalRecordPublisher own;
  private final RecordPublicKey key;
  private final Consumer<String> onFailure;

  /** The stored records by subject, or null if they must be read from the store again. */
  private @Nullable Map<Subject, ExportedEdge> published;

  private @Nullable View last;

  ExportedEdgePublisher(LocalRecordPublisher own, RecordPublicKey key, Consumer<String> onFailure) {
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
  List<SignedRecord> changes(IndexedRecordSet stored, View view) {
    var home = view.clusterSet().own();
    if (home == null || !home.hasConnector(key) || (view == last && published != null)) {
      return List.of();
    }
    var previous = last;
    last = view;
    if (published != null && previous != null && !mayDiffer(previous, view, home)) {
      return List.of();
    }
    var scope = new Scope.OfExports(home.name());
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
  private static boolean mayDiffer(View before, View view, TrustedMemberCluster home) {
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

  private static SortedMap<Subject, ExportedEdge> describe(View view, TrustedMemberCluster home) {
    var edges = new TreeMap<Subject, ExportedEdge>();
    var shared = RemoteEdgeRecordReader.edgesIn(home.admission().communities());
    if (!shared.isEmpty()) {
      view.grants()
          .forEach((node, trusted) -> {
            var grant = trusted.payload();
            if (grant.isEdge()
                && shared.contains(grant.name())
                && RemoteEdgeRecordReader.tunnelsOf(view, node) != null) {
              var edge = RemoteEdgeRecordReader.describe(view, node, grant);
              edges.put(ExportedEdge.subject(home.name(), edge.name()), edge);
            }
          });
    }
    return edges;
  }

  private Map<Subject, ExportedEdge> read(IndexedRecordSet stored, Scope scope) {
    var edges = new HashMap<Subject, ExportedEdge>();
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
