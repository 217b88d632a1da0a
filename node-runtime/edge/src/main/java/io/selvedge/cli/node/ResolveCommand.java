// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.FabricQueryClient;
import io.selvedge.cli.support.JsonFieldReader;
import io.selvedge.cli.support.NamespaceOption;
import io.selvedge.cli.support.OutputOption;
import io.selvedge.cli.support.TextTable;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * Implements {@code selvedge resolve}, which shows and explains the DNS response that a node's pods
 * get for a name.
 */
@Command(
        name = "resolve",
        description = {
            "Resolve a name with a node's DNS server and explain the response."
                    + " Shows which DNS rule produced the answer, and why any service"
                    + " endpoints were left out.",
            "Exits with 1 if the response has no records, or if the node's pods cannot"
                    + " reach the DNS server."
        },
        footer = {
            "  selvedge resolve till",
            "  selvedge resolve till.shop.svc.global --from edge1",
            "  selvedge resolve _web._tcp.till.shop -t SRV -o json"
        })
public final class ResolveCommand implements Callable<Integer> {
    @Spec private CommandSpec spec = CommandSpec.create();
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
                    "Node whose DNS server resolves the name (default: the node"
                            + " that this command connects to). You can also give a pod on"
                            + " that node, by name or IP address.")
    private @Nullable String from;

    @Mixin private NamespaceOption namespace = new NamespaceOption();
    @Mixin private OutputOption output = new OutputOption();

    public ResolveCommand(FabricQueryClient api) {
        this.api = api;
    }

    @Override
    public Integer call() throws IOException {
        boolean relative = namespace.name() != null && name.matches("[\\w-]+");
        var parameters =
                new LinkedHashMap<>(
                        Map.of("name", relative ? name + "." + namespace.name() : name));
        parameters.put("type", type);
        if (from != null) {
            parameters.put("from", namespace.qualify(from));
        }
        var answer = new JsonFieldReader(api.query("resolve", parameters));
        output.print(spec.commandLine().getOut(), () -> text(answer), answer::fields);
        boolean failed = answer.objects("records").isEmpty() || !answer.text("podError").isEmpty();
        return (failed ? ExitCode.FAILED : ExitCode.DONE).code();
    }

    private static String text(JsonFieldReader answer) {
        if (!answer.text("podError").isEmpty()) {
            return "%s %s, from %s: pods do not reach the node's DNS server\n%s\n"
                    .formatted(
                            answer.text("name"),
                            answer.text("type"),
                            answer.text("from"),
                            answer.text("podError"));
        }
        var origin =
                switch (answer.text("origin")) {
                    case "zone" -> "answered from the local zone";
                    case "cache" -> "answered from the cache";
                    case "stale" -> "answered from an expired cache entry";
                    default -> "answered by an upstream server";
                };
        var text =
                new StringBuilder(
                        "%s %s, from %s: %s, %s\n%s\n"
                                .formatted(
                                        answer.text("name"),
                                        answer.text("type"),
                                        answer.text("from"),
                                        answer.text("rcode"),
                                        origin,
                                        answer.text("rule")));
        text.append(table(answer.objects("records"), "name", "ttl", "type", "value"));
        text.append(table(answer.objects("endpoints"), "pod", "node", "address", "verdict", "why"));
        text.append(
                answer.number("more") == 0 ? "" : "and %d more\n".formatted(answer.number("more")));
        answer.texts("notes").forEach(note -> text.append("- ").append(note).append('\n'));
        return text.toString();
    }

    private static String table(List<JsonFieldReader> rows, String... fields) {
        var table =
                new TextTable(
                        Stream.of(fields)
                                .map(each -> each.toUpperCase(Locale.ROOT))
                                .toArray(String[]::new));
        rows.forEach(row ->
                table.row(
                        Stream.of(fields)
                                .map(field ->
                                        field.equals("node")
                                                ? ServiceCommand.location(row)
                                                : row.text(field))
                                .toArray(String[]::new)));
        return rows.isEmpty() ? "" : "\n" + table.toCompactString();
    }
}
