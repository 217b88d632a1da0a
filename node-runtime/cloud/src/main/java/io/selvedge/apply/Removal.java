// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.apply;

import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.intent.Declaration;
import io.selvedge.intent.IntentKind;
import io.selvedge.intent.directory.FolderChange;
import io.selvedge.intent.directory.FolderSnapshot;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Computes the file changes that delete a manifest file or single objects. An object that shares a file with others is cut out of the text, provided that the other objects stay unchanged.
 */
final class Removal {
    private Removal() {}

    /**
     * Returns the canonical name of a kind that the user typed in singular or plural form, or null if the kind is unknown.
     */
    static @Nullable String kind(String said) {
        var one = said.toLowerCase(Locale.ROOT).replaceFirst("ies$", "y").replaceFirst("s$", "");
        return Stream.of(IntentKind.values())
                .map(IntentKind::title)
                .filter(kind -> kind.toLowerCase(Locale.ROOT).equals(one))
                .findFirst()
                .orElse(null);
    }

    static FolderChange of(String what, FolderSnapshot folder) {
        var whole = whole(folder);
        int slash = what.indexOf('/');
        var kind = slash < 0 ? null : kind(what.substring(0, slash));
        if (kind != null) {
            return ofObjects(Set.of(Declaration.key(kind, what.substring(slash + 1))), whole);
        }
        var file = String.valueOf(Path.of(what).getFileName());
        if (!whole.files().containsKey(file) && !whole.tooLong().contains(file)) {
            throw new CommandException(
                    ExitCode.NOT_FOUND,
                    ("manifest file %s not found; the existing files are: %s. To" + " delete a single object, use KIND/NAME")
                            .formatted(file, String.join(", ", whole.files().keySet())));
        }
        return FolderChange.removing(file);
    }

    /**
     * Returns the change that deletes all objects listed in the given manifests. Only the kinds and names of the objects matter.
     */
    static FolderChange ofAll(FolderSnapshot.Whole named, FolderSnapshot folder) {
        var keys = new TreeSet<String>();
        for (var file : named.files().keySet()) {
            var text = ManifestText.of(named, file);
            for (var wrong : text.read().rejections()) {
                // Other API groups use the same kind names: a Knative Service must not delete a
                // Kubernetes Service.
                if (wrong.key().isEmpty() || wrong.error().field().endsWith("apiVersion")) {
                    throw new CommandException(
                            ExitCode.REFUSED, "nothing was deleted: " + wrong.error());
                }
            }
            keys.addAll(text.keys());
        }
        if (keys.isEmpty()) {
            throw new CommandException(
                    ExitCode.NOT_FOUND, "the given manifests contain no objects; to list the existing" + " objects, run: selvedge get");
        }
        var change = ofObjects(keys, whole(folder));
        var after = whole(change.over(folder));
        for (var file : after.files().keySet()) {
            for (var key : ManifestText.of(after, file).keys()) {
                if (keys.contains(key)) {
                    throw new CommandException(
                            ExitCode.REFUSED,
                            ("nothing was deleted: %s is declared a second time in" + " %s; remove the duplicate first")
                                    .formatted(key, file));
                }
            }
        }
        return change;
    }

    private static FolderSnapshot.Whole whole(FolderSnapshot folder) {
        return switch (folder) {
            case FolderSnapshot.Whole whole -> whole;
            case FolderSnapshot.Unreadable(var reason) ->
                    throw new CommandException(ExitCode.FAILED, reason);
        };
    }

    /**
     * Returns the change that deletes the objects with the given keys. If an object is declared twice, only the first declaration is deleted.
     */
    private static FolderChange ofObjects(Set<String> keys, FolderSnapshot.Whole folder) {
        var left = new TreeSet<>(keys);
        var put = new TreeMap<String, byte[]>();
        var removed = new TreeSet<String>();
        for (var file : folder.files().keySet()) {
            var text = ManifestText.of(folder, file);
            var here = text.keys();
            here.retainAll(left);
            if (here.isEmpty()) {
                continue;
            }
            left.removeAll(here);
            if (text.hasNoneBut(here) && text.read().declarations().size() <= here.size()) {
                removed.add(file);
            } else {
                put.put(file, without(here, text).bytes());
            }
        }
        if (!left.isEmpty()) {
            throw new CommandException(
                    ExitCode.NOT_FOUND,
                    ("%s not found in any manifest; to list the existing objects," + " run: selvedge get").formatted(left.first()));
        }
        return new FolderChange(put, removed);
    }

    private static ManifestText without(Set<String> keys, ManifestText text) {
        var lines = text.lines();
        lines.keySet().retainAll(keys);
        var rest = text.without(lines.values());
        if (!rest.saysBut(keys).equals(text.saysBut(keys))) {
            throw new CommandException(
                    ExitCode.REFUSED,
                    ("cannot delete %s automatically, because it shares a YAML" + " document with other objects; remove it from %s at line %d and" + " apply that file")
                            .formatted(
                                    lines.firstKey(), text.file(), lines.firstEntry().getValue()));
        }
        return rest;
    }
}
