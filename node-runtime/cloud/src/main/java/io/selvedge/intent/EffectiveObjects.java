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
 * The objects that stand while an intent is made of them: each as it is declared, or as it last was
 * when that is refused.
 */
final class EffectiveObjects {
    static final String FABRIC = Declaration.key("Fabric", "");

    private final LastGood last;
    private final TreeMap<String, KeptObject> standing = new TreeMap<>();
    private final SortedSet<ManifestError> errors = new TreeSet<>();
    private final Set<String> refused = new HashSet<>();
    private int refusals;

    /** Set when something that cannot be told is missing: others may name it in vain. */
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

    /** A fabric cannot be without one: what it was goes on until there is another. */
    private void addLostFabric(String source) {
        var before = last.objects().get(FABRIC);
        if (before != null) {
            standing.put(FABRIC, before);
        }
        if (!incomplete && !refused.contains(FABRIC)) {
            errors.add(ConflictErrors.noFabric(source));
        }
    }

    /** Null when there is none by this key. */
    @Nullable Declaration get(String key) {
        var object = standing.get(key);
        return object == null ? null : object.declaration();
    }

    /**
     * All of a kind. Those that did not change come first: so who changed is the one who comes too
     * late.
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

    /** Puts what the object was in its place, when that is something else; else it is out. */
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

    /** Of two that do not fit together, refuses the one that changed, or else the first. */
    void refuseEither(
            Declaration one, ManifestError ofOne, Declaration other, ManifestError ofOther) {
        if (isAsBefore(one) && !isAsBefore(other)) {
            refuse(other, ofOther);
        } else {
            refuse(one, ofOne);
        }
    }

    /** Brings back what is gone, if it was there and was not refused already. */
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

    /** How often something was refused so far. */
    int refusals() {
        return refusals;
    }

    /** Whether it is declared now as it last was. */
    boolean isAsBefore(Declaration declaration) {
        return last.holds(declaration);
    }

    /** Whether the object is other than it last was, and that can stand in for it. */
    boolean canFallBack(Declaration declaration) {
        return last.objects().containsKey(declaration.key()) && !isAsBefore(declaration);
    }

    /** Whether nothing was found wrong with it yet. */
    boolean stands(Declaration declaration) {
        return declaration.equals(get(declaration.key()));
    }

    void say(ManifestError error) {
        errors.add(error);
    }

    /** What one object lacks others name in vain: its own error says enough. */
    void sayUnlessKnown(String missing, ManifestError error) {
        if (!incomplete && !refused.contains(missing)) {
            errors.add(error);
        }
    }

    /** All that is wrong, sorted. */
    List<ManifestError> errors() {
        return List.copyOf(errors);
    }

    /** What stands, to be the last that was good. */
    LastGood good() {
        return new LastGood(standing, last.hosts());
    }
}
