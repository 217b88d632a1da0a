// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.tree;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Renders the commented keys of a configuration file as Markdown tables, one for each section. */
final class OptionTables {
  private static final Pattern PAGE = Pattern.compile("docs/(\\S+\\.md)");

  private final String keyHeading;
  private final Map<String, String> patternByTitle = new LinkedHashMap<>();
  private final List<Row> rows = new ArrayList<>();

  private record Row(List<String> keys, List<String> defaults, String description) {}

  OptionTables(String keyHeading) {
    this.keyHeading = keyHeading;
  }

  /** Adds a section for the keys that match the pattern and belong to no earlier section. */
  OptionTables section(String title, String keyPattern) {
    patternByTitle.put(title, keyPattern);
    return this;
  }

  /** Adds a key. Without a comment, it shares the row of the previous key of the same parent. */
  void add(String key, String defaultValue, List<String> comment) {
    if (comment.isEmpty()) {
      assertThat(parent(rows.getLast().keys().getLast()))
          .as("%s needs a comment", key)
          .isEqualTo(parent(key));
    } else {
      rows.add(new Row(new ArrayList<>(), new ArrayList<>(), markdown(comment)));
    }
    rows.getLast().keys().add(key);
    rows.getLast().defaults().add(defaultValue);
  }

  String render() {
    var text = new StringBuilder();
    var remaining = new ArrayList<>(rows);
    patternByTitle.forEach((title, pattern) -> {
      var section = remaining.stream().filter(row -> matches(row, pattern)).toList();
      remaining.removeAll(section);
      text.append("## %s\n\n".formatted(title));
      text.append("| %s | Default | Description |\n|---|---|---|\n".formatted(keyHeading));
      for (var row : section) {
        text.append(
            "| %s | %s | %s |\n"
                .formatted(cell(row.keys()), cell(row.defaults()), row.description()));
      }
      text.append('\n');
    });
    assertThat(remaining).as("keys without a section").isEmpty();
    return text.toString();
  }

  /** Joins the first paragraph of a comment, and turns the paths of pages into links. */
  static String markdown(List<String> comment) {
    var text =
        comment.stream()
            .map(String::strip)
            .takeWhile(line -> !line.isEmpty())
            .collect(joining("\n"))
            .replace("\n- ", "<br>")
            .replace('\n', ' ');
    return PAGE.matcher(text).replaceAll(page -> Matcher.quoteReplacement(link(page.group(1))));
  }

  private static String link(String page) {
    try {
      var title = Files.readAllLines(SourceTree.ROOT.resolve("docs/" + page)).getFirst();
      return "[%s](../%s)".formatted(title.substring(2), page).replace("../reference/", "");
    } catch (IOException missing) {
      throw new UncheckedIOException(missing);
    }
  }

  private static boolean matches(Row row, String pattern) {
    return row.keys().getFirst().matches(pattern);
  }

  private static String parent(String key) {
    return key.substring(0, key.lastIndexOf('.') + 1);
  }

  private static String cell(List<String> values) {
    return values.stream()
        .map(value -> value.isEmpty() ? "None" : "`" + value + "`")
        .collect(joining("<br>"));
  }
}
