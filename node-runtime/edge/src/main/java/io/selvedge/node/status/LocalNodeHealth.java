// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.status;

import io.selvedge.model.Problem;
import io.selvedge.paths.PathHealth;
import io.selvedge.paths.PeerHealth;
import io.selvedge.paths.PeerPath;
import io.selvedge.plan.PeerPlan;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The health of a node itself, which excludes problems that its peers cause. It determines the
 * node's readiness.
 *
 * @param problems empty if the node is healthy
 */
public record LocalNodeHealth(PathHealth health, Reason reason, List<Problem> problems) {
  /**
   * The fault of a cloud agent that reaches no edge. It does not affect the agent's own health,
   * because the cause may be on the connector or on the edges.
   */
  public static final String EDGES_FAULT = "edges";

  private static final LocalNodeHealth HEALTHY =
      new LocalNodeHealth(PathHealth.HEALTHY, Reason.NONE, List.of());

  /** The start of the cause of {@link Reason#ISOLATED}. */
  public static final String ISOLATED_MESSAGE =
      "the node is offline, because it reaches no connector and no other site";

  private static final int MAX_SUMMARY_LENGTH = 220;
  private static final int MAX_SUMMARY_PROBLEMS = 3;

  /** The kind of problem that makes a node unhealthy. */
  public enum Reason {
    NONE,
    /** The node has not applied a plan or probed a connector yet. */
    STARTING,
    /** A component has a fault. */
    FAULT,
    /** The host stops pod traffic or the packets of the tunnels. */
    BLOCKED,
    /**
     * The node reaches no connector and no peer at another site. The node cannot determine whether
     * its uplink or the connectors have failed.
     */
    ISOLATED,
    /** The results of all nodes attribute failed tunnels to this node. */
    TUNNELS,
    /** The node is an edge that did not respond, and that its peers cannot reach. */
    OFFLINE,
    /** The node did not respond to a query for another reason. */
    UNRESPONSIVE
  }

  public LocalNodeHealth {
    problems = List.copyOf(problems);
  }

  /** Evaluates the current status of a node. */
  public static LocalNodeHealth of(StatusRegistry status) {
    var host = status.host();
    var plan = host.plan();
    var edgesFault = status.problems().get(EDGES_FAULT);
    var problems = new ArrayList<Problem>();
    for (var each : status.problems().all()) {
      if (each.isError() && !each.code().equals(EDGES_FAULT)) {
        problems.add(each.withPrefix(each.code() + ": "));
      }
    }
    if (plan == null) {
      problems.addFirst(Problem.error("no plan has been applied to the host yet"));
      return new LocalNodeHealth(PathHealth.UNKNOWN, Reason.STARTING, problems);
    }
    if (!host.fullyApplied() && problems.isEmpty()) {
      problems.add(Problem.error("the plan is only partly applied to the host"));
    }
    var tunnels = status.tunnels().health();
    var paths = status.paths().peers();
    // On a connector, every peer is of the kind CONNECTOR.
    boolean isConnector = isConnector(status);
    var connectors = new ArrayList<>(isConnector ? tunnels.values() : List.<PeerHealth>of());
    boolean reachesOtherSite = false;
    for (var peer : isConnector ? List.<PeerPlan>of() : plan.peers().values()) {
      var tunnel = tunnels.get(peer.name());
      var path = paths.get(peer.name());
      if (tunnel != null && peer.kind() == PeerPlan.PeeringReason.CONNECTOR) {
        connectors.add(tunnel);
      } else if (tunnel != null && path != null && path.type() != PeerPath.PathType.LAN) {
        reachesOtherSite |= passesTraffic(tunnel);
      }
    }
    boolean disconnected =
        !connectors.isEmpty() && connectors.stream().noneMatch(LocalNodeHealth::passesTraffic);
    var blocked = blockedTraffic(tunnels.values(), disconnected);
    if (!blocked.isEmpty() || !problems.isEmpty()) {
      problems.addAll(blocked);
      boolean down =
          !tunnels.isEmpty()
              && tunnels.values().stream().noneMatch(LocalNodeHealth::passesTraffic)
              && tunnels.values().stream().anyMatch(LocalNodeHealth::isStoppedHere);
      return new LocalNodeHealth(
          down ? PathHealth.DOWN : PathHealth.DEGRADED,
          blocked.isEmpty() && !down ? Reason.FAULT : Reason.BLOCKED,
          problems);
    }
    boolean isolated = disconnected && !reachesOtherSite && !isConnector;
    var failed = connectors.stream().filter(each -> each.health() == PathHealth.DOWN).findFirst();
    if (isolated && failed.isPresent()) {
      var fault = failed.get().fault();
      var cause = edgesFault != null || fault == null ? edgesFault : fault.problem();
      return new LocalNodeHealth(
          tunnels.values().stream().anyMatch(LocalNodeHealth::passesTraffic)
              ? PathHealth.DEGRADED
              : PathHealth.DOWN,
          Reason.ISOLATED,
          List.of(
              cause == null
                  ? Problem.error(ISOLATED_MESSAGE)
                  : cause.withPrefix(ISOLATED_MESSAGE + ": ")));
    }
    return isolated || (tunnels.isEmpty() && !plan.peers().isEmpty())
        ? new LocalNodeHealth(
            PathHealth.UNKNOWN,
            Reason.STARTING,
            List.of(Problem.error("there are no probe results yet")))
        : HEALTHY;
  }

  /**
   * Returns one problem for each cause on this host that stops traffic to peers. Causes that are
   * already listed as a fault are omitted.
   *
   * @param disconnected whether no tunnel to or from a connector works; an uncertain cause on this
   *     host, such as dropped IKE packets from an unknown sender, is then accepted
   */
  private static List<Problem> blockedTraffic(
      Collection<PeerHealth> tunnels, boolean disconnected) {
    var byCause = new LinkedHashMap<String, List<Problem>>();
    for (var tunnel : tunnels) {
      var fault = tunnel.fault();
      if (fault != null
          && isStoppedHere(tunnel)
          && (fault.own() || (disconnected && tunnel.health() == PathHealth.DOWN))
          && fault.problem().code().isEmpty()) {
        byCause
            .computeIfAbsent(fault.problem().message(), _ -> new ArrayList<>())
            .add(fault.problem());
      }
    }
    return byCause.values().stream()
        .map(same ->
            same.getFirst()
                .withPrefix("on %d of %d tunnels, ".formatted(same.size(), tunnels.size())))
        .toList();
  }

  private static boolean isStoppedHere(PeerHealth tunnel) {
    var fault = tunnel.fault();
    return tunnel.health() != PathHealth.HEALTHY && fault != null && fault.step().isOnThisHost();
  }

  private static boolean passesTraffic(PeerHealth tunnel) {
    return tunnel.health() == PathHealth.HEALTHY || tunnel.health() == PathHealth.DEGRADED;
  }

  private static boolean isConnector(StatusRegistry status) {
    var state = status.viewAndPlan();
    var grant = state == null ? null : state.ownGrant();
    return grant != null && grant.isConnector();
  }

  /** Returns the first problems as one short line, for conditions and the audit log. */
  public String summary() {
    int listed = Math.min(problems.size(), MAX_SUMMARY_PROBLEMS);
    return problems.stream()
            .limit(listed)
            .map(each -> each.toLine(MAX_SUMMARY_LENGTH / listed - 4))
            .collect(Collectors.joining("; "))
        + (problems.size() > listed ? "; %d more".formatted(problems.size() - listed) : "");
  }
}
