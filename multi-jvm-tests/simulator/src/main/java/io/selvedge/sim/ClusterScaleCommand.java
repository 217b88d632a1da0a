// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim;

import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.OutputOption;
import io.selvedge.sim.scale.ClusterScaleSettings;
import io.selvedge.sim.scale.ClusterScaleSimulation;
import io.selvedge.sim.scale.ProgressMeter;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * Implements {@code selvedge simulate clusters}. Exits with code 1 if a change does not reach all
 * nodes of the other clusters.
 */
@Command(
        name = "clusters",
        description =
                "Simulate a large cluster set in virtual time, and measure how soon the other"
                        + " clusters import an endpoint change.",
        footer = {
            "  selvedge simulate clusters",
            "  selvedge simulate clusters --clusters 10 --complete 10 --loss 5%% -o json"
        })
final class ClusterScaleCommand implements Callable<Integer> {
    @Spec private CommandSpec spec = CommandSpec.create();

    @Option(
            names = "--clusters",
            paramLabel = "N",
            description = "Number of clusters (default: ${DEFAULT-VALUE}).")
    private int clusters = 100;

    @Option(
            names = "--nodes",
            paramLabel = "N",
            description = "Number of nodes per cluster (default: ${DEFAULT-VALUE}).")
    private int nodes = 100;

    @Option(
            names = "--complete",
            paramLabel = "N",
            description =
                    "Number of clusters in which all nodes run; the other clusters run only their"
                            + " connector (default: ${DEFAULT-VALUE}).")
    private int complete = 2;

    @Option(
            names = "--loss",
            paramLabel = "RATE",
            converter = SimulateCommand.RateConverter.class,
            description = "Datagram loss rate, such as 0.01 or 1%% (default: ${DEFAULT-VALUE}).")
    private double loss = 0.01;

    @Option(
            names = "--seed",
            paramLabel = "N",
            description = "Seed for all random choices (default: ${DEFAULT-VALUE}).")
    private long seed = 1;

    @Mixin private OutputOption output = new OutputOption();

    @Override
    public Integer call() {
        var line = spec.commandLine();
        var report =
                ClusterScaleSimulation.measure(
                        settings(), new ProgressMeter(line.getErr(), SimulateCommand.isTerminal()));
        output.print(line.getOut(), report::table, report::document);
        return (report.incomplete() == 0 ? ExitCode.DONE : ExitCode.FAILED).code();
    }

    private ClusterScaleSettings settings() {
        try {
            return new ClusterScaleSettings(clusters, nodes, complete, loss, seed);
        } catch (IllegalArgumentException invalid) {
            throw new ParameterException(spec.commandLine(), String.valueOf(invalid.getMessage()));
        }
    }
}
