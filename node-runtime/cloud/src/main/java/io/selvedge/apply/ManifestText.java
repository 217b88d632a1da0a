// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.apply;

import io.selvedge.intent.Declaration;
import io.selvedge.intent.Declared;
import io.selvedge.intent.directory.FolderSnapshot;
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

/** A manifest as somebody wrote it, of which documents come and go and the others stay. */
public record ManifestText(String file, String text) {

    /** What is no text is empty. */
    public static ManifestText of(FolderSnapshot.Whole folder, String file) {
        try {
            return new ManifestText(file, folder.text(file));
        } catch (CharacterCodingException notText) {
            return new ManifestText(file, "");
        }
    }

    public Declared.Whole read() {
        return ManifestReader.read(file, text);
    }

    public byte[] bytes() {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    /** Without the document, or the item of a List, in which a line is. */
    public ManifestText without(int line) {
        return without(List.of(line));
    }

    ManifestText without(Collection<Integer> lines) {
        var rest = text;
        int cut = text.length();
        for (int line : new TreeSet<>(lines).reversed()) {
            if (ObjectSpan.offset(text, line) < cut) {
                var span = ObjectSpan.toCut(rest, line);
                cut = span.from();
                rest = rest.substring(0, cut) + rest.substring(span.to());
            }
        }
        return new ManifestText(file, rest);
    }

    /** With another's object in place of the one in which a line is; comments above it stay. */
    ManifestText with(int line, ManifestText other, int otherLine) {
        var span = ObjectSpan.of(text, line);
        var former = span.read(text);
        var news = body(ObjectSpan.of(other.text, otherLine).read(other.text));
        var mark = former.startsWith("---") ? "---\n" : "";
        var comments = comments(news).isEmpty() ? comments(body(former)) : "";
        var end = news.endsWith("\n") ? "" : "\n";
        return new ManifestText(file, span.write(text, mark + comments + news + end));
    }

    /**
     * Where its objects begin, or are wrong, by key; an empty one where nobody can tell which it
     * is.
     */
    SortedMap<String, Integer> lines() {
        var read = read();
        var lines = new TreeMap<String, Integer>();
        read.declarations().forEach(each -> lines.putIfAbsent(each.key(), each.place().line()));
        read.rejections().forEach(each -> lines.putIfAbsent(each.key(), each.error().line()));
        return lines;
    }

    Set<String> keys() {
        return lines().keySet();
    }

    /** Whether it has objects, and each is surely one of these. */
    boolean hasNoneBut(Set<String> others) {
        var keys = keys();
        return !keys.isEmpty() && !keys.contains("") && others.containsAll(keys);
    }

    /** What all declare and fail to but the objects of these keys. */
    List<Object> saysBut(Set<String> keys) {
        var read = read();
        return Stream.<Object>concat(
                        read.declarations().stream()
                                .filter(each -> !keys.contains(each.key()))
                                .map(ManifestText::said),
                        read.rejections().stream()
                                .map(Declared.Rejection::key)
                                .filter(each -> !keys.contains(each)))
                .toList();
    }

    private static Object said(Declaration object) {
        return List.of(object.key(), object.content());
    }

    /** Whether it declares exactly this, under its key. */
    boolean says(Declaration object) {
        var same =
                read().declarations().stream()
                        .filter(each -> each.key().equals(object.key()))
                        .toList();
        return same.size() == 1 && same.getFirst().content().equals(object.content());
    }

    /** A document without the mark that it begins with. */
    private static String body(String document) {
        return document.replaceFirst("\\A---[ \\t]*\\R?", "");
    }

    /** Those above an object, with empty lines between them. */
    private static String comments(String document) {
        return document.lines()
                .takeWhile(line -> line.isBlank() || line.startsWith("#"))
                .map(line -> line + "\n")
                .collect(Collectors.joining());
    }
}
