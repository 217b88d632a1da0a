// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import static io.selvedge.model.EnumNames.lower;

import io.selvedge.cli.support.CliCommand;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.HealthWaitOptions;
import io.selvedge.cli.support.OutputOption;
import io.selvedge.cli.support.PolicyStatusTable;
import io.selvedge.cli.support.RemoteClusterTable;
import io.selvedge.cli.support.Terminal;
import io.selvedge.cli.support.TextTable;
import io.selvedge.cli.support.WatchOption;
import io.selvedge.json.Json;
import io.selvedge.model.Problem;
import io.selvedge.model.TextFormatting;
import io.selvedge.node.diagnostics.DiagnosticsRequest;
import io.selvedge.node.diagnostics.FabricHealth;
import io.selvedge.node.diagnostics.NodeStatus;
import io.selvedge.paths.PathHealth;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Implements {@code selvedge status} on hosts that have only the node's commands, such as the edge
 * image. The command shows the local node, and works without the cloud.
 */
@Command(
    name = "status",
    description = {
      "Show the health and the tunnels of this node.",
      "On a cloud node, the same command shows the whole fabric."
    },
    footer = {"  selvedge status", "  selvedge status -o json"})
public final class LocalStatusCommand extends CliCommand {
  @Mixin private NodeSocketClient node;
  @Mixin private OutputOption output;
  @Mixin private WatchOption watch;
  @Mixin private HealthWaitOptions healthWait;

  LocalStatusCommand() {}

  /** Creates the command with the options that another command has parsed. */
  public LocalStatusCommand(
      CommandSpec spec,
      NodeSocketClient node,
      OutputOption output,
      WatchOption watch,
      HealthWaitOptions healthWait) {
    this.spec = spec;
    this.node = node;
    this.output = output;
    this.watch = watch;
    this.healthWait = healthWait;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    var timeout = healthWait.await(() -> problem(status()));
    int code = watch.run(spec, output, this::print);
    if (timeout != null) {
      throw timeout;
    }
    return code;
  }

  private NodeStatus status() throws IOException {
    var reply = NodeSocketClient.request(node.requirePath(), "status");
    return Json.read(new String(reply, StandardCharsets.UTF_8), NodeStatus.class);
  }

  private ExitCode print(PrintWriter out) throws IOException {
    var status = status();
    output.print(out, () -> text(status, health(status.node())), () -> status);
    return ExitCode.DONE;
  }

  /** Returns what {@code doctor} shows, or null while the node has no configuration. */
  private @Nullable FabricHealth health(String name) {
    try {
      var request = new DiagnosticsRequest.Checks(0, name, null);
      var reply = NodeSocketClient.line(node.requirePath(), "GET " + request.uri());
      return Json.fromTree(reply, FabricHealth.class);
    } catch (IOException | CommandException unavailable) {
      return null;
    }
  }

  private static String problem(NodeStatus status) {
    if (status.health() != PathHealth.HEALTHY) {
      return "the health of this node is " + lower(status.health());
    }
    return status.inSync() ? "" : "this node has not applied the latest records";
  }

  private static String text(NodeStatus status, @Nullable FabricHealth health) {
    var node =
        new TextTable("NODE", "HEALTH", "ROLES", "SITE", "FABRIC", "RECORDS", "VERSION")
            .row(
                status.node(),
                health == null
                    ? lower(status.health())
                    : health.nodes().getFirst().state().toString(),
                TextFormatting.join(",", status.roles()),
                Objects.toString(status.site(), ""),
                Objects.toString(status.fabricAddress(), ""),
                status.inSync() ? "synced" : "outdated",
                health == null ? "" : Objects.toString(health.nodes().getFirst().version(), ""));
    var tunnels =
        new TextTable("PEER", "HEALTH", "TUNNEL", "PATH", "RELAY", "KEY-EXCHANGE", "PROBLEM");
    for (var tunnel : status.tunnels()) {
      var fault = tunnel.fault();
      tunnels.row(
          tunnel.peer(),
          lower(tunnel.health()),
          lower(tunnel.state()),
          lower(tunnel.path()),
          Objects.toString(tunnel.relay(), ""),
          tunnel.ikeIds().isEmpty() ? "" : tunnel.postQuantum() ? "post-quantum" : "classical",
          fault == null ? "" : fault.message());
    }
    var text = new StringBuilder(node.toCompactString() + "\n" + tunnels.toCompactString());
    text.append("\nESP backend: ").append(status.esp());
    text.append(status.espFallback() == null ? "\n" : " (%s)\n".formatted(status.espFallback()));
    var addresses = status.podAddresses();
    if (!addresses.isEmpty()) {
      text.append(
          "pod addresses: %d used, %d free\n"
              .formatted(addresses.get("used"), addresses.get("free")));
    }
    text.append(PolicyStatusTable.of(Map.of(status.node(), status.networkPolicy())));
    var clusters = new RemoteClusterTable(status.clusters());
    var problems =
        health == null
            ? status.faults().values().stream().map(Problem::error).toList()
            : health.allProblems();
    text.append(clusters.table()).append(clusters.findings()).append(Terminal.problems(problems));
    return text.toString();
  }
}
