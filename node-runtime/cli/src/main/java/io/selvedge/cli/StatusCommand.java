// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.command.ExitCode;
import io.selvedge.command.Shown;
import io.selvedge.command.Table;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;

/** {@code selvedge status}: the fabric, as it is or was. */
@Command(
        name = "status",
        description = "The nodes, tunnels, Communities and services of the fabric, now or then.",
        footer = {"  selvedge status", "  selvedge status --at 'yesterday 14:00' -o json"})
final class StatusCommand extends MomentCommand {
    private static final int SERVICES_MAX = 30;

    private CompletableFuture<Map<String, Shown>> asked = new CompletableFuture<>();

    StatusCommand() {
        super("/v1/status", "nodes");
    }

    /** Nodes are asked while the authority looks up what it knows. */
    @Override
    ExitCode print(PrintWriter out) throws IOException {
        asked = health();
        return super.print(out);
    }

    @Override
    String text(Shown status) {
        var health = asked.join();
        var nodes =
                new Table(
                        "NODE",
                        "HEALTH",
                        "DROPPED",
                        "ROLES",
                        "SITE",
                        "FABRIC",
                        "PODS",
                        "SINCE",
                        "LAST SEEN",
                        "PROBLEM");
        for (var node : status.objects("nodes")) {
            var check = health.getOrDefault(node.text("name"), new Shown(Map.of()));
            nodes.row(
                    node.text("name"),
                    check.text("health"),
                    check.text("dropped"),
                    node.list("roles"),
                    node.text("site").isEmpty() ? node.text("name") : node.text("site"),
                    node.text("fabricAddress"),
                    node.list("podCidrs"),
                    node.time("since"),
                    node.time("lastSeen"),
                    node.text("problem"));
        }
        var tunnels = new Table("TUNNEL", "", "STATE", "SINCE", "DETAIL");
        for (var tunnel : status.objects("tunnels")) {
            tunnels.row(
                    tunnel.text("low"),
                    tunnel.text("high"),
                    tunnel.text("state"),
                    tunnel.time("since"),
                    tunnel.text("backbone").equals("true") ? "control backbone" : detail(tunnel));
        }
        var communities = new Table("COMMUNITY", "MEMBERS", "SINCE");
        for (var community : status.objects("communities")) {
            communities.row(
                    community.text("name"), community.list("members"), community.time("since"));
        }
        var services = new Table("SERVICE", "ADDRESSES", "PORTS", "PODS", "SINCE");
        var all = status.objects("services");
        for (var service : all.subList(0, Math.min(all.size(), SERVICES_MAX))) {
            services.row(
                    service.text("name"),
                    service.list("clusterIps"),
                    service.list("ports"),
                    service.text("pods"),
                    service.time("since"));
        }
        var problems = new StringBuilder();
        status.texts("problems").forEach(each -> problems.append("! %s\n".formatted(each)));
        boolean well =
                health.values().stream().allMatch(check -> check.text("health").equals("carries"));
        var tables =
                Stream.of(nodes, tunnels, communities, services)
                        .map(Table::filled)
                        .filter(table -> !table.isEmpty())
                        .collect(Collectors.joining("\n"));
        return problems
                + tables
                + (all.size() > SERVICES_MAX
                        ? "and %d more, which -o json has\n".formatted(all.size() - SERVICES_MAX)
                        : "")
                + (well
                        ? ""
                        : "\n! not every node says that all its tunnels carry; see why: selvedge doctor\n");
    }

    private static String detail(Shown tunnel) {
        return tunnel.objects("ends").stream()
                .map(end -> end.text("detail"))
                .filter(detail -> !detail.isEmpty())
                .distinct()
                .collect(Collectors.joining(" / "));
    }
}
