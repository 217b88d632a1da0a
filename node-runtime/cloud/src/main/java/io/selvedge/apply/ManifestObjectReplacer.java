// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.apply;

import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.intent.DeclaredObject;
import io.selvedge.intent.directory.DirectorySnapshot;
import io.selvedge.intent.directory.ManifestChange;
import java.util.ArrayList;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Rewrites a manifest change so that each applied object replaces the existing object with the same
 * kind and name, in whichever file declares it. Users can therefore get, edit and apply an object
 * without knowing its file. The rest of both files is preserved.
 */
final class ManifestObjectReplacer {
    private final DirectorySnapshot.Complete directory;
    private final TreeMap<String, byte[]> put;

    /**
     * The file that declares each object, by object key. Covers only the files that the change does
     * not touch.
     */
    private final Map<String, String> fileByKey = new TreeMap<>();

    private final Map<String, Object> contents = new TreeMap<>();

    private ManifestObjectReplacer(ManifestChange change, DirectorySnapshot.Complete directory) {
        this.directory = directory;
        this.put = new TreeMap<>(change.put());
        for (var file : directory.files().keySet()) {
            if (!change.touches(file)) {
                var read = ManifestText.of(directory, file).read();
                read.declarations().forEach(each -> fileByKey.put(each.key(), file));
                read.declarations().forEach(each -> contents.put(each.key(), each.content()));
                read.rejections().forEach(each -> contents.remove(each.key()));
                read.rejections().forEach(each -> fileByKey.putIfAbsent(each.key(), file));
            }
        }
    }

    static ManifestChange of(ManifestChange change, DirectorySnapshot before) {
        if (!(before instanceof DirectorySnapshot.Complete directory)) {
            return change;
        }
        var replacement = new ManifestObjectReplacer(change, directory);
        change.put().keySet().forEach(replacement::replace);
        return new ManifestChange(replacement.put, change.removed());
    }

    private void replace(String file) {
        var text = text(file);
        var read = text.read();
        var moved = new TreeSet<String>();
        var lines = new ArrayList<Integer>();
        for (var object : read.declarations().reversed()) {
            var existingFile = fileByKey.get(object.key());
            if (existingFile != null) {
                // Skip unchanged List items: kubectl may list thousands of objects, and few of them
                // differ.
                if (!moved.add(object.key())
                        || !read.rejections().isEmpty()
                        || !YamlObjectSpan.of(text.text(), object.location().line()).isItem()
                        || !object.content().equals(contents.get(object.key()))) {
                    replace(object, text, text(existingFile));
                }
                lines.add(object.location().line());
            }
        }
        if (lines.isEmpty()) {
            return;
        }
        if (lines.size() == read.declarations().size() + read.rejections().size()) {
            put.remove(file); // all objects went to other files, so do not write this file
        } else {
            var rest = text.without(lines);
            if (!rest.contentExcept(Set.of()).equals(text.contentExcept(moved))) {
                throw new CommandException(
                        ExitCode.REFUSED,
                        ("%s is already declared in %s, and it shares a YAML"
                                        + " document with new objects in %s; apply the new objects"
                                        + " separately")
                                .formatted(moved.first(), fileByKey.get(moved.first()), file));
            }
            put.put(file, rest.bytes());
        }
    }

    private void replace(DeclaredObject object, ManifestText from, ManifestText before) {
        var key = Set.of(object.key());
        int line = before.lines().getOrDefault(object.key(), 0);
        var after = before.with(line, from, object.location().line());
        if (!after.declares(object)
                || !after.contentExcept(key).equals(before.contentExcept(key))) {
            throw new CommandException(
                    ExitCode.REFUSED,
                    ("cannot replace %s at %s:%d, because it shares a YAML document"
                                    + " with other objects, either in that file or in %s; edit the"
                                    + " existing file and apply it")
                            .formatted(object.title(), before.file(), line, from.file()));
        }
        put.put(before.file(), after.bytes());
    }

    private ManifestText text(String file) {
        return ManifestText.of(
                put.containsKey(file)
                        ? new DirectorySnapshot.Complete(put, new TreeSet<>())
                        : directory,
                file);
    }
}
