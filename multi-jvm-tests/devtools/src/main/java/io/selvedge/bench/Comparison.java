// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.cli.support.Table;
import io.selvedge.lab.Progress;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The benchmark results of this build, optionally compared with those of an earlier build.
 * @param baseline the results of the earlier build, or null if only this build was measured
 */
record Comparison(Series current, @Nullable Series former) {

    /**
     * Measures the two builds alternately, so that background load on the host affects both equally.
     */
    static Comparison measure(
            Benchmark benchmark,
            Checkout current,
            @Nullable Checkout former,
            int rounds,
            Progress progress) {
        var ofCurrent = new ArrayList<List<Measurement>>();
        var ofFormer = new ArrayList<List<Measurement>>();
        for (int round = 1; round <= rounds; round++) {
            if (former != null) {
                progress.print("round %d of %d: %s".formatted(round, rounds, former.name()));
                ofFormer.add(benchmark.measure(former));
            }
            progress.print("round %d of %d: %s".formatted(round, rounds, current.name()));
            ofCurrent.add(benchmark.measure(current));
        }
        return new Comparison(
                new Series(current.name(), ofCurrent),
                former == null ? null : new Series(former.name(), ofFormer));
    }

    String table() {
        return former == null ? table(current) : table(current, former);
    }

    private static String table(Series alone) {
        var table = new Table("", alone.build());
        alone.medians().forEach(figure -> table.row(figure.words(), figure.text()));
        return table.toString();
    }

    private static String table(Series current, Series former) {
        var table = new Table("", former.build(), current.build(), "RATIO");
        var now = current.medians();
        var before = former.medians();
        for (int i = 0; i < now.size(); i++) {
            table.row(
                    now.get(i).words(),
                    before.get(i).text(),
                    now.get(i).text(),
                    (before.get(i).isBound() ? "below " : "")
                            + String.format(
                                    Locale.ROOT,
                                    "%.2f",
                                    now.get(i).value() / before.get(i).value()));
        }
        return table.toString();
    }

    /**
     * Returns the results as the JSON document that {@code docs/commands.md} describes.
     */
    Map<String, Object> document() {
        var document = new LinkedHashMap<String, Object>();
        if (former != null) {
            var ratios = new LinkedHashMap<String, Object>();
            var before = former.medians();
            for (int i = 0; i < before.size(); i++) {
                double ratio = current.medians().get(i).value() / before.get(i).value();
                ratios.put(
                        before.get(i).name() + (before.get(i).isBound() ? "AtMost" : ""),
                        Math.round(ratio * 1_000) / 1_000.0);
            }
            document.put("ratios", ratios);
            document.put("former", former.document());
        }
        document.put("current", current.document());
        return document;
    }
}
