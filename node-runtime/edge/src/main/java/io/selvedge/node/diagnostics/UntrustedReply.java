// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import io.selvedge.json.Json;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The fields of a reply that {@link Json#parseUntrusted} has sanitized. */
record UntrustedReply(Map<?, ?> fields) {

    static UntrustedReply parse(String json) {
        return new UntrustedReply(Json.parseUntrusted(json));
    }

    String text(String name) {
        return Objects.toString(fields.get(name), "");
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
        return all(name).stream().map(String::valueOf).toList();
    }

    private Collection<?> all(String name) {
        return fields.get(name) instanceof Collection<?> all ? all : List.of();
    }
}
