// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.console;

import io.selvedge.console.ConsoleProblem.Severity;
import io.selvedge.console.ConsoleSnapshot.NetworkPartitionRow;
import io.selvedge.console.ConsoleSnapshot.NodeRow;
import io.selvedge.console.ConsoleSnapshot.NodeState;
import io.selvedge.console.ConsoleSnapshot.SiteRow;
import io.selvedge.console.ConsoleSnapshot.TunnelRow;
import io.selvedge.console.ConsoleSnapshot.TunnelState;
import io.selvedge.model.EnumNames;
import io.selvedge.model.Problem;
import io.selvedge.model.Role;
import io.selvedge.model.Texts;
import io.selvedge.node.diagnostics.FabricHealth;
import io.selvedge.node.diagnostics.NodeCheckResult;
import io.selvedge.node.diagnostics.PolicyEnforcementGaps;
import io.selvedge.node.diagnostics.RemoteClusterReport;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Lists the problems of a snapshot, worst first. A problem that another problem explains is
 * omitted, such as the lost tunnels of a node that is down. Not thread-safe.
 */
final class ConsoleProblemFinder {

  private static final String CHECK_UPLINK =
      "Check the power supply and the Internet connection of the site, and that its firewall"
          + " allows UDP to the connectors.";

  private final ConsoleSnapshot snapshot;
  private final Instant observed;
  private final List<ConsoleProblem> problems = new ArrayList<>();

  /** The node, tunnel or site that a problem concerns. */
  private record Subject(
      String kind, @Nullable String node, @Nullable String peer, @Nullable String site) {
    static Subject of(String kind) {
      return new Subject(kind, null, null, null);
    }

    static Subject of(NodeRow node) {
      return new Subject("node", node.name(), null, node.site());
    }
  }

  /** The cause of a problem and its remedy. */
  private record CauseAndRemedy(String detail, String remedy, @Nullable String command) {
    /** Returns the advice for a cause that is known only as text, such as from the audit log. */
    static CauseAndRemedy of(@Nullable String cause, String remedy, @Nullable String command) {
      return new CauseAndRemedy(
          Objects.requireNonNullElse(cause, "no cause was reported"), remedy, command);
    }

    /** Returns the advice for a problem, with the given remedy if the problem has no fix. */
    static CauseAndRemedy of(Problem problem, String remedy, @Nullable String command) {
      var fix = problem.fix();
      return new CauseAndRemedy(
          problem.message(),
          fix.isEmpty() ? remedy : Character.toUpperCase(fix.charAt(0)) + fix.substring(1),
          command);
    }
  }

  /**
   * Finds the problems that the audit log shows.
   *
   * @param observed the time for which the snapshot is valid
   */
  ConsoleProblemFinder(ConsoleSnapshot snapshot, Instant observed) {
    this.snapshot = snapshot;
    this.observed = observed;
    var offlineBySite = new TreeMap<String, List<NodeRow>>();
    for (var node : snapshot.nodes()) {
      if (node.state() != NodeState.OFFLINE) {
        addNode(node);
      } else if (!node.expectedOffline()) {
        boolean alone = !isEdge(node) || node.site().equals(ConsoleSnapshot.NO_SITE);
        offlineBySite
            .computeIfAbsent(alone ? "/" + node.name() : node.site(), _ -> new ArrayList<>())
            .add(node);
      }
    }
    var sites = snapshot.sites().stream().collect(Collectors.toMap(SiteRow::name, site -> site));
    var partitions =
        snapshot.partitions().stream()
            .collect(Collectors.toMap(NetworkPartitionRow::id, each -> each));
    boolean anyEdgeOnline =
        snapshot.nodes().stream()
            .anyMatch(node -> isEdge(node) && node.state() != NodeState.OFFLINE);
    offlineBySite.forEach((key, nodes) ->
        addOffline(
            nodes, sites.get(key), partitions.get(nodes.getFirst().partition()), anyEdgeOnline));
    snapshot.tunnels().forEach(this::addTunnel);
    snapshot.status().nodes().stream()
        .filter(node -> node.problem() != null)
        .forEach(node ->
            add(
                Severity.ERROR,
                new Subject("config", node.name(), null, null),
                "%s was not admitted".formatted(node.name()),
                CauseAndRemedy.of(node.problem(), "Correct the node's manifest.", "selvedge get"),
                node.since(),
                observed));
  }

