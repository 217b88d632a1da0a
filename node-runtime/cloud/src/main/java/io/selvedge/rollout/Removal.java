// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.rollout;

import io.selvedge.actors.intent.Declaration;
import io.selvedge.actors.intent.Declared;
import io.selvedge.command.CommandException;
import io.selvedge.command.ExitCode;
import io.selvedge.manifests.FolderChange;
import io.selvedge.manifests.FolderSnapshot;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Finds what has to become of manifests so that something is gone from them. An object that shares
 * its file is cut out with its document, when that leaves all others word for word.
 */
final class Removal {
    private static final List<String> KINDS =
            List.of(
                    "Node",
                    "Community",
                    "Fabric",
                    "Service",
                    "EndpointSlice",
                    "Cluster",
                    "ServiceCIDR",
                    "IPPool",
                    "IPAMBlock");

    private Removal() {}

    /** The kind that somebody means, one or many; null when there is none of that name. */
    static @Nullable String kind(String said) {
        var one = said.toLowerCase(Locale.ROOT).replaceFirst("ies$", "y").replaceFirst("s$", "");
        return KINDS.stream()
                .filter(kind -> kind.toLowerCase(Locale.ROOT).equals(one))
                .findFirst()
                .orElse(null);
    }

    static FolderChange of(String what, FolderSnapshot folder) {
        if (!(folder instanceof FolderSnapshot.Whole whole)) {
            throw new CommandException(
                    ExitCode.FAILED, ((FolderSnapshot.Unreadable) folder).reason());
        }
        int slash = what.indexOf('/');
        var kind = slash < 0 ? null : kind(what.substring(0, slash));
        if (kind != null) {
            return ofObject(Declaration.key(kind, what.substring(slash + 1)), whole);
        }
        var file = String.valueOf(Path.of(what).getFileName());
        if (!whole.files().containsKey(file) && !whole.tooLong().contains(file)) {
            throw new CommandException(
                    ExitCode.NOT_FOUND,
                    "the authority reads no file %s, but %s; one object of a file goes as KIND/NAME"
                            .formatted(file, String.join(", ", whole.files().keySet())));
        }
        return FolderChange.removing(file);
    }

    private static FolderChange ofObject(String key, FolderSnapshot.Whole folder) {
        for (var file : folder.files().keySet()) {
            var text = ManifestText.of(folder, file);
            var read = text.read();
            for (var object : read.declarations()) {
                if (object.key().equals(key)) {
                    return without(object, text, read);
                }
            }
        }
        throw new CommandException(
                ExitCode.NOT_FOUND, "no file declares the %s; see: selvedge get".formatted(key));
    }

    private static FolderChange without(
            Declaration object, ManifestText text, Declared.Whole read) {
        if (read.declarations().size() == 1 && read.rejections().isEmpty()) {
            return FolderChange.removing(text.file());
        }
        var rest = text.without(object.place().line());
        var others = new ArrayList<>(text.saysBut(""));
        others.remove(ManifestText.said(object));
        if (!rest.read().rejections().isEmpty() || !rest.saysBut("").equals(others)) {
            throw new CommandException(
                    ExitCode.REFUSED,
                    "%s shares its document with others: take it out of %s, line %d, and apply that"
                            .formatted(object.title(), text.file(), object.place().line()));
        }
        return FolderChange.put(text.file(), rest.bytes());
    }
}
