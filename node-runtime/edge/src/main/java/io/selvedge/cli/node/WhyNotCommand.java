// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import io.selvedge.cli.support.CliCommand;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.FabricQueryClient;
import io.selvedge.cli.support.NamespaceOption;
import io.selvedge.cli.support.OutputOption;
import io.selvedge.cli.support.SlowCommandNotice;
import io.selvedge.json.Json;
import io.selvedge.node.diagnostics.ConnectivityExplanationReply;
import io.selvedge.node.diagnostics.ConnectivityQueryDestination;
import io.selvedge.node.diagnostics.DiagnosticsRequest;
import io.selvedge.node.diagnostics.PolicyCheckResult;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Implements {@code selvedge why-not}, which shows the first broken link on the path between the
 * pods of two nodes, the network policies that decide about a connection, and how to fix a failure.
 */
@Command(
    name = "why-not",
    description = {
      "Find out why pods on nodes A and B cannot reach each other. Shows the"
          + " first broken step (link) of the path, such as the route, the tunnel"
          + " or the firewall, and how to fix it.",
      "For two pods and a port, also shows the network policy and rule that allow or"
          + " deny the connection at each end.",
      "Exits with 1 if a check fails, and with 3 if a node does not respond."
    },
    footer = {
      "  selvedge why-not edge1 edge2",
      "  selvedge why-not 10.244.1.9 10.244.2.7 --explain",
      "  selvedge why-not shop/web-0 shop/db-0 --port 5432"
    })
public final class WhyNotCommand extends CliCommand {

  @Mixin private final FabricQueryClient api;

  @Parameters(
      index = "0",
      paramLabel = "A",
      description =
          "Source: a pod as NAME or NAMESPACE/NAME, a node name or an IP address."
              + " For another cluster, use CLUSTER.NODE, CLUSTER.connector or a pod address.")
  private String from = "";

  @Parameters(
      index = "1",
      paramLabel = "B",
      description =
          "Destination, given in the same way as A, or a Service as"
              + " service/NAMESPACE/NAME or by its cluster IP. B:PORT is short for --port.")
  private String to = "";

  @Option(
      names = "--port",
      paramLabel = "PORT",
      description =
          "Check the network policies for this port of B: a number or the name of a"
              + " container or Service port, optionally followed by /tcp, /udp or /sctp.")
  private @Nullable String port;

  @Option(
      names = "--explain",
      description = "Show every link in both directions, with the records that configure it.")
  private boolean explain;

  @Mixin private NamespaceOption namespace;
  @Mixin private OutputOption output;

  public WhyNotCommand(FabricQueryClient api) {
    this.api = api;
  }

  @Override
  public Integer call() throws IOException {

    var request = new DiagnosticsRequest.Explain(namespace.qualify(from), target(), null);
    ConnectivityExplanationReply answer;
    try (var _ = SlowCommandNotice.start("waiting for the nodes to respond")) {
      answer = api.query(request, ConnectivityExplanationReply.class);
    }
    output.print(
        out(),
        () ->
            explain
                ? PathCheckFormatter.allLinks(withNodeNames(answer))
                : PathCheckFormatter.verdict(withNodeNames(answer)),
        () -> answer);
    return code(answer).code();
  }

  private String target() {
    try {
      if (port == null && namespace.name() == null) {
        return to;
      }
      var given = ConnectivityQueryDestination.parse(to);
      var target =
          new ConnectivityQueryDestination(
              namespace.qualify(given.server()), given.port(), given.protocol());
      return (port == null ? target : target.withPort(port)).toString();
    } catch (IllegalArgumentException invalid) {
      throw new CommandException(ExitCode.USAGE, invalid);
    }
  }

  /**
   * Returns the exit code for a response. If a node did not respond, the result is unknown and the
   * command does not report success.
   */
  private static ExitCode code(ConnectivityExplanationReply answer) {
    if (answer.broken() != null) {
      return ExitCode.FAILED;
    }
    var policy = answer.policy();
    return answer.isComplete()
            && (policy == null || policy.verdict() != PolicyCheckResult.Outcome.UNKNOWN)
        ? ExitCode.DONE
        : ExitCode.UNREACHABLE;
  }

  /**
   * Returns the response with the internal identifiers (subjects) of the two nodes replaced by
   * their names.
   */
  private static ConnectivityExplanationReply withNodeNames(ConnectivityExplanationReply answer) {
    var json =
        Json.write(answer)
            .replace(answer.subjects().getFirst(), answer.from())
            .replace(answer.subjects().getLast(), answer.to());
    return Json.read(json, ConnectivityExplanationReply.class);
  }
}
