// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

import io.selvedge.model.IpAddress;
import io.selvedge.model.PersistentSortedMap;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The objects from which the last intent was assembled. If a new version of an object is rejected,
 * the version stored here is used instead.
 *
 * @param objects the objects, by {@link DeclaredManifestObject#key}
 * @param hosts the resolved addresses of each DNS host name
 */
public record LastGoodManifestObjects(
    SortedMap<String, DeclaredManifestObject> objects, SortedMap<String, List<IpAddress>> hosts) {
  public static final LastGoodManifestObjects EMPTY =
      new LastGoodManifestObjects(new TreeMap<>(), new TreeMap<>());

  public LastGoodManifestObjects {
    objects = PersistentSortedMap.copyOf(objects);
    hosts = PersistentSortedMap.copyOf(hosts);
  }

  /** Returns a copy with the same objects and the given addresses of DNS host names. */
  public LastGoodManifestObjects with(SortedMap<String, List<IpAddress>> addresses) {
    return addresses.equals(hosts) ? this : new LastGoodManifestObjects(objects, addresses);
  }

  /**
   * Returns either the objects for {@linkplain IntentObjectKind#isForPolicies network policies} or
   * all other objects.
   */
  public LastGoodManifestObjects part(boolean forPolicies) {
    var part = new TreeMap<String, DeclaredManifestObject>();
    for (var kind : IntentObjectKind.values()) {
      if (kind.isForPolicies() == forPolicies) {
        part.putAll(ofKind(kind));
      }
    }
    return new LastGoodManifestObjects(part, hosts);
  }

  /** Returns a copy with one object set, or removed if it is null. */
  LastGoodManifestObjects withObject(String key, @Nullable DeclaredManifestObject object) {
    return new LastGoodManifestObjects(index().with(key, object), hosts);
  }

  /** Returns the keys of the objects that were added, removed or changed since an earlier state. */
  public List<String> changedKeys(LastGoodManifestObjects earlier) {
    return index().changedKeys(earlier.index());
  }

  /** Returns the declarations of some kinds, without visiting the others. */
  public List<DeclaredManifestObject> ofKinds(List<IntentObjectKind> kinds) {
    return kinds.stream().flatMap(kind -> ofKind(kind).values().stream()).toList();
  }

  /** Returns the objects of one kind by their keys, in logarithmic time. */
  public PersistentSortedMap<String, DeclaredManifestObject> ofKind(IntentObjectKind kind) {
    return PersistentSortedMap.withPrefix(index(), kind.keyPrefix());
  }

  /** Returns the declaration with the given key, or null if there is none. */
  @Nullable DeclaredManifestObject get(String key) {
    return objects.get(key);
  }

  private PersistentSortedMap<String, DeclaredManifestObject> index() {
    return PersistentSortedMap.copyOf(objects);
  }

  /**
   * Returns whether the stored version of an object has the same content as the given declaration,
   * ignoring source locations.
   */
  public boolean containsSame(DeclaredManifestObject declaration) {
    var before = objects.get(declaration.key());
    return before != null
        && (before.equals(declaration) || before.content().equals(declaration.content()));
  }
}
