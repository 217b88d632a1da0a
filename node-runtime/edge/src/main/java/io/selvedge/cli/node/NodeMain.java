// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import io.selvedge.cli.support.CommandGroup;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/**
 * The entry point of the {@code selvedge} command on a node's host. Errors are printed on one line,
 * without a stack trace unless {@code -Dselvedge.trace=true} is set, and the process exits with an
 * {@link io.selvedge.cli.support.ExitCode}.
 */
@Command(
    name = "selvedge",
    description = "Secure container networking for Kubernetes at the edge.",
    footer = "  selvedge node --config /etc/selvedge/node.conf")
public final class NodeMain extends CommandGroup {
  private static final List<String> NODE_COMMANDS =
      List.of(
          "node",
          "join",
          "cert",
          "revoke",
          "swanctl",
          "try-connector",
          "support-bundle",
          "status",
          "doctor",
          "ping",
          "service",
          "resolve",
          "dns-log",
          "why-not",
          "version");

  public static void main(String[] args) {
    run(args, words -> commandLine(LazySubcommands.NONE, words));
  }

  /**
   * Runs a command and exits the process with its exit code. To save startup time, picocli is
   * bypassed when starting the node agent.
   */
  public static void run(String[] args, Function<String[], CommandLine> commands) {
    if (args.length > 0 && args[0].equals("node") && System.getProperty("selvedge.log") == null) {
      System.setProperty("selvedge.log", "INFO");
    }
    if (args.length == 3 && args[0].equals("node") && args[1].equals("--config")) {
      exit(RunNodeCommand.run(Path.of(args[2])));
    } else {
      exit(commands.apply(args).execute(args));
    }
  }

  /**
   * Exits the process. If no other non-daemon thread is running there is nothing to clean up, so
   * the JVM is halted instead: {@code System.exit} searches every jar for a logger, which takes
   * longer than most commands.
   */
  public static void exit(int code) {
    System.out.flush();
    System.err.flush();
    boolean alone =
        Thread.getAllStackTraces().keySet().stream()
            .allMatch(each -> each.isDaemon() || each.equals(Thread.currentThread()));
    if (alone) {
      Runtime.getRuntime().halt(code);
    }
    System.exit(code);
  }

  /**
   * Builds the command line from the node commands and the given additional commands. If the first
   * argument names a command, only that command is instantiated, and none for an unknown name,
   * because instantiating all of them takes longer than most commands take to run.
   */
  public static CommandLine commandLine(LazySubcommands extraCommands, String... args) {
    var names = new LinkedHashSet<>(NODE_COMMANDS);
    names.addAll(extraCommands.names());
    var suggestible = new ArrayList<>(names);
    suggestible.remove("cds-train");
    suggestible.add("help");
    if (args.length > 0 && !args[0].equals("help") && args[0].matches("[a-zA-Z].*")) {
      names.retainAll(Set.of(args[0]));
    } else {
      names.add("help");
    }
    var root = new CommandLine(new NodeMain());
    for (var name : names) {
      boolean builtIn = !extraCommands.names().contains(name);
      root.addSubcommand(builtIn ? createCommand(name) : extraCommands.factory().apply(name));
    }
    return CliHelpConfigurer.of(root, suggestible);
  }

  private static Object createCommand(String name) {
    return switch (name) {
      case "node" -> new RunNodeCommand();
      case "join" -> new JoinCommand();
      case "cert" -> new CertCommand();
      case "revoke" -> new LocalRevokeCommand();
      case "try-connector" -> new TryConnectorCommand();
      case "swanctl" -> new SwanctlCommand();
      case "support-bundle" -> new SupportBundleCommand();
      case "status" -> new LocalStatusCommand();
      case "doctor" -> new DoctorCommand(new NodeSocketClient());
      case "ping" -> new PingCommand(new NodeSocketClient());
      case "resolve" -> new ResolveCommand(new NodeSocketClient());
      case "dns-log" -> new DnsLogCommand();
      case "service" -> new ServiceEndpointsCommand(new NodeSocketClient());
      case "why-not" -> new WhyNotCommand(new NodeSocketClient());
      case "version" -> new VersionCommand();
      case "help" -> new HelpCommand();
      default -> throw LazySubcommands.unknown(name);
    };
  }
}
