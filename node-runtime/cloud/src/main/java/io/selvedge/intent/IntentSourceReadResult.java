// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

import io.selvedge.model.PersistentSortedMap;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The result of reading an intent source: the individual declared objects, not yet checked against
 * each other, or the reason why the source could not be read.
 */
public sealed interface IntentSourceReadResult {
  /** The complete content of an intent source: its valid declarations and its rejected objects. */
  record Snapshot(List<DeclaredManifestObject> declarations, List<Rejection> rejections)
      implements IntentSourceReadResult {
    public Snapshot {
      if (!(declarations instanceof SortedManifestObjectList)) {
        declarations = List.copyOf(declarations);
      }
      rejections = List.copyOf(rejections);
    }

    /** Returns the declarations of some kinds. Visits no others if they are indexed. */
    public List<DeclaredManifestObject> ofKinds(List<IntentObjectKind> kinds) {
      return kinds.stream().map(IntentObjectKind::keyPrefix).flatMap(this::withPrefix).toList();
    }

    /**
     * Returns the declarations of one kind by their titles, in logarithmic time if they are
     * indexed. Of two declarations with the same title, only the first is included.
     */
    public PersistentSortedMap<String, DeclaredManifestObject> byTitle(IntentObjectKind kind) {
      if (declarations instanceof SortedManifestObjectList indexed) {
        return PersistentSortedMap.withPrefix(indexed.byTitle(), kind.keyPrefix());
      }
      var own = new TreeMap<String, DeclaredManifestObject>();
      withPrefix(kind.keyPrefix()).forEach(each -> own.putIfAbsent(each.title(), each));
      return PersistentSortedMap.copyOf(own);
    }

    private Stream<DeclaredManifestObject> withPrefix(String prefix) {
      return declarations instanceof SortedManifestObjectList indexed
          ? PersistentSortedMap.withPrefix(indexed.byTitle(), prefix).values().stream()
          : declarations.stream()
              .filter(each -> !each.isForPolicies() || IntentObjectKind.isPolicyKey(prefix))
              .filter(each -> each.title().startsWith(prefix));
    }

    /**
     * Returns the snapshot with each object of a kind rejected for which the check returns errors.
     *
     * @param <T> the class of the declarations of that kind
     */
    @SuppressWarnings("unchecked") // Each kind has one class.
    public <T extends DeclaredManifestObject> Snapshot check(
        IntentObjectKind kind, Function<T, List<ManifestError>> check) {
      var invalid = new ArrayList<DeclaredManifestObject>();
      var all = new ArrayList<>(rejections);
      for (var object : ofKinds(List.of(kind))) {
        for (var error : check.apply((T) object)) {
          invalid.add(object);
          all.add(new Rejection(object.key(), error, RestrictionsFromInvalidManifest.of(object)));
        }
      }
      if (declarations instanceof SortedManifestObjectList indexed) {
        var rest = indexed;
        for (var object : invalid) {
          rest = rest.without(object.title());
        }
        return new Snapshot(rest, all);
      }
      return new Snapshot(
          declarations.stream().filter(each -> !invalid.contains(each)).toList(), all);
    }

    /** Joins the declarations and rejections of several files or objects, in order. */
    public static Snapshot concat(List<Snapshot> parts) {
      return new Snapshot(
          parts.stream().flatMap(part -> part.declarations.stream()).toList(),
          parts.stream().flatMap(part -> part.rejections.stream()).toList());
    }

    /**
     * Returns whether the source certainly has no object with the given kind and name. An invalid
     * object exists, and an unparsed file or a kind that cannot be listed may contain it.
     */
    public boolean lacks(String kind, String name) {
      var key = DeclaredManifestObject.key(kind, name);
      var hiding = List.of(key, DeclaredManifestObject.key(kind, ""), "");
      return declarations.stream().noneMatch(each -> each.key().equals(key))
          && rejections.stream().noneMatch(each -> hiding.contains(each.key()));
    }

    /** Returns whether the source has no permission to list a kind. */
    boolean isDenied(IntentObjectKind kind) {
      var key = DeclaredManifestObject.key(kind.kindName(), "");
      return rejections.stream().anyMatch(each -> each.key().equals(key));
    }

    /**
     * Returns either the objects for {@linkplain IntentObjectKind#isForPolicies network policies}
     * or all other objects. Both parts have the errors of whole files.
     */
    Snapshot part(boolean forPolicies) {
      return new Snapshot(
          forPolicies && declarations instanceof SortedManifestObjectList
              ? ofKinds(
                  Stream.of(IntentObjectKind.values())
                      .filter(IntentObjectKind::isForPolicies)
                      .toList())
              : declarations.stream().filter(each -> each.isForPolicies() == forPolicies).toList(),
          rejections.stream()
              .filter(each ->
                  each.key().isEmpty() || IntentObjectKind.isPolicyKey(each.key()) == forPolicies)
              .toList());
    }

    /** Returns one rejection for each object whose change needs confirmation by a user. */
    public List<Rejection> unconfirmed() {
      return rejections.stream()
          .filter(each -> each.error().category() == ManifestError.Category.UNCONFIRMED)
          .toList();
    }

    /**
     * Returns a snapshot with only the essential objects: the Fabric, Nodes and Communities.
     * Callers validate these objects separately, because errors in other kinds cannot remove a node
     * from the fabric.
     */
    public Snapshot essential() {
      return new Snapshot(
          declarations.stream().flatMap(Snapshot::essential).toList(),
          rejections.stream().filter(each -> isEssential(each.key())).toList());
    }

    /**
     * Returns the declaration if it is a Fabric, Node or Community, and an empty stream for other
     * kinds. As an exception, a Calico IPPool is returned without its CIDR, because validating
     * Nodes depends on whether Calico is installed.
     */
    private static Stream<DeclaredManifestObject> essential(DeclaredManifestObject declaration) {
      return declaration
              instanceof
              DeclaredManifestObject.OfCalicoPool(var name, var location, _, var manifest)
          ? Stream.of(new DeclaredManifestObject.OfCalicoPool(name, location, null, manifest))
          : Stream.of(declaration).filter(each -> isEssential(each.key()));
    }

    private static boolean isEssential(String key) {
      return Stream.of(IntentObjectKind.values())
          .noneMatch(kind -> !kind.isEssential() && key.startsWith(kind.kindName() + " "));
    }
  }

  /**
   * Indicates that no consistent snapshot of the source could be read, for example because the
   * directory is missing, has no manifests, or changes continuously.
   */
  record Unreadable(String reason) implements IntentSourceReadResult {}

  /**
   * An object that is invalid on its own, or an invalid part of an object that is otherwise
   * accepted.
   *
   * @param key the object's {@link DeclaredManifestObject#key}; empty if the object cannot be
   *     identified, in which case it may be any object that the file previously declared
   * @param restriction the part of the rejected change that applies nevertheless, if any
   */
  record Rejection(
      String key, ManifestError error, @Nullable RestrictionsFromInvalidManifest restriction) {
    public Rejection(String key, ManifestError error) {
      this(key, error, null);
    }
  }
}
