// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import io.selvedge.model.Problem;
import io.selvedge.node.status.LocalNodeHealth;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One cause of trouble, with its consequences. The first six fields are those of {@link Problem}.
 *
 * @param nodes the nodes that have the problem; empty if no node is to blame
 * @param affected the other nodes that suffer from it
 * @param tunnels the tunnels that it breaks, as NODE:NODE
 * @param since the start of a recorded outage, or null
 */
public record FabricProblem(
    String code,
    Problem.Severity severity,
    String subject,
    String message,
    String fix,
    List<String> details,
    List<String> nodes,
    List<String> affected,
    List<String> tunnels,
    @Nullable Instant since) {

  public static final String SITE_OFFLINE = "site-offline";
  public static final String NODE_OFFLINE = "node-offline";
  public static final String EXPECTED_OFFLINE = "expected-offline";
  public static final String NOT_JOINED = "not-joined";
  public static final String DISCONNECTED = "disconnected";
  public static final String ROLLOUT_STOPPED = "rollout-stopped";
  public static final String AGENT_FAILED = "agent-failed";
  static final String UNRESPONSIVE = "unresponsive";
  static final String OUTDATED = "outdated";

  /** Returns the name of the tunnel between two nodes. */
  public static String tunnel(String one, String other) {
    return one.compareTo(other) < 0 ? one + ":" + other : other + ":" + one;
  }

  public boolean isError() {
    return severity == Problem.Severity.ERROR;
  }

  public boolean isOutage() {
    return code.endsWith("-offline");
  }

  /** Returns whether the problem is only that results are missing, as for a starting node. */
  public boolean isInconclusive() {
    return List.of(LocalNodeHealth.STARTING, UNRESPONSIVE, OUTDATED).contains(code);
  }

  public boolean concerns(String node) {
    return nodes.contains(node) || affected.contains(node);
  }

  /** Returns the problem for a terminal, with the start and the consequences in its message. */
  public Problem toProblem() {
    var consequences =
        tunnels.isEmpty() || isOutage() || code.equals(NodeObservation.TUNNEL)
            ? ""
            : " (affects %d tunnel%s)".formatted(tunnels.size(), tunnels.size() == 1 ? "" : "s");
    var start = since == null ? "" : " since " + since.truncatedTo(ChronoUnit.SECONDS);
    return new Problem(code, severity, subject, message + start + consequences, fix, details);
  }
}
