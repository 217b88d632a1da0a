// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

import io.selvedge.model.PersistentSortedMap;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.plan.PeerTunnelPlan;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Selects the peers that a periodic task examines, so that offline nodes cost a connector almost
 * nothing.
 *
 * <p>A connector only waits for other nodes to connect. Such a peer becomes inactive shortly after
 * its tunnel is gone, and is then examined only when its plan changes and in rotation. All other
 * peers are always active. Not thread-safe. Times are milliseconds on a monotonic clock.
 */
public final class PeerPollingSelector {
  /**
   * The number of peers that are active even while they are offline. Their diagnoses find the
   * causes on this host that stop all peers.
   */
  static final int ALWAYS_ACTIVE = 32;

  /** The number of peers by which the rotation advances in each round. */
  static final int ROTATED_PER_ROUND = 32;

  /**
   * The time for which a peer stays active without a tunnel, which suffices to report the outage.
   */
  static final long LINGER_MILLIS = 20_000;

  /** A node that was created again can briefly have the name of its predecessor. */
  private final Map<String, Set<RecordSubjectId>> byName = new HashMap<>();

  private final Set<RecordSubjectId> initiated = new HashSet<>();
  private final Map<RecordSubjectId, Long> connectedAt = new HashMap<>();

  /** The peers that have changed or become inactive since the last round. */
  private final Set<RecordSubjectId> due = new HashSet<>();

  private final List<PeerTunnelPlan> removed = new ArrayList<>();
  private PersistentSortedMap<RecordSubjectId, PeerTunnelPlan> all = PersistentSortedMap.empty();
  private PersistentSortedMap<RecordSubjectId, PeerTunnelPlan> active = PersistentSortedMap.empty();
  private int rotation;

  /**
   * The peers to examine in one round.
   *
   * @param examined the active peers, and the inactive peers that are due
   * @param removed the peers that have left the plan or changed their name since the last round
   */
  public record Round(
      PersistentSortedMap<RecordSubjectId, PeerTunnelPlan> examined,
      List<PeerTunnelPlan> removed) {}

  /**
   * Returns the active peers, as the same object until they change.
   *
   * @param connected the names of the peers that have an IKE SA
   */
  public PersistentSortedMap<RecordSubjectId, PeerTunnelPlan> update(
      PersistentSortedMap<RecordSubjectId, PeerTunnelPlan> planned,
      Stream<String> connected,
      long now) {
    for (var subject : planned.changedKeys(all)) {
      var before = all.get(subject);
      var peer = planned.get(subject);
      initiated.remove(subject);
      if (before != null && (peer == null || !peer.name().equals(before.name()))) {
        byName.computeIfPresent(
            before.name(), (_, named) -> named.remove(subject) && named.isEmpty() ? null : named);
        removed.add(before);
        examine(before.name());
      }
      if (peer != null) {
        byName.computeIfAbsent(peer.name(), _ -> HashSet.newHashSet(1)).add(subject);
        due.add(subject);
        if (!isAwaited(peer)) {
          initiated.add(subject);
        }
      }
    }
    all = planned;
    connected
        .flatMap(name -> byName.getOrDefault(name, Set.of()).stream())
        .forEach(peer -> connectedAt.put(peer, now));
    connectedAt.values().removeIf(at -> now - at > LINGER_MILLIS);
    var selected = new HashSet<>(initiated);
    selected.addAll(connectedAt.keySet());
    all.keySet().stream().limit(ALWAYS_ACTIVE).forEach(selected::add);
    for (var subject : active.keySet()) {
      if (!selected.contains(subject)) {
        active = active.with(subject, null);
        due.add(subject);
      }
    }
    selected.forEach(subject -> active = active.with(subject, all.get(subject)));
    return active;
  }

  /** Makes the next round examine a peer. */
  public void examine(String name) {
    due.addAll(byName.getOrDefault(name, Set.of()));
  }

  /** Starts a round with the result of the last {@link #update}. */
  public Round nextRound() {
    var examined = active;
    for (var subject : due) {
      examined = examined.with(subject, all.get(subject));
    }
    for (int i = 0; i < ROTATED_PER_ROUND && active.size() < all.size(); i++) {
      rotation = (rotation + 1) % all.size();
      var peer = all.valueAt(rotation);
      examined = examined.with(peer.peer(), peer);
    }
    var round = new Round(examined, List.copyOf(removed));
    due.clear();
    removed.clear();
    return round;
  }

  /** Returns whether this node has nothing to do for a peer until the peer connects. */
  private static boolean isAwaited(PeerTunnelPlan peer) {
    var connection = peer.connection();
    return peer.daemon() == PeerTunnelPlan.IkeDaemon.RELAY
        && connection != null
        && !connection.initiator();
  }
}
