// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import io.selvedge.cli.support.CliCommand;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.FabricQueryClient;
import io.selvedge.cli.support.NamespaceOption;
import io.selvedge.cli.support.OutputOption;
import io.selvedge.node.diagnostics.DiagnosticsRequest.Ping;
import io.selvedge.node.diagnostics.PingReply;
import java.io.IOException;
import java.util.DoubleSummaryStatistics;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Implements {@code selvedge ping}, which sends echo requests from a pod on one node to a pod on
 * another node.
 */
@Command(
    name = "ping",
    description = {
      "Ping node or pod B from a pod on node A. The packets take the same"
          + " path as pod traffic: through the bridge, the firewall and the tunnel.",
      "Exits with 1 if no reply is received."
    },
    footer = {"  selvedge ping edge1 edge2", "  selvedge ping edge1 10.244.2.7 -c 20 -o json"})
public final class PingCommand extends CliCommand {
  @Mixin private final FabricQueryClient api;

  @Parameters(
      index = "0",
      paramLabel = "A",
      description = "Node from which to send the pings, or a pod, which selects its node.")
  private String from = "";

  @Parameters(
      index = "1",
      paramLabel = "B",
      description = "Destination node, or the name or address of a pod.")
  private String to = "";

  @Option(
      names = {"-c", "--count"},
      paramLabel = "N",
      description =
          "Number of pings, at most 20, sent at five per second (default: ${DEFAULT-VALUE}).")
  private int count = 5;

  @Mixin private NamespaceOption namespace;
  @Mixin private OutputOption output;

  public PingCommand(FabricQueryClient api) {
    this.api = api;
  }

  @Override
  public Integer call() throws IOException {
    var reply =
        api.query(new Ping(namespace.qualify(from), namespace.qualify(to), count), PingReply.class);
    var times =
        reply.milliseconds().stream()
            .mapToDouble(each -> each)
            .filter(each -> each >= 0)
            .summaryStatistics();
    output.print(out(), () -> text(reply, times), () -> reply);
    return (times.getCount() == 0 ? ExitCode.FAILED : ExitCode.DONE).code();
  }

  private String text(PingReply reply, DoubleSummaryStatistics times) {
    var line =
        "%s to %s (%s): %d of %d pings answered"
            .formatted(
                reply.from(),
                reply.to(),
                reply.address(),
                times.getCount(),
                reply.milliseconds().size());
    if (times.getCount() == 0) {
      return "%s%n  - to find the cause: selvedge why-not %s %s%n"
          .formatted(line, namespace.qualify(from), namespace.qualify(to));
    }
    return String.format(
        Locale.ROOT,
        "%s, round trip %.2f to %.2f ms, average %.2f ms%n",
        line,
        times.getMin(),
        times.getMax(),
        times.getAverage());
  }
}
