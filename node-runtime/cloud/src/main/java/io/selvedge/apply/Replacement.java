// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.apply;

import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.intent.Declaration;
import io.selvedge.intent.directory.FolderChange;
import io.selvedge.intent.directory.FolderSnapshot;
import java.util.ArrayList;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Rewrites a manifest change so that each applied object replaces the existing object with the same kind and name, in whichever file declares it. Users can therefore get, edit and apply an object without knowing its file. The rest of both files is preserved.
 */
final class Replacement {
    private final FolderSnapshot.Whole folder;
    private final TreeMap<String, byte[]> put;

    /**
     * The file that declares each object, by object key. Covers only the files that the change does not touch.
     */
    private final Map<String, String> standing = new TreeMap<>();

    private final Map<String, Object> contents = new TreeMap<>();

    private Replacement(FolderChange change, FolderSnapshot.Whole folder) {
        this.folder = folder;
        this.put = new TreeMap<>(change.put());
        for (var file : folder.files().keySet()) {
            if (!change.touches(file)) {
                var read = ManifestText.of(folder, file).read();
                read.declarations().forEach(each -> standing.put(each.key(), file));
                read.declarations().forEach(each -> contents.put(each.key(), each.content()));
                read.rejections().forEach(each -> contents.remove(each.key()));
                read.rejections().forEach(each -> standing.putIfAbsent(each.key(), file));
            }
        }
    }

    static FolderChange of(FolderChange change, FolderSnapshot before) {
        if (!(before instanceof FolderSnapshot.Whole folder)) {
            return change;
        }
        var replacement = new Replacement(change, folder);
        change.put().keySet().forEach(replacement::replace);
        return new FolderChange(replacement.put, change.removed());
    }

    private void replace(String file) {
        var text = text(file);
        var read = text.read();
        var moved = new TreeSet<String>();
        var lines = new ArrayList<Integer>();
        for (var object : read.declarations().reversed()) {
            var place = standing.get(object.key());
            if (place != null) {
                // Skip unchanged List items: kubectl may list thousands of objects, and few of them
                // differ.
                if (!moved.add(object.key())
                        || !read.rejections().isEmpty()
                        || !ObjectSpan.of(text.text(), object.place().line()).isItem()
                        || !object.content().equals(contents.get(object.key()))) {
                    replace(object, text, text(place));
                }
                lines.add(object.place().line());
            }
        }
        if (lines.isEmpty()) {
            return;
        }
        if (lines.size() == read.declarations().size() + read.rejections().size()) {
            put.remove(file); // an existing file with this name stays unchanged
        } else {
            var rest = text.without(lines);
            if (!rest.saysBut(Set.of()).equals(text.saysBut(moved))) {
                throw new CommandException(
                        ExitCode.REFUSED,
                        ("%s is already declared in %s, and it shares a YAML" + " document with new objects in %s; apply the new objects" + " separately")
                                .formatted(moved.first(), standing.get(moved.first()), file));
            }
            put.put(file, rest.bytes());
        }
    }

    private void replace(Declaration object, ManifestText from, ManifestText before) {
        var key = Set.of(object.key());
        int line = before.lines().getOrDefault(object.key(), 0);
        var after = before.with(line, from, object.place().line());
        if (!after.says(object) || !after.saysBut(key).equals(before.saysBut(key))) {
            throw new CommandException(
                    ExitCode.REFUSED,
                    ("cannot replace %s at %s:%d, because it shares a YAML document" + " with other objects there or in %s; edit the existing file and" + " apply it")
                            .formatted(object.title(), before.file(), line, from.file()));
        }
        put.put(before.file(), after.bytes());
    }

    private ManifestText text(String file) {
        return ManifestText.of(
                put.containsKey(file) ? new FolderSnapshot.Whole(put, new TreeSet<>()) : folder,
                file);
    }
}
