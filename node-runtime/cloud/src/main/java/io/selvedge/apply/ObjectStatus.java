// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.apply;

import io.selvedge.intent.Declaration;
import io.selvedge.intent.Declared;
import io.selvedge.intent.IntentResult;
import io.selvedge.intent.LastGood;
import io.selvedge.intent.manifest.ManifestWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * An object in the authority's manifests, with its acceptance status and the version that is in effect.
 * @param line the line of the object in its file, or 0 if the file no longer declares it
 * @param counts the version in effect, or null if no version of the object was accepted
 */
public record ObjectStatus(
        String kind,
        String name,
        String file,
        int line,
        Standing standing,
        @Nullable Declaration counts) {
    /**
     * Indicates whether the authority accepted the object as it is currently written.
     */
    public enum Standing {
        COUNTS,
        /**
         * The object is currently invalid, and its last valid version stays in effect.
         */
        AS_BEFORE,
        REFUSED;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    /**
     * Returns the status of all objects, sorted by kind and name.
     */
    public static List<ObjectStatus> of(ManifestLocation place) {
        var manifests = place.manifests();
        if (!(manifests.declared() instanceof Declared.Whole whole)) {
            return List.of();
        }
        var good =
                place.standing().look(manifests.name(), whole)
                                instanceof IntentResult.Loaded(_, _, var counting)
                        ? counting
                        : LastGood.NOTHING;
        var objects = new TreeMap<String, ObjectStatus>();
        good.objects()
                .forEach(
                        (key, kept) -> objects.put(key, asBefore(kept.declaration(), kept.file())));
        for (var declared : whole.declarations()) {
            if (declared instanceof Declaration.OfLab) {
                continue;
            }
            var kept = good.objects().get(declared.key());
            boolean counts =
                    kept != null && kept.declaration().content().equals(declared.content());
            objects.merge(
                    declared.key(),
                    stated(declared, counts, kept == null ? null : kept.declaration()),
                    (one, other) -> one.standing() == Standing.COUNTS ? one : other);
        }
        for (var rejection : whole.rejections()) {
            var error = rejection.error();
            objects.computeIfPresent(
                    rejection.key(),
                    (_, object) -> object.line() == 0 ? object.at(error.line()) : object);
            if (!rejection.key().isEmpty()) {
                objects.computeIfAbsent(
                        rejection.key(),
                        key ->
                                new ObjectStatus(
                                        kind(key),
                                        name(key),
                                        error.file(),
                                        error.line(),
                                        Standing.REFUSED,
                                        null));
            }
        }
        return new ArrayList<>(objects.values());
    }

    private static ObjectStatus asBefore(Declaration last, String file) {
        return new ObjectStatus(
                kind(last.title()), name(last.title()), file, 0, Standing.AS_BEFORE, last);
    }

    private static ObjectStatus stated(
            Declaration declared, boolean counts, @Nullable Declaration last) {
        var place = declared.place();
        return new ObjectStatus(
                kind(declared.title()),
                name(declared.title()),
                place.file(),
                place.line(),
                counts ? Standing.COUNTS : last == null ? Standing.REFUSED : Standing.AS_BEFORE,
                counts ? declared : last);
    }

    private ObjectStatus at(int otherLine) {
        return new ObjectStatus(kind, name, file, otherLine, standing, counts);
    }

    /**
     * Returns whether this object has the given kind and, unless {@code name} is null, the given name.
     */
    public boolean isMeant(String kind, @Nullable String name) {
        return this.kind.equals(Removal.kind(kind)) && (name == null || this.name.equals(name));
    }

    /**
     * Returns the version in effect as manifest fields, or null if no version is in effect.
     */
    public @Nullable Map<String, Object> manifest() {
        return counts == null ? null : ManifestWriter.write(counts);
    }

    /**
     * Returns the versions in effect of the given objects as YAML manifests.
     */
    public static String manifests(List<ObjectStatus> objects) {
        var counting = new ArrayList<Declaration>();
        for (var object : objects) {
            if (object.counts() != null) {
                counting.add(object.counts());
            }
        }
        return ManifestWriter.text(counting);
    }

    private static String kind(String title) {
        int space = title.indexOf(' ');
        return space < 0 ? title : title.substring(0, space);
    }

    private static String name(String title) {
        int space = title.indexOf(' ');
        return space < 0 ? "" : title.substring(space + 1);
    }
}
