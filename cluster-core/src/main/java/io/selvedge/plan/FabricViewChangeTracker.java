// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.RecordSubjectId;
import io.selvedge.replication.trust.TrustedFabricView;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Remembers the previous view in order to compute the changes in each new view. */
final class FabricViewChangeTracker {
  private @Nullable TrustedFabricView last;

  /**
   * The differences between two views.
   *
   * @param before the previous view; null for the first view, in which everything is new
   * @param relocated the nodes whose endpoint information changed
   */
  record Changes(
      @Nullable TrustedFabricView before,
      Set<RecordSubjectId> grants,
      Set<String> communities,
      Set<RecordSubjectId> relocated) {}

  /** Returns the changes since the previous view, and remembers {@code view} for the next call. */
  Changes update(TrustedFabricView view) {
    var before = last;
    last = view;
    if (before == null) {
      return new Changes(null, view.grants().keySet(), view.communities().keySet(), Set.of());
    }
    var change = view.since(before);
    return new Changes(
        before, change.changedGrants(), change.communities(), change.changedEndpoints());
  }

  void reset() {
    last = null;
  }
}
