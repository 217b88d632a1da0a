// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.ike;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.IpsecResource.Connection;
import io.selvedge.plan.IpsecResource.TrafficSelectors;
import io.selvedge.sim.net.UdpEndpoint;
import java.util.Collections;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/**
 * One end of a simulated IKE SA, including its CHILD_SAs. The peer may already have lost its own
 * end.
 */
public final class SimIkeSa {
  final long id;
  final long spi;
  final Connection connection;
  final boolean initiator;
  IpAddress local;
  UdpEndpoint remote;
  long peerSpi;

  /** The ID of the IKE SA that is deleted when this one is established, or 0. */
  long replaces;

  boolean established;

  /** The ID of the primary CHILD_SA. Newer CHILD_SAs have higher IDs. */
  long child;

  SortedSet<Cidr> localSelectors = Collections.emptySortedSet();
  SortedSet<Cidr> remoteSelectors = Collections.emptySortedSet();

  /**
   * The traffic selectors of the transit CHILD_SA, through which connectors forward traffic to each
   * other, or null if this IKE SA has none.
   */
  @Nullable TrafficSelectors transit;

  /**
   * Whether a simulated rekey is in progress. If true, the next listing of SAs shows this IKE SA
   * without any CHILD_SA, as can happen during a real rekey.
   */
  boolean rekeyInProgress;

  long transitChild;
  long transitAddedAt = Long.MIN_VALUE / 2;
  long establishedAt;
  long lastInboundAt;
  long packetsIn;
  long packetsOut;

  /** The IKE request that is waiting for a reply, or null if there is none. */
  @Nullable IkePacket pending;

  int tries;
  int exchange;
  int rounds;

  SimIkeSa(
      long id,
      long spi,
      Connection connection,
      boolean initiator,
      IpAddress local,
      UdpEndpoint remote) {
    this.id = id;
    this.spi = spi;
    this.connection = connection;
    this.initiator = initiator;
    this.local = local;
    this.remote = remote;
  }

  /**
   * Returns whether the IKE SA is established and has a CHILD_SA, so that it can send and receive
   * packets.
   */
  public boolean isUsable() {
    return established && !localSelectors.isEmpty() && !remoteSelectors.isEmpty();
  }

  /**
   * Returns whether this end is the responder and its IKE reply may not have reached the initiator
   * yet. Until the reply arrives, the initiator lacks the new SA and drops its packets.
   */
  public boolean isReplyInFlight(long now, long oneWayMillis) {
    return !initiator && now - Math.max(establishedAt, transitAddedAt) <= oneWayMillis;
  }

  /** Returns the traffic selectors of the primary CHILD_SA. */
  TrafficSelectors selectors() {
    return new TrafficSelectors(localSelectors, remoteSelectors);
  }

  public Connection connection() {
    return connection;
  }

  /**
   * Returns the priority of this SA for an outgoing packet. Longer prefixes rank first, then newer
   * CHILD_SAs. The result is negative if no CHILD_SA matches.
   */
  long priority(IpAddress source, IpAddress destination) {
    long first = priority(localSelectors, remoteSelectors, child, source, destination);
    return transit == null
        ? first
        : Math.max(
            first, priority(transit.local(), transit.remote(), transitChild, source, destination));
  }

  private long priority(
      SortedSet<Cidr> local,
      SortedSet<Cidr> remote,
      long childId,
      IpAddress source,
      IpAddress destination) {
    int localLength = longestPrefix(local, source);
    int remoteLength = longestPrefix(remote, destination);
    return !established || localLength < 0 || remoteLength < 0
        ? -1
        : ((long) (localLength + remoteLength) << 32) + childId;
  }

  /** Returns whether the traffic selectors of any CHILD_SA match an incoming packet. */
  boolean acceptsInbound(IpAddress source, IpAddress destination) {
    return priority(/* source= */ destination, /* destination= */ source) >= 0;
  }

  /**
   * Returns whether packets between two addresses belong to the primary CHILD_SA, which is the only
   * one whose counters are reported.
   */
  boolean isPrimaryTraffic(IpAddress localAddress, IpAddress remoteAddress) {
    return longestPrefix(localSelectors, localAddress) >= 0
        && longestPrefix(remoteSelectors, remoteAddress) >= 0;
  }

  private static int longestPrefix(Iterable<Cidr> selectors, IpAddress address) {
    int longestPrefix = -1;
    for (var cidr : selectors) {
      if (cidr.contains(address)) {
        longestPrefix = Math.max(longestPrefix, cidr.length());
      }
    }
    return longestPrefix;
  }
}
