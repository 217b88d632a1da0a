// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.support;

import io.selvedge.model.TextFormatting;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Formats rows of text as a table in which each column is as wide as its widest cell. The first row
 * is the header. Text is never truncated: on a narrow terminal, the table omits its optional
 * columns, then wraps its cells, and finally lists the cells of each row on separate lines.
 */
public final class TextTable {
  private static final int GAP = 2;
  private static final Pattern BREAK = Pattern.compile("(?<=[ ,])");

  /** The width below which wrapping a column is worse than omitting an optional column. */
  private static final int READABLE_WIDTH = 28;

  /** The number of rows above which a summary omits rows. */
  private static final int SUMMARY_ROWS = 50;

  private final List<List<String>> rows = new ArrayList<>();
  private List<String> optional = List.of();
  private List<String> wideOnly = List.of();

  public TextTable(String... header) {
    rows.add(List.of(header));
  }

  public TextTable row(String... cells) {
    rows.add(List.of(cells));
    return this;
  }

  public TextTable row(List<String> cells) {
    rows.add(List.copyOf(cells));
    return this;
  }

  /** Names the columns to omit if the terminal is too narrow, starting with the least useful. */
  public TextTable optional(String... headers) {
    optional = List.of(headers);
    return this;
  }

  /** Names the columns that only {@code -o wide} shows. */
  public TextTable wideOnly(String... headers) {
    wideOnly = List.of(headers);
    return this;
  }

  /**
   * Formats the table without the columns that are empty in every row. Returns an empty string if
   * the table has no rows.
   */
  public String toCompactString() {
    var table = select(column -> rows.stream().skip(1).anyMatch(row -> !row.get(column).isEmpty()));
    return rows.size() == 1 ? "" : table.toString();
  }

  /** Formats the table for scripts: without a header, with one line per row and no empty cell. */
  String toRows() {
    var table =
        select(column -> Terminal.isWide() || !wideOnly.contains(rows.getFirst().get(column)));
    table.rows.removeFirst();
    table.rows.replaceAll(
        row -> row.stream().map(cell -> cell.isEmpty() ? "<none>" : cell).toList());
    return Terminal.formatWide(table::toString);
  }

  /**
   * Like {@link #toCompactString}, but a long table lists only some rows unless the format is wide.
   * It then ends with the number of all rows for each state, and lists the rows of the rarest
   * states, with the normal ones last.
   *
   * @param noun the plural name of the rows
   * @param stateHeader the column to count by; a header that the table lacks counts only the rows
   */
  public String toSummary(String noun, String stateHeader, String... normalStates) {
    var body = rows.subList(1, rows.size());
    if (body.size() <= SUMMARY_ROWS || Terminal.isWide()) {
      return toCompactString();
    }
    int column = rows.getFirst().indexOf(stateHeader);
    Function<List<String>, String> state = row -> column < 0 ? "" : row.get(column);
    var counts =
        body.stream().collect(Collectors.groupingBy(state, TreeMap::new, Collectors.counting()));
    var shown = new TextTable(rows.getFirst().toArray(String[]::new));
    shown.optional = optional;
    body.stream()
        .sorted(
            Comparator.comparing(
                state,
                Comparator.<String, Boolean>comparing(List.of(normalStates)::contains)
                    .thenComparing(each -> counts.getOrDefault(each, 0L))))
        .limit(SUMMARY_ROWS / 2)
        .forEach(shown::row);
    counts.remove("");
    var states =
        TextFormatting.join(", ", counts.entrySet(), each -> each.getValue() + " " + each.getKey());
    return "%s%d of %d %s are shown%s; use -o wide to list all\n"
        .formatted(
            shown.toCompactString(),
            SUMMARY_ROWS / 2,
            body.size(),
            noun,
            states.isEmpty() ? "" : " (in total: " + states + ")");
  }

  @Override
  public String toString() {
    return format(Terminal.columns());
  }

  private TextTable select(Predicate<Integer> isShown) {
    var shown = IntStream.range(0, rows.getFirst().size()).boxed().filter(isShown).toList();
    var table = new TextTable();
    table.rows.clear();
    table.optional = optional;
    table.wideOnly = wideOnly;
    rows.forEach(row -> table.row(shown.stream().map(row::get).toList()));
    return table;
  }

