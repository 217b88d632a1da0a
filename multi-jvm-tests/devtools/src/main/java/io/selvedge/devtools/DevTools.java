// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.devtools;

import io.selvedge.bench.BenchCommand;
import io.selvedge.cli.DevToolsCliExtension;
import io.selvedge.cli.LabSelectionOptions;
import io.selvedge.cli.Selvedge;
import io.selvedge.cli.node.HelpGroups;
import io.selvedge.cli.node.HelpGroups.Group;
import io.selvedge.cli.node.LazySubcommands;
import io.selvedge.lab.LabCommand;
import io.selvedge.lab.demo.DemoCommand;
import io.selvedge.sim.SimulateCommand;
import io.selvedge.soak.SoakCommand;
import java.util.List;
import picocli.CommandLine;

/**
 * The main class of {@code ./selvedge} in a source checkout. It adds the developer commands and the
 * {@code --lab} option to {@link Selvedge}.
 */
public final class DevTools implements DevToolsCliExtension {
  private static final String LAB_COMMANDS = "demo lab soak";
  private static final String DEVELOPMENT_COMMANDS =
      "build check test simulate bench fuzz mutations images package release";

  private DevTools() {}

  public static void main(String[] args) {
    install();
    Selvedge.main(args);
  }

  /** Adds the developer tools to every command line that this JVM creates from now on. */
  static void install() {
    Selvedge.extend(new DevTools());
  }

  @Override
  public LazySubcommands commands() {
    var names = (LAB_COMMANDS + " " + DEVELOPMENT_COMMANDS).split(" ", -1);
    return new LazySubcommands(List.of(names), DevTools::create);
  }

  @Override
  public LabSelectionOptions labSelector() {
    return new LabOption();
  }

  @Override
  public void customizeHelp(CommandLine root) {
    HelpGroups.install(
        root, new Group("Local Lab", LAB_COMMANDS), new Group("Development", DEVELOPMENT_COMMANDS));
    root.getCommandSpec()
        .usageMessage()
        .footer("  selvedge lab up -f examples/demo", "  selvedge doctor", "  selvedge help lab");
  }

  private static Object create(String name) {
    return switch (name) {
      case "bench" -> new BenchCommand();
      case "build" -> new LauncherCommandHelpStub.BuildCheckout();
      case "check" -> new LauncherCommandHelpStub.RunChecks();
      case "demo" -> new DemoCommand();
      case "fuzz" -> new LauncherCommandHelpStub.RunFuzz();
      case "images" -> new LauncherCommandHelpStub.BuildImages();
      case "lab" -> new LabCommand();
      case "mutations" -> new LauncherCommandHelpStub.RunMutations();
      case "package" -> new LauncherCommandHelpStub.BuildPackage();
      case "release" -> new LauncherCommandHelpStub.BuildRelease();
      case "simulate" -> new SimulateCommand();
      case "soak" -> new SoakCommand();
      case "test" -> new LauncherCommandHelpStub.RunTests();
      default -> throw LazySubcommands.unknown(name);
    };
  }
}
