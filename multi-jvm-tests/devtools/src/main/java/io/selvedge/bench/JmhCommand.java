// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/**
 * Implements {@code selvedge bench jmh}, which runs JMH microbenchmarks for each step in a node's
 * processing of records.
 */
@Command(
        name = "jmh",
        description =
                "Run JMH microbenchmarks for record processing: merge, digest, verify, view"
                        + " and plan.",
        footer = {"  selvedge bench jmh", "  selvedge bench jmh 'Planner.*'"})
final class JmhCommand implements Callable<Integer> {
    @Parameters(
            arity = "0..1",
            paramLabel = "PATTERN",
            description = "Regular expression that selects benchmarks by name (default: all).")
    private String pattern = ".*";

    /**
     * Runs the microbenchmarks through Maven, because they are test sources and need classes that
     * JMH generates.
     */
    @Override
    public Integer call() throws IOException, InterruptedException {
        try (var checkout = GitCheckout.current()) {
            return new ProcessBuilder(
                            checkout.file("mvnw").toString(),
                            "-q",
                            "-B",
                            "-pl",
                            "cluster-core",
                            "-am",
                            "-Dquick",
                            "-Pbench",
                            "process-test-classes",
                            "-Dbench=" + pattern)
                    .directory(checkout.file("").toFile())
                    .inheritIO()
                    .start()
                    .waitFor();
        }
    }
}
