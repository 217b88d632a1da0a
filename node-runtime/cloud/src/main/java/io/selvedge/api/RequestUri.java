// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.api;

import java.net.URI;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A path and its query; what is wrong in it is an {@link IllegalArgumentException}. */
record RequestUri(String path, Map<String, String> parameters) {
    /** Two names of 253 letters, each written in three, with all else that can be said. */
    static final int LENGTH_MAX = 2_000;

    private static final Instant LATEST = Instant.parse("9999-12-31T23:59:59Z");

    static RequestUri parse(String text) {
        if (text.length() > LENGTH_MAX) {
            throw new IllegalArgumentException(
                    "the question is longer than %d characters: ask less".formatted(LENGTH_MAX));
        }
        var uri = URI.create(text);
        var parameters = new TreeMap<String, String>();
        var query = uri.getRawQuery();
        if (query != null && !query.isEmpty()) {
            for (var pair : query.split("&", -1)) {
                int equals = pair.indexOf('=');
                if (equals < 1) {
                    throw new IllegalArgumentException("'" + pair + "' is not name=value");
                }
                var name = decode(pair.substring(0, equals));
                if (parameters.put(name, decode(pair.substring(equals + 1))) != null) {
                    throw new IllegalArgumentException("'" + name + "' is said twice");
                }
            }
        }
        return new RequestUri(uri.getPath() == null ? "" : uri.getPath(), parameters);
    }

    /** Rejects all other parameters, and returns this URI. */
    RequestUri allow(String... names) {
        for (var name : parameters.keySet()) {
            if (!List.of(names).contains(name)) {
                throw new IllegalArgumentException(
                        "'%s' is no parameter of %s; see /v1/openapi.json".formatted(name, path));
            }
        }
        return this;
    }

    @Nullable String text(String name) {
        return parameters.get(name);
    }

    /** Returns null if the parameter is absent, and otherwise validates it as a required one. */
    @Nullable String optional(String name) {
        return parameters.containsKey(name) ? required(name) : null;
    }

    String required(String name) {
        var value = parameters.get(name);
        if (value == null || value.isEmpty()) {
            throw new IllegalArgumentException(path + " needs a " + name);
        }
        if (value.chars().anyMatch(Character::isISOControl)) {
            throw new IllegalArgumentException(
                    "%s is '%s', and no name has control characters".formatted(name, value));
        }
        return value;
    }

    @Nullable Instant instant(String name) {
        var value = parameters.get(name);
        try {
            var time = value == null ? null : Instant.parse(value);
            if (time != null && (time.isBefore(Instant.EPOCH) || time.isAfter(LATEST))) {
                throw new IllegalArgumentException(
                        "%s is '%s': name a year from 1970 to 9999".formatted(name, value));
            }
            return time;
        } catch (DateTimeParseException wrong) {
            throw new IllegalArgumentException(
                    "%s is '%s', not a time like 2026-11-22T14:00:00Z".formatted(name, value),
                    wrong);
        }
    }

    long number(String name, long without) {
        var value = parameters.get(name);
        try {
            return value == null ? without : Long.parseLong(value);
        } catch (NumberFormatException wrong) {
            throw new IllegalArgumentException(
                    "%s is '%s', not a number".formatted(name, value), wrong);
        }
    }

    boolean choice(String name, boolean without) {
        return switch (parameters.get(name)) {
            case null -> without;
            case "true" -> true;
            case "false" -> false;
            case String other ->
                    throw new IllegalArgumentException(
                            "%s is '%s', not true or false".formatted(name, other));
        };
    }

    private static String decode(String text) {
        return URLDecoder.decode(text, StandardCharsets.UTF_8);
    }
}
