// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import com.fasterxml.jackson.jr.ob.JSON;
import java.io.IOException;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A JSON reply from another node, which may be malicious. The accessors truncate strings and
 * replace control characters, so that a reply cannot inject terminal escape sequences.
 */
record UntrustedReply(Map<?, ?> fields) {
    /**
     * The maximum length of a string field, which exceeds anything that a well-behaved node sends.
     */
    private static final int TEXT_MAX = 4_000;

    /**
     * Parses a reply.
     *
     * @throws IllegalArgumentException if the text is not a JSON object
     */
    static UntrustedReply parse(String json) {
        try {
            if (JSON.std.anyFrom(json) instanceof Map<?, ?> fields) {
                return new UntrustedReply(fields);
            }
            throw new IllegalArgumentException(
                    "the reply from the other node is not a JSON object");
        } catch (IOException malformed) {
            throw new IllegalArgumentException(
                    "the reply from the other node is not a JSON object", malformed);
        }
    }

    String text(String name) {
        return sanitize(fields.get(name));
    }

    /** Returns the given fields as sanitized strings, in the given order. */
    Map<String, Object> textsOf(String... names) {
        var texts = new LinkedHashMap<String, Object>();
        Stream.of(names).forEach(name -> texts.put(name, text(name)));
        return texts;
    }

    boolean flag(String name) {
        return Boolean.TRUE.equals(fields.get(name));
    }

    int number(String name) {
        return fields.get(name) instanceof Number number ? number.intValue() : 0;
    }

    @Nullable Long count(String name) {
        return fields.get(name) instanceof Number number ? Math.max(0, number.longValue()) : null;
    }

    List<String> texts(String name) {
        return all(name).stream().map(UntrustedReply::sanitize).toList();
    }

    List<Double> numbers(String name) {
        return all(name).stream()
                .filter(Number.class::isInstance)
                .map(each -> ((Number) each).doubleValue())
                .toList();
    }

    List<UntrustedReply> objects(String name) {
        return all(name).stream()
                .filter(Map.class::isInstance)
                .map(each -> new UntrustedReply((Map<?, ?>) each))
                .toList();
    }

    private Collection<?> all(String name) {
        return fields.get(name) instanceof Collection<?> all ? all : List.of();
    }

    private static String sanitize(@Nullable Object text) {
        var raw = Objects.toString(text, "");
        return raw.substring(0, Math.min(raw.length(), TEXT_MAX))
                .replaceAll("[\\p{Cc}\\p{Cf}]", " ");
    }
}
