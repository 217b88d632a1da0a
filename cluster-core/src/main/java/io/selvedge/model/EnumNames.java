// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.Locale;

/** Formats enum constants for JSON documents, metrics and messages. */
public final class EnumNames {
  private EnumNames() {}

  /** Returns the constant's name in lower case, such as {@code not_local}. */
  public static String lower(Enum<?> value) {
    return value.name().toLowerCase(Locale.ROOT);
  }

  /** Returns the constant's name in lower case with hyphens, such as {@code not-local}. */
  public static String kebab(Enum<?> value) {
    return lower(value).replace('_', '-');
  }
}