  /** Returns the problems by severity. Within a severity, the causes precede their effects. */
  List<ConsoleProblem> problems() {
    return problems.stream().sorted(Comparator.comparing(ConsoleProblem::severity)).toList();
  }

  void addAuditFailure(String message, Instant now) {
    add(
        Severity.CRITICAL,
        Subject.of("audit"),
        "The audit log cannot be read, so the states of nodes and tunnels may be outdated",
        CauseAndRemedy.of(
            message,
            "Check the authority's database. The network does not depend on it.",
            "selvedge doctor"),
        null,
        now);
  }

  /** Adds the parts of the desired state that the authority did not accept. */
  void addRejections(List<Problem> rejections, Instant now) {
    for (var rejection : rejections) {
      add(
          Severity.ERROR,
          Subject.of("config"),
          "Part of the desired state was not accepted",
          CauseAndRemedy.of(rejection, "Correct the object.", "selvedge get"),
          null,
          now);
    }
  }

  /** Adds the failed clusters. */
  void addClusters(List<RemoteClusterReport> clusters, Instant now) {
    for (var cluster : clusters) {
      if (cluster.failed()) {

        add(
            Severity.CRITICAL,
            Subject.of("cluster"),
            "Cluster %s is unreachable".formatted(cluster.name()),
            CauseAndRemedy.of(
                cluster.problem(),
                "Check the connectors of both clusters.",
                "selvedge cluster list"),
            cluster.since(),
            now);
      }
    }
  }

  /**
   * Adds the findings of {@code selvedge doctor} that the audit log lacks. The findings for a node
   * are outdated, and therefore omitted, if the node or its tunnels have changed since.
   */
  void addChecks(FabricHealth checks, Instant checked) {
    for (var result : checks.nodes()) {
      var node = snapshot.node(result.node());
      if (node == null
          || node.state() == NodeState.OFFLINE
          || node.since().isAfter(checked)
          || snapshot.tunnelsOf(node.name()).stream()
              .anyMatch(tunnel -> tunnel.since().isAfter(checked))) {
        continue;
      }
      for (var problem : result.problems()) {
        if (!problem.isError()) {
          addFinding(Subject.of(node), node.name() + " has a warning", problem, checked);
        } else if (node.state() == NodeState.HEALTHY
            && !problem.code().equals(NodeCheckResult.TUNNEL)) {
          addFinding(Subject.of(node), node.name() + " has a fault", problem, checked);
        }
      }
    }
    for (var problem : checks.problems()) {
      if (problem.code().equals(PolicyEnforcementGaps.CODE)) {
        addFinding(
            Subject.of("policy"),
            "Network policies have " + (problem.isError() ? "an error" : "a warning"),
            problem,
            checked);
      }
    }
  }

  private void addFinding(Subject topic, String title, Problem problem, Instant checked) {
    var advice =
        CauseAndRemedy.of(
            problem, "Run the health checks for the current details.", "selvedge doctor");
    add(problem.isError() ? Severity.ERROR : Severity.WARNING, topic, title, advice, null, checked);
  }

