// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import io.selvedge.intent.SourceLocation;
import java.util.regex.Pattern;

/**
 * Adds or removes one item in a YAML list of scalars while preserving the formatting and comments of the rest of the text. Only common list styles are supported, so the caller must parse the result again to verify it.
 */
record YamlListEditor(String text) {
    private static final Pattern WORD = Pattern.compile("\"[^\"]*\"|'[^']*'|[^\\s,\\]#]+");

    /**
     * Matches the indentation and dash that precede an item in a block-style YAML list.
     */
    private static final Pattern ITEM = Pattern.compile("\\s*-\\s+");

    private static final Pattern NEXT = Pattern.compile("\\s*,\\s*");

    /**
     * Returns a copy with a new list item inserted after the item at the given location.
     */
    YamlListEditor with(String word, SourceLocation last) {
        int line = line(last);
        int at = line + last.column() - 1;
        var before = text.substring(line, at);
        return ITEM.matcher(before).matches()
                ? spliced(end(line), end(line), "\n" + before + word)
                : spliced(behind(at), behind(at), ", " + word);
    }

    YamlListEditor without(SourceLocation word) {
        int line = line(word);
        int at = line + word.column() - 1;
        if (ITEM.matcher(text.substring(line, at)).matches()) {
            return spliced(line, Math.min(end(line) + 1, text.length()), "");
        }
        int behind = behind(at);
        var next = NEXT.matcher(text).region(behind, text.length());
        if (next.lookingAt()) {
            return spliced(at, next.end(), "");
        }
        var kept = text.substring(0, at).replaceFirst(",\\s*\\z", "");
        return new YamlListEditor(kept + text.substring(behind));
    }

    private YamlListEditor spliced(int from, int to, String news) {
        return new YamlListEditor(text.substring(0, from) + news + text.substring(to));
    }

    private int line(SourceLocation place) {
        int at = 0;
        for (int i = 1; i < place.line(); i++) {
            at = text.indexOf('\n', at) + 1;
        }
        return at;
    }

    private int end(int line) {
        int end = text.indexOf('\n', line);
        return end < 0 ? text.length() : end;
    }

    private int behind(int word) {
        var found = WORD.matcher(text).region(word, text.length());
        return found.lookingAt() ? found.end() : word;
    }
}
