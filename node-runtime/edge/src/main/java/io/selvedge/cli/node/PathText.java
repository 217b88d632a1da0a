// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import io.selvedge.cli.support.JsonFieldReader;
import io.selvedge.cli.support.TextTable;
import java.util.List;
import java.util.Set;

/** Formats the checks of the path between two pods for {@code selvedge why-not}. */
final class PathText {
    /**
     * The steps of a path (firewall and route) whose failures must be fixed on the node that
     * reports them. The output names that node, because the failure message only refers to "this
     * host".
     */
    private static final Set<String> HOST_LOCAL_LINKS = Set.of("filter", "route");

    private PathText() {}

    /** Formats the first broken link and its fix. */
    static String verdict(JsonFieldReader answer) {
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

    /** Formats all links of both directions. */
    static String allLinks(JsonFieldReader answer) {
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

    /**
     * Formats the decisions of the network policies, or returns an empty string if the response has
     * none.
     */
    private static String policyText(JsonFieldReader answer) {
        var policy = answer.object("policy");
        var service = answer.object("service");
        if (service == null) {
            return policy == null ? "" : connectionText(policy);
        }
        var checked = service.objects("policies");
        long backends = service.number("backends");
        var text =
                new StringBuilder(
                        "Service %s on %s has %d usable backend%s%s\n"
                                .formatted(
                                        service.text("name"),
                                        service.text("port"),
                                        backends,
                                        backends == 1 ? "" : "s",
                                        checked.size() < backends
                                                ? "; %d were checked, starting with any that policies probably deny"
                                                        .formatted(checked.size())
                                                : ""));
        checked.forEach(each -> text.append(connectionText(each)));
        return text.toString();
    }

    private static String connectionText(JsonFieldReader policy) {
        var summary =
                switch (policy.text("verdict")) {
                    case "denied" -> "network policies deny %s";
                    case "allowed" -> "no network policy blocks %s";
                    case "partial" -> "network policies restrict %s; use --port to check one port";
                    default -> "cannot determine whether network policies allow %s";
                };
        var port = policy.text("port");
        var connection =
                "%s from %s to %s%s"
                        .formatted(
                                port.isEmpty() ? "connections" : "the connection",
                                policy.text("client"),
                                policy.text("server"),
                                port.isEmpty() ? "" : " on " + port);
        var text = new StringBuilder(summary.formatted(connection)).append('\n');
        for (var check : policy.objects("checks")) {
            text.append(
                    "  %s on %s: %s: %s%s\n"
                            .formatted(
                                    check.text("direction"),
                                    check.text("node"),
                                    check.text("state"),
                                    check.text("message"),
                                    check.text("ageSeconds").isEmpty()
                                            ? ""
                                            : " (policies published %s ago)"
                                                    .formatted(age(check.number("ageSeconds")))));
            var fix = check.text("fix");
            text.append(fix.isEmpty() ? "" : "    - %s\n".formatted(fix));
        }
        return text.toString();
    }

    private static String age(long seconds) {
        return seconds < 120
                ? seconds + " s"
                : seconds < 7200 ? seconds / 60 + " min" : seconds / 3600 + " h";
    }

    static boolean isComplete(JsonFieldReader answer) {
        return answer.texts("pending").isEmpty()
                && answer.objects("paths").stream()
                        .allMatch(direction -> direction.text("problem").isEmpty());
    }

    private static String title(JsonFieldReader direction) {
        return "%s to %s".formatted(direction.text("from"), direction.text("to"));
    }
}
