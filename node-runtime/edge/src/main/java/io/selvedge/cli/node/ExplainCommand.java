// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import io.selvedge.cli.support.FabricQueryClient;
import io.selvedge.cli.support.JsonFieldReader;
import io.selvedge.cli.support.TextTable;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;

/**
 * Implements {@code selvedge explain}, which shows each step that traffic depends on between the
 * pods of two nodes.
 */
@Command(
        name = "explain",
        description = {
            "Explain why pods on node A can or cannot reach pods on node B. Both"
                    + " nodes report each step (link) that the traffic depends on, such as"
                    + " the route, the tunnel and the firewall,",
            "with the records that configure that step. Exits with 1 if a check fails."
        },
        footer = {"  selvedge explain edge1 edge2", "  selvedge explain edge1 10.244.2.7 -o json"})
public final class ExplainCommand extends AbstractPathCommand {
    public ExplainCommand(FabricQueryClient api) {
        super(api);
    }

    @Override
    String text(JsonFieldReader answer) {
        return formatUpdate(new JsonFieldReader(Map.of()), answer);
    }

    @Override
    String formatUpdate(JsonFieldReader first, JsonFieldReader last) {
        var printed = new HashSet<String>();
        first.objects("paths")
                .forEach(direction ->
                        direction
                                .objects("links")
                                .forEach(link -> printed.add(changeKey(direction, link))));
        var text = new StringBuilder();
        for (var direction : last.objects("paths")) {
            var links =
                    direction.objects("links").stream()
                            .filter(link -> !printed.contains(changeKey(direction, link)))
                            .toList();
            var problem = direction.text("problem");
            if (!links.isEmpty() || !problem.isEmpty()) {
                text.append(text.isEmpty() ? "" : "\n").append(title(direction)).append('\n');
                text.append(links.isEmpty() ? "" : table(links));
                text.append(problem.isEmpty() ? "" : "! " + problem + "\n");
            }
        }
        var policy = policyText(last);
        if (!policy.equals(policyText(first))) {
            text.append(text.isEmpty() ? "" : "\n").append(policy);
        }
        return text.toString();
    }

    /**
     * Returns a key for detecting whether a step (link) of the path has changed between two
     * responses. The key omits the step's message, because the message contains elapsed times that
     * always differ.
     */
    private static String changeKey(JsonFieldReader direction, JsonFieldReader link) {
        return String.join(
                "|",
                title(direction),
                link.text("link"),
                link.text("state"),
                link.list("records"),
                link.text("fix"));
    }

    private static String table(List<JsonFieldReader> links) {
        var table = new TextTable("LINK", "STATE", "REASON", "RECORDS");
        var fixes = new StringBuilder();
        for (var link : links) {
            table.row(
                    link.text("link"),
                    link.text("state"),
                    link.text("message"),
                    link.list("records"));
            var fix = link.text("fix");
            fixes.append(fix.isEmpty() ? "" : "  - %s: %s\n".formatted(link.text("link"), fix));
        }
        return table.toString() + fixes;
    }
}
