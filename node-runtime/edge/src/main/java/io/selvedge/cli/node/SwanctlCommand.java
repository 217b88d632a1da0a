// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.driver.ipsec.CharonSettings;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.plan.IkeWorkerDaemon;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Implements {@code selvedge swanctl}, which runs strongSwan's {@code swanctl} against one of the
 * node's IKE daemons.
 */
@Command(
    name = "swanctl",
    description = {
      "Run strongSwan's swanctl against an IKE daemon of the local node."
          + " Exits with swanctl's exit code.",
      "The node agent reverts any changes that you make."
    },
    footer = {"  selvedge swanctl -- --list-sas", "  selvedge swanctl --direct -- --list-conns"})
final class SwanctlCommand implements Callable<Integer> {
  @Mixin private NodeConfigOption node = new NodeConfigOption();

  @Option(
      names = "--direct",
      description =
          "Use the IKE daemon that handles an edge node's direct tunnels to other nodes (default:"
              + " the daemon for tunnels to connectors).")
  private boolean direct;

  @Option(
      names = "--end-to-end",
      description = "Use the IKE daemon that handles an edge node's tunnels through relays.")
  private boolean endToEnd;

  @Option(
      names = "--worker",
      paramLabel = "N",
      description =
          "On a connector that runs several IKE daemons, use worker daemon N,"
              + " from 1 to 8 (default: the main daemon).")
  private int worker;

  @Parameters(
      arity = "1..*",
      paramLabel = "-- ARGUMENT",
      description = "Arguments to pass to swanctl.")
  private List<String> arguments = List.of();

  @Override
  public Integer call() throws IOException, InterruptedException {
    var daemon = daemon(node.settings());
    if (Files.notExists(daemon.socket())) {
      throw new CommandException(
          ExitCode.UNREACHABLE,
          ("the IKE daemon's socket %s does not exist: check that the node has been started; the"
               + " --direct and --end-to-end daemons start with their first tunnel, and a connector"
               + " has workers only if the Fabric sets connectorWorkers")
              .formatted(daemon.socket()));
    }
    return new ProcessBuilder(command(daemon, arguments)).inheritIO().start().waitFor();
  }

  private CharonSettings daemon(NodeSettings node) {
    if (worker != 0) {
      return CharonSettings.worker(node.dataDir(), node.charon(), new IkeWorkerDaemon(worker));
    }
    if (endToEnd) {
      return CharonSettings.endToEnd(node.dataDir(), node.charon());
    }
    return direct
        ? CharonSettings.direct(node.dataDir(), node.charon())
        : CharonSettings.relay(node.dataDir(), node.charon());
  }

  static List<String> command(CharonSettings daemon, List<String> arguments) {
    var command =
        new ArrayList<>(List.of("env", "STRONGSWAN_CONF=" + daemon.configuration(), "swanctl"));
    command.addAll(arguments);
    command.addAll(List.of("--uri", "unix://" + daemon.socket()));
    return command;
  }
}
