// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.node;

import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.index.IndexedRecordSet;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.TrustedFabricView;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/**
 * Finds the stored records that should be garbage-collected. To limit disk reads, it examines only
 * the scopes that changed and the records of revoked writers where possible.
 */
final class GarbageRecordFinder {
  private GarbageRecordFinder() {}

  /** Returns all stored records that are garbage according to the view. */
  static List<SignedRecord> all(IndexedRecordSet stored, TrustedFabricView view) {
    var garbage =
        inScopes(
            stored.scopes().stream().filter(ReplicationScope::isInView).toList(), stored, view);
    // Service records are numerous and become garbage only when their writer is revoked, so
    // read only the records of revoked writers.
    for (var usage : stored.usages()) {
      if (view.isRevoked(usage.writer())) {
        stored.recordsOf(usage.writer()).stream()
            .filter(record ->
                !record.scope().isInView()
                    && !record.scope().spansClusters()
                    && view.isGarbage(record))
            .forEach(garbage::add);
      }
    }
    return garbage;
  }

  /**
   * Returns the records that have become garbage since an earlier view.
   *
   * @param changed the scopes whose records changed since that view
   */
  static List<SignedRecord> since(
      TrustedFabricView before,
      Collection<ReplicationScope> changed,
      IndexedRecordSet stored,
      TrustedFabricView view) {
    if (!view.trust().sameAuthorities(before.trust())) {
      return all(stored, view);
    }
    var garbage = new ArrayList<>(inScopes(changed, stored, view));
    for (var key : view.trust().revokedSince(before.trust())) {
      var node = before.writerOf(key);
      var records =
          node == null
              ? stored.recordsOf(key)
              : stored.recordsOf(key, new ReplicationScope.OfNode(node));
      records.stream()
          .filter(record -> !changed.contains(record.scope()) && view.isGarbage(record))
          .forEach(garbage::add);
    }
    return garbage;
  }

  private static List<SignedRecord> inScopes(
      Collection<ReplicationScope> scopes, IndexedRecordSet stored, TrustedFabricView view) {
    var garbage = new ArrayList<SignedRecord>();
    for (var scope : scopes) {
      var rules = view.gcRules(scope);
      stored.gcCandidates(scope).filter(rules::isGarbage).forEach(garbage::add);
    }
    return garbage;
  }
}
