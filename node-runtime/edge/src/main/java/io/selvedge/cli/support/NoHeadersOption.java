// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.support;

import picocli.CommandLine.Option;

/** A picocli mixin with the {@code --no-headers} option of the commands that print one list. */
public final class NoHeadersOption {
  @Option(
      names = "--no-headers",
      description = "Omit the table's header, and print empty cells as <none>.")
  private boolean noHeaders;

  public boolean isSet() {
    return noHeaders;
  }

  public String format(TextTable table) {
    return noHeaders ? table.toRows() : table.toString();
  }

  /** Like {@link TextTable#toCompactString}, but keeps empty columns for scripts. */
  public String formatCompact(TextTable table) {
    return noHeaders ? table.toRows() : table.toCompactString();
  }
}
