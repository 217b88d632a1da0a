// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import io.selvedge.intent.SourceLocation;
import java.util.regex.Pattern;

/**
 * Adds or removes one item in a YAML list of scalars while preserving the formatting and comments
 * of the rest of the text. Only common list styles are supported, so the caller must parse the
 * result again to verify it.
 */
record YamlListEditor(String text) {
  private static final Pattern SCALAR = Pattern.compile("\"[^\"]*\"|'[^']*'|[^\\s,\\]#]+");

  /** Matches the indentation and dash that precede an item in a block-style YAML list. */
  private static final Pattern BLOCK_ITEM_PREFIX = Pattern.compile("\\s*-\\s+");

  private static final Pattern SEPARATOR = Pattern.compile("\\s*,\\s*");

  /** Returns a copy with a new list item inserted after the item at the given location. */
  YamlListEditor with(String item, SourceLocation last) {
    int line = line(last);
    int at = line + last.column() - 1;
    var before = text.substring(line, at);
    return BLOCK_ITEM_PREFIX.matcher(before).matches()
        ? splice(lineEnd(line), lineEnd(line), "\n" + before + item)
        : splice(itemEnd(at), itemEnd(at), ", " + item);
  }

  YamlListEditor without(SourceLocation item) {
    int line = line(item);
    int at = line + item.column() - 1;
    if (BLOCK_ITEM_PREFIX.matcher(text.substring(line, at)).matches()) {
      return splice(line, Math.min(lineEnd(line) + 1, text.length()), "");
    }
    int itemEnd = itemEnd(at);
    var next = SEPARATOR.matcher(text).region(itemEnd, text.length());
    if (next.lookingAt()) {
      return splice(at, next.end(), "");
    }
    var kept = text.substring(0, at).replaceFirst(",\\s*\\z", "");
    return new YamlListEditor(kept + text.substring(itemEnd));
  }

  private YamlListEditor splice(int from, int to, String replacement) {
    return new YamlListEditor(text.substring(0, from) + replacement + text.substring(to));
  }

  private int line(SourceLocation location) {
    int at = 0;
    for (int i = 1; i < location.line(); i++) {
      at = text.indexOf('\n', at) + 1;
    }
    return at;
  }

  private int lineEnd(int line) {
    int lineEnd = text.indexOf('\n', line);
    return lineEnd < 0 ? text.length() : lineEnd;
  }

  private int itemEnd(int item) {
    var found = SCALAR.matcher(text).region(item, text.length());
    return found.lookingAt() ? found.end() : item;
  }
}
