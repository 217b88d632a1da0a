// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.Subject;
import io.selvedge.replication.trust.View;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Remembers the previous view in order to compute the changes in each new view. */
final class ViewDiff {
  private @Nullable View last;

  /**
   * The differences between two views.
   *
   * @param before the previous view; null for the first view, in which everything is new
   * @param relocated the nodes whose endpoint information changed
   */
  record Changes(
      @Nullable View before,
      Set<Subject> grants,
      Set<String> communities,
      Set<Subject> relocated) {}

  /** Returns the changes since the previous view, and remembers {@code view} for the next call. */
  Changes update(View view) {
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
