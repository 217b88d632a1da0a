// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

import io.selvedge.intent.DeclaredManifestObject.OfCommunity;
import io.selvedge.intent.DeclaredManifestObject.OfFabric;
import io.selvedge.intent.DeclaredManifestObject.OfLab;
import io.selvedge.intent.DeclaredManifestObject.OfNode;
import io.selvedge.intent.DeclaredManifestObject.OfPolicy;
import io.selvedge.intent.RestrictionsFromInvalidManifest.NodeLabels;
import io.selvedge.model.PersistentSortedMap;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tracks which version of each manifest object is in effect while an intent is assembled: the
 * declared version, or the last valid version if the declared version is rejected.
 */
final class EffectiveManifestObjects {
  static final String FABRIC = DeclaredManifestObject.key("Fabric", "");

  private final LastGoodManifestObjects last;
  private final TreeMap<String, DeclaredManifestObject> effective = new TreeMap<>();
  private final SortedSet<ManifestError> errors = new TreeSet<>();
  private final Set<String> rejected = new HashSet<>();
  private int rejectionCount;

  /**
   * Whether some declared objects may be missing, because a file failed to parse or an object was
   * declared twice. If so, references to unknown objects are not reported, because they may point
   * to a missing object.
   */
  private boolean incomplete;

  EffectiveManifestObjects(
      String source, IntentSourceReadResult.Snapshot declared, LastGoodManifestObjects last) {
    this(declared, last);
    if (!effective.containsKey(FABRIC)) {
      restoreFabric(source);
    }
  }

  /** Tracks a part of the objects that does not include the Fabric. */
  EffectiveManifestObjects(IntentSourceReadResult.Snapshot declared, LastGoodManifestObjects last) {
    this.last = last;
    addAll(declared);
  }

  private void addAll(IntentSourceReadResult.Snapshot declared) {
    var unparsedFiles = new HashSet<String>();
    var unreadableFiles = new HashSet<String>();
    var cluster = declared.rejections().isEmpty() ? "" : cluster(declared);
    for (var rejection : declared.rejections()) {
      errors.add(rejection.error().withClusterName(cluster));
      if (rejection.key().isEmpty()) {
        unparsedFiles.add(rejection.error().file());
        if (!(rejection.restriction() instanceof RestrictionsFromInvalidManifest.FileFullyRead)) {
          unreadableFiles.add(rejection.error().file());
        }
      } else {
        rejected.add(rejection.key());
      }
    }
    incomplete = !unparsedFiles.isEmpty();
    declared.declarations().stream()
        .filter(declaration -> !(declaration instanceof OfLab))
        .forEach(this::add);
    if (rejected.isEmpty() && unparsedFiles.isEmpty()) {
      return;
    }
    last.objects()
        .forEach((key, object) -> {
          var files = object instanceof OfCommunity ? unreadableFiles : unparsedFiles;
          if (rejected.contains(key) || files.contains(object.location().file())) {
            effective.putIfAbsent(key, object);
          }
        });
  }

  private String cluster(IntentSourceReadResult.Snapshot declared) {
    return Stream.concat(declared.declarations().stream(), last.objects().values().stream())
        .filter(OfFabric.class::isInstance)
        .map(fabric -> ((OfFabric) fabric).cluster())
        .findFirst()
        .orElse(ManifestError.UNKNOWN_CLUSTER);
  }

  private void add(DeclaredManifestObject declaration) {
    var key = declaration.key();

    var before = effective.putIfAbsent(key, declaration);
    if (before == null) {
      return;
    }
    boolean isOld = isUnchanged(declaration) && !isUnchanged(before);
    if (isOld) {
      effective.put(key, declaration);
    }
    var extra = isOld ? before : declaration;
    var first = isOld ? declaration : before;
    incomplete = true;
    errors.add(ManifestConflictErrors.declaredTwice(extra, first));
  }

  /**
   * Falls back to the last valid Fabric if none is declared, because a fabric cannot run without
   * its Fabric object.
   */
  private void restoreFabric(String source) {
    var before = last.objects().get(FABRIC);
    if (before != null) {
      effective.put(FABRIC, before);
    }
    if (!incomplete && !rejected.contains(FABRIC)) {
      errors.add(ManifestConflictErrors.noFabric(source));
    }
  }

  /** Returns the effective declaration with the given key, or null if there is none. */
  @Nullable DeclaredManifestObject get(String key) {
    return effective.get(key);
  }

  /**
   * Returns the declarations of one kind that are in effect, with the unchanged ones first.
   * Conflict checks reject the later of two declarations, so this order makes them reject the one
   * that changed.
   */
  <T extends DeclaredManifestObject> List<T> all(Class<T> kind) {
    var all = new ArrayList<T>();
    var changed = new ArrayList<T>();
    inKeyOrder(kind).forEach(each -> (isUnchanged(each) ? all : changed).add(each));
    all.addAll(changed);
    return all;
  }

  /** Returns the declarations of one kind that are in effect, which is faster than {@link #all}. */
  <T extends DeclaredManifestObject> List<T> inKeyOrder(Class<T> kind) {
    return effective.values().stream().filter(kind::isInstance).map(kind::cast).toList();
  }

