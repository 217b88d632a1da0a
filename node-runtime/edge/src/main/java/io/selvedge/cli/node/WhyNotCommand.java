// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import io.selvedge.cli.support.FabricApi;
import io.selvedge.cli.support.JsonView;
import java.util.Set;
import picocli.CommandLine.Command;

/** {@code selvedge why-not}: the first broken link between two nodes' pods, and the fix. */
@Command(
        name = "why-not",
        description = {
            "Why pods of A and B do not reach each other: the first link that is broken, and the fix.",
            "Ends with 1 where one is, and with 3 where a node does not tell."
        },
        footer = {"  selvedge why-not edge1 edge2", "  selvedge why-not 10.244.1.9 10.244.2.7"})
public final class WhyNotCommand extends PairCommand {
    /** Links that are mended on the machine that tells of them, which calls itself "here". */
    private static final Set<String> ON_A_MACHINE = Set.of("filter", "route");

    public WhyNotCommand(FabricApi api) {
        super(api);
    }

    @Override
    String news(JsonView first, JsonView last) {
        // What only lacks that somebody has yet to answer is none.
        return text(first).startsWith(text(last)) ? "" : text(last);
    }

    @Override
    String text(JsonView answer) {
        var text = new StringBuilder();
        var broken = answer.object("broken");
        if (broken == null) {

            var both = title(answer).replace(" to ", " and ");
            text.append(
                    isWhole(answer)
                            ? "no link between %s is seen broken; probes do not meet rules for single pods or ports\n"
                                    .formatted(both)
                            : (answer.texts("awaited").isEmpty()
                                            ? "nobody can say yet what is wrong between %s\n"
                                            : "nothing that is known so far parts %s\n")
                                    .formatted(both));
        } else {
            var link = broken.text("link");
            text.append(
                    "%s breaks at its %s%s: %s\n"
                            .formatted(
                                    title(broken),
                                    link,
                                    ON_A_MACHINE.contains(link) ? " on " + broken.text("from") : "",
                                    broken.text("says")));
            var fix = broken.text("fix");
            text.append(fix.isEmpty() ? "" : "  - %s\n".formatted(fix));
        }
        for (var way : answer.objects("ways")) {
            var problem = way.text("problem");
            text.append(problem.isEmpty() ? "" : "  - %s\n".formatted(problem));
            for (var link : way.objects("links")) {
                text.append(
                        link.text("state").equals("weak")
                                ? "  - %s is weak at its %s: %s\n"
                                        .formatted(title(way), link.text("link"), link.text("says"))
                                : "");
            }
        }
        return text.toString();
    }
}
