// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.Collection;
import java.util.Comparator;
import java.util.List;

/** Suggests corrections for a misspelled name. */
public final class DidYouMean {
  private static final int MAX_SUGGESTIONS = 3;

  private DidYouMean() {}

  /** Returns up to three known names that are similar to the given name, closest match first. */
  public static List<String> suggestions(String name, Collection<String> known) {
    record Candidate(String name, int distance) {}
    int maxDistance = Math.max(1, name.length() / 3);
    return known.stream()
        .filter(each -> Math.abs(each.length() - name.length()) <= maxDistance)
        .map(each -> new Candidate(each, distance(name, each)))
        .filter(each -> each.distance() <= maxDistance)
        .sorted(Comparator.comparingInt(Candidate::distance).thenComparing(Candidate::name))
        .limit(MAX_SUGGESTIONS)
        .map(Candidate::name)
        .toList();
  }

  /** Formats suggestions as a question, for example {@code did you mean edge1?}. */
  public static String question(Collection<String> suggestions) {
    return "did you mean %s?".formatted(String.join(" or ", suggestions));
  }

  /**
   * Returns the edit distance: the number of substitutions, insertions, deletions and adjacent
   * swaps needed (Damerau, 1964).
   */
  private static int distance(String one, String other) {
    var table = new int[one.length() + 1][other.length() + 1];
    for (int i = 0; i <= one.length(); i++) {
      for (int j = 0; j <= other.length(); j++) {
        table[i][j] = i == 0 || j == 0 ? i + j : step(table, one, other, i, j);
      }
    }
    return table[one.length()][other.length()];
  }

  private static int step(int[][] table, String one, String other, int i, int j) {
    char a = one.charAt(i - 1);
    char b = other.charAt(j - 1);
    int least =
        Math.min(
            table[i - 1][j - 1] + (a == b ? 0 : 1), Math.min(table[i - 1][j], table[i][j - 1]) + 1);
    boolean swapped = i > 1 && j > 1 && a == other.charAt(j - 2) && b == one.charAt(i - 2);
    return swapped ? Math.min(least, table[i - 2][j - 2] + 1) : least;
  }
}
