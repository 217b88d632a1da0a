// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import java.util.regex.Pattern;

/**
 * Replaces control characters in text that nodes report. Databases cannot store NUL in a text
 * column, and a node must not be able to send escape sequences to an operator's terminal. Invisible
 * formatting characters and characters that XML forbids are replaced too.
 */
final class TextSanitizer {
  private static final Pattern CONTROL =
      Pattern.compile("[\\p{Cc}\\p{Cf}\\p{Cs}\\p{Zl}\\p{Zp}\\x{FFFE}\\x{FFFF}]");

  private TextSanitizer() {}

  static String of(String text) {
    return CONTROL.matcher(text).replaceAll("\uFFFD");
  }
}
