// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim;

import io.selvedge.cli.support.ExitCode;
import io.selvedge.sim.scenario.ClusterSetScenarioGenerator;
import io.selvedge.sim.scenario.NetworkPolicyGenerator;
import io.selvedge.sim.scenario.ScenarioGenerator;
import io.selvedge.sim.scenario.SimulationScenario;
import io.selvedge.sim.world.BugInjectionHooks;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import java.util.function.LongFunction;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * Implements {@code selvedge simulate chaos}, which simulates small fabrics under network
 * partitions, crashes, faulty drivers and misused keys. Exits with code 1 if an invariant is
 * violated.
 */
@Command(
    name = "chaos",
    description =
        "Simulate small fabrics with random faults generated from seeds,"
            + " and check the invariants.",
    footer = {
      "  selvedge simulate chaos --seeds 1..1000",
      "  selvedge simulate chaos --cluster-set --seeds 1..100",
      "  selvedge simulate chaos --network-policy --seeds 1..100",
      "  selvedge simulate chaos --seed 17 --shrink"
    })
public final class ChaosCommand implements Callable<Integer> {
  private static final Pattern RANGE = Pattern.compile("(\\d{1,18})\\.\\.(\\d{1,18})");
  private static final int MAX_SHRINK_RUNS = 400;

  @Spec private CommandSpec spec = CommandSpec.create();

  @Option(
      names = "--seed",
      paramLabel = "N",
      description = "Run only the scenario generated from this seed.")
  private @Nullable Long seed;

  @Option(
      names = "--seeds",
      paramLabel = "FROM..TO",
      description =
          "Run a range of seeds and stop at the first invariant violation" + " (default: 1..100).")
  private String seeds = "1..100";

  @Option(
      names = "--shrink",
      description = "Reduce a failing scenario to the smallest one that still fails.")
  private boolean shrink;

  @Option(
      names = "--cluster-set",
      description = "Simulate a host cluster and its members instead of a single fabric.")
  private boolean clusterSet;

  @Option(
      names = "--network-policy",
      description = "Add network policies and labelled pods to the scenario of each seed.")
  private boolean networkPolicy;

  @Option(
      names = "--weak-links",
      description = "Switch the link of each edge site between the profiles of 'lab shape'.")
  private boolean weakLinks;

  @Option(
      names = "--restricted-networks",
      description = "Simulate firewalls that block random ways to the connectors.")
  private boolean restrictedNetworks;

  @Option(
      names = "--report",
      paramLabel = "FILE",
      description = "Write the failure report to this file (default: chaos-SEED.md).")
  private @Nullable Path report;

  @Override
  public Integer call() throws IOException {
    long from;
    long to;
    var singleSeed = seed;
    if (singleSeed != null) {
      from = singleSeed;
      to = singleSeed;
    } else {
      var range = RANGE.matcher(seeds);
      if (!range.matches()) {
        throw new ParameterException(
            spec.commandLine(),
            "invalid --seeds value '" + seeds + "': expected FROM..TO, such as 1..1000");
      }
      from = Long.parseLong(range.group(1));
      to = Long.parseLong(range.group(2));
    }
    if (from > to) {
      throw new ParameterException(
          spec.commandLine(),
          "invalid --seeds value '" + seeds + "': FROM must not be greater than TO");
    }
    var generator = generator();
    var sweep =
        new MultiSeedSimulation(
            weakLinks ? each -> generator.apply(each).withWeakLinks() : generator,
            from,
            to,
            this::print,
            () -> false);
    var failed = sweep.run();
    if (failed == null) {
      var out = spec.commandLine().getOut();
      out.println(sweep.summary());
      out.flush();
      return ExitCode.DONE.code();
    }
    report(failed);
    return ExitCode.FAILED.code();
  }

  private LongFunction<SimulationScenario> generator() {
    if (Stream.of(clusterSet, networkPolicy, restrictedNetworks).filter(on -> on).count() > 1) {
      throw new ParameterException(
          spec.commandLine(),
          "--cluster-set, --network-policy and --restricted-networks cannot be combined; use one of"
              + " them");
    }
    if (restrictedNetworks) {
      return ScenarioGenerator::restrictedNetworks;
    }
    if (networkPolicy) {
      return NetworkPolicyGenerator::scenario;
    }
    return clusterSet ? ClusterSetScenarioGenerator::scenario : ScenarioGenerator::scenario;
  }

  private void report(SimulationResult.Failed failed) throws IOException {
    long failedSeed = failed.scenario().seed();
    var out = spec.commandLine().getOut();
    var reported = failed;
    if (shrink) {
      print("shrinking the failing scenario");
      reported =
          ScenarioShrinker.shrink(
              failed, BugInjectionHooks.PRODUCTION, MAX_SHRINK_RUNS, this::print);
    }
    var lines = ViolationFormatter.of(reported, failedSeed, BugInjectionHooks.PRODUCTION);
    var file = report == null ? Path.of("chaos-" + failedSeed + ".md") : report;
    Files.write(file, lines);
    lines.stream().limit(shrink ? lines.size() : 5).forEach(out::println);
    out.println("report written to " + file.toAbsolutePath());
    out.flush();
  }

  private void print(String progress) {
    var err = spec.commandLine().getErr();
    err.println(progress);
    err.flush();
  }
}
