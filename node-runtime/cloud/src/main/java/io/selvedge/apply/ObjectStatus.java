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
 * An object of an authority's manifests, and what counts of it.
 *
 * @param line where it stands in its file; 0 where the file says it no more
 * @param counts what is wanted; null for nothing of it
 */
public record ObjectStatus(
        String kind,
        String name,
        String file,
        int line,
        Standing standing,
        @Nullable Declaration counts) {
    /** Whether what is written counts. */
    public enum Standing {
        COUNTS,
        /** It is wrong now, and what it last was goes on. */
        AS_BEFORE,
        REFUSED;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    /** All of them, by kind and name. */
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

    /** Whether somebody who asks for a kind, and perhaps a name, means it. */
    public boolean isMeant(String kind, @Nullable String name) {
        return this.kind.equals(Removal.kind(kind)) && (name == null || this.name.equals(name));
    }

    /** What counts, as the fields of a manifest; null for nothing. */
    public @Nullable Map<String, Object> manifest() {
        return counts == null ? null : ManifestWriter.write(counts);
    }

    /** Manifests of what counts. */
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
