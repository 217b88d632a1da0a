// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.select;

import io.selvedge.model.IpAddress;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.paths.IkeEndpoint;
import io.selvedge.paths.sa.RetryState;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.OnDemandPeers;
import io.selvedge.plan.PeerTunnelPlan;
import io.selvedge.plan.PeerUsage;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Decides which {@link OnDemandPeers} are connected (ADR 25). Each reason to connect a peer starts
 * an attempt of limited duration. Afterwards, the peer stays connected only while it responds and
 * is <em>retained</em>, which means that it is a neighbour or was recently used. Not thread-safe.
 * Times are milliseconds on a monotonic clock.
 */
public final class PeerUsageTracker {
  /** The duration of an attempt, which covers the retransmissions of one IKE request. */
  static final long ATTEMPT_MILLIS = 30_000;

  /** The isolation that is an outage. Requests to offline peers alone can cause a shorter one. */
  static final long OUTAGE_MILLIS = 10_000;

  /** The time after its last packet for which a peer is retained, however many there are. */
  static final long ACTIVE_MILLIS = 600_000;

  /** The time for which the {@link #MAX_RECENT} most recently used peers are retained. */
  static final long RECENT_MILLIS = 3 * 86_400_000L;

  static final int MAX_RECENT = 32;

  /** The delay of a direct tunnel, for which an IKE daemon may have to start. */
  private static final long DIRECT_DELAY_MILLIS = 1_000;

  /** The backoff for a retained peer that is offline, in case its own attempt has been missed. */
  static final long RETRY_MIN_MILLIS = 600_000;

  private static final long RETRY_MAX_MILLIS = 7_200_000;

  private final Map<RecordSubjectId, Entry> entries = new TreeMap<>();
  private long isolatedSince = Long.MAX_VALUE;

  /** The state of the tunnels to a peer. */
  public enum Link {
    UP,
    UNRESPONSIVE,
    /** No tunnel exists, for example because the peer has deleted it. */
    MISSING
  }

  private static final class Entry {
    long usedAt = Long.MIN_VALUE / 4;
    long attemptEnd;
    @Nullable Long directAt;
    boolean wanted;
    boolean up;
    @Nullable RetryState offline;
  }

  /** Creates a tracker that attempts the peers of an earlier {@link #lastUses}. */
  public PeerUsageTracker(Map<RecordSubjectId, Long> lastUses, long now) {
    lastUses.forEach((peer, at) -> attempt(peer, now).usedAt = Math.min(at, now));
  }

  /**
   * Records a packet to or from a pod of a peer, or a request for a tunnel from its fabric address
   * or underlay address. Returns the endpoints to which an IKE probe must be sent. It makes the
   * peer plan the tunnels at the same time as this node, even if there is no relay.
   *
   * @param isolated whether no connector responds
   */
  public List<IkeEndpoint> onPacket(
      OnDemandPeers onDemand, IpAddress address, boolean isolated, long now) {
    var callers = new ArrayList<RecordSubjectId>();
    for (var each : onDemand.peers().entrySet()) {
      var peer = each.getValue();
      if (address.isWithin(peer.pods())) {
        var entry = attemptForPacket(each.getKey(), isolated, now);
        entry.usedAt = now;
        if (entry.up) {
          return List.of();
        }
        var endpoints =
            new ArrayList<>(
                List.of(new IkeEndpoint(peer.address(), HostNetworkSettings.END_TO_END_PORT)));
        peer.publicAddresses().forEach(at -> endpoints.add(new IkeEndpoint(at, peer.port())));
        return endpoints;
      } else if (address.equals(peer.address())) {
        attemptForPacket(each.getKey(), isolated, now);
      } else if (peer.sources().contains(address)) {
        callers.add(each.getKey());
      }
    }
    // With a relay, a peer that shares its address is identified by its end-to-end request.
    for (var peer : isolated || callers.size() == 1 ? callers : List.<RecordSubjectId>of()) {
      // A peer may try to restore its direct tunnel before it notices that it was released.
      var known = entries.get(peer);
      if (known == null || now >= known.attemptEnd + ATTEMPT_MILLIS || known.offline != null) {
        attemptForPacket(peer, isolated, now);
      }
    }
    return List.of();
  }

