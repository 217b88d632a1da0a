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

/** What another node told, which may be hostile: texts are bounded, and steer no terminal. */
record UntrustedReply(Map<?, ?> fields) {
    /** Above what any node of ours says in one field. */
    private static final int TEXT_MAX = 4_000;

    /** An {@link IllegalArgumentException} when it is no object. */
    static UntrustedReply parse(String json) {
        try {
            if (JSON.std.anyFrom(json) instanceof Map<?, ?> fields) {
                return new UntrustedReply(fields);
            }
            throw new IllegalArgumentException("another node told no object");
        } catch (IOException senseless) {
            throw new IllegalArgumentException("another node told no object", senseless);
        }
    }

    String text(String name) {
        return clean(fields.get(name));
    }

    /** These fields, in this order. */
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

    /** Null when it is no number. */
    @Nullable Double real(String name) {
        return fields.get(name) instanceof Number number ? number.doubleValue() : null;
    }

    List<String> texts(String name) {
        return all(name).stream().map(UntrustedReply::clean).toList();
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

    private static String clean(@Nullable Object text) {
        var said = Objects.toString(text, "");
        return said.substring(0, Math.min(said.length(), TEXT_MAX)).replaceAll("\\p{Cntrl}", " ");
    }
}
