// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.kubernetes;

import java.util.List;

/** An update from the Kubernetes API server about the objects of one kind. */
public sealed interface WatchUpdate {
  /** The complete list of objects at the given resource version. */
  record FullList(long version, List<CachedObject> objects) implements WatchUpdate {
    public FullList {
      objects = List.copyOf(objects);
    }
  }

  /** The API server denied permission to list this kind. */
  record ListDenied() implements WatchUpdate {}

  /** An object was added or modified. */
  record Changed(CachedObject object) implements WatchUpdate {}

  /** An object was deleted at the given resource version. */
  record Deleted(String name, long version) implements WatchUpdate {}

  /** The server's history shows that an object was deleted while no watch was running. */
  record DeletedWhileUnwatched(String name) implements WatchUpdate {}

  /** A watch bookmark: there are no further changes up to the given resource version. */
  record Bookmark(long version) implements WatchUpdate {}
}
