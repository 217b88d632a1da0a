// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * A Kubernetes label selector. An object matches if it meets every requirement, so the empty
 * selector matches every object. An entry of {@code matchLabels} is an {@code IN} requirement with
 * one value.
 */
public record LabelSelector(List<Requirement> requirements) {
  public static final LabelSelector ALL = new LabelSelector(List.of());

  public LabelSelector {
    requirements = List.copyOf(requirements);
  }

  /** The relation between a label and the values of a requirement. */
  public enum Operator {
    IN,
    NOT_IN,
    EXISTS,
    DOES_NOT_EXIST
  }

  /** A condition on one label. The values are empty unless the operator compares values. */
  public record Requirement(String key, Operator operator, SortedSet<String> values) {
    public Requirement {
      values = ImmutableCopies.sortedSet(values);
    }

    public boolean matches(Map<String, String> labels) {
      var value = labels.get(key);
      return switch (operator) {
        case IN -> value != null && values.contains(value);
        case NOT_IN -> value == null || !values.contains(value);
        case EXISTS -> value != null;
        case DOES_NOT_EXIST -> value == null;
      };
    }

    private String text() {
      var list = String.join(",", values);
      return switch (operator) {
        case IN -> values.size() == 1 ? key + "=" + list : "%s in (%s)".formatted(key, list);
        case NOT_IN -> "%s notin (%s)".formatted(key, list);
        case EXISTS -> key;
        case DOES_NOT_EXIST -> "!" + key;
      };
    }
  }

  /** Returns the selector that requires each of the labels, like {@code matchLabels}. */
  public static LabelSelector of(Map<String, String> labels) {
    return new LabelSelector(
        new TreeMap<>(labels)
            .entrySet().stream()
                .map(label ->
                    new Requirement(
                        label.getKey(), Operator.IN, new TreeSet<>(Set.of(label.getValue()))))
                .toList());
  }

  public boolean matches(Map<String, String> labels) {
    return requirements.stream().allMatch(requirement -> requirement.matches(labels));
  }

  /** Returns the selector in the syntax of {@code kubectl get --selector}. */
  public String text() {
    return TextFormatting.join(",", requirements, Requirement::text);
  }

  /**
   * Parses the syntax of {@code kubectl get --selector}.
   *
   * @throws IllegalArgumentException if the text is malformed
   */
  public static LabelSelector parse(String text) {
    var syntax =
        Pattern.compile(
            "\\s*(?:!\\s*(?<absent>[-\\w./]+)|(?<key>[-\\w./]+)(?:\\s*(?<sign>[!=]?=)\\s*(?<value>[-\\w.]*)|\\s+(?<set>in|notin)\\s*\\((?<values>[-\\w.,\\s]*)\\))?)\\s*");
    var requirements = new ArrayList<Requirement>();
    // A comma separates requirements unless it is in parentheses.
    for (var term : text.isBlank() ? new String[0] : text.split(",(?![^()]*\\))", -1)) {
      var match = syntax.matcher(term);
      if (!match.matches()) {
        throw new IllegalArgumentException(
            "'%s' is not a valid label selector; use KEY=VALUE, KEY!=VALUE, KEY, !KEY, 'KEY in (A,B)' or 'KEY notin (A,B)'"
                .formatted(term));
      }
      var absent = match.group("absent");
      var values = match.group(match.group("set") == null ? "value" : "values");
      boolean negated = "!=".equals(match.group("sign")) || "notin".equals(match.group("set"));
      requirements.add(
          values == null
              ? new Requirement(
                  absent == null ? match.group("key") : absent,
                  absent == null ? Operator.EXISTS : Operator.DOES_NOT_EXIST,
                  new TreeSet<>())
              : new Requirement(
                  match.group("key"),
                  negated ? Operator.NOT_IN : Operator.IN,
                  new TreeSet<>(List.of(values.strip().split("\\s*,\\s*", -1)))));
    }
    return new LabelSelector(requirements);
  }
}
