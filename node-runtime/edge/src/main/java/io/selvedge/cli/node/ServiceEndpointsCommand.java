// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import io.selvedge.cli.support.CliCommand;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.FabricQueryClient;
import io.selvedge.cli.support.NamespaceOption;
import io.selvedge.cli.support.OutputOption;
import io.selvedge.cli.support.Terminal;
import io.selvedge.cli.support.TextTable;
import io.selvedge.node.diagnostics.DiagnosticsRequest.Service;
import io.selvedge.node.diagnostics.ServiceEndpointsReply;
import java.io.IOException;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Implements {@code selvedge service}, which shows the endpoints to which a node sends the
 * connections to a service.
 */
@Command(
    name = "service",
    description = {
      "Show which pods receive a node's connections to a Kubernetes service. Also shows the"
          + " topology rule that selected these endpoints and why the",
      "other endpoints were not selected. Exits with 1 if a port has no usable endpoint.",
      "An edge does not know the endpoints outside its Communities, but a cloud node does."
    },
    footer = {"  selvedge service till", "  selvedge service shop/till --from edge1 -o json"})
public final class ServiceEndpointsCommand extends CliCommand {
  @Mixin private final FabricQueryClient api;

  @Parameters(paramLabel = "NAME", description = "The service, as NAME or NAMESPACE/NAME.")
  private String name = "";

  @Option(
      names = "--from",
      paramLabel = "NODE|POD",
      description =
          "Node from which the connections originate (default: the node that this command connects"
              + " to). You can also give a pod on that node, by name or IP address.")
  private @Nullable String from;

  @Mixin private NamespaceOption namespace;
  @Mixin private OutputOption output;

  public ServiceEndpointsCommand(FabricQueryClient api) {
    this.api = api;
  }

  @Override
  public Integer call() throws IOException {
    var service = namespace.qualify(name).replaceFirst("^(svc|services?)/", "");
    var answer =
        api.query(
            new Service(service, from == null ? null : namespace.qualify(from)),
            ServiceEndpointsReply.class);
    output.print(out(), () -> text(answer), () -> answer);
    return (answer.ports().stream().anyMatch(ServiceEndpointsCommand::lacksEndpoint)
            ? ExitCode.FAILED
            : ExitCode.DONE)
        .code();
  }

  /**
   * Returns whether a service port has no usable endpoint. Always returns false for external
   * traffic to a NodePort or external address, because with a Local traffic policy most nodes are
   * expected to have no endpoint for that traffic.
   */
  private static boolean lacksEndpoint(ServiceEndpointsReply.PortEndpoints port) {
    return Set.of("refused", "kube-proxy").contains(port.rule()) && !port.external();
  }

  private static String text(ServiceEndpointsReply answer) {
    var source = answer.podSource();
    var version = answer.version();
    var text =
        new StringBuilder(
            "%s%s, as seen from node %s, which %s\n"
                .formatted(
                    answer.service(),
                    version.isEmpty() ? "" : ", version " + version,
                    answer.from(),
                    source.isEmpty()
                        ? "cannot determine which pods it runs"
                        : "gets its list of pods from " + source));
    for (var port : answer.ports()) {
      var table =
          new TextTable("POD", "NODE", "ADDRESS", "VERDICT", "SINCE", "REASON").optional("SINCE");
      port.endpoints()
          .forEach(each ->
              table.row(
                  each.pod(),
                  each.location(),
                  each.address(),
                  each.verdict(),
                  Terminal.time(each.since()),
                  each.why()));
      text.append(
          "\n%s %s\n%s".formatted(port.at(), describeRule(port.rule()), table.toCompactString()));
      text.append(port.more() == 0 ? "" : "and %d more\n".formatted(port.more()));
    }
    answer.notes().forEach(note -> text.append("- ").append(note).append('\n'));
    return text.toString();
  }

  private static String describeRule(String word) {
    return switch (word) {
      case "refused" -> "rejects connections: no endpoint is usable";
      case "kube-proxy" -> "is left to kube-proxy: Selvedge has no usable endpoint";
      case "untranslated" ->
          "is left to the network, because this node can use no endpoint directly";
      case "all" -> "is balanced across all usable endpoints";
      case "cluster-zone", "cluster-region" ->
          "uses the clusters in the same %s, because no nearer endpoint is usable"
              .formatted(word.substring(word.indexOf('-') + 1));
      case "cluster-set" -> "uses the endpoints of all reachable clusters";
      case "all-clusters" -> "uses all other clusters, because no nearer endpoint is usable";
      case "nearest-clusters" -> "leads to the nearest clusters with working endpoints";
      case "local-policy" ->
          "uses only endpoints on this node, because the traffic policy is Local";
      case "node-hints", "zone-hints" ->
          "uses the endpoints with a topology hint for this "
              + word.substring(0, word.indexOf('-'));
      default -> "uses the nearest endpoints, which are in the same " + word;
    };
  }
}
