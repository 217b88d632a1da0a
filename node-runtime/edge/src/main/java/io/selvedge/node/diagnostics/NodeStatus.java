// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import io.selvedge.driver.ipsec.EspBackend;
import io.selvedge.membership.AkkaClusterMember;
import io.selvedge.model.IpAddress;
import io.selvedge.model.NodeRole;
import io.selvedge.node.status.DriverOperationCounter;
import io.selvedge.node.status.PolicyLatencyTracker;
import io.selvedge.node.status.UplinkInterfaceState;
import io.selvedge.paths.PathHealth;
import io.selvedge.paths.PeerHealth;
import io.selvedge.paths.PeerPath;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The status of a node, which its socket returns for the request {@code status}.
 *
 * @param site null until the node has a grant
 * @param uptimeSeconds the uptimes of the JVM, the node agent ("fabric") and the Akka cluster
 * @param members the members of the Akka cluster, as seen by this node
 * @param digests the digest of each scope; equal digests mean equal sets of live records
 * @param connectors null if the node has no choice of connectors
 * @param clusters the remote clusters that this node should reach or does not trust
 * @param esp the ESP backend; auto until an IKE daemon has run
 * @param espFallback why a faster ESP backend that the settings allow is not used
 * @param uplinks the configured uplinks, in order of preference
 * @param podAddresses the {@code used} and {@code free} addresses of the IP family that has the
 *     fewest free; empty if they are not counted
 * @param policyChanges the time from receiving a change of the policies until the kernel enforces
 *     it
 * @param operations the host operations since the JVM started, by driver
 * @param rejections the number of rejected gossip messages and records, by reason
 * @param drops the number of packets that the firewall has dropped, by reason; null if it is
 *     unknown
 * @param outbox null if the node has no outbox yet
 * @param faults the current faults of the node, by component
 * @param inSync whether the node has the same records as its gossip neighbors
 * @param health the health of pod traffic, measured with probes that take the same path
 */
public record NodeStatus(
    String node,
    List<NodeRole> roles,
    @Nullable String site,
    @Nullable IpAddress fabricAddress,
    Map<String, Double> uptimeSeconds,
    List<AkkaClusterMember> members,
    Map<String, String> digests,
    List<Tunnel> tunnels,
    @Nullable Connectors connectors,
    List<RemoteClusterReport> clusters,
    EspBackend esp,
    @Nullable String espFallback,
    List<Uplink> uplinks,
    Map<String, Long> podAddresses,
    PolicyEnforcementSummary networkPolicy,
    PolicyLatencyTracker.Samples policyChanges,
    Map<String, DriverOperationCounter.Entry> operations,
    Map<String, Long> rejections,
    @Nullable Map<String, Long> drops,
    @Nullable PendingReports outbox,
    Map<String, String> faults,
    boolean inSync,
    PathHealth health) {

  /**
   * The path to one peer.
   *
   * @param relay the relaying node, if the path is relay
   * @param standby for a connector, whether another connector currently forwards this node's
   *     traffic
   * @param transport udp, tcp, tls or proxy
   * @param postQuantum whether the tunnel to the peer itself has a post-quantum key exchange
   * @param lossPercent the share of the recent probes without a reply, not counting outages
   * @param fault the first problem that blocks packets
   */
  public record Tunnel(
      String peer,
      PeerPath.State state,
      PeerPath.PathType path,
      @Nullable String relay,
      boolean standby,
      String transport,
      boolean postQuantum,
      PathHealth health,
      @Nullable Double lastProbeSuccessSecondsAgo,
      @Nullable Double roundTripMillis,
      @Nullable Long lossPercent,
      @Nullable TunnelFault fault,
      List<Long> ikeIds,
      List<Long> childIds,
      Instant since) {}

  /** The step of a path at which packets are lost, and the message with its fix. */
  public record TunnelFault(PeerHealth.FailureStage step, String message) {}

  /**
   * All connectors in order of preference, and the active ones, starting with the one that forwards
   * traffic.
   */
  public record Connectors(List<String> preferred, List<String> active) {}

  /**
   * A configured uplink.
   *
   * @param budgetBytes the monthly data budget; null if the uplink is not metered
   * @param renews the day on which the budget resets, in UTC
   */
  public record Uplink(
      String device,
      UplinkInterfaceState.Status state,
      @Nullable IpAddress address,
      @Nullable Long budgetBytes,
      @Nullable Long usedBytes,
      @Nullable String renews) {}

  /**
   * The reports that await acknowledgement by the authority.
   *
   * @param epoch the epoch of the sequence numbers; 0 while the node is requesting one
   * @param acknowledged the last acknowledged sequence number in the epoch
   * @param failure the reason why reports cannot be written to disk
   */
  public record PendingReports(
      int depth,
      long bytes,
      @Nullable Instant oldest,
      long epoch,
      long acknowledged,
      long dropped,
      @Nullable String failure) {}
}
