// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.kubernetes;

import java.util.List;

/** An update from the Kubernetes API server about the objects of one kind. */
public sealed interface KubernetesWatchUpdate {
  /** The complete list of objects at the given resource version. */
  record FullList(long version, List<CachedKubernetesObject> objects)
      implements KubernetesWatchUpdate {
    public FullList {
      objects = List.copyOf(objects);
    }
  }

  /** The API server denied permission to list this kind. */
  record ListDenied() implements KubernetesWatchUpdate {}

  /** An object was added or modified. */
  record Changed(CachedKubernetesObject object) implements KubernetesWatchUpdate {}

  /** An object was deleted at the given resource version. */
  record Deleted(String name, long version) implements KubernetesWatchUpdate {}

  /** The server's history shows that an object was deleted while no watch was running. */
  record DeletedWhileUnwatched(String name) implements KubernetesWatchUpdate {}

  /** A watch bookmark: there are no further changes up to the given resource version. */
  record Bookmark(long version) implements KubernetesWatchUpdate {}
}
