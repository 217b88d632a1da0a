// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.cli.node.FastPathArgs;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.FabricApi;
import io.selvedge.cli.support.JsonView;
import io.selvedge.cli.support.Table;
import io.selvedge.cli.support.WaitOption;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/**
 * Implements {@code selvedge status}, which shows the current or past state of the fabric.
 */
@Command(
        name = "status",
        description = "Show the nodes, tunnels, Communities and services of the fabric, now or at" + " a past time.",
        footer = {"  selvedge status", "  selvedge status --at 'yesterday 14:00' -o json"})
final class StatusCommand extends PointInTimeCommand {
    private static final int SERVICES_MAX = 30;

    private static final int PATIENCE_SECONDS = 5;

    /**
     * The server-side deadline for health checks, in milliseconds. It is shorter than the client timeout, so that one unresponsive node does not discard the responses of all others.
     */
    private static final Map<String, String> WITHIN = Map.of("within", "4500");

    private static final JsonView NOTHING = new JsonView(Map.of());
    private static final String UNWELL =
            "! not all nodes report healthy tunnels; for details, run: selvedge doctor\n";

    @Mixin private WaitOption patience = new WaitOption();

    private CompletableFuture<JsonView> asked = new CompletableFuture<>();

    StatusCommand() {
        super("/v1/status", "nodes");
    }

    @Override
    FastPathArgs.Answer answer(FastPathArgs question) {
        patience = WaitOption.of(question.hurried());
        return super.answer(question);
    }

    /**
     * Prints the status. The health checks of the nodes run concurrently with the query to the authority.
     */
    @Override
    ExitCode print(PrintWriter out) throws IOException {
        asked = checks(true);
        var code = super.print(out);
        if (patience.goesOn(out, asked.join())) {
            out.print(
                    latecomers(asked.join().texts("pending"), withTheSilent(checks(false).join())));
            out.flush();
        }
        return code;
    }

    private CompletableFuture<JsonView> checks(boolean atOnce) {
        return present()
                .map(api ->
                        CompletableFuture.supplyAsync(() -> checks(api, atOnce))
                                .completeOnTimeout(NOTHING, PATIENCE_SECONDS, TimeUnit.SECONDS))
                .orElse(CompletableFuture.completedFuture(NOTHING));
    }

    private static JsonView checks(FabricApi api, boolean atOnce) {
        var none = new LinkedHashMap<String, String>();
        try {
            return atOnce
                    ? WaitOption.glance(api, "checks", none)
                    : new JsonView(api.ask("checks", new LinkedHashMap<>(WITHIN)));
        } catch (IOException | CommandException nobody) {
            return NOTHING;
        }
    }

    private static Map<String, JsonView> answered(JsonView checks) {
        var health = new HashMap<String, JsonView>();
        checks.objects("nodes").forEach(node -> health.put(node.text("node"), node));
        return health;
    }

    private static Map<String, JsonView> withTheSilent(JsonView checks) {
        var health = answered(checks);
        checks.texts("pending")
                .forEach(name ->
                        health.put(
                                name,
                                new JsonView(
                                        Map.of(
                                                "node",
                                                name,
                                                "health",
                                                "unknown",
                                                "problem",
                                                name + " did not respond"))));
        return health;
    }

    private static String latecomers(List<String> names, Map<String, JsonView> health) {
        if (health.isEmpty()) {
            return "! no health results arrived in time; to check again with a longer" + " timeout, run: selvedge doctor\n";
        }
        var late = names.stream().filter(health::containsKey).map(health::get).toList();
        var table = new Table("NODE", "HEALTH", "DROPPED", "PROBLEM");
        late.forEach(check ->
                table.row(
                        check.text("node"),
                        check.text("health"),
                        check.text("dropped"),
                        check.text("problem")));
        return table.filled() + warning(health.values());
    }

    private static String warning(Collection<JsonView> checks) {
        return checks.stream().allMatch(check -> check.text("health").equals("healthy"))
                ? ""
                : "\n" + UNWELL;
    }

    @Override
    String text(JsonView status) {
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

        // Format these tables while the health checks are still running.
        var others = Stream.of(tunnels, communities, services).map(Table::filled).toList();
        var health = answered(asked.join());
        var tables =
                Stream.concat(Stream.of(nodes(status, health).filled()), others.stream())
                        .filter(table -> !table.isEmpty())
                        .collect(Collectors.joining("\n"));
        return problems
                + tables
                + (all.size() > SERVICES_MAX
                        ? "%d more services are not shown; use -o json to list all\n".formatted(all.size() - SERVICES_MAX)
                        : "")
                + warning(health.values());
    }

    private Table nodes(JsonView status, Map<String, JsonView> health) {
        var awaited = Set.copyOf(asked.join().texts("pending"));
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
            var check = health.getOrDefault(node.text("name"), NOTHING);
            nodes.row(
                    node.text("name"),
                    awaited.contains(node.text("name")) ? "pending" : check.text("health"),
                    check.text("dropped"),
                    node.list("roles"),
                    node.text("site").isEmpty() ? node.text("name") : node.text("site"),
                    node.text("fabricAddress"),
                    node.list("podCidrs"),
                    node.time("since"),
                    node.time("lastSeen"),
                    node.text("problem"));
        }
        return nodes;
    }

    private static String detail(JsonView tunnel) {
        return tunnel.objects("ends").stream()
                .map(end -> end.text("detail"))
                .filter(detail -> !detail.isEmpty())
                .distinct()
                .collect(Collectors.joining(" / "));
    }
}
