// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import io.selvedge.cli.support.CliCommand;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.FabricQueryClient;
import io.selvedge.cli.support.NamespaceOption;
import io.selvedge.cli.support.OutputOption;
import io.selvedge.cli.support.TextTable;
import io.selvedge.node.diagnostics.DiagnosticsRequest.Resolve;
import io.selvedge.node.diagnostics.DnsResolveReply;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Implements {@code selvedge resolve}, which shows and explains the DNS response that a node's pods
 * get for a name.
 */
@Command(
    name = "resolve",
    description = {
      "Resolve a name with a node's DNS server and explain the response. Shows which DNS rule"
          + " produced the answer, and why any service endpoints were left out.",
      "Exits with 1 if the response has no records, or if the node's pods cannot"
          + " reach the DNS server."
    },
    footer = {
      "  selvedge resolve till",
      "  selvedge resolve till.shop.svc.global --from edge1",
      "  selvedge resolve _web._tcp.till.shop -t SRV -o json"
    })
public final class ResolveCommand extends CliCommand {
  @Mixin private final FabricQueryClient api;

  @Parameters(
      paramLabel = "NAME",
      description =
          "DNS name, resolved as for a pod in the namespace 'default', or an IP"
              + " address for a reverse lookup.")
  private String name = "";

  @Option(
      names = {"-t", "--type"},
      paramLabel = "TYPE",
      description = "Record type: A (default), AAAA, SRV, TXT, ...")
  private String type = "A";

  @Option(
      names = "--from",
      paramLabel = "NODE|POD",
      description =
          "Node whose DNS server resolves the name (default: the node that this command connects"
              + " to). You can also give a pod on that node, by name or IP address.")
  private @Nullable String from;

  @Mixin private NamespaceOption namespace;
  @Mixin private OutputOption output;

  public ResolveCommand(FabricQueryClient api) {
    this.api = api;
  }

  @Override
  public Integer call() throws IOException {
    boolean relative = namespace.name() != null && name.matches("[\\w-]+");
    var request =
        new Resolve(
            relative ? name + "." + namespace.name() : name,
            type,
            from == null ? null : namespace.qualify(from));
    var answer = api.query(request, DnsResolveReply.class);
    output.print(out(), () -> text(answer), () -> answer);
    boolean failed = answer.records().isEmpty() || answer.podError() != null;
    return (failed ? ExitCode.FAILED : ExitCode.DONE).code();
  }

  private static String text(DnsResolveReply answer) {
    if (answer.podError() != null) {
      return "%s %s, from %s: pods do not reach the node's DNS server\n%s\n"
          .formatted(answer.name(), answer.type(), answer.from(), answer.podError());
    }
    var origin =
        switch (answer.origin()) {
          case ZONE -> "answered from the local zone";
          case CACHE -> "answered from the cache";
          case STALE -> "answered from an expired cache entry";
          default -> "answered by an upstream server";
        };
    var text =
        new StringBuilder(
            "%s %s, from %s: %s, %s\n%s\n"
                .formatted(
                    answer.name(),
                    answer.type(),
                    answer.from(),
                    answer.rcode(),
                    origin,
                    answer.rule()));
    var records = new TextTable("NAME", "TTL", "TYPE", "VALUE");
    answer
        .records()
        .forEach(
            each -> records.row(each.name(), Long.toString(each.ttl()), each.type(), each.value()));
    var endpoints = new TextTable("POD", "NODE", "ADDRESS", "VERDICT", "WHY");
    answer
        .endpoints()
        .forEach(each ->
            endpoints.row(each.pod(), each.location(), each.address(), each.verdict(), each.why()));
    text.append(answer.records().isEmpty() ? "" : "\n" + records.toCompactString());
    text.append(answer.endpoints().isEmpty() ? "" : "\n" + endpoints.toCompactString());
    text.append(answer.more() == 0 ? "" : "and %d more\n".formatted(answer.more()));
    answer.notes().forEach(note -> text.append("- ").append(note).append('\n'));
    return text.toString();
  }
}
