// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.support;

import io.selvedge.json.Json;
import io.selvedge.model.Problem;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A view of a JSON object whose type varies, such as a manifest. Missing fields give empty values.
 */
public record JsonFieldReader(Map<?, ?> fields) {

    /** Returns a field as a string, or an empty string if the field is missing or null. */
    public String text(String field) {
        return Objects.toString(fields.get(field), "");
    }

    /**
     * Returns a timestamp field formatted in the local time zone, or an empty string if the field
     * is missing.
     */
    public String time(String field) {
        var text = text(field);
        return text.isEmpty() ? "" : Terminal.time(Instant.parse(text));
    }

    public @Nullable JsonFieldReader object(String field) {
        return fields.get(field) instanceof Map<?, ?> map ? new JsonFieldReader(map) : null;
    }

    public List<JsonFieldReader> objects(String field) {
        return fields.get(field) instanceof List<?> list
                ? list.stream()
                        .filter(Map.class::isInstance)
                        .map(each -> new JsonFieldReader((Map<?, ?>) each))
                        .toList()
                : List.of();
    }

    public String list(String field) {
        return String.join(",", texts(field));
    }

    public List<String> texts(String field) {
        return fields.get(field) instanceof List<?> list
                ? list.stream().map(String::valueOf).toList()
                : List.of();
    }

    /** Returns the field {@code problems}. */
    public List<Problem> problems() {
        return objects("problems").stream()
                .map(each -> Json.fromTree(each.fields(), Problem.class))
                .toList();
    }
}
