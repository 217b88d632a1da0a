// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

/** Shortens texts for fields of a limited size. */
public final class TextTruncator {
  private TextTruncator() {}

  /** Returns a text of at most the given length, which ends with an ellipsis if it was longer. */
  public static String truncate(String text, int maxLength) {
    if (text.length() <= maxLength) {
      return text;
    }
    int end = maxLength - (Character.isHighSurrogate(text.charAt(maxLength - 2)) ? 2 : 1);
    return text.substring(0, end) + "…";
  }

  /** Joins the lines of a text, and truncates the result. */
  public static String toLine(String text, int maxLength) {
    return truncate(text.strip().replaceAll("\\s*\\R\\s*", " "), maxLength);
  }
}
