// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

import io.selvedge.intent.Declaration.OfFabric;
import io.selvedge.intent.Declaration.OfLab;
import io.selvedge.intent.LastGood.KeptObject;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tracks which version of each manifest object is in effect while an intent is assembled: the declared version, or the last valid version if the declared version is rejected.
 */
final class EffectiveObjects {
    static final String FABRIC = Declaration.key("Fabric", "");

    private final LastGood last;
    private final TreeMap<String, KeptObject> standing = new TreeMap<>();
    private final SortedSet<ManifestError> errors = new TreeSet<>();
    private final Set<String> refused = new HashSet<>();
    private int refusals;

    /**
     * Whether an object that cannot be identified may be missing. If so, unresolved references are not reported, because they may point to that object.
     */
    private boolean incomplete;

    EffectiveObjects(String source, Declared.Whole read, LastGood last) {
        this.last = last;
        take(read);
        if (!standing.containsKey(FABRIC)) {
            addLostFabric(source);
        }
    }

    private void take(Declared.Whole read) {
        var unclear = new HashSet<String>();
        var cluster = cluster(read);
        for (var rejection : read.rejections()) {
            errors.add(rejection.error().in(cluster));
            if (rejection.key().isEmpty()) {
                unclear.add(rejection.error().file());
            } else {
                refused.add(rejection.key());
            }
        }
        incomplete = !unclear.isEmpty();
        read.declarations().stream()
                .filter(declaration -> !(declaration instanceof OfLab))
                .forEach(this::add);
        last.objects()
                .forEach((key, object) -> {
                    if (refused.contains(key) || unclear.contains(object.file())) {
                        standing.putIfAbsent(key, object);
                    }
                });
    }

    private String cluster(Declared.Whole read) {
        return Stream.concat(
                        read.declarations().stream(),
                        last.objects().values().stream().map(KeptObject::declaration))
                .filter(OfFabric.class::isInstance)
                .map(fabric -> ((OfFabric) fabric).cluster())
                .findFirst()
                .orElse(ManifestError.CLUSTER);
    }

    private void add(Declaration declaration) {
        var key = declaration.key();
        var now = new KeptObject(declaration.place().file(), declaration);
        var before = standing.putIfAbsent(key, now);
        if (before == null) {
            return;
        }
        boolean isOld = isAsBefore(declaration) && !isAsBefore(before.declaration());
        if (isOld) {
            standing.put(key, now);
        }
        var extra = isOld ? before.declaration() : declaration;
        var first = isOld ? declaration : before.declaration();
        incomplete = true;
        errors.add(ConflictErrors.declaredTwice(extra, first));
    }

    /**
     * Falls back to the last valid Fabric if none is declared, because a fabric cannot run without its Fabric object.
     */
    private void addLostFabric(String source) {
        var before = last.objects().get(FABRIC);
        if (before != null) {
            standing.put(FABRIC, before);
        }
        if (!incomplete && !refused.contains(FABRIC)) {
            errors.add(ConflictErrors.noFabric(source));
        }
    }

    /**
     * Returns the effective declaration with the given key, or null if there is none.
     */
    @Nullable Declaration get(String key) {
        var object = standing.get(key);
        return object == null ? null : object.declaration();
    }

    /**
     * Returns the effective declarations of one kind. Unchanged declarations come first, so that the changed declaration is the one rejected in a conflict.
     */
    <T extends Declaration> List<T> all(Class<T> kind) {
        var all =
                standing.values().stream()
                        .map(KeptObject::declaration)
                        .filter(kind::isInstance)
                        .map(kind::cast)
                        .toList();
        return Stream.concat(
                        all.stream().filter(this::isAsBefore),
                        all.stream().filter(each -> !isAsBefore(each)))
                .toList();
    }

    /**
     * Rejects a declaration and falls back to the object's last valid version. If there is no different earlier version, the object is dropped.
     */
    void refuse(Declaration declaration, ManifestError error) {
        var key = declaration.key();
        errors.add(error);
        refusals++;
        refused.add(key);
        var before = last.objects().get(key);
        if (before == null || isAsBefore(declaration)) {
            standing.remove(key);
        } else {
            standing.put(key, before);
        }
    }

    /**
     * Rejects one of two conflicting declarations: the second if only the second has changed, otherwise the first.
     */
    void refuseEither(
            Declaration one, ManifestError ofOne, Declaration other, ManifestError ofOther) {
        if (isAsBefore(one) && !isAsBefore(other)) {
            refuse(other, ofOther);
        } else {
            refuse(one, ofOne);
        }
    }

    /**
     * Restores the last valid version of a deleted object, unless the object has already been rejected. Returns whether the object was restored.
     */
    boolean bringBack(String key, ManifestError error) {
        var before = last.objects().get(key);
        if (before == null || standing.containsKey(key) || !refused.add(key)) {
            return false;
        }
        standing.put(key, before);
        refusals++;
        errors.add(error);
        return true;
    }

    /**
     * Returns the number of rejections so far.
     */
    int refusals() {
        return refusals;
    }

    /**
     * Returns whether a declaration has the same content as the object's last valid version.
     */
    boolean isAsBefore(Declaration declaration) {
        return last.holds(declaration);
    }

    /**
     * Returns whether the object has a last valid version that differs from this declaration and can replace it.
     */
    boolean canFallBack(Declaration declaration) {
        return last.objects().containsKey(declaration.key()) && !isAsBefore(declaration);
    }

    /**
     * Returns whether a declaration is still in effect, which means that it has not been rejected.
     */
    boolean stands(Declaration declaration) {
        return declaration.equals(get(declaration.key()));
    }

    void say(ManifestError error) {
        errors.add(error);
    }

    /**
     * Reports an unresolved reference, unless the referenced object may be missing because of an error that is already reported.
     */
    void sayUnlessKnown(String missing, ManifestError error) {
        if (!incomplete && !refused.contains(missing)) {
            errors.add(error);
        }
    }

    /**
     * Returns all errors, sorted by source location.
     */
    List<ManifestError> errors() {
        return List.copyOf(errors);
    }

    /**
     * Returns the effective objects, for use as the last valid versions in the next assembly.
     */
    LastGood good() {
        return new LastGood(standing, last.hosts());
    }
}
