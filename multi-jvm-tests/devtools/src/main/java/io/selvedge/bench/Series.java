// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The results of all benchmark rounds for one build. Every round contains the same quantities in the same order.
 */
record Series(String build, List<List<Measurement>> rounds) {
    Series {
        rounds = rounds.stream().map(List::copyOf).toList();
    }

    /**
     * Returns the median of each quantity over all rounds.
     */
    List<Measurement> medians() {
        var first = rounds.getFirst();
        return first.stream().map(figure -> median(first.indexOf(figure))).toList();
    }

    private Measurement median(int quantity) {
        var sorted = rounds.stream().mapToDouble(round -> round.get(quantity).value()).sorted();
        double[] values = sorted.toArray();
        int middle = values.length / 2;
        double value =
                values.length % 2 == 1 ? values[middle] : (values[middle - 1] + values[middle]) / 2;
        return rounds.stream()
                .map(round -> round.get(quantity))
                .filter(Measurement::isBound)
                .findFirst()
                .orElse(rounds.getFirst().get(quantity))
                .of(value);
    }

    Map<String, Object> document() {
        var document = new LinkedHashMap<String, Object>();
        document.put("build", build);
        document.putAll(values(medians()));
        document.put("rounds", rounds.stream().map(Series::values).toList());
        return document;
    }

    private static Map<String, Object> values(List<Measurement> figures) {
        var values = new LinkedHashMap<String, Object>();
        figures.forEach(figure ->
                values.put(figure.name() + (figure.isBound() ? "AtLeast" : ""), figure.rounded()));
        return values;
    }
}
