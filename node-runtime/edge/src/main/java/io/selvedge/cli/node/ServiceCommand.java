// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.FabricApi;
import io.selvedge.cli.support.JsonView;
import io.selvedge.cli.support.OutputOption;
import io.selvedge.cli.support.Table;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code selvedge service}: where a node's connections to a service go. */
@Command(
        name = "service",
        description = {
            "Which endpoints of a service get a node's connections, by which rule of nearness, and why the",
            "others do not. Ends with 1 where none can answer."
        },
        footer = {"  selvedge service till", "  selvedge service shop/till --from edge1 -o json"})
public final class ServiceCommand implements Callable<Integer> {
    @Spec private CommandSpec spec = CommandSpec.create();
    @Mixin private final FabricApi api;

    @Parameters(paramLabel = "NAME", description = "The service, as NAME or NAMESPACE/NAME.")
    private String name = "";

    @Option(
            names = "--from",
            paramLabel = "NODE|POD",
            description =
                    "A node, or a pod by its address or, if it is of a service, its name (default: the node that is asked).")
    private @Nullable String from;

    @Mixin private OutputOption output = new OutputOption();

    public ServiceCommand(FabricApi api) {
        this.api = api;
    }

    @Override
    public Integer call() throws IOException {
        var asked = new LinkedHashMap<>(Map.of("name", name));
        if (from != null) {
            asked.put("from", from);
        }
        var answer = new JsonView(api.ask("service", asked));
        output.print(spec.commandLine().getOut(), () -> text(answer), answer::fields);
        return (answer.objects("ports").stream().anyMatch(ServiceCommand::fails)
                        ? ExitCode.FAILED
                        : ExitCode.DONE)
                .code();
    }

    /** By a Local policy, most nodes are meant to refuse what comes from outside. */
    private static boolean fails(JsonView port) {
        return Set.of("refused", "kube-proxy").contains(port.text("rule"))
                && !port.text("at").endsWith("from outside");
    }

    private static String text(JsonView answer) {
        var source = answer.text("podSource");
        var text =
                new StringBuilder(
                        "%s, version %s, from %s, which %s\n"
                                .formatted(
                                        answer.text("service"),
                                        answer.text("version"),
                                        answer.text("from"),
                                        source.isEmpty()
                                                ? "cannot tell which pods it runs"
                                                : "knows its pods by " + source));
        for (var port : answer.objects("ports")) {
            var table = new Table("POD", "NODE", "ADDRESS", "VERDICT", "SINCE", "WHY");
            port.objects("endpoints")
                    .forEach(each ->
                            table.row(
                                    each.text("pod"),
                                    each.text("node"),
                                    each.text("address"),
                                    each.text("verdict"),
                                    each.time("since"),
                                    each.text("why")));
            text.append(
                    "\n%s %s\n%s"
                            .formatted(port.text("at"), rule(port.text("rule")), table.filled()));
            text.append(
                    port.number("more") == 0 ? "" : "and %d more\n".formatted(port.number("more")));
        }
        answer.texts("notes").forEach(note -> text.append("- ").append(note).append('\n'));
        return text.toString();
    }

    private static String rule(String word) {
        return switch (word) {
            case "refused" -> "is refused: no endpoint can answer";
            case "kube-proxy" ->
                    "is left to a kube-proxy: Selvedge has no endpoint that can answer";
            case "all" -> "goes to all that can answer";
            case "local-policy" -> "stays on this node, by its traffic policy";
            case "node-hints", "zone-hints" ->
                    "goes to those that are hinted for this "
                            + word.substring(0, word.indexOf('-'));
            default -> "goes to the nearest: those of this " + word;
        };
    }
}
