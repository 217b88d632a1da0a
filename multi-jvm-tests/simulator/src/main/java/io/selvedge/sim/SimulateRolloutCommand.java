// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.kube.model.RolloutSettings;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Implements {@code selvedge simulate rollout}. */
@Command(
    name = "rollout",
    description = {
      "Simulate an upgrade with the operator's default settings, and compare it with one that"
          + " updates one node at a time.",
      "Exits with 1 if a reachable node is not updated, or two nodes of a site are down at once."
    },
    footer = {
      "  selvedge simulate rollout",
      "  selvedge simulate rollout --edges 400 --offline 5%%"
    })
final class SimulateRolloutCommand implements Callable<Integer> {
  @Spec private CommandSpec spec = CommandSpec.create();

  @Option(
      names = "--edges",
      paramLabel = "N",
      description = "Number of edges (default: ${DEFAULT-VALUE}).")
  private int edges = 1_000;

  @Option(
      names = "--sites",
      paramLabel = "N",
      description = "Number of edge sites (default: ${DEFAULT-VALUE}).")
  private int sites = 200;

  @Option(
      names = "--offline",
      paramLabel = "RATE",
      converter = SimulateCommand.RateConverter.class,
      description = "Share of the sites that are offline (default: ${DEFAULT-VALUE}).")
  private double offline = 0.1;

  @Option(
      names = "--seed",
      paramLabel = "N",
      description = "Seed for all random choices (default: ${DEFAULT-VALUE}).")
  private long seed = 1;

  @Override
  public Integer call() {
    if (sites < 1 || edges < sites || !(offline >= 0 && offline < 1)) {
      throw new ParameterException(
          spec.commandLine(),
          "use at least one site, at least as many edges, and an offline share below 100%");
    }
    var settings = JsonNodeFactory.instance.objectNode();
    var parallel =
        new SimulatedRollout(edges, sites, offline, seed).run(RolloutSettings.of(settings));
    settings.put("maxUnavailable", 1).put("canarySeconds", 0);
    var serial =
        new SimulatedRollout(edges, sites, offline, seed).run(RolloutSettings.of(settings));
    var out = spec.commandLine().getOut();
    out.printf(
        Locale.ROOT,
        "default settings: %s%none at a time: %s%nratio: %.3f%n",
        parallel.text(),
        serial.text(),
        (double) parallel.seconds() / serial.seconds());
    out.flush();
    return (parallel.isCorrect() && serial.isCorrect() ? ExitCode.DONE : ExitCode.FAILED).code();
  }
}
