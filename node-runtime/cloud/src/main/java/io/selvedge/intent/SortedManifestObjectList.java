// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

import io.selvedge.model.PersistentSortedMap;
import java.util.AbstractList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * An immutable list of declarations with unique titles, sorted by title. A source that derives each
 * list from the previous one lets the assembly process only the objects that have changed.
 */
public final class SortedManifestObjectList extends AbstractList<DeclaredManifestObject> {
  public static final SortedManifestObjectList EMPTY =
      new SortedManifestObjectList(PersistentSortedMap.empty());

  private final PersistentSortedMap<String, DeclaredManifestObject> byTitle;

  private SortedManifestObjectList(PersistentSortedMap<String, DeclaredManifestObject> byTitle) {
    this.byTitle = byTitle;
  }

  /** Returns the list with a declaration added, or replacing the one with the same title. */
  public SortedManifestObjectList with(DeclaredManifestObject declaration) {
    return new SortedManifestObjectList(byTitle.with(declaration.title(), declaration));
  }

  /** Returns the list without the declaration that has the given title. */
  public SortedManifestObjectList without(String title) {
    return new SortedManifestObjectList(byTitle.with(title, null));
  }

  /** Returns the list with the declaration of each title set, or removed if it is null. */
  public SortedManifestObjectList withChanges(
      Map<String, @Nullable DeclaredManifestObject> changes) {
    return new SortedManifestObjectList(byTitle.withAll(changes));
  }

  /** Returns the declaration that has the given title, or null if there is none. */
  public @Nullable DeclaredManifestObject withTitle(String title) {
    return byTitle.get(title);
  }

  PersistentSortedMap<String, DeclaredManifestObject> byTitle() {
    return byTitle;
  }

  @Override
  public DeclaredManifestObject get(int index) {
    return byTitle.valueAt(index);
  }

  @Override
  public Iterator<DeclaredManifestObject> iterator() {
    return byTitle.values().iterator();
  }

  @Override
  public int size() {
    return byTitle.size();
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof SortedManifestObjectList that
        ? byTitle.equals(that.byTitle)
        : super.equals(other);
  }

  @Override
  public int hashCode() {
    return List.copyOf(this).hashCode();
  }
}
