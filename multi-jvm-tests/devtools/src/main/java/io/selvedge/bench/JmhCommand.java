// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code selvedge bench jmh}: what one step costs, for each step a node takes with a record. */
@Command(
        name = "jmh",
        description = "Time single steps: merge, digest, verify, view, plan.",
        footer = {"  selvedge bench jmh", "  selvedge bench jmh 'Planner.*'"})
final class JmhCommand implements Callable<Integer> {
    @Parameters(
            arity = "0..1",
            paramLabel = "PATTERN",
            description = "A regular expression in the benchmarks' names (default: all of them).")
    private String pattern = ".*";

    /** Maven runs them: they are among the tests, and need classes that JMH makes. */
    @Override
    public Integer call() throws IOException, InterruptedException {
        try (var here = Checkout.current()) {
            return new ProcessBuilder(
                            here.file("mvnw").toString(),
                            "-q",
                            "-B",
                            "-pl",
                            "cluster-core",
                            "-am",
                            "-Dquick",
                            "-Pbench",
                            "process-test-classes",
                            "-Dbench=" + pattern)
                    .directory(here.file("").toFile())
                    .inheritIO()
                    .start()
                    .waitFor();
        }
    }
}