  /** Starts and ends attempts, given the state of the tunnels of the plan. */
  public void step(
      NodeNetworkPlan plan, Function<PeerTunnelPlan, Link> links, boolean isolated, long now) {
    var onDemand = plan.onDemand();
    isolatedSince = isolated ? Math.min(isolatedSince, now) : Long.MAX_VALUE;
    boolean outage = isolatedSince <= now - OUTAGE_MILLIS;
    // When a Community grows, its packets must be noticed before the tunnels are deleted.
    plan.peers().values().stream()
        .filter(peer -> peer.relayed().endToEnd() != null && !onDemand.contains(peer.peer()))
        .forEach(peer -> attempt(peer.peer(), now));
    var neighbours = onDemand.neighbours().stream().filter(onDemand::contains).toList();
    neighbours.forEach(peer -> entries.computeIfAbsent(peer, _ -> new Entry()));
    var retained = new HashSet<>(neighbours);
    var byLastUse = new ArrayList<>(entries.entrySet());
    byLastUse.sort(Comparator.comparingLong(each -> -each.getValue().usedAt));
    for (int i = 0; i < byLastUse.size(); i++) {
      if (now - byLastUse.get(i).getValue().usedAt
          < (i < MAX_RECENT ? RECENT_MILLIS : ACTIVE_MILLIS)) {
        retained.add(byLastUse.get(i).getKey());
      }
    }
    entries.forEach((peer, entry) -> {
      var planned = plan.peers().get(peer);
      var link = planned == null || !entry.wanted ? Link.MISSING : links.apply(planned);
      boolean neighbour = neighbours.contains(peer);
      // Any other peer that has deleted its tunnels no longer retains this node.
      boolean lost = entry.up && (link == Link.UNRESPONSIVE || (neighbour && link != Link.UP));
      boolean due =
          !entry.wanted
              && (entry.offline == null ? neighbour : RetryState.isDue(entry.offline, now));
      if (retained.contains(peer) && (outage || lost || due)) {
        attempt(peer, now);
      }
      advance(entry, link == Link.UP, retained.contains(peer), now);
    });
    entries
        .entrySet()
        .removeIf(each ->
            !retained.contains(each.getKey())
                && now >= each.getValue().attemptEnd + ATTEMPT_MILLIS);
  }

  private static void advance(Entry entry, boolean up, boolean retained, long now) {
    if (entry.directAt != null && now >= entry.directAt) {
      entry.directAt = null;
    }
    if (up) {
      entry.offline = null;
    }
    if (entry.wanted && now >= entry.attemptEnd && !(up && retained)) {
      entry.wanted = false;
      entry.attemptEnd = now;
      if (!up && !entry.up) {
        entry.offline = RetryState.after(entry.offline, now, RETRY_MIN_MILLIS, RETRY_MAX_MILLIS);
      }
    }
    entry.up = up && entry.wanted;
  }

  private Entry attemptForPacket(RecordSubjectId peer, boolean isolated, long now) {
    var entry = entries.computeIfAbsent(peer, _ -> new Entry());
    if (!entry.wanted && !isolated) {
      entry.directAt = now + DIRECT_DELAY_MILLIS;
    }
    return attempt(peer, now);
  }

  private Entry attempt(RecordSubjectId peer, long now) {
    var entry = entries.computeIfAbsent(peer, _ -> new Entry());
    entry.attemptEnd = now + ATTEMPT_MILLIS;
    entry.wanted = true;
    return entry;
  }

  public PeerUsage usage() {
    return new PeerUsage(
        peers(entry -> entry.wanted),
        peers(entry -> entry.offline != null),
        peers(entry -> entry.directAt != null));
  }

  private Set<RecordSubjectId> peers(Predicate<Entry> selected) {
    return entries.entrySet().stream()
        .filter(each -> selected.test(each.getValue()))
        .map(Map.Entry::getKey)
        .collect(Collectors.toUnmodifiableSet());
  }

  /** Returns the time of the last pod packet of each peer that matters after a restart. */
  public Map<RecordSubjectId, Long> lastUses(OnDemandPeers onDemand) {
    var lastUses = new TreeMap<RecordSubjectId, Long>();
    entries.forEach((peer, entry) -> lastUses.put(peer, entry.usedAt));
    lastUses.keySet().removeIf(peer -> !onDemand.contains(peer));
    return lastUses;
  }
}
