// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import io.selvedge.json.Json;
import java.lang.reflect.RecordComponent;
import java.net.URI;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.StringJoiner;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The path and query parameters of a request to a node's socket, the HTTPS API, the console or
 * another node. Invalid input causes an {@link IllegalArgumentException} whose message is meant for
 * the client.
 */
public record RequestUri(String path, Map<String, String> parameters) {
  /**
   * The maximum length of a request URI. It fits two percent-encoded names of 253 characters plus
   * all other parameters.
   */
  public static final int LENGTH_MAX = 2_000;

  private static final Instant LATEST = Instant.parse("9999-12-31T23:59:59Z");

  public static RequestUri parse(String text) {
    if (text.length() > LENGTH_MAX) {
      throw new IllegalArgumentException(
          "the request is longer than %d characters: shorten it".formatted(LENGTH_MAX));
    }
    var uri = URI.create(text);
    var parameters = new TreeMap<String, String>();
    var query = uri.getRawQuery();
    if (query != null && !query.isEmpty()) {
      for (var pair : query.split("&", -1)) {
        int equals = pair.indexOf('=');
        if (equals < 1) {
          throw new IllegalArgumentException(
              "query parameter '" + pair + "' is not in the form name=value");
        }
        var name = decode(pair.substring(0, equals));
        if (parameters.put(name, decode(pair.substring(equals + 1))) != null) {
          throw new IllegalArgumentException("query parameter '" + name + "' is given twice");
        }
      }
    }
    return new RequestUri(uri.getPath() == null ? "" : uri.getPath(), parameters);
  }

  /**
   * Throws if the request has a query parameter that is not among the given names. Returns this URI
   * otherwise.
   */
  public RequestUri allowOnly(String... names) {
    for (var name : parameters.keySet()) {
      if (!List.of(names).contains(name)) {
        throw new IllegalArgumentException(
            "unknown parameter '%s' for %s; see /v1/openapi.json".formatted(name, path));
      }
    }
    return this;
  }

  public @Nullable String text(String name) {
    return parameters.get(name);
  }

  /**
   * Returns the value of an optional query parameter, or null if it is absent. Throws if the value
   * is empty or contains control characters.
   */
  public @Nullable String optional(String name) {
    return parameters.containsKey(name) ? required(name) : null;
  }

  public String required(String name) {
    var value = parameters.get(name);
    if (value == null || value.isEmpty()) {
      throw new IllegalArgumentException(path + " requires the parameter " + name);
    }
    if (value.chars().anyMatch(Character::isISOControl)) {
      throw new IllegalArgumentException(
          "invalid %s '%s': control characters are not allowed".formatted(name, value));
    }
    return value;
  }

  public @Nullable Instant instant(String name) {
    var value = parameters.get(name);
    try {
      var time = value == null ? null : Instant.parse(value);
      if (time != null && (time.isBefore(Instant.EPOCH) || time.isAfter(LATEST))) {
        throw new IllegalArgumentException(
            "invalid %s '%s': the year must be between 1970 and 9999".formatted(name, value));
      }
      return time;
    } catch (DateTimeParseException invalid) {
      throw new IllegalArgumentException(
          "invalid %s '%s': expected a time such as 2026-11-22T14:00:00Z".formatted(name, value),
          invalid);
    }
  }

  public static void requireRange(String name, long value, long min, long max) {
    if (value < min || value > max) {
      throw new IllegalArgumentException(
          "invalid %s %d: must be from %d to %d".formatted(name, value, min, max));
    }
  }

  public long number(String name, long defaultValue) {
    var value = parameters.get(name);
    try {
      return value == null ? defaultValue : Long.parseLong(value);
    } catch (NumberFormatException invalid) {
      throw new IllegalArgumentException(
          "invalid %s '%s': expected a number".formatted(name, value), invalid);
    }
  }

  public boolean flag(String name, boolean defaultValue) {
    return switch (parameters.get(name)) {
      case null -> defaultValue;
      case "true" -> true;
      case "false" -> false;
      case String other ->
          throw new IllegalArgumentException(
              "invalid %s '%s': expected true or false".formatted(name, other));
    };
  }

  /** Returns the URI of a request: its type in lower case, and its components as parameters. */
  static RequestUri of(Record request) {
    var parameters = new TreeMap<String, String>();
    Json.fields(request)
        .forEach((name, value) -> {
          if (value != null) {
            parameters.put(name, value.toString());
          }
        });
    return new RequestUri(pathOf(request.getClass()), parameters);
  }

  static String pathOf(Class<?> request) {
    return "/v1/" + request.getSimpleName().toLowerCase(Locale.ROOT);
  }

  /** Reverses {@link #of}. Returns null if no record of the sealed interface has this path. */
  <T> @Nullable T toRequest(Class<T> requests) {
    for (var type : requests.getPermittedSubclasses()) {
      if (pathOf(type).equals(path)) {
        var components = Json.components(type);
        allowOnly(components.stream().map(RecordComponent::getName).toArray(String[]::new));
        for (var each : components) {
          if (parameters.containsKey(each.getName()) || !Json.isNullable(each)) {
            var _ = required(each.getName());
          }
        }
        return requests.cast(Json.fromTree(parameters, type));
      }
    }
    return null;
  }

  /** Returns the text that {@link #parse} reads. */
  @Override
  public String toString() {
    var query = new StringJoiner("&", "?", "").setEmptyValue("");
    parameters.forEach(
        (name, value) -> query.add(name + "=" + URLEncoder.encode(value, StandardCharsets.UTF_8)));
    return path + query;
  }

  private static String decode(String text) {
    return URLDecoder.decode(text, StandardCharsets.UTF_8);
  }
}
