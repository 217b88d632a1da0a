// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.manifest;

import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.api.Dump;
import org.snakeyaml.engine.v2.api.DumpSettings;
import org.snakeyaml.engine.v2.common.FlowStyle;

/**
 * Serializes maps, lists and scalars as one line of YAML. A value whose strings need no quotes is
 * written directly, because the library needs much longer for the thousands of objects that the
 * authority stores at startup.
 */
final class SingleLineYaml {
    private static final DumpSettings SETTINGS =
            DumpSettings.builder()
                    .setDereferenceAliases(true)
                    .setDefaultFlowStyle(FlowStyle.FLOW)
                    .setWidth(Integer.MAX_VALUE)
                    .build();

    private static final Set<String> KEYWORDS = Set.of("true", "false", "null");

    /** The library uses another syntax for keys of about 128 characters and more. */
    private static final int MAX_KEY_LENGTH = 100;

    private SingleLineYaml() {}

    /** Returns the text of a map or list, without a trailing newline. */
    static String of(Object value) {
        var text = direct(value);
        return text == null ? fromLibrary(value) : text;
    }

    static String fromLibrary(Object value) {
        return new Dump(SETTINGS).dumpToString(value).strip();
    }

    /** Returns the same text as the library, or null if the value needs the library. */
    static @Nullable String direct(Object value) {
        var text = new StringBuilder();
        return append(text, value) ? text.toString() : null;
    }

    private static boolean append(StringBuilder text, @Nullable Object value) {
        var separator = "";
        switch (value) {
            case String string when string.isEmpty() -> text.append("''");
            case String string when isPlain(string) -> text.append(string);
            case Integer _, Boolean _ -> text.append(value);
            case List<?> list -> {
                text.append('[');
                for (var item : list) {
                    if (!append(text.append(separator), item)) {
                        return false;
                    }
                    separator = ", ";
                }
                text.append(']');
            }
            case Map<?, ?> map -> {
                text.append('{');
                for (var field : map.entrySet()) {
                    if (!(field.getKey() instanceof String key)
                            || key.length() > MAX_KEY_LENGTH
                            || !isPlain(key)
                            || !append(
                                    text.append(separator).append(key).append(": "),
                                    field.getValue())) {
                        return false;
                    }
                    separator = ", ";
                }
                text.append('}');
            }
            case null, default -> {
                return false;
            }
        }
        return true;
    }

    /** Returns whether a string is a name, or an IPv4 address or CIDR, which is no number. */
    private static boolean isPlain(String string) {
        for (int i = 0; i < string.length(); i++) {
            char c = string.charAt(i);
            boolean isAlphanumeric = c < 128 && Character.isLetterOrDigit(c);
            if (!isAlphanumeric && (i == 0 || "-./_".indexOf(c) < 0)) {
                return false;
            }
        }
        return !string.isEmpty()
                && (Character.isDigit(string.charAt(0))
                        ? string.indexOf('.') != string.lastIndexOf('.')
                        : !KEYWORDS.contains(string));
    }
}
