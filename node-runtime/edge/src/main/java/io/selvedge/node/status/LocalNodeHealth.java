// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.status;

import io.selvedge.model.EnumNames;
import io.selvedge.model.Problem;
import io.selvedge.paths.CloneDetector;
import io.selvedge.paths.PathHealth;
import io.selvedge.paths.PeerHealth;
import io.selvedge.paths.PeerPath;
import io.selvedge.plan.PeerTunnelPlan;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The health of a node as the node itself observes it, which excludes problems that its peers
 * cause. It determines the node's readiness, and is the node's observation for the fabric's health.
 *
 * @param problems empty if the node is healthy; those that stop traffic come first
 */
public record LocalNodeHealth(PathHealth health, List<Problem> problems) {
  /**
   * The fault of a cloud agent that reaches no edge. It does not affect the agent's own health,
   * because the cause may be on the connector or on the edges.
   */
  public static final String EDGES_FAULT = "edges";

  /**
   * The code for a node that reaches no connector and no peer at another site. The node cannot
   * determine whether its uplink or the connectors have failed.
   */
  public static final String ISOLATED = "isolated";

  /** The code for a node that has not applied a plan or probed a connector yet. */
  public static final String STARTING = "starting";

  public static final String FIREWALL = "firewall";

  /** The code for a node that has returned to its previous settings. It is listed first. */
  public static final String SETTINGS_REVERTED = "settings";

  /** The codes of the faults that can break tunnels. */
  private static final Pattern STOPS_TRAFFIC =
      Pattern.compile(
          "firewall|route|node|routes|host-routes|paths|filter|plan|ipsec.*|cni|conntrack|records|gossip"
              + "|underlay|address|grant|uplinks|threads|tcp-encap");

  public LocalNodeHealth {
    problems = List.copyOf(problems);
  }

  /** Evaluates the current status of a node. */
  public static LocalNodeHealth of(NodeStatusRegistry status) {
    var host = status.host();
    var plan = host.plan();
    var edgesFault = status.problems().get(EDGES_FAULT);
    var problems = new ArrayList<Problem>();
    for (var each : status.problems().all()) {
      if (each.isError() && !each.code().equals(EDGES_FAULT) && !isCloneOfPeer(each)) {
        problems.add(withCodePrefix(each));
      }
    }
    if (plan == null) {
      return problems.isEmpty()
          ? starting("no plan has been applied to the host yet")
          : new LocalNodeHealth(PathHealth.DOWN, problems);
    }
    if (!host.fullyApplied() && problems.isEmpty()) {
      problems.add(error("plan", Problem.error("the plan is only partly applied to the host")));
    }
    var tunnels = status.tunnels().health();
    var paths = status.paths().peers();
    // On a connector, every peer is of the kind CONNECTOR.
    boolean isConnector = isConnector(status);
    var connectors = new ArrayList<>(isConnector ? tunnels.values() : List.<PeerHealth>of());
    boolean reachesOtherSite = false;
    for (var peer : isConnector ? List.<PeerTunnelPlan>of() : plan.peers().values()) {
      var tunnel = tunnels.get(peer.name());
      var path = paths.get(peer.name());
      if (tunnel != null && peer.kind() == PeerTunnelPlan.PeeringReason.CONNECTOR) {
        connectors.add(tunnel);
      } else if (tunnel != null && path != null && path.type() != PeerPath.PathType.LAN) {
        reachesOtherSite |= passesTraffic(tunnel);
      }
    }
    boolean disconnected =
        !connectors.isEmpty() && connectors.stream().noneMatch(LocalNodeHealth::passesTraffic);
    if (problems.stream().noneMatch(LocalNodeHealth::stopsTraffic)) {
      blockedTraffic(tunnels.values(), disconnected).ifPresent(problems::add);
    }
    if (!problems.isEmpty()) {
      problems.sort(
          Comparator.comparing((Problem each) -> !each.code().equals(SETTINGS_REVERTED))
              .thenComparing(each -> !stopsTraffic(each))
              .thenComparing(each -> each.message().endsWith(Problem.UNKNOWN_CAUSE)));
      boolean down =
          !tunnels.isEmpty()
              && tunnels.values().stream().noneMatch(LocalNodeHealth::passesTraffic)
              && tunnels.values().stream().anyMatch(LocalNodeHealth::isStoppedHere);
      return new LocalNodeHealth(down ? PathHealth.DOWN : PathHealth.DEGRADED, problems);
    }
    boolean isolated = disconnected && !reachesOtherSite && !isConnector;
    var failed = connectors.stream().filter(each -> each.health() == PathHealth.DOWN).findFirst();
    if (isolated && failed.isPresent()) {
      var message = "no connector is reachable";
      var fault = failed.get().fault();
      var cause = edgesFault != null || fault == null ? edgesFault : fault.problem();
      return new LocalNodeHealth(
          tunnels.values().stream().anyMatch(LocalNodeHealth::passesTraffic)
              ? PathHealth.DEGRADED
              : PathHealth.DOWN,
          List.of(
              error(
                  ISOLATED,
                  cause == null ? Problem.symptom(message) : cause.withPrefix(message + ": "))));
    }
    return isolated || (tunnels.isEmpty() && !plan.peers().isEmpty())
        ? starting("there are no probe results yet")
        : new LocalNodeHealth(PathHealth.HEALTHY, List.of());
  }

  /** Returns whether a problem is a connector's finding that another node has a clone. */
  public static boolean isCloneOfPeer(Problem problem) {
    return problem.code().equals(CloneDetector.CODE) && !problem.subject().isEmpty();
  }

  private static LocalNodeHealth starting(String message) {
    var problem = error(STARTING, Problem.error(message, "wait a few seconds"));
    return new LocalNodeHealth(PathHealth.UNKNOWN, List.of(problem));
  }

  private static Problem error(String code, Problem problem) {
    return withCodePrefix(problem.withCode(code));
  }

  /** Starts a message with the code, which is how the audit log stores the code. */
  public static Problem withCodePrefix(Problem problem) {
    return problem.withPrefix(problem.code() + ": ");
  }

  /** Returns whether a problem of a node explains the failure of that node's tunnels. */
  public static boolean stopsTraffic(Problem problem) {
    return problem.isError() && STOPS_TRAFFIC.matcher(problem.code()).matches();
  }

  /**
   * Returns the first cause on this host that stops traffic to a peer, with its step as the code.
   *
   * @param disconnected whether no tunnel to or from a connector works; an uncertain cause on this
   *     host, such as dropped IKE packets from an unknown sender, is then accepted
   */
  private static Optional<Problem> blockedTraffic(
      Collection<PeerHealth> tunnels, boolean disconnected) {
    for (var tunnel : tunnels) {
      var fault = tunnel.fault();
      if (fault != null
          && isStoppedHere(tunnel)
          && (fault.own() || (disconnected && tunnel.health() == PathHealth.DOWN))) {
        return Optional.of(error(EnumNames.lower(fault.step()), fault.problem()));
      }
    }
    return Optional.empty();
  }

  private static boolean isStoppedHere(PeerHealth tunnel) {
    var fault = tunnel.fault();
    return tunnel.health() != PathHealth.HEALTHY && fault != null && fault.step().isOnThisHost();
  }

  private static boolean passesTraffic(PeerHealth tunnel) {
    return tunnel.health() == PathHealth.HEALTHY || tunnel.health() == PathHealth.DEGRADED;
  }

  private static boolean isConnector(NodeStatusRegistry status) {
    var state = status.viewAndPlan();
    var grant = state == null ? null : state.ownGrant();
    return grant != null && grant.isConnector();
  }
}
