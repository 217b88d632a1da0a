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
public final class SortedDeclarationList extends AbstractList<DeclaredObject> {
  public static final SortedDeclarationList EMPTY =
      new SortedDeclarationList(PersistentSortedMap.empty());

  private final PersistentSortedMap<String, DeclaredObject> byTitle;

  private SortedDeclarationList(PersistentSortedMap<String, DeclaredObject> byTitle) {
    this.byTitle = byTitle;
  }

  /** Returns the list with a declaration added, or replacing the one with the same title. */
  public SortedDeclarationList with(DeclaredObject declaration) {
    return new SortedDeclarationList(byTitle.with(declaration.title(), declaration));
  }

  /** Returns the list without the declaration that has the given title. */
  public SortedDeclarationList without(String title) {
    return new SortedDeclarationList(byTitle.with(title, null));
  }

  /** Returns the list with the declaration of each title set, or removed if it is null. */
  public SortedDeclarationList withChanges(Map<String, @Nullable DeclaredObject> changes) {
    return new SortedDeclarationList(byTitle.withAll(changes));
  }

  /** Returns the declaration that has the given title, or null if there is none. */
  public @Nullable DeclaredObject withTitle(String title) {
    return byTitle.get(title);
  }

  PersistentSortedMap<String, DeclaredObject> byTitle() {
    return byTitle;
  }

  @Override
  public DeclaredObject get(int index) {
    return byTitle.valueAt(index);
  }

  @Override
  public Iterator<DeclaredObject> iterator() {
    return byTitle.values().iterator();
  }

  @Override
  public int size() {
    return byTitle.size();
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof SortedDeclarationList that
        ? byTitle.equals(that.byTitle)
        : super.equals(other);
  }

  @Override
  public int hashCode() {
    return List.copyOf(this).hashCode();
  }
}
