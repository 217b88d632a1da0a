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
 * Has an object that comes take the place of the one of its name, in whatever file that stands: who
 * got it, edited it and applies it need not know where. All else of both files stays.
 */
final class Replacement {
    private final FolderSnapshot.Whole folder;
    private final TreeMap<String, byte[]> put;

    /** In which file that stays an object is, by its key. */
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
                // Of the thousand that kubectl lists, few say anything new.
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
            put.remove(file); // and a file of that name stays as it is
        } else {
            var rest = text.without(lines);
            if (!rest.saysBut(Set.of()).equals(text.saysBut(moved))) {
                throw new CommandException(
                        ExitCode.REFUSED,
                        "%s stands in %s already, and shares a document with new objects in %s: apply these by themselves"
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
                    "%s stands at %s:%d already, and shares a document there or in %s: change it there, and apply that file"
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
