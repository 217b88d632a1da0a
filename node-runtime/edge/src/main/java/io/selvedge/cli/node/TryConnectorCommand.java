// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import io.selvedge.cli.support.CliCommand;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.DryRunOption;
import io.selvedge.disk.AtomicFile;
import io.selvedge.node.paths.HostConnectorDiscovery;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** Implements {@code selvedge try-connector}, which suggests addresses to the local node agent. */
@Command(
    name = "try-connector",
    description = {
      "Give a disconnected node new addresses at which to look for its connectors.",
      "The addresses replace those of an earlier command. The node uses an address only if a"
          + " connector proves its identity there."
    },
    footer = {"  selvedge try-connector 203.0.113.7", "  selvedge try-connector hub.example:443"})
final class TryConnectorCommand extends CliCommand {
  private static final Pattern ADDRESS =
      Pattern.compile("(?:([-.a-zA-Z0-9]+)|\\[([0-9a-fA-F:]+)])(?::([1-9][0-9]{0,4}))?");

  @Mixin private NodeConfigOption node = new NodeConfigOption();

  @Mixin private DryRunOption dryRun;

  @Parameters(
      arity = "1..4",
      paramLabel = "HOST[:PORT]",
      description =
          "Host name or IP address, with brackets for IPv6. A port is tried with UDP and TCP"
              + " (default: the ports that the node knows).")
  private List<String> addresses = List.of();

  @Override
  public Integer call() throws IOException {
    var text = new StringBuilder();
    for (var address : addresses) {
      var parts = ADDRESS.matcher(address);
      int port =
          parts.matches() ? Integer.parseInt(Objects.requireNonNullElse(parts.group(3), "0")) : -1;
      if (port < 0 || port > 0xffff) {
        throw CommandException.usage(
            "invalid address '%s': use HOST, HOST:PORT or [IPV6]:PORT".formatted(address));
      }
      text.append(Objects.requireNonNullElse(parts.group(1), parts.group(2)) + " " + port + "\n");
    }
    var file = node.settings().dataDir().resolve(HostConnectorDiscovery.SUGGESTIONS);
    if (dryRun.isSet()) {
      return dryRun.report(out(), "would write the addresses to " + file);
    }
    AtomicFile.write(file, text.toString());
    return done(
        "while a connector is unreachable, the node tries the addresses within a minute",
        "to follow the attempts, run 'selvedge doctor'");
  }
}
