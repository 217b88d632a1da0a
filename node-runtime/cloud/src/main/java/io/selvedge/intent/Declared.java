// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

import java.util.List;
import java.util.stream.Stream;

/** What a source says is wanted: single objects, none of them held against another yet. */
public sealed interface Declared {
    /** All that the source holds. */
    record Whole(List<Declaration> declarations, List<Rejection> rejections) implements Declared {
        public Whole {
            declarations = List.copyOf(declarations);
            rejections = List.copyOf(rejections);
        }

        /** Joins the declarations and rejections of several files or objects, in order. */
        public static Whole concat(List<Whole> parts) {
            return new Whole(
                    parts.stream().flatMap(part -> part.declarations.stream()).toList(),
                    parts.stream().flatMap(part -> part.rejections.stream()).toList());
        }

        /** The Fabric, Nodes and Communities alone: no error of others can end a node. */
        public Whole vital() {
            return new Whole(
                    declarations.stream().flatMap(Whole::vital).toList(),
                    rejections.stream().filter(each -> isVital(each.key())).toList());
        }

        /** Of Calico it counts that it is there. */
        private static Stream<Declaration> vital(Declaration declaration) {
            return declaration instanceof Declaration.OfPool(var name, var place, _)
                    ? Stream.of(new Declaration.OfPool(name, place, null))
                    : Stream.of(declaration).filter(each -> isVital(each.key()));
        }

        private static boolean isVital(String key) {
            return Stream.of(IntentKind.values())
                    .noneMatch(kind -> !kind.isVital() && key.startsWith(kind.title() + " "));
        }
    }

    /**
     * There was nothing that could be taken as a whole: no folder, no manifests, no end of change.
     */
    record Unreadable(String reason) implements Declared {}

    /**
     * Something that is wrong by itself: an object, or a part of one that counts without it.
     *
     * @param key of the object, as {@link Declaration#key}; empty when nobody can tell which one it
     *     is, and it may be any that its file held
     */
    record Rejection(String key, ManifestError error) {}
}
