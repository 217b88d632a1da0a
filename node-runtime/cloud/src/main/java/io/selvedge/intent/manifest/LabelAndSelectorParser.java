// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.manifest;

import io.selvedge.intent.ValueWithLocation;
import io.selvedge.model.LabelSelector;
import io.selvedge.model.LabelSelector.Operator;
import io.selvedge.model.LabelSelector.Requirement;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Parses Kubernetes labels and label selectors. */
final class LabelAndSelectorParser {
  private static final Pattern KEY =
      Pattern.compile("([a-z0-9][-.a-z0-9]{0,252}/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?");
  private static final Map<Operator, String> OPERATORS =
      Map.of(
          Operator.IN, "In",
          Operator.NOT_IN, "NotIn",
          Operator.EXISTS, "Exists",
          Operator.DOES_NOT_EXIST, "DoesNotExist");
  private static final Comparator<Requirement> ORDER =
      Comparator.comparing(Requirement::key)
          .thenComparing(Requirement::operator)
          .thenComparing(requirement -> requirement.values().toString());

  private LabelAndSelectorParser() {}

  /** Parses the labels in the named child, which may be absent. */
  static SortedMap<String, String> labels(YamlField parent, String name) throws ManifestException {
    var labels = new TreeMap<String, String>();
    for (var label : parent.texts(name).entrySet()) {
      // Thousands of pods repeat the same labels.
      labels.put(
          key(new ValueWithLocation<>(label.getKey(), label.getValue().location())).intern(),
          ManifestValueParser.labelValue(label.getValue()).intern());
    }
    return labels;
  }

  static String key(ValueWithLocation<String> key) throws ManifestException {
    if (!KEY.matcher(key.value()).matches()) {
      throw new ManifestException(
          key,
          "'" + key.value() + "' is not a valid label key",
          "use at most 63 letters, digits, '-', '_' and '.', optionally after a prefix"
              + " such as example.com/");
    }
    return key.value();
  }

  /** Parses a selector and sorts its requirements. An absent selector matches every object. */
  static LabelSelector selector(@Nullable YamlField field) throws ManifestException {
    if (field == null) {
      return LabelSelector.ALL;
    }
    field.allowOnly(Set.of("matchLabels", "matchExpressions"));
    var requirements = new TreeSet<>(ORDER);
    requirements.addAll(LabelSelector.of(labels(field, "matchLabels")).requirements());
    for (var item : field.items("matchExpressions")) {
      requirements.add(requirement(item));
    }
    return new LabelSelector(List.copyOf(requirements));
  }

  private static Requirement requirement(YamlField item) throws ManifestException {
    item.allowOnly(Set.of("key", "operator", "values"));
    var key = item.get("key", "key: app");
    var operator = ManifestValueParser.choice(item.get("operator", "operator: In"), OPERATORS);
    var values =
        new TreeSet<>(
            item.items("values", value -> ManifestValueParser.labelValue(value.locatedText())));
    if (values.isEmpty() == (operator == Operator.IN || operator == Operator.NOT_IN)) {
      throw item.fault(
          "the operator %s %s"
              .formatted(
                  OPERATORS.get(operator), values.isEmpty() ? "needs values" : "takes no values"),
          "use In or NotIn with values, and Exists or DoesNotExist without values");
    }
    return new Requirement(key(key.locatedText()), operator, values);
  }
}
