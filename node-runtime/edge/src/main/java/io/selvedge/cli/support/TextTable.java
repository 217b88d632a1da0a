// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.support;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * Formats rows of text as a table in which each column is as wide as its widest cell. The first row
 * is the header.
 */
public final class TextTable {
    private static final int GAP = 2;
    private static final Pattern BREAK = Pattern.compile("(?<=[ ,])");

    private final List<List<String>> rows = new ArrayList<>();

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

    /**
     * Formats the table without the columns that are empty in every row. Returns an empty string if
     * the table has no rows.
     */
    public String toCompactString() {
        var body = rows.subList(1, rows.size());
        var usedColumns =
                IntStream.range(0, rows.getFirst().size())
                        .filter(column -> body.stream().anyMatch(row -> !row.get(column).isEmpty()))
                        .boxed()
                        .toList();
        var compact = new TextTable();
        compact.rows.clear();
        rows.forEach(row -> compact.row(usedColumns.stream().map(row::get).toList()));
        return body.isEmpty() ? "" : compact.toString();
    }

    @Override
    public String toString() {
        return format(Integer.getInteger("selvedge.columns", Integer.MAX_VALUE));
    }

    /**
     * Formats the table for a terminal of the given width, wrapping the widest cells if necessary.
     */
    String format(int columns) {
        var widths = new ArrayList<Integer>();
        var minWidths = new ArrayList<Integer>();
        for (var row : rows) {
            for (int column = 0; column < row.size(); column++) {
                if (column == widths.size()) {
                    widths.add(0);
                    minWidths.add(0);
                }
                var cell = row.get(column);
                widths.set(column, Math.max(widths.get(column), cell.length()));
                minWidths.set(column, Math.max(minWidths.get(column), longest(lines(cell, 0))));
            }
        }
        narrow(widths, minWidths, columns);
        var text = new StringBuilder();
        rows.forEach(row -> write(text, row, widths));
        return text.toString();
    }

    private static void narrow(List<Integer> widths, List<Integer> minWidths, int columns) {
        int excess = widths.stream().mapToInt(width -> width + GAP).sum() - GAP - columns;
        for (; excess > 0; excess--) {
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
