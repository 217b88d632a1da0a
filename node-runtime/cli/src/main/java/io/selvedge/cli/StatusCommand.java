// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.actors.audit.FabricStatus;
import io.selvedge.api.StatusReply;
import io.selvedge.cli.node.NodeSocketClient;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.FabricQueryClient;
import io.selvedge.cli.support.HealthWaitOptions;
import io.selvedge.cli.support.PolicyStatusTable;
import io.selvedge.cli.support.RemoteClusterTable;
import io.selvedge.cli.support.SlowCommandNotice;
import io.selvedge.cli.support.Terminal;
import io.selvedge.cli.support.TextTable;
import io.selvedge.json.Json;
import io.selvedge.model.Problem;
import io.selvedge.node.diagnostics.DiagnosticsRequest;
import io.selvedge.node.diagnostics.FabricHealth;
import io.selvedge.node.diagnostics.NodeCheckResult;
import io.selvedge.node.diagnostics.PolicySummary;
import io.selvedge.node.diagnostics.RequestUri;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Implements {@code selvedge status}, which shows the current or past state of the fabric. */
@Command(
    name = "status",
    description =
        "Show the nodes, tunnels, Communities and services of the fabric, now or at"
            + " a past time.",
    footer = {
      "  selvedge status",
      "  selvedge status --wait --timeout 2m",
      "  selvedge status --at 'yesterday 14:00' -o json"
    })
final class StatusCommand extends PointInTimeQueryCommand<StatusReply> {

  private static final int CHECK_TIMEOUT_SECONDS = 5;

  /**
   * The query parameter that limits how long the queried node waits for the health results of other
   * nodes, in milliseconds. The limit is shorter than the client timeout. If one node is
   * unresponsive, the client therefore still receives the results of the other nodes.
   */
  static final int CHECK_DEADLINE_MILLIS = 4_500;

  private static final String UNHEALTHY_WARNING =
      "! not all nodes report healthy tunnels; for details, run: selvedge doctor\n";
  @Mixin private HealthWaitOptions healthWait;

  private CompletableFuture<FabricHealth> runningChecks = new CompletableFuture<>();

  StatusCommand() {
    this(STARTUP_WAIT);
  }

  StatusCommand(Duration startupWait) {
    super("/v1/status", StatusReply.class, startupWait);
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (healthWait.isSet() && liveApi().isEmpty()) {
      throw new CommandException(ExitCode.USAGE, "--wait cannot be combined with --at");
    }
    try {
      var timeout = healthWait.await(this::firstError);
      int code = super.call();
      if (timeout != null) {
        throw timeout;
      }
      return code;
    } catch (CommandException failed) {
      if (!String.valueOf(failed.getMessage()).endsWith(NodeSocketClient.NO_AUTHORITY)) {
        throw failed;
      }
      return localStatus(healthWait).orElseThrow(() -> failed).call();
    }
  }

  private String firstError() throws IOException {
    var api = liveApi().orElseThrow();
    // The status comes from the audit log, which lags after a start or a restore.
    var status = Json.fromTree(api.get(new RequestUri("/v1/status", Map.of())), StatusReply.class);
    var health = api.query(new DiagnosticsRequest.Checks(null), FabricHealth.class);
    var unlisted = new TreeSet<>(health.nodesByName().keySet());
    status.nodes().forEach(node -> unlisted.remove(node.name()));
    return unlisted.isEmpty() || !health.firstError().isEmpty()
        ? health.firstError()
        : "the audit log does not list %s yet".formatted(unlisted.first());
  }

  /**
   * Prints the status. The health checks of the nodes run concurrently with the query to the
   * authority.
   */
  @Override
  ExitCode print(PrintWriter out) throws IOException {
    runningChecks = checks();
    return super.print(out);
  }

  private FabricHealth awaitChecks() {
    if (runningChecks.isDone()) {
      return runningChecks.join();
    }
    try (var _ = SlowCommandNotice.start("waiting for the nodes to respond")) {
      return runningChecks.join();
    }
  }

  /** Adds the state of the network policies and of the TCP fallback to the nodes. */
  @Override
  Object document(StatusReply status) {
    var checks = awaitChecks().nodesByName();
    var nodes = new ArrayList<Map<?, ?>>();
    for (var node : status.nodes()) {
      var fields = Json.fields(node);
      var check = checks.get(node.name());
      if (check != null && check.networkPolicy() != null) {
        fields.put("networkPolicy", check.networkPolicy());
      }
      if (check != null && check.tcpFallback()) {
        fields.put("tcpFallback", true);
      }
      nodes.add(fields);
    }
    var document = Json.fields(status);
    document.put("nodes", nodes);
    return document;
  }

  @Override
  boolean isEmpty(StatusReply status) {
    return status.nodes().isEmpty() && status.problems().isEmpty();
  }

