// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Implements {@code selvedge bench jmh}, which runs JMH microbenchmarks for each step in a node's
 * processing of records.
 */
@Command(
    name = "jmh",
    description =
        "Run JMH microbenchmarks for record processing: merge, digest, verify, view" + " and plan.",
    footer = {"  selvedge bench jmh", "  selvedge bench jmh 'Plan.*Grant' --edges 100,1000,10000"})
final class JmhCommand implements Callable<Integer> {
  @Parameters(
      arity = "0..1",
      paramLabel = "PATTERN",
      description = "Regular expression that selects benchmarks by name (default: all).")
  private String pattern = ".*";

  @Option(
      names = "--edges",
      paramLabel = "N,...",
      description = "Fleet sizes for the view and plan benchmarks (default: 10000).")
  private String edges = "10000";

  @Option(
      names = "--community",
      paramLabel = "N,...",
      description = "Community sizes; each must divide every fleet size (default: 100).")
  private String community = "100";

  /**
   * Runs the microbenchmarks through Maven, because they are test sources and need classes that JMH
   * generates.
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
              "-Dbench=" + pattern,
              "-Dbench.edges=" + edges,
              "-Dbench.community=" + community)
          .directory(checkout.file("").toFile())
          .inheritIO()
          .start()
          .waitFor();
    }
  }
}
