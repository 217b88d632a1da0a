// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import io.selvedge.cli.support.FabricApi;
import io.selvedge.cli.support.JsonView;
import io.selvedge.cli.support.Table;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;

/** {@code selvedge explain}: all links between two nodes' pods. */
@Command(
        name = "explain",
        description = {
            "Why packets of A's pods reach B's, or do not: each link with the records behind it, told",
            "by both nodes. Ends with 1 where a link is broken."
        },
        footer = {"  selvedge explain edge1 edge2", "  selvedge explain edge1 10.244.2.7 -o json"})
public final class ExplainCommand extends PairCommand {
    public ExplainCommand(FabricApi api) {
        super(api);
    }

    @Override
    String text(JsonView answer) {
        return news(new JsonView(Map.of()), answer);
    }

    @Override
    String news(JsonView first, JsonView last) {
        var said = new HashSet<String>();
        first.objects("ways")
                .forEach(way -> way.objects("links").forEach(link -> said.add(gist(way, link))));
        var text = new StringBuilder();
        for (var way : last.objects("ways")) {
            var links =
                    way.objects("links").stream()
                            .filter(link -> !said.contains(gist(way, link)))
                            .toList();
            var problem = way.text("problem");
            if (!links.isEmpty() || !problem.isEmpty()) {
                text.append(text.isEmpty() ? "" : "\n").append(title(way)).append('\n');
                text.append(links.isEmpty() ? "" : table(links));
                text.append(problem.isEmpty() ? "" : "! " + problem + "\n");
            }
        }
        return text.toString();
    }

    /** Without its words, in which seconds go by. */
    private static String gist(JsonView way, JsonView link) {
        return String.join(
                "|",
                title(way),
                link.text("link"),
                link.text("state"),
                link.list("records"),
                link.text("fix"));
    }

    private static String table(List<JsonView> links) {
        var table = new Table("LINK", "STATE", "WHY", "RECORDS");
        var fixes = new StringBuilder();
        for (var link : links) {
            table.row(
                    link.text("link"), link.text("state"), link.text("says"), link.list("records"));
            var fix = link.text("fix");
            fixes.append(fix.isEmpty() ? "" : "  - %s: %s\n".formatted(link.text("link"), fix));
        }
        return table.toString() + fixes;
    }
}
