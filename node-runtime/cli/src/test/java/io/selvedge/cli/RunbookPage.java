// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Reads the commands and their example output from the runbook {@code
 * docs/how-to/back-up-and-restore.md}.
 */
final class RunbookPage {
  private static final Path PAGE = Path.of("../../docs/how-to/back-up-and-restore.md");

  private RunbookPage() {}

  /** Returns the lines of the code blocks in a section: the commands and their output. */
  static List<String> commands(String section) throws IOException {
    var lines = new ArrayList<String>();
    boolean inside = false;
    boolean code = false;
    var text =
        Files.readString(PAGE) + Files.readString(PAGE.resolveSibling("replace-authority-key.md"));
    for (var line : text.lines().toList()) {
      if (!code && line.startsWith("#")) {
        inside = line.replaceFirst("#+ ", "").equals(section);
      } else if (line.strip().startsWith("```")) {
        code = !code;
      } else if (inside && code) {
        lines.add(line.strip());
      }
    }
    assertThat(lines).as("commands in section '%s'", section).isNotEmpty();
    return lines;
  }

  /**
   * Converts a line of example output to a regex that accepts any numbers, keys and database
   * location.
   */
  static String outputPattern(String line) {
    var marked =
        line.replaceAll("\\b[0-9a-f]{8}\\.\\.\\.", "\u0001")
            .replaceAll("(?<![-\\w])\\d[\\d,]*(?![-\\w])", "\u0001")
            .replace("h2:/var/lib/selvedge/authority/journal", "\u0002");
    return Pattern.quote(marked)
        .replace("\u0001", "\\E[0-9a-f,]+\\Q")
        .replace("\u0002", "\\E\\S+\\Q");
  }
}