  private TextTable without(List<String> headers) {
    return headers.isEmpty()
        ? this
        : select(column -> !headers.contains(rows.getFirst().get(column)));
  }

  /** Formats the table for a terminal of the given width. */
  String format(int columns) {
    var table = Terminal.isWide() ? this : without(wideOnly);
    for (var header : optional) {
      if (columns != Terminal.UNLIMITED && total(table.widths(READABLE_WIDTH)) > columns) {
        table = table.without(List.of(header));
      }
    }
    var widths = table.widths(Terminal.UNLIMITED);
    if (total(widths) > columns) {
      var minWidths = table.widths(0);
      if (total(minWidths) > columns) {
        return table.stacked(columns);
      }
      narrow(widths, table.widths(READABLE_WIDTH), columns);
      narrow(widths, minWidths, columns);
    }
    var text = new StringBuilder();
    table.rows.forEach(row -> write(text, row, widths));
    return text.toString();
  }

  /** Returns the width of each column if cells are wrapped at the given width. */
  private List<Integer> widths(int limit) {
    var widths = new ArrayList<Integer>();
    for (var row : rows) {
      for (int column = 0; column < row.size(); column++) {
        if (column == widths.size()) {
          widths.add(0);
        }
        widths.set(column, Math.max(widths.get(column), longest(lines(row.get(column), limit))));
      }
    }
    return widths;
  }

  private static int total(List<Integer> widths) {
    int total = -GAP;
    for (int width : widths) {
      total += width + GAP;
    }
    return total;
  }

  /** Formats each row as a paragraph with one labeled line for each cell. */
  private String stacked(int columns) {
    var header = rows.getFirst();
    int labelWidth = longest(header);
    var text = new StringBuilder();
    for (var row : rows.subList(1, rows.size())) {
      text.append(text.isEmpty() ? "" : "\n");
      for (int column = 0; column < row.size(); column++) {
        var cell = row.get(column);
        if (!cell.isEmpty()) {
          int width = Math.max(columns - labelWidth - GAP, longest(lines(cell, 0)));
          var label = column < header.size() ? header.get(column) : "";
          write(text, List.of(label, cell), List.of(labelWidth, Math.max(1, width)));
        }
      }
    }
    return text.toString();
  }

  private static void narrow(List<Integer> widths, List<Integer> minWidths, int columns) {
    for (int excess = total(widths) - columns; excess > 0; excess--) {
      int widest = -1;
      for (int column = 0; column < widths.size(); column++) {
        if (widths.get(column) > minWidths.get(column)
            && (widest < 0 || widths.get(column) > widths.get(widest))) {
          widest = column;
        }
      }
      if (widest < 0) {
        return;
      }
      widths.set(widest, widths.get(widest) - 1);
    }
  }

  private static void write(StringBuilder text, List<String> row, List<Integer> widths) {
    var cells = new ArrayList<List<String>>();
    for (int column = 0; column < row.size(); column++) {
      cells.add(lines(row.get(column), widths.get(column)));
    }
    int height = cells.stream().mapToInt(List::size).max().orElse(0);
    for (int i = 0; i < height; i++) {
      var line = new StringBuilder();
      for (int column = 0; column < row.size(); column++) {
        var cell = cells.get(column);
        var part = i < cell.size() ? cell.get(i) : "";
        line.append(part).append(" ".repeat(widths.get(column) - part.length() + GAP));
      }
      text.append(line.toString().stripTrailing()).append('\n');
    }
  }

  /** Wraps a cell after spaces and commas. A word that exceeds the width gets its own line. */
  private static List<String> lines(String cell, int width) {
    if (width > 0 && cell.length() <= width) {
      return List.of(cell);
    }
    var lines = new ArrayList<String>();
    var line = new StringBuilder();
    for (var word : BREAK.split(cell, -1)) {
      if (!line.isEmpty() && line.length() + word.stripTrailing().length() > width) {
        lines.add(line.toString().stripTrailing());
        line.setLength(0);
      }
      line.append(word);
    }
    lines.add(line.toString().stripTrailing());
    return lines;
  }

  private static int longest(List<String> lines) {
    return lines.stream().mapToInt(String::length).max().orElse(0);
  }
}
