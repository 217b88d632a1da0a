// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

import io.selvedge.model.IpAddress;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.PeerTunnelPlan;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Detects, on a connector, two hosts that use the keys of one node. Each takes the traffic with a
 * new IKE SA, while the other keeps sending through its older one. A single host that moves to
 * another address stops using the older SA. Not thread-safe. Times are monotonic milliseconds.
 */
public final class CloneDetector {
  public static final String CODE = "duplicate-identity";
  public static final String FIX =
      "switch the copy off, or delete its /etc/selvedge and /var/lib/selvedge and enroll it as"
          + " another node; if you do not know it, revoke the node";

  /** The takeovers in a row that delayed packets of a single host cannot explain. */
  private static final int REQUIRED_TAKEOVERS = 3;

  private static final long EXPIRY_MILLIS = 120_000;

  /** Two SAs through which the peer sends, from the newest one's first packet on. */
  private record Overlap(long newest, long older, long olderPackets) {}

  private record Takeover(IkeSa winner, IkeSa loser, int count, long at) {}

  private final Map<String, Overlap> overlaps = new HashMap<>();
  private final Map<String, Takeover> takeovers = new TreeMap<>();

  /** Returns the remote addresses of the two hosts, for each peer that has a clone. */
  public SortedMap<String, List<IpAddress>> step(
      NodeNetworkPlan plan, IkeSaAndRouteSnapshot observed, long now) {
    var before = Map.copyOf(overlaps);
    overlaps.clear();
    for (var peer : plan.peers().values()) {
      var connection = peer.connection();
      var sas = observed.with(peer);
      if (sas.size() > 1
          && peer.daemon() == PeerTunnelPlan.IkeDaemon.RELAY
          && connection != null
          && !connection.initiator()) {
        check(peer.name(), sas, before.get(peer.name()), now);
      }
    }
    takeovers.values().removeIf(each -> now - each.at() > EXPIRY_MILLIS);
    var clones = new TreeMap<String, List<IpAddress>>();
    takeovers.forEach((name, last) -> {
      if (last.count() >= REQUIRED_TAKEOVERS) {
        clones.put(name, List.of(last.winner().remoteAddress(), last.loser().remoteAddress()));
      }
    });
    return clones;
  }

  private void check(String peer, List<IkeSa> all, @Nullable Overlap before, long now) {
    var used = all.stream().filter(sa -> IkeSaQueries.packetsIn(sa) > 0).toList();
    var newest = used.stream().reduce(IkeSa::newer).orElse(null);
    var older =
        used.stream()
            .filter(sa -> newest != null && !IkeEndpoint.at(sa).equals(IkeEndpoint.at(newest)))
            .reduce(IkeSa::newer)
            .orElse(null);
    if (newest == null || older == null) {
      return;
    }
    var overlap = new Overlap(newest.id(), older.id(), IkeSaQueries.packetsIn(older));
    overlaps.put(peer, overlap);
    var last = takeovers.get(peer);
    if (before != null
        && before.newest() == overlap.newest()
        && before.older() == overlap.older()
        && before.olderPackets() < overlap.olderPackets()
        && (last == null || last.winner().id() != newest.id())) {
      int earlier =
          last != null && (last.winner().id() == older.id() || last.count() >= REQUIRED_TAKEOVERS)
              ? last.count()
              : 0;
      takeovers.put(peer, new Takeover(newest, older, earlier + 1, now));
    }
  }
}
