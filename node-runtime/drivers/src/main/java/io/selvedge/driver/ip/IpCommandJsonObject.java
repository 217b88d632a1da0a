// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ip;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A link, address, route or rule in the JSON output of the {@code ip} command. */
record IpCommandJsonObject(Map<String, Object> fields) {
  /** Wraps a parsed JSON object. Any other value yields an object without fields. */
  @SuppressWarnings("unchecked") // the keys of a JSON object are always strings
  static IpCommandJsonObject of(@Nullable Object json) {
    return new IpCommandJsonObject(json instanceof Map ? (Map<String, Object>) json : Map.of());
  }

  boolean has(String name) {
    return fields.containsKey(name);
  }

  boolean is(String name, String value) {
    return text(name).equals(value);
  }

  /** Returns a field as text, or an empty string if it is missing. */
  String text(String name) {
    return Objects.toString(fields.get(name), "");
  }

  /** Returns a decimal or hexadecimal number, or -1 if it is missing. */
  long number(String name) {
    return switch (fields.get(name)) {
      case Number number -> number.longValue();
      case String hex when hex.startsWith("0x") -> Long.decode(hex);
      case null, default -> -1;
    };
  }

  List<?> list(String name) {
    return fields.get(name) instanceof List<?> list ? list : List.of();
  }

  IpCommandJsonObject object(String name) {
    return of(fields.get(name));
  }

  /**
   * Returns the prefix in a field. ip(8) omits the length of a single address, prints "default" for
   * the default route, and prints the length in a rule as a separate field.
   */
  Cidr cidr(String name, boolean v6) {
    var text = text(name);
    if (text.equals("default")) {
      return Cidr.parse(v6 ? "::/0" : "0.0.0.0/0");
    }
    if (text.contains("/")) {
      return Cidr.parse(text);
    }
    var address = IpAddress.parse(text);
    return fields.get(name + "len") instanceof Number bits
        ? new Cidr(address, bits.intValue())
        : address.asCidr();
  }
}
