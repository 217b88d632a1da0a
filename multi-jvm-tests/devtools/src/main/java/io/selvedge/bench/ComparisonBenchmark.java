// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.OutputOption;
import io.selvedge.cli.support.TextTable;
import io.selvedge.lab.InterruptGuard;
import java.io.PrintWriter;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;

/**
 * Runs a benchmark that compares Selvedge with other software, and prints the measurements and
 * their ratios.
 */
final class ComparisonBenchmark {
    private ComparisonBenchmark() {}

    /**
     * Runs the benchmark on the current build, prints the results and returns the exit code.
     *
     * @param ratioSpecs the ratios to report, each given as its name, the numerator's measurement
     *     name and the denominator's measurement name
     */
    static int run(
            Benchmark benchmark,
            List<List<String>> ratioSpecs,
            OutputOption output,
            PrintWriter out) {
        try (var _ = new InterruptGuard();
                var current = GitCheckout.current()) {
            var results = benchmark.measure(current);
            var values =
                    results.stream()
                            .collect(Collectors.toMap(Measurement::name, Measurement::value));
            var ratios = new LinkedHashMap<String, Object>();
            var table = new TextTable("", "RATIO");
            for (var ratio : ratioSpecs) {
                double value =
                        Math.round(
                                        10_000
                                                * Objects.requireNonNull(values.get(ratio.get(1)))
                                                / Objects.requireNonNull(values.get(ratio.get(2))))
                                / 10_000.0;
                ratios.put(ratio.getFirst(), value);
                table.row(ratio.getFirst(), String.format(Locale.ROOT, "%.4f", value));
            }
            var measured =
                    new BuildComparison(
                            new MeasurementSeries(current.name(), List.of(results)), null);
            var document = new LinkedHashMap<String, Object>(Map.of("ratios", ratios));
            document.putAll(measured.document());
            output.print(out, () -> measured.table() + "\n" + table, () -> document);
            return ExitCode.DONE.code();
        }
    }
}