  private CompletableFuture<FabricHealth> checks() {
    return liveApi()
        .map(api ->
            CompletableFuture.supplyAsync(() -> checks(api))
                .completeOnTimeout(FabricHealth.EMPTY, CHECK_TIMEOUT_SECONDS, TimeUnit.SECONDS))
        .orElse(CompletableFuture.completedFuture(FabricHealth.EMPTY));
  }

  private static FabricHealth checks(FabricQueryClient api) {
    try {
      return api.query(new DiagnosticsRequest.Checks(CHECK_DEADLINE_MILLIS), FabricHealth.class);
    } catch (IOException | CommandException unreachable) {
      return FabricHealth.EMPTY;
    }
  }

  @Override
  String text(StatusReply status) {
    var tunnels = new TextTable("TUNNEL", "", "STATE", "SINCE", "UNTIL", "DETAIL", "CAUSE");
    tunnels.optional("UNTIL", "SINCE");
    for (var tunnel : status.tunnels()) {
      tunnels.row(
          tunnel.low(),
          tunnel.high(),
          tunnel.state().toString(),
          Terminal.time(tunnel.since()),
          Terminal.time(tunnel.until()),
          detail(tunnel),
          Objects.toString(tunnel.cause(), ""));
    }
    var communities = new TextTable("COMMUNITY", "MEMBERS", "SINCE");
    for (var community : status.communities()) {
      communities.row(
          community.name(),
          String.join(",", community.members()),
          Terminal.time(community.since()));
    }
    var services =
        new TextTable("SERVICE", "ADDRESSES", "PORTS", "PODS", "SINCE").optional("SINCE");
    for (var service : status.services()) {
      services.row(
          service.name(),
          String.join(",", service.clusterIps()),
          String.join(",", service.ports()),
          Integer.toString(service.pods()),
          Terminal.time(service.since()));
    }
    var problems = new ArrayList<>(status.problems());

    // Format these tables while the health checks are still running.
    var others =
        List.of(
            unhealthyNodes(status.nodes()).toSummary("unhealthy nodes", "STATE"),
            tunnels.toSummary("tunnels", "STATE", "established", "relayed"),
            communities.toSummary("Communities", ""),
            services.toSummary("services", ""));
    var health = awaitChecks().nodesByName();
    var tables =
        Stream.concat(
                Stream.of(nodes(status, health).toSummary("nodes", "HEALTH", "healthy")),
                others.stream())
            .filter(table -> !table.isEmpty())
            .collect(Collectors.joining("\n"));
    var unlisted = new TreeMap<>(health);
    status.nodes().forEach(node -> unlisted.remove(node.name()));
    unlisted.values().stream()
        .filter(each -> !each.responded() && !each.isOffline())
        .forEach(each -> problems.add(Problem.error(each.queryFailure()).withCode("unresponsive")));
    awaitChecks().problems().stream()
        .filter(each -> each.code().equals(NodeCheckResult.OFFLINE))
        .forEach(problems::add);
    var clusters = new RemoteClusterTable(status.clusters());
    var policies = new LinkedHashMap<String, PolicySummary>();
    for (var node : health.values()) {
      if (node.networkPolicy() != null) {
        policies.put(node.node(), node.networkPolicy());
      }
    }
    return heading(status.at())
        + Terminal.problemSummary(problems)
        + tables
        + (policies.values().stream().anyMatch(PolicyStatusTable::isRelevant)
            ? PolicyStatusTable.of(policies)
            : "")
        + clusters.table()
        + clusters.findings()
        + (liveApi().isPresent() && awaitChecks().equals(FabricHealth.EMPTY)
            ? "\n! the health checks did not complete, so the recorded health is"
                + " shown; to repeat the checks, run: selvedge doctor\n"
            : health.values().stream().allMatch(each -> each.passes() || each.isOffline())
                ? ""
                : "\n" + UNHEALTHY_WARNING);
  }

  private static TextTable nodes(StatusReply status, Map<String, NodeCheckResult> health) {

    var nodes =
        new TextTable(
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
    nodes.optional("SINCE", "FABRIC", "LAST SEEN", "PODS", "ROLES");
    for (var node : status.nodes()) {
      var check = health.get(node.name());
      nodes.row(
          node.name(),
          check == null ? node.health() == null ? "" : node.health().state() : check.state(),
          check == null ? "" : Objects.toString(check.dropped(), ""),
          String.join(",", node.roles()),
          node.site(),
          Objects.toString(node.fabricAddress(), ""),
          String.join(",", node.podCidrs()),
          Terminal.time(node.since()),
          Terminal.time(node.lastSeen()),
          node.problem() == null && check != null && !check.isOffline()
              ? check.queryFailure()
              : Objects.toString(node.problem(), ""));
    }
    return nodes;
  }

  /** Returns the purpose of a tunnel without pod traffic, or the details from its two nodes. */
  static String detail(FabricStatus.Tunnel tunnel) {
    if (tunnel.backbone()) {
      return "control backbone";
    }
    return tunnel.ends().stream()
        .map(end -> end.detail())
        .filter(detail -> !detail.isEmpty())
        .distinct()
        .collect(Collectors.joining(" / "));
  }
}
