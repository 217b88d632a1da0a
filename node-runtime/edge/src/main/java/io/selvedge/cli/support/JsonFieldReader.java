// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.support;

import com.fasterxml.jackson.jr.ob.JSON;
import java.io.IOException;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TimeZone;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A read-only view of a JSON object from an API response, with accessors that format its fields for
 * tables. Missing fields give empty values.
 */
public record JsonFieldReader(Map<?, ?> fields) {
    private static final DateTimeFormatter TIME_FORMAT =
            DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss");

    /** Returns a copy in which a function has been applied to every string value, at any depth. */
    public JsonFieldReader mapStrings(UnaryOperator<String> mapper) {
        return new JsonFieldReader((Map<?, ?>) Objects.requireNonNull(mapValue(fields, mapper)));
    }

    private static @Nullable Object mapValue(@Nullable Object value, UnaryOperator<String> mapper) {
        return switch (value) {
            case String text -> mapper.apply(text);
            case List<?> list -> {
                var mapped = new ArrayList<@Nullable Object>();
                list.forEach(each -> mapped.add(mapValue(each, mapper)));
                yield mapped;
            }
            case Map<?, ?> map -> {
                var mapped = new HashMap<Object, @Nullable Object>();
                map.forEach((key, each) -> mapped.put(key, mapValue(each, mapper)));
                yield mapped;
            }
            case null, default -> value;
        };
    }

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
        return text.isEmpty() ? "" : time(Instant.parse(text));
    }

    public static String time(Instant instant) {
        // Avoid ZoneId: looking up its rules searches every jar, which takes a fifth of a command's
        // run time.
        int offset = TimeZone.getDefault().getOffset(instant.toEpochMilli()) / 1_000;
        return TIME_FORMAT.format(instant.atOffset(ZoneOffset.ofTotalSeconds(offset)));
    }

    public boolean flag(String field) {
        return Boolean.TRUE.equals(fields.get(field));
    }

    public List<Double> numbers(String field) {
        return fields.get(field) instanceof List<?> list
                ? list.stream()
                        .filter(Number.class::isInstance)
                        .map(each -> ((Number) each).doubleValue())
                        .toList()
                : List.of();
    }

    public long number(String field) {
        return fields.get(field) instanceof Number number ? number.longValue() : 0;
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

    /** Returns this object as JSON on a single line. */
    public String line() throws IOException {
        return JSON.std.with(JSON.Feature.WRITE_NULL_PROPERTIES).asString(fields);
    }
}
