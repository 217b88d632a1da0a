// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.apply;

import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The character range of an object in YAML text: either a whole document, or one item of a List as
 * kubectl prints it.
 *
 * <p>The range is found by matching line patterns, not by parsing, so callers must parse the text
 * again after editing it.
 *
 * @param to the end offset, exclusive
 * @param itemPrefix the indentation and dash that precede the content of a List item; empty for a
 *     document
 */
record YamlObjectSpan(int from, int to, String itemPrefix) {
    /** Matches the start of a YAML document. Also matches inside a multi-line string. */
    private static final Pattern DOCUMENT = Pattern.compile("(?m)^---(?=\\s|$)");

    private static final Pattern ITEMS =
            Pattern.compile("(?m)^items: *(?:#.*)?\\R(?: *(?:#.*)?\\R)*+( *)- ");

    /** Returns the span of the object that contains the given 1-based line. */
    static YamlObjectSpan of(String text, int line) {
        var document = document(text, line);
        var item = document.item(text, offset(text, line));
        return item == null ? document : item;
    }

    /**
     * Returns the span to delete in order to remove the object at the given line. If the object is
     * the only item of a List, the span covers the whole List.
     */
    static YamlObjectSpan forRemoval(String text, int line) {
        var document = document(text, line);
        var span = of(text, line);
        boolean alone =
                document.item(text, span.from - 1) == null && document.item(text, span.to) == null;
        return alone ? document : span;
    }

    static int offset(String text, int line) {
        int at = 0;
        for (int i = 1; i < line; i++) {
            at = text.indexOf('\n', at) + 1;
        }
        return at;
    }

    boolean isItem() {
        return !itemPrefix.isEmpty();
    }

    /** Returns the text of the object as a standalone document, without List indentation. */
    String read(String text) {
        return text.substring(from + itemPrefix.length(), to)
                .replaceAll("\n {0,%d}".formatted(itemPrefix.length()), "\n");
    }

    /** Returns the text with this span replaced by the given document, indented to match. */
    String write(String text, String document) {
        return text.substring(0, from)
                + itemPrefix
                + document.replaceAll("\n(?=.)", "\n" + " ".repeat(itemPrefix.length()))
                + text.substring(to);
    }

    private static YamlObjectSpan document(String text, int line) {
        int at = offset(text, line);
        int from = 0;
        var begins = DOCUMENT.matcher(text);
        while (begins.find()) {
            if (begins.start() > at) {
                return new YamlObjectSpan(from, begins.start(), "");
            }
            from = begins.start();
        }
        return new YamlObjectSpan(from, text.length(), "");
    }

    private @Nullable YamlObjectSpan item(String text, int at) {
        var items = ITEMS.matcher(text).region(from, to);
        if (!items.find() || at < items.start(1)) {
            return null;
        }
        var begin = items.group(1) + "- ";
        var ends =
                Pattern.compile("(?m)^ {0,%d}[^\\s#]".formatted(items.group(1).length()))
                        .matcher(text)
                        .region(items.start(1), to);
        int first = items.start(1);
        int last = to;
        while (ends.find() && last == to) {
            if (ends.start() > at) {
                last = ends.start();
            } else {
                first = ends.start();
            }
        }
        return at < to && text.startsWith(begin, first)
                ? new YamlObjectSpan(first, last, begin)
                : null;
    }
}
