// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.actors.audit.FabricStatus;
import io.selvedge.api.StatusReply;
import io.selvedge.cli.node.LocalStatusCommand;
import io.selvedge.cli.node.NodeSocketClient;
import io.selvedge.cli.support.CliCommand;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.HealthWaitOptions;
import io.selvedge.cli.support.OutputOption;
import io.selvedge.cli.support.PolicyStatusTable;
import io.selvedge.cli.support.RemoteClusterTable;
import io.selvedge.cli.support.SlowCommandNotice;
import io.selvedge.cli.support.Terminal;
import io.selvedge.cli.support.TextTable;
import io.selvedge.cli.support.WatchOption;
import io.selvedge.json.Json;
import io.selvedge.node.diagnostics.DiagnosticsRequest;
import io.selvedge.node.diagnostics.FabricHealth;
import io.selvedge.node.diagnostics.PolicyEnforcementSummary;
import io.selvedge.node.diagnostics.RequestUri;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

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
final class StatusCommand extends CliCommand {
  /** The longest time to wait for an authority that has just started. */
  static final Duration STARTUP_WAIT = Duration.ofSeconds(5);

  private static final int STARTUP_RETRIES = 10;

  private final Duration startupWait;

  @Mixin private AuthorityClient authority;

  @Option(
      names = "--at",
      paramLabel = "TIME",
      description =
          "Show the state at this time instead of now. Formats:"
              + " 2026-11-22T14:00:00Z, 2026-11-22 14:00, 14:00, yesterday"
              + " 14:00, 10m (ago).")
  private @Nullable String at;

  @Mixin private OutputOption output;
  @Mixin private WatchOption watch;

  /**
   * The query parameter that limits how long the queried node waits for the health results of other
   * nodes, in milliseconds. The limit is shorter than the client timeout. If one node is
   * unresponsive, the client therefore still receives the results of the other nodes.
   */
  static final int CHECK_DEADLINE_MILLIS = 4_500;

  @Mixin private HealthWaitOptions healthWait;

  private boolean checksFailed;

  StatusCommand() {
    this(STARTUP_WAIT);
  }

  StatusCommand(Duration startupWait) {
    this.startupWait = startupWait;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (healthWait.isSet() && at != null) {
      throw new CommandException(ExitCode.USAGE, "--wait cannot be combined with --at");
    }
    if (at != null && watch.isSet()) {
      throw new CommandException(ExitCode.USAGE, "use either --at or --watch, not both");
    }
    try {
      var timeout = healthWait.await(this::firstError);
      int code = watch.run(spec, output, this::print);
      if (timeout != null) {
        throw timeout;
      }
      return code;
    } catch (CommandException failed) {
      if (!String.valueOf(failed.getMessage()).endsWith(NodeSocketClient.NO_AUTHORITY)) {
        throw failed;
      }
      var node = authority.localNode().filter(_ -> at == null).orElseThrow(() -> failed);
      return new LocalStatusCommand(spec, node, output, watch, healthWait).call();
    }
  }

  private String firstError() throws IOException {

    // The status comes from the audit log, which lags after a start or a restore.
    var status = status();
    var health = authority.query(new DiagnosticsRequest.Checks(null), FabricHealth.class);
    var unlisted = new TreeSet<>(health.nodesByName().keySet());
    status.nodes().forEach(node -> unlisted.remove(node.name()));
    return unlisted.isEmpty() || !health.firstError().isEmpty()
        ? health.firstError()
        : "the audit log does not list %s yet".formatted(unlisted.first());
  }

  /** Queries the nodes first. The queried node includes their replies in the status. */
  private ExitCode print(PrintWriter out) throws IOException {
    try (var _ = SlowCommandNotice.start("waiting for the nodes to respond")) {
      checksFailed = false;
      if (at == null) {
        var checks = new DiagnosticsRequest.Checks(CHECK_DEADLINE_MILLIS);
        var _ = authority.query(checks, FabricHealth.class);
      }
    } catch (IOException | CommandException unreachable) {
      checksFailed = true;
    }
    var status = awaitStatus();
    output.print(out, () -> text(status), () -> status);
    return ExitCode.DONE;
  }

  private StatusReply status() throws IOException {
    Map<String, String> query =
        at == null ? Map.of() : Map.of("at", TimeParser.fromNow().parse(at).toString());
    return Json.fromTree(authority.get(new RequestUri("/v1/status", query)), StatusReply.class);
  }

  /** Retries for a few seconds if the authority has just started, and has no data yet. */
  private StatusReply awaitStatus() throws IOException {
    for (int retries = 0; retries <= STARTUP_RETRIES; retries++) {
      var status = status();
      if (at != null || !status.nodes().isEmpty() || !status.rejections().isEmpty()) {
        return status;
      }
      LockSupport.parkNanos(startupWait.toNanos() / STARTUP_RETRIES);
    }
    throw new CommandException(
        ExitCode.UNREACHABLE,
        "the authority has not loaded its journal (event database) yet; try again"
            + " shortly, or query the nodes directly with 'selvedge doctor'");
  }

  private String text(StatusReply status) {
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
    var authorities = new TextTable("AUTHORITY", "MEMBER", "SINGLETONS");
    if (status.authorities().size() > 1) {
      for (var each : status.authorities()) {
        authorities.row(each.node(), each.state(), each.active() ? "active" : "standby");
      }
    }
    var tables =
        Stream.of(
                authorities.toSummary("authority nodes", ""),
                nodes(status).toSummary("nodes", "HEALTH", "healthy"),
                tunnels.toSummary("tunnels", "STATE", "established", "relayed"),
                communities.toSummary("Communities", ""),
                services.toSummary("services", ""))
            .filter(table -> !table.isEmpty())
            .collect(Collectors.joining("\n"));
    var policies = new LinkedHashMap<String, PolicyEnforcementSummary>();
    for (var node : status.nodes()) {
      if (node.measured().networkPolicy() != null) {
        policies.put(node.name(), node.measured().networkPolicy());
      }
    }
    return "as of %s%n%n".formatted(Terminal.time(status.at()))
        + Terminal.problemSummary(status.allProblems())
        + tables
        + (policies.values().stream().anyMatch(PolicyStatusTable::isRelevant)
            ? PolicyStatusTable.of(policies)
            : "")
        + new RemoteClusterTable(status.clusters()).table()
        + (checksFailed
            ? "\n! the health checks did not complete, so the recorded health is"
                + " shown; to repeat the checks, run: selvedge doctor\n"
            : "");
  }

  private static TextTable nodes(StatusReply status) {

    var nodes =
        new TextTable(
            "NODE",
            "HEALTH",
            "DROPPED",
            "ROLES",
            "SITE",
            "VERSION",
            "FABRIC",
            "PODS",
            "SINCE",
            "UNTIL",
            "LAST SEEN",
            "PROBLEM");
    nodes.optional("SINCE", "FABRIC", "LAST SEEN", "PODS", "ROLES");
    for (var node : status.nodes()) {
      var health = node.health();
      nodes.row(
          node.name(),
          health.state(),
          Objects.toString(node.measured().dropped(), ""),
          String.join(",", node.roles()),
          node.site(),
          Objects.toString(node.version(), ""),
          Objects.toString(node.fabricAddress(), ""),
          String.join(",", node.podCidrs()),
          Terminal.time(health.since()),
          Terminal.time(health.until()),
          Terminal.time(node.lastSeen()),
          Objects.toString(node.problem(), ""));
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
