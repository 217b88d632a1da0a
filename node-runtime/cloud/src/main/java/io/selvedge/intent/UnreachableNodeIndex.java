// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

import io.selvedge.model.InvertedIndex;
import java.util.List;
import java.util.Set;

/** Finds the Nodes whose Ready condition is Unknown among changing objects. Not thread-safe. */
public final class UnreachableNodeIndex {
  private final InvertedIndex<String, DeclaredManifestObject> names =
      new InvertedIndex<>(object ->
          object instanceof DeclaredManifestObject.OfNode node && node.readinessUnknown()
              ? List.of(node.node().name())
              : List.of());

  /** Returns the names of the Nodes. The next call may change the returned set. */
  public Set<String> namesIn(LastGoodManifestObjects objects) {
    return names.terms(objects.ofKind(IntentObjectKind.NODE));
  }
}