  /**
   * Adds the offline nodes of a site, or one node without a site, as one problem.
   *
   * @param partition the nodes that still reach the first node, if any
   */
  private void addOffline(
      List<NodeRow> nodes,
      @Nullable SiteRow site,
      @Nullable NetworkPartitionRow partition,
      boolean anyEdgeOnline) {
    var first = nodes.getFirst();
    var names = Texts.abbreviate(nodes.stream().map(NodeRow::name).toList(), 3);
    boolean whole =
        site != null && site.nodes().getOrDefault(NodeState.OFFLINE, 0) == site.nodeCount();
    var detail =
        partition == null
            ? "A node that is running continues with its last configuration"
            : partition.confirmed()
                ? "The nodes still reach their neighbors"
                : "The nodes reached their neighbors when they last reported. If they are running,"
                    + " their pods still communicate";
    add(
        !isEdge(first) ? Severity.CRITICAL : anyEdgeOnline ? Severity.WARNING : Severity.ERROR,
        new Subject("offline", nodes.size() == 1 ? first.name() : null, null, first.site()),
        (whole
                ? "Site " + first.site()
                : nodes.size() == 1 ? first.name() : "Part of site " + first.site())
            + " is offline",
        new CauseAndRemedy(
            "The cloud has no contact with %s. %s".formatted(names, detail),
            isEdge(first) ? CHECK_UPLINK : "Check that the host and its node agent are running.",
            "selvedge history " + first.name()),
        Collections.min(nodes.stream().map(NodeRow::since).toList()),
        observed);
  }

  /**
   * Returns the node's own problems in full, or null unless it has sent them in its present state.
   */
  static @Nullable Problem ownProblem(NodeRow node) {
    var statistics = node.statistics();
    return statistics != null
            && statistics.measuredAt() != null
            && statistics.measuredAt().isAfter(node.since())
        ? Problem.join(statistics.measured().problems())
        : null;
  }

  private void addNode(NodeRow node) {
    var remedy = "Run the node's health checks, which name the fix.";
    var command = "selvedge doctor " + node.name();
    var own = ownProblem(node);
    if (node.state() == NodeState.DOWN || node.state() == NodeState.DEGRADED) {
      add(
          node.state() == NodeState.DOWN && !isEdge(node) ? Severity.CRITICAL : Severity.ERROR,
          Subject.of(node),
          "%s is %s".formatted(node.name(), EnumNames.lower(node.state())),
          own == null
              ? CauseAndRemedy.of(node.cause(), remedy, command)
              : CauseAndRemedy.of(own, remedy, command),
          node.since(),
          observed);
    } else if (node.state() == NodeState.UNKNOWN && node.uplink() == TunnelState.PENDING) {
      add(
          Severity.WARNING,
          Subject.of(node),
          node.name() + " has not connected yet",
          new CauseAndRemedy(
              "the node has no established tunnel to a connector",
              "Check that the node agent is running and can reach a connector.",
              command),
          node.since(),
          observed);
    }
  }

  private void addTunnel(TunnelRow tunnel) {
    boolean lost = tunnel.state() == TunnelState.LOST;
    if ((lost || tunnel.state() == TunnelState.DEGRADED)
        && !explainsFailure(tunnel.a())
        && !explainsFailure(tunnel.b())) {
      add(
          lost && !tunnel.backbone() ? Severity.ERROR : Severity.WARNING,
          new Subject("tunnel", tunnel.a(), tunnel.b(), null),
          "The tunnel between %s and %s is %s"
              .formatted(tunnel.a(), tunnel.b(), EnumNames.lower(tunnel.state())),
          CauseAndRemedy.of(
              tunnel.cause(),
              "Find the step at which the path fails.",
              "selvedge why-not %s %s".formatted(tunnel.a(), tunnel.b())),
          tunnel.since(),
          observed);
    }
  }

  private boolean explainsFailure(String name) {
    var node = snapshot.node(name);
    return node != null
        && (node.state() == NodeState.DOWN
            || node.state() == NodeState.OFFLINE
            || node.partition() != null);
  }

  private void add(
      Severity severity,
      Subject topic,
      String title,
      CauseAndRemedy advice,
      @Nullable Instant since,
      Instant confirmed) {
    var id = Integer.toHexString(Objects.hash(topic, title, advice.detail()));
    problems.add(
        new ConsoleProblem(
            topic.kind() + "-" + id,
            severity,
            topic.kind(),
            title,
            advice.detail(),
            advice.remedy(),
            advice.command(),
            since,
            confirmed,
            topic.node(),
            topic.peer(),
            topic.site()));
  }

  private static boolean isEdge(NodeRow node) {
    return node.roles().contains(Role.EDGE.toString());
  }
}
