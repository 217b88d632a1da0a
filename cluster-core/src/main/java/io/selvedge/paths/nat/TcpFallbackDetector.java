// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.nat;

import io.selvedge.model.IpAddress;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.paths.IkeEndpoint;
import io.selvedge.paths.IkeSaAndRouteSnapshot;
import io.selvedge.paths.PeerIkeSas;
import io.selvedge.plan.PeerTunnelPlan;
import io.selvedge.plan.TcpFallbackPlanRewriter;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * Detects connectors that are reachable over TCP but not over UDP, and detects when UDP works
 * again. While a connector is unresponsive, its IKE daemon is probed over both transports. If
 * neither transport responds, the tunnel is left unchanged. Not thread-safe. Times are milliseconds
 * on a monotonic clock.
 */
public final class TcpFallbackDetector extends ConnectorFallbackPortDetector {
  /**
   * The minimum time between the first and last probe reply that together confirm an endpoint.
   * Counting replies is not enough, because probes that were queued in a TCP connection during an
   * outage are all answered at once.
   */
  private static final long MIN_SPAN_MILLIS = 1_900;

  private static final long ROTATION_MILLIS = 8_000;

  private final Map<RecordSubjectId, Long> addressIndexes = new HashMap<>();
  private final Map<RecordSubjectId, Integer> ports = new HashMap<>();
  private final Map<IkeEndpoint, IkeEndpoint> tcpForwards = new HashMap<>();
  private final Set<IpAddress> uplinks = new HashSet<>();

  @Override
  void startStep() {
    tcpForwards.clear();
    uplinks.clear();
    ports.keySet().retainAll(suspectSince.keySet());
  }

  @Override
  boolean needsFallback(
      PeerTunnelPlan peer, IkeSaAndRouteSnapshot observed, Set<IpAddress> unresponsive, long now) {
    var connection = peer.overUdp();
    if (peer.alternates().tcpPort() == 0
        || connection == null
        || connection.remoteAddresses().isEmpty()) {
      return false;
    }
    var address = address(peer, connection.remoteAddresses(), now);
    var udp =
        connection.remotePorts().stream().map(port -> new IkeEndpoint(address, port)).toList();
    var tcp =
        new IkeEndpoint(
            TcpFallbackPlanRewriter.loopbackAddress(peer), TcpFallbackPlanRewriter.PORT);
    tcpForwards.put(tcp, new IkeEndpoint(address, peer.alternates().tcpPort()));
    if (connection.localAddress() != null) {
      uplinks.add(connection.localAddress());
    }
    if (peer.alternates().overUdp() != null) {
      targets.addAll(udp);
      return udp.stream().anyMatch(each -> !isConfirmed(each, MIN_SPAN_MILLIS, now));
    }
    if (!unresponsive.contains(peer.address())
        && !PeerIkeSas.with(peer, observed).planned().isEmpty()) {
      return false;
    }
    int remotePort = connection.remotePort();
    if (!Objects.equals(ports.put(peer.peer(), remotePort), remotePort)) {
      suspectSince.remove(peer.peer()); // The new port has not been tried yet.
    }
    if (markSuspect(peer, now) < PROBE_DELAY_MILLIS) {
      return false;
    }
    targets.addAll(udp);
    targets.add(tcp);
    return isConfirmed(tcp, MIN_SPAN_MILLIS, now)
        && udp.stream().anyMatch(each -> !isResponsive(each, now));
  }

  /**
   * Returns the connector address to probe. Rotates through the connector's addresses while it does
   * not respond, and otherwise stays with the last address.
   */
  private IpAddress address(PeerTunnelPlan peer, List<IpAddress> all, long now) {
    var since = suspectSince.get(peer.peer());
    if (since != null
        && !isResponsive(
            new IkeEndpoint(
                TcpFallbackPlanRewriter.loopbackAddress(peer), TcpFallbackPlanRewriter.PORT),
            now)) {
      addressIndexes.put(peer.peer(), (now - since) / ROTATION_MILLIS);
    }
    return all.get(Math.floorMod(addressIndexes.getOrDefault(peer.peer(), 0L), all.size()));
  }

  /**
   * Returns the local addresses from which the TCP connections of {@link #tcpForwards} must
   * originate.
   */
  public Set<IpAddress> uplinks() {
    return uplinks;
  }

  /**
   * Returns each loopback UDP endpoint, mapped to the connector's TCP endpoint to which it
   * forwards.
   */
  public Map<IkeEndpoint, IkeEndpoint> tcpForwards() {
    return tcpForwards;
  }
}
