// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.join;

import io.selvedge.model.Bytes;
import io.selvedge.model.ImmutableCopies;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.TextFormatting;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.Base64;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A set of {@code name=value} lines, the text format of invitations and of join requests and
 * responses. The format is human-readable, and no value that Selvedge writes needs escaping.
 * Readers ignore unknown fields. Malformed or missing fields cause an {@link
 * IllegalArgumentException}.
 */
public record NameValueLines(SortedMap<String, String> byName) {
  public NameValueLines {
    byName = ImmutableCopies.sortedMap(byName);
  }

  public static NameValueLines parse(String text) {
    var byName = new TreeMap<String, String>();
    for (var line : text.lines().toList()) {
      int equals = line.indexOf('=');
      if (equals < 1 || byName.put(line.substring(0, equals), line.substring(equals + 1)) != null) {
        throw new IllegalArgumentException("expected name=value lines with unique names");
      }
    }
    return new NameValueLines(byName);
  }

  public static NameValueLines empty() {
    return new NameValueLines(new TreeMap<>());
  }

  public NameValueLines with(String name, Object value) {
    var all = new TreeMap<>(byName);
    all.put(name, value instanceof Bytes bytes ? encoded(bytes) : value.toString());
    return new NameValueLines(all);
  }

  public String text() {
    return TextFormatting.join(
        "", byName.entrySet(), field -> field.getKey() + "=" + field.getValue() + "\n");
  }

  public boolean has(String name) {
    return byName.containsKey(name);
  }

  public String text(String name) {
    var value = byName.get(name);
    if (value == null || value.isEmpty()) {
      throw new IllegalArgumentException("the field " + name + " is missing");
    }
    return value;
  }

  public Bytes bytes(String name) {
    return Bytes.of(Base64.getUrlDecoder().decode(text(name)));
  }

  public RecordPublicKey recordKey(String name) {
    return new RecordPublicKey(bytes(name));
  }

  public Instant instant(String name) {
    try {
      return Instant.parse(text(name));
    } catch (DateTimeParseException invalid) {
      throw new IllegalArgumentException(
          "the field " + name + " is not a valid timestamp", invalid);
    }
  }

  /** Returns only the field names, because values may be secret. */
  @Override
  public String toString() {
    return "Fields" + byName.keySet();
  }

  private static String encoded(Bytes bytes) {
    return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes.toArray());
  }
}
