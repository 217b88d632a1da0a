// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import io.selvedge.cli.support.FabricQueryClient;
import io.selvedge.cli.support.JsonFieldReader;
import java.util.Set;
import picocli.CommandLine.Command;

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
            "  selvedge why-not 10.244.1.9 10.244.2.7",
            "  selvedge why-not shop/web-0 shop/db-0 --port 5432"
        })
public final class WhyNotCommand extends AbstractPathCommand {
    /**
     * The steps of a path (firewall and route) whose failures must be fixed on the node that
     * reports them. The output names that node, because the failure message only refers to "this
     * host".
     */
    private static final Set<String> HOST_LOCAL_LINKS = Set.of("filter", "route");

    public WhyNotCommand(FabricQueryClient api) {
        super(api);
    }

    @Override
    String text(JsonFieldReader answer) {
        var broken = answer.object("broken");
        // The first line is the verdict, so a broken path comes before the policies.
        boolean pathIsBroken = broken != null && !broken.text("link").equals("policy");
        var text = new StringBuilder(pathIsBroken ? "" : policyText(answer));
        boolean hasPolicy = answer.object("policy") != null;
        if (hasPolicy
                && !pathIsBroken
                && answer.objects("paths").stream()
                        .allMatch(path ->
                                path.objects("links").isEmpty()
                                        && path.text("problem").isEmpty())) {
            // The connection stays on one node or leaves the fabric, so it has no tunnel.
            return text.toString();
        }
        if (broken == null || broken.text("link").equals("policy")) {
            var both = title(answer).replace(" to ", " and ");
            text.append(
                    isComplete(answer)
                            ? (hasPolicy
                                            ? "no failed check was found on the path between %s\n"
                                            : "no failed check was found between %s; the probes do not"
                                                    + " test rules for individual pods or ports\n")
                                    .formatted(both)
                            : (answer.texts("pending").isEmpty()
                                            ? "cannot determine what is wrong between %s\n"
                                            : "the checks between %s are incomplete\n")
                                    .formatted(both));
        } else {
            var link = broken.text("link");
            text.append(
                    "the path from %s fails the %s check%s: %s\n"
                            .formatted(
                                    title(broken),
                                    link,
                                    HOST_LOCAL_LINKS.contains(link)
                                            ? " on " + broken.text("from")
                                            : "",
                                    broken.text("message")));
            var fix = broken.text("fix");
            text.append(fix.isEmpty() ? "" : "  - %s\n".formatted(fix));
        }
        for (var direction : answer.objects("paths")) {
            var problem = direction.text("problem");
            text.append(problem.isEmpty() ? "" : "  - %s\n".formatted(problem));
            for (var link : direction.objects("links")) {
                if (link.text("link").equals("translation")) {
                    text.append(
                            "  - addresses are translated: %s\n".formatted(link.text("message")));
                }
                if (link.text("link").equals("probes")
                        && link.text("state").equals("unknown")
                        && answer.texts("pending").isEmpty()) {
                    text.append("  - %s\n".formatted(link.text("message")));
                }
                text.append(
                        link.text("state").equals("degraded")
                                ? "  - the path from %s is degraded at the %s link: %s\n"
                                        .formatted(
                                                title(direction),
                                                link.text("link"),
                                                link.text("message"))
                                : "");
            }
        }
        return text + (pathIsBroken ? policyText(answer) : "");
    }
}
