// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.support;

import io.selvedge.json.Json;
import java.io.PrintWriter;
import java.util.function.Supplier;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * A picocli mixin with the {@code --output} option. Every command that prints a table supports all
 * of its formats.
 */
public final class OutputOption {
  private enum Format {
    text,
    wide,
    json,
    yaml,
    jsonpath
  }

  @Option(
      names = {"-o", "--output"},
      paramLabel = "FORMAT",
      preprocessor = JsonPathOption.ArgumentSplitter.class,
      description =
          "Output format: text, wide (all columns, not fitted to the terminal), json,"
              + " yaml or jsonpath=TEMPLATE (default: ${DEFAULT-VALUE}).")
  private Format format = Format.text;

  @Mixin private JsonPathOption jsonPath = new JsonPathOption();

  /** Returns whether the output is meant for programs, as JSON and YAML are. */
  public boolean isStructured() {
    return format != Format.text && format != Format.wide;
  }

  /**
   * Prints either the text or the document, depending on the selected format. The text must end
   * with a newline, and is wrapped to the width of the terminal.
   */
  public void print(PrintWriter out, Supplier<String> text, Supplier<?> document) {
    out.print(
        switch (format) {
          case text -> Terminal.wrap(text.get());
          case wide -> Terminal.formatWide(text);
          case json -> Json.pretty(document.get());
          case yaml -> YamlText.of(document.get());
          case jsonpath -> jsonPath.format(document.get());
        });
    out.flush();
  }

  /** Formats one item of a stream in a structured format: a JSON line or a YAML document. */
  public String streamItem(Object item) {
    return format == Format.jsonpath
        ? jsonPath.format(item)
        : format == Format.json ? Json.write(item) + "\n" : "---\n" + YamlText.of(item);
  }

  /** Returns the text between two complete results of a command that keeps running. */
  String separator() {
    return switch (format) {
      case text, wide -> "\n";
      case json, jsonpath -> "";
      case yaml -> "---\n";
    };
  }
}
