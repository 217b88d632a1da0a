// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import io.selvedge.actors.audit.AuditedStateFact.DeclaredFabricSettings;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The status of the fabric at one point in time, according to the audit log. All lists are sorted
 * by name.
 *
 * @param fabric the fabric's settings, or null if the fabric did not exist yet
 * @param fabricSince the time of the last change of those settings
 */
public record FabricStatus(
    Instant at,
    @Nullable DeclaredFabricSettings fabric,
    Instant fabricSince,
    List<Node> nodes,
    List<Tunnel> tunnels,
    List<Community> communities,
    List<Service> services) {
  public FabricStatus {
    nodes = List.copyOf(nodes);
    tunnels = List.copyOf(tunnels);
    communities = List.copyOf(communities);
    services = List.copyOf(services);
  }

  FabricStatus at(Instant moment) {
    return new FabricStatus(moment, fabric, fabricSince, nodes, tunnels, communities, services);
  }

  /** Returns whether the status is empty, as it is before the fabric's first event. */
  public boolean hasNothing() {
    return fabric == null && nodes.isEmpty() && communities.isEmpty() && services.isEmpty();
  }

  /**
   * The status of a node that was declared at the queried time.
   *
   * @param fabricAddress the node's fabric address, or null if none was allocated yet
   * @param problem the reason why the node's allocation was rejected, or null if there is no
   *     problem
   * @param version the version with which the agent last started, or null
   * @param health the health that the node has reported for itself, or null
   * @param outage the recorded outage of the node, or null
   */
  public record Node(
      String name,
      String subject,
      Instant since,
      List<String> roles,
      String site,
      String zone,
      String region,
      List<String> communities,
      @Nullable String fabricAddress,
      List<String> podCidrs,
      @Nullable String problem,
      @Nullable String version,
      @Nullable NodeHealthPeriod health,
      @Nullable NodeHealthPeriod outage) {}

  /**
   * The health of a node during one period.
   *
   * @param state {@code healthy}, {@code degraded}, {@code down}, {@code offline} or {@code
   *     unknown}
   * @param cause the reason why the node is not healthy, or null if it is healthy
   * @param until the end of the period, or null if the period has not ended
   */
  public record NodeHealthPeriod(
      String state, @Nullable String cause, Instant since, @Nullable Instant until) {}

  /**
   * The status of a tunnel between two named nodes. If the two ends report different states, the
   * tunnel has the worse state.
   *
   * @param backbone whether the tunnel is used only for control traffic, never for pod traffic
   * @param cause the reason why pod traffic fails, or null
   * @param until the time at which the failure ended or its cause changed, or null
   */
  public record Tunnel(
      String low,
      String high,
      TunnelHealth state,
      Instant since,
      boolean backbone,
      List<TunnelEnd> ends,
      @Nullable String cause,
      @Nullable Instant until) {

    /** Returns a copy with the cause and the start of the problem that explains the state. */
    public Tunnel causedBy(String problem, Instant start) {
      return new Tunnel(low, high, state, start, backbone, ends, problem, until);
    }
  }

  /** The state of a tunnel as reported by one of its two nodes. */
  public record TunnelEnd(
      String reporter,
      TunnelHealth state,
      String detail,
      Instant since,
      @Nullable String cause,
      @Nullable Instant until) {
    /** The detail of a direct path over the LAN. */
    public static final String ON_LAN = "on the LAN";
  }

  /** The status of a Community, with the names of its member nodes. */
  public record Community(String name, Instant since, List<String> members) {}

  /** The status of a service, with its number of pods. */
  public record Service(
      String name, Instant since, List<String> clusterIps, List<String> ports, int pods) {}
}
