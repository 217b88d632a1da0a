// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.sa;

import io.selvedge.paths.IkeDaemonAction;
import io.selvedge.paths.IkeSa;
import io.selvedge.paths.IkeSaAndRouteSnapshot;
import io.selvedge.paths.IkeSaQueries;
import io.selvedge.paths.PeerIkeSas;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.PeerTunnelPlan;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Deletes the IKE SA of a node that has moved to another connector, because packets sent into that
 * SA would be lost instead of being forwarded. Runs on connectors. Not thread-safe.
 */
public final class ConnectorSaManager {

  /**
   * The time allowed for a node's latest records to arrive after its tunnel is established. Until
   * then, the connector's copy of the node's list of active connectors may be out of date.
   */
  public static final long RECORD_DELAY_MILLIS = 8_000;

  /**
   * The time without inbound packets after which a tunnel is considered idle. A node sends to its
   * active connectors more often than this.
   */
  public static final long IDLE_MILLIS = 2_000;

  private final Set<Long> released = new HashSet<>();
  private Map<Long, SaActivity> activities = Map.of();

  /**
   * The inbound packet activity of one IKE SA that relays traffic.
   *
   * @param confirmed whether the node listed this connector as active when the SA was at least
   *     {@link #RECORD_DELAY_MILLIS} old
   */
  private record SaActivity(long since, long packets, long lastPacketAt, boolean confirmed) {
    SaActivity next(long count, boolean active, long now) {
      return new SaActivity(
          since,
          count,
          count == packets ? lastPacketAt : now,
          confirmed || (active && now - since >= RECORD_DELAY_MILLIS));
    }
  }

  /** Returns whether an IKE SA must get no more packets, because its node has moved. */
  public boolean isReleased(long saId) {
    return released.contains(saId);
  }

  public void step(
      NodeNetworkPlan plan,
      IkeSaAndRouteSnapshot observed,
      long now,
      List<IkeDaemonAction> actions) {
    released.clear();
    var next = new HashMap<Long, SaActivity>();
    for (var peer : plan.peers().values()) {
      var connection = peer.connection();
      if (connection == null || connection.transit() == null) {
        continue;
      }
      for (var sa : observed.with(peer)) {
        if (!sa.wide(plan.ownAddress()).isEmpty()) {
          boolean failedOver = peer.alternates().usesOtherConnector();
          long packets =
              IkeSaQueries.packetsIn(sa)
                  + sa.transit().stream().mapToLong(IkeSa.ChildSa::packetsIn).sum();
          var activity =
              activities
                  .getOrDefault(sa.id(), new SaActivity(now, packets, now, false))
                  .next(packets, !failedOver, now);
          next.put(sa.id(), activity);
          boolean idle = now - activity.lastPacketAt() >= IDLE_MILLIS;
          if (failedOver && (activity.confirmed() || idle)) {
            released.add(sa.id());
            // An edge that has moved permanently deletes the SA itself, without any
            // loss.
            if (!plan.assignment().unassigned().containsKey(peer.peer())) {
              actions.add(
                  SaReconciler.terminate(
                      peer.daemon(), sa, "the node has failed over to another connector"));
            }
          } else if (idle && isSuperseded(sa, peer, observed)) {
            actions.add(
                SaReconciler.terminate(
                    peer.daemon(),
                    sa,
                    "the node has established a newer IKE SA and no longer uses this SA"));
          }
        }
      }
    }
    activities = next;
  }

  /**
   * Returns whether packets from the node arrive through an IKE SA that is newer than {@code
   * oldSa}. This detects a reconnected node early, before the node has added a CHILD_SA for relayed
   * traffic or its failover record has arrived.
   */
  private static boolean isSuperseded(
      IkeSa oldSa, PeerTunnelPlan peer, IkeSaAndRouteSnapshot observed) {
    return PeerIkeSas.with(peer, observed)
        .all()
        .anyMatch(each ->
            each.isNewerThan(oldSa) && !each.initiator() && IkeSaQueries.packetsIn(each) > 0);
  }
}
