// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.apply;

import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.intent.DeclaredObject;
import io.selvedge.intent.directory.DirectorySnapshot;
import io.selvedge.intent.directory.ManifestChange;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Computes the file changes that delete a manifest file or single objects. An object that shares a
 * file with others is cut out of the text, provided that the other objects stay unchanged.
 */
final class ManifestRemovalPlanner {
    private ManifestRemovalPlanner() {}

    /** Returns the key of the object that is given as {@code KIND/NAME}, or null for other text. */
    static @Nullable String key(String target) {
        int slash = target.indexOf('/');
        var kind = slash < 0 ? null : KindNames.canonical(target.substring(0, slash));
        return kind == null ? null : DeclaredObject.key(kind, target.substring(slash + 1));
    }

    static ManifestChange of(String target, DirectorySnapshot directory) {
        var whole = whole(directory);
        var key = key(target);
        if (key != null) {
            return ofObjects(Set.of(key), whole);
        }
        var file = String.valueOf(Path.of(target).getFileName());
        if (!whole.files().containsKey(file) && !whole.tooLong().contains(file)) {
            throw new CommandException(
                    ExitCode.NOT_FOUND,
                    ("manifest file %s not found; the existing files are: %s. To"
                                    + " delete a single object, use KIND/NAME")
                            .formatted(file, String.join(", ", whole.files().keySet())));
        }
        return ManifestChange.removing(file);
    }

    /**
     * Returns the change that deletes all objects listed in the given manifests. Only the kinds and
     * names of the objects matter.
     */
    static ManifestChange ofAll(DirectorySnapshot.Complete named, DirectorySnapshot directory) {
        var keys = new TreeSet<String>();
        for (var file : named.files().keySet()) {
            var text = ManifestText.of(named, file);
            for (var rejection : text.read().rejections()) {
                // Abort on an unsupported apiVersion, because other API groups reuse kind names.
                // Otherwise, listing a Knative Service would delete the Kubernetes Service of the
                // same name.
                if (rejection.key().isEmpty() || rejection.error().field().endsWith("apiVersion")) {
                    throw new CommandException(
                            ExitCode.REFUSED, "nothing was deleted: " + rejection.error());
                }
            }
            keys.addAll(text.keys());
        }
        if (keys.isEmpty()) {
            throw new CommandException(
                    ExitCode.NOT_FOUND,
                    "the given manifests contain no objects; to list the existing"
                            + " objects, run: selvedge get");
        }
        var change = ofObjects(keys, whole(directory));
        var after = whole(change.preview(directory));
        for (var file : after.files().keySet()) {
            for (var key : ManifestText.of(after, file).keys()) {
                if (keys.contains(key)) {
                    throw new CommandException(
                            ExitCode.REFUSED,
                            ("nothing was deleted: %s is declared a second time in"
                                            + " %s; remove the duplicate first")
                                    .formatted(key, file));
                }
            }
        }
        return change;
    }

    /** Returns the change that deletes the objects that are given as {@code KIND/NAME}. */
    static ManifestChange ofTargets(List<String> targets, DirectorySnapshot directory) {
        var keys = new TreeSet<String>();
        targets.forEach(target -> keys.add(Objects.requireNonNull(key(target), target)));
        return ofObjects(keys, whole(directory));
    }

    private static DirectorySnapshot.Complete whole(DirectorySnapshot directory) {
        return switch (directory) {
            case DirectorySnapshot.Complete whole -> whole;
            case DirectorySnapshot.Unreadable(var reason) ->
                    throw new CommandException(ExitCode.FAILED, reason);
        };
    }

    /**
     * Returns the change that deletes the objects with the given keys. If an object is declared
     * twice, only the first declaration is deleted.
     */
    private static ManifestChange ofObjects(
            Set<String> keys, DirectorySnapshot.Complete directory) {
        var remaining = new TreeSet<>(keys);
        var put = new TreeMap<String, byte[]>();
        var removed = new TreeSet<String>();
        for (var file : directory.files().keySet()) {
            var text = ManifestText.of(directory, file);
            var here = text.keys();
            here.retainAll(remaining);
            if (here.isEmpty()) {
                continue;
            }
            remaining.removeAll(here);
            if (text.containsOnly(here) && text.read().declarations().size() <= here.size()) {
                removed.add(file);
            } else {
                put.put(file, without(here, text).bytes());
            }
        }
        if (!remaining.isEmpty()) {
            throw new CommandException(
                    ExitCode.NOT_FOUND,
                    ("%s not found in any manifest; to list the existing objects,"
                                    + " run: selvedge get")
                            .formatted(remaining.first()));
        }
        return new ManifestChange(put, removed);
    }

    private static ManifestText without(Set<String> keys, ManifestText text) {
        var lines = text.lines();
        lines.keySet().retainAll(keys);
        var rest = text.without(lines.values());
        if (!rest.contentExcept(keys).equals(text.contentExcept(keys))) {
            throw new CommandException(
                    ExitCode.REFUSED,
                    ("cannot delete %s automatically, because it shares a YAML"
                                    + " document with other objects; remove it from %s at line %d and"
                                    + " apply that file")
                            .formatted(
                                    lines.firstKey(), text.file(), lines.firstEntry().getValue()));
        }
        return rest;
    }
}
