// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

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
            values = Collections.unmodifiableSortedSet(new TreeSet<>(values));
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
    }

    /** Returns the selector that requires each of the labels, like {@code matchLabels}. */
    public static LabelSelector of(Map<String, String> labels) {
        return new LabelSelector(
                new TreeMap<>(labels)
                        .entrySet().stream()
                                .map(label ->
                                        new Requirement(
                                                label.getKey(),
                                                Operator.IN,
                                                new TreeSet<>(Set.of(label.getValue()))))
                                .toList());
    }

    public boolean matches(Map<String, String> labels) {
        return requirements.stream().allMatch(requirement -> requirement.matches(labels));
    }
}
