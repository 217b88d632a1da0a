// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim;

import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.OutputOption;
import io.selvedge.sim.scale.ProgressMeter;
import io.selvedge.sim.scale.ScaleSettings;
import io.selvedge.sim.scale.ScaleSimulation;
import java.io.Console;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;
import picocli.CommandLine.TypeConversionException;

/**
 * Implements {@code selvedge simulate}, which measures the resource use and convergence time of a
 * simulated fabric of a given size. Exits with code 1 if a change does not reach all nodes that
 * should receive it.
 */
@Command(
    name = "simulate",
    subcommands = {ChaosCommand.class, SimulateRolloutCommand.class},
    description =
        "Simulate gossip among thousands of nodes in virtual time, and measure"
            + " convergence and traffic.",
    footer = {
      "  selvedge simulate",
      "  selvedge simulate --nodes 5000 --sites 300 --loss 5%% -o json"
    })
public final class SimulateCommand implements Callable<Integer> {
  @Spec private CommandSpec spec = CommandSpec.create();

  @Option(
      names = "--nodes",
      paramLabel = "N",
      description = "Total number of nodes (default: ${DEFAULT-VALUE}).")
  private int nodes = 1_000;

  @Option(
      names = "--sites",
      paramLabel = "N",
      description = "Number of edge sites (default: ${DEFAULT-VALUE}).")
  private int sites = 100;

  @Option(
      names = "--community",
      paramLabel = "N",
      description = "Number of members per Community (default: ${DEFAULT-VALUE}).")
  private int community = 100;

  @Option(
      names = "--loss",
      paramLabel = "RATE",
      converter = RateConverter.class,
      description = "Datagram loss rate, such as 0.01 or 1%% (default: ${DEFAULT-VALUE}).")
  private double loss = 0.01;

  @Option(
      names = "--seed",
      paramLabel = "N",
      description = "Seed for all random choices (default: ${DEFAULT-VALUE}).")
  private long seed = 1;

  @Option(
      names = "--duration",
      paramLabel = "TIME",
      converter = DurationConverter.class,
      description =
          "Virtual time for which idle traffic is measured, such as 90s or 5m" + " (default: 60s).")
  private Duration duration = Duration.ofSeconds(60);

  @Option(
      names = "--partition-hours",
      paramLabel = "HOURS",
      description =
          "Also partition the fabric into two halves for this many hours"
              + " (default: ${DEFAULT-VALUE}).")
  private double partitionHours;

  @Option(
      names = "--naive",
      description =
          "Measure a naive design in which every node replicates all records, for comparison.")
  private boolean naive;

  @Mixin private OutputOption output = new OutputOption();

  @Override
  public Integer call() {
    var line = spec.commandLine();
    var report =
        ScaleSimulation.measure(settings(), new ProgressMeter(line.getErr(), isTerminal()));
    output.print(line.getOut(), report::table, report::document);
    return (report.isComplete() ? ExitCode.DONE : ExitCode.FAILED).code();
  }

  private ScaleSettings settings() {
    try {
      return new ScaleSettings(
          nodes,
          sites,
          community,
          loss,
          seed,
          duration,
          Duration.ofSeconds(Math.round(partitionHours * 3_600)),
          naive);
    } catch (IllegalArgumentException invalid) {
      throw new ParameterException(spec.commandLine(), String.valueOf(invalid.getMessage()));
    }
  }

  static boolean isTerminal() {
    return Optional.ofNullable(System.console()).filter(Console::isTerminal).isPresent();
  }

  /** Parses a command-line rate given as a fraction (0.01) or as a percentage (1%). */
  static final class RateConverter implements ITypeConverter<Double> {
    @Override
    public Double convert(String text) {
      boolean percent = text.endsWith("%");
      try {
        double number = Double.parseDouble(percent ? text.substring(0, text.length() - 1) : text);
        return percent ? number / 100 : number;
      } catch (NumberFormatException notANumber) {
        throw new TypeConversionException(
            "'"
                + text
                + "' is not a valid rate; use a fraction such as 0.01 or a"
                + " percentage such as 1%");
      }
    }
  }

  /**
   * Parses a command-line duration given in seconds, minutes or hours. A number without a unit
   * means seconds.
   */
  private static final class DurationConverter implements ITypeConverter<Duration> {
    private static final Pattern DURATION_PATTERN = Pattern.compile("(\\d{1,9})([smh]?)");

    @Override
    public Duration convert(String text) {
      var matcher = DURATION_PATTERN.matcher(text.toLowerCase(Locale.ROOT));
      if (!matcher.matches()) {
        throw new TypeConversionException(
            "'" + text + "' is not a valid duration; use a value such as 90s, 5m or 1h");
      }
      long number = Long.parseLong(matcher.group(1));
      return switch (matcher.group(2)) {
        case "h" -> Duration.ofHours(number);
        case "m" -> Duration.ofMinutes(number);
        default -> Duration.ofSeconds(number);
      };
    }
  }
}
