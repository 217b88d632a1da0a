// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.apply;

import io.selvedge.intent.DeclaredObject;
import io.selvedge.intent.DeclaredObjects;
import io.selvedge.intent.directory.DirectorySnapshot;
import io.selvedge.intent.manifest.ManifestReader;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The source text of a manifest file. Supports removing or replacing single objects while
 * preserving the rest of the text.
 */
public record ManifestText(String file, String text) {

    /**
     * Returns the text of a file in the snapshot. A file that is not valid UTF-8 is treated as
     * empty.
     */
    public static ManifestText of(DirectorySnapshot.Complete directory, String file) {
        try {
            return new ManifestText(file, directory.text(file));
        } catch (CharacterCodingException notText) {
            return new ManifestText(file, "");
        }
    }

    public DeclaredObjects.Snapshot read() {
        return ManifestReader.read(file, text);
    }

    public byte[] bytes() {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    /** Returns a copy without the YAML document or List item that contains the given line. */
    public ManifestText without(int line) {
        return without(List.of(line));
    }

    ManifestText without(Collection<Integer> lines) {
        var rest = text;
        int cut = text.length();
        for (int line : new TreeSet<>(lines).reversed()) {
            if (YamlObjectSpan.offset(text, line) < cut) {
                var span = YamlObjectSpan.forRemoval(rest, line);
                cut = span.from();
                rest = rest.substring(0, cut) + rest.substring(span.to());
            }
        }
        return new ManifestText(file, rest);
    }

    /**
     * Returns a copy in which the object at {@code line} is replaced by the object at {@code
     * otherLine} of another manifest. Comments above the old object are kept unless the new object
     * has its own.
     */
    ManifestText with(int line, ManifestText other, int otherLine) {
        var span = YamlObjectSpan.of(text, line);
        var previous = span.read(text);
        var replacement = body(YamlObjectSpan.of(other.text, otherLine).read(other.text));
        var mark = previous.startsWith("---") ? "---\n" : "";
        var comments = comments(replacement).isEmpty() ? comments(body(previous)) : "";
        var end = replacement.endsWith("\n") ? "" : "\n";
        return new ManifestText(file, span.write(text, mark + comments + replacement + end));
    }

    /**
     * Maps the key (kind and name) of each object to its line number: the object's first line, or
     * the line of the error if the object is invalid. Objects whose kind or name is unknown have
     * the empty key.
     */
    SortedMap<String, Integer> lines() {
        var read = read();
        var lines = new TreeMap<String, Integer>();
        read.declarations().forEach(each -> lines.putIfAbsent(each.key(), each.location().line()));
        read.rejections().forEach(each -> lines.putIfAbsent(each.key(), each.error().line()));
        return lines;
    }

    Set<String> keys() {
        return lines().keySet();
    }

    /**
     * Returns whether this file contains only objects with the given keys (kind and name). Returns
     * false if the file has no objects, or has an object whose kind or name is unknown.
     */
    boolean containsOnly(Set<String> allowedKeys) {
        var keys = keys();
        return !keys.isEmpty() && !keys.contains("") && allowedKeys.containsAll(keys);
    }

    /**
     * Returns the declared objects and the keys of the invalid objects, excluding the given keys.
     * Used to verify that an edit left the other objects unchanged.
     */
    List<Object> contentExcept(Set<String> keys) {
        var read = read();
        return Stream.<Object>concat(
                        read.declarations().stream()
                                .filter(each -> !keys.contains(each.key()))
                                .map(ManifestText::keyAndContent),
                        read.rejections().stream()
                                .map(DeclaredObjects.Rejection::key)
                                .filter(each -> !keys.contains(each)))
                .toList();
    }

    private static Object keyAndContent(DeclaredObject object) {
        return List.of(object.key(), object.content());
    }

    /**
     * Returns whether this manifest declares the object exactly once and with identical content.
     */
    boolean declares(DeclaredObject object) {
        var same =
                read().declarations().stream()
                        .filter(each -> each.key().equals(object.key()))
                        .toList();
        return same.size() == 1 && same.getFirst().content().equals(object.content());
    }

    /** Returns a YAML document without its leading {@code ---} marker. */
    private static String body(String document) {
        return document.replaceFirst("\\A---[ \\t]*\\R?", "");
    }

    /** Returns the comment lines and blank lines at the start of a document. */
    private static String comments(String document) {
        return document.lines()
                .takeWhile(line -> line.isBlank() || line.startsWith("#"))
                .map(line -> line + "\n")
                .collect(Collectors.joining());
    }
}
