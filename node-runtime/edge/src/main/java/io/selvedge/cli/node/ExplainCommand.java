// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import io.selvedge.cli.support.FabricQueryClient;
import io.selvedge.cli.support.JsonFieldReader;
import io.selvedge.cli.support.TextTable;
import java.util.List;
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
        var text = new StringBuilder();
        for (var direction : answer.objects("paths")) {
            var links = direction.objects("links");
            var problem = direction.text("problem");
            if (!links.isEmpty() || !problem.isEmpty()) {
                text.append(text.isEmpty() ? "" : "\n").append(title(direction)).append('\n');
                text.append(links.isEmpty() ? "" : table(links));
                text.append(problem.isEmpty() ? "" : "! " + problem + "\n");
            }
        }
        var policy = policyText(answer);
        return text + (text.isEmpty() || policy.isEmpty() ? "" : "\n") + policy;
    }

    private static String table(List<JsonFieldReader> links) {
        var table = new TextTable("LINK", "STATE", "REASON", "RECORDS").optional("RECORDS");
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
