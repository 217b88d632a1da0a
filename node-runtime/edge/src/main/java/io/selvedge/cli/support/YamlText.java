// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.support;

import io.selvedge.json.Json;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Formats a JSON document as block-style YAML. The edge image has no YAML library, and writing this
 * subset needs none: every string that could be misread is written in double quotes.
 */
public final class YamlText {
  private static final Pattern PLAIN = Pattern.compile("[A-Za-z][\\w./-]*");

  /** The plain words that YAML 1.1 or 1.2 reads as a boolean or as null. */
  private static final Set<String> KEYWORDS =
      Set.of("true", "false", "null", "yes", "no", "on", "off", "y", "n");

  private YamlText() {}

  /** Returns the YAML form of anything that {@link Json} accepts. */
  public static String of(Object document) {
    var text = new StringBuilder();
    write(text, Json.toTree(document), "");
    return text.toString();
  }

  /** Appends a value at the current position, and indents all of its further lines. */
  private static void write(StringBuilder text, @Nullable Object value, String indent) {
    var prefix = "";
    if (value instanceof Map<?, ?> map && !map.isEmpty()) {
      for (var field : map.entrySet()) {
        var child = field.getValue();
        var childIndent = child instanceof List ? indent : indent + "  ";
        text.append(prefix).append(scalar(field.getKey())).append(':');
        text.append(isBlock(child) ? "\n" + childIndent : " ");
        write(text, child, childIndent);
        prefix = indent;
      }
    } else if (value instanceof List<?> list && !list.isEmpty()) {
      for (var item : list) {
        write(text.append(prefix).append("- "), item, indent + "  ");
        prefix = indent;
      }
    } else {
      text.append(scalar(value)).append('\n');
    }
  }

  private static boolean isBlock(@Nullable Object value) {
    return (value instanceof Map<?, ?> map && !map.isEmpty())
        || (value instanceof List<?> list && !list.isEmpty());
  }

  private static String scalar(@Nullable Object value) {
    if (!(value instanceof String text)) {
      return String.valueOf(value);
    }
    if (PLAIN.matcher(text).matches() && !KEYWORDS.contains(text.toLowerCase(Locale.ROOT))) {
      return text;
    }
    var quoted = new StringBuilder("\"");
    for (int i = 0; i < text.length(); i++) {
      char each = text.charAt(i);
      if (Character.isISOControl(each) || each == 0x2028 || each == 0x2029 || each > 0xfffd) {
        quoted.append("\\u%04x".formatted((int) each));
      } else {
        quoted.append(each == '"' || each == '\\' ? "\\" : "").append(each);
      }
    }
    return quoted.append('"').toString();
  }
}
