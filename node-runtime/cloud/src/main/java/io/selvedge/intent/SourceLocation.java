// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

/**
 * The location of a value in a manifest. Lines and columns start at 1, and are 0 if the object was
 * not read from a text file.
 *
 * @param field the path from the root of the document, such as {@code spec.podCIDRs[0]}
 */
public record SourceLocation(String file, int line, int column, String field) {
  private static final int MAX_LENGTH = 300;

  /** Returns the location as {@code file:line}, for references in other error messages. */
  String brief() {
    return line == 0 ? file : file + ":" + line;
  }

  public ManifestError error(String problem, String fix) {
    return new ManifestError(file, line, column, truncate(field), truncate(problem), fix);
  }

  /** Returns an error for a valid value that has no effect. */
  public ManifestError warning(String problem, String fix) {
    return error(problem, fix).as(ManifestError.Category.WARNING);
  }

  /**
   * Truncates text for an error message, because a manifest may contain megabytes where a single
   * word is expected.
   */
  private static String truncate(String text) {
    return text.length() <= MAX_LENGTH ? text : text.substring(0, MAX_LENGTH) + "...";
  }
}