  /**
   * Rejects a declaration and falls back to the object's last valid version. If there is no
   * different earlier version, the object is dropped.
   */
  void reject(DeclaredManifestObject declaration, ManifestError error) {
    var key = declaration.key();
    errors.add(error);
    rejectionCount++;
    rejected.add(key);
    var before = last.objects().get(key);
    if (before == null || isUnchanged(declaration)) {
      effective.remove(key);
    } else {
      effective.put(key, before);
    }
  }

  /**
   * Rejects one of two conflicting declarations: the second if only the second has changed,
   * otherwise the first.
   */
  void rejectEither(
      DeclaredManifestObject one,
      ManifestError oneError,
      DeclaredManifestObject other,
      ManifestError otherError) {
    if (isUnchanged(one) && !isUnchanged(other)) {
      reject(other, otherError);
    } else {
      reject(one, oneError);
    }
  }

  /**
   * Restores the last valid version of a deleted object, unless the object has already been
   * rejected. Returns whether the object was restored.
   */
  boolean restoreDeleted(String key, ManifestError error) {
    var before = last.objects().get(key);
    if (before == null || effective.containsKey(key) || !rejected.add(key)) {
      return false;
    }
    effective.put(key, before);
    rejectionCount++;
    errors.add(error);
    return true;
  }

  /**
   * Removes from the effective objects all access that their rejected versions no longer grant. The
   * restricted objects become the last valid versions, so a restart does not restore the access.
   * Call this method after all validation.
   *
   * @return the names of the nodes whose deletion is not confirmed yet
   */
  SortedSet<String> restrictAccess(IntentSourceReadResult.Snapshot declared, String cluster) {
    for (var declaration : declared.declarations()) {
      if (!isEffective(declaration)) {
        var restriction = RestrictionsFromInvalidManifest.of(declaration);
        // A duplicate is no newer version, so its labels replace nothing.
        restrict(
            declaration.key(),
            restriction instanceof NodeLabels(var denied, var relay, var unknown, _)
                    && !rejected.contains(declaration.key())
                ? new NodeLabels(denied, relay, unknown, null)
                : restriction);
      }
    }
    var deletedNodes = new TreeSet<String>();
    var deletedMembers = new HashSet<String>();
    for (var rejection : declared.rejections()) {
      restrict(rejection.key(), rejection.restriction());
      if (rejection.restriction() instanceof RestrictionsFromInvalidManifest.NodeDeleted
          && get(rejection.key()) instanceof OfNode node) {
        deletedNodes.add(node.node().name());
        deletedMembers.add(cluster + "." + node.node().name());
      }
    }
    if (!deletedMembers.isEmpty()) {
      for (var community : all(OfCommunity.class)) {
        var remaining = new HashSet<>(ValueWithLocation.values(community.members()));
        remaining.removeAll(deletedMembers);
        restrict(
            community.key(), new RestrictionsFromInvalidManifest.ReducedMembers(remaining, null));
      }
    }
    return deletedNodes;
  }

  /**
   * Adds the substitute of each invalid policy that has no valid version. Substitutes are stored
   * like valid versions, so that they survive a restart.
   */
  void substituteInvalidPolicies(IntentSourceReadResult.Snapshot declared) {
    for (var rejection : declared.rejections()) {
      var now = get(rejection.key());
      if (rejection.restriction()
              instanceof RestrictionsFromInvalidManifest.InvalidPolicy(var substitute)
          && (now == null || (now instanceof OfPolicy policy && policy.isSubstitute()))) {
        effective.put(rejection.key(), substitute);
      }
    }
  }

  private void restrict(String key, @Nullable RestrictionsFromInvalidManifest restriction) {
    if (restriction != null) {
      effective.computeIfPresent(key, (_, object) -> restriction.applyTo(object));
    }
  }

  /** Returns the number of rejections so far. */
  int rejectionCount() {
    return rejectionCount;
  }

  /** Returns whether a declaration has the same content as the object's last valid version. */
  boolean isUnchanged(DeclaredManifestObject declaration) {
    return last.containsSame(declaration);
  }

  /**
   * Returns whether the object has a last valid version that differs from this declaration and can
   * replace it.
   */
  boolean canFallBack(DeclaredManifestObject declaration) {
    return last.objects().containsKey(declaration.key()) && !isUnchanged(declaration);
  }

  /**
   * Returns whether a declaration is still in effect, which means that it has not been rejected.
   */
  boolean isEffective(DeclaredManifestObject declaration) {
    return declaration.equals(get(declaration.key()));
  }

  void report(ManifestError error) {
    errors.add(error);
  }

  /**
   * Reports an unresolved reference, unless the referenced object may be missing because of an
   * error that is already reported.
   */
  void reportUnresolved(String missing, ManifestError error) {
    if (!incomplete && !rejected.contains(missing)) {
      errors.add(error);
    }
  }

  /** Returns all errors, sorted by source location. */
  List<ManifestError> errors() {
    return List.copyOf(errors);
  }

  /** Returns the effective objects, for use as the last valid versions in the next assembly. */
  LastGoodManifestObjects toLastGood() {
    return new LastGoodManifestObjects(effective, last.hosts());
  }

  /** Returns the effective objects together with the objects of other kinds. */
  LastGoodManifestObjects toLastGood(LastGoodManifestObjects others) {
    return new LastGoodManifestObjects(
        PersistentSortedMap.copyOf(others.objects()).withAll(effective), others.hosts());
  }
}
