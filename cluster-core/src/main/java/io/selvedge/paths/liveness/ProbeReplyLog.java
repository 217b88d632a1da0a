// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.liveness;

import io.selvedge.model.IpAddress;
import io.selvedge.paths.PathQuality;
import io.selvedge.paths.PathRttLossEstimator;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * Records which fabric addresses replied to path probes, and when. A peer is considered
 * unresponsive only if its probes timed out while a reference peer, such as the relay, replied
 * several times. This avoids false alarms when the local host stalls or when one prober starts
 * later than another. Times are milliseconds on a monotonic clock.
 */
public final class ProbeReplyLog {
  /**
   * The number of probe replies that a reference peer, such as the relay, must send while another
   * peer sends none before that other peer is considered unresponsive.
   */
  public static final int MISS_THRESHOLD = 5;

  /**
   * The number of probe timeouts since a peer's last reply that are required to consider the peer
   * unresponsive.
   */
  static final int TIMEOUT_THRESHOLD = 2;

  /**
   * The threshold that replaces {@link #MISS_THRESHOLD} if no probe to the peer has timed out: the
   * peer is unresponsive after this many replies from a reference peer. It is needed because a
   * probe that cannot be sent, or whose prober is replaced, reports no timeout.
   */
  public static final int MISS_THRESHOLD_NO_TIMEOUT = 20;

  /** The shortest interval between two probes of an address. */
  public static final int MIN_PROBE_GAP_MILLIS = 80;

  /** The time for which a probe reply is evidence that a path works. */
  public static final long FRESH_MILLIS = 900;

  private final Map<IpAddress, LastReply> answers = new HashMap<>();

  /**
   * The starting points for counting missed replies. For each probed address and each reference
   * peer that it is compared with, the map stores the reference peer's reply count at the start of
   * the comparison.
   */
  private final Map<IpAddress, Map<IpAddress, Long>> baselines = new HashMap<>();

  private final Map<IpAddress, PathRttLossEstimator> estimators = new HashMap<>();

  /** The replies that each peer has sent through the relay since its last direct reply. */
  private final Map<IpAddress, RelayedReplies> relayed = new HashMap<>();

  private final Map<IpAddress, Long> forgottenAt = new HashMap<>();

  /** The time and the round-trip time of the last reply from an address, and its reply count. */
  private record LastReply(long last, long roundTrip, long count) {}

  private record RelayedReplies(long firstAt, int count) {}

  /** Records a probe reply from the address, with its round-trip time in milliseconds. */
  public void answered(IpAddress address, long roundTrip, long now) {
    boolean isOutdated = now - roundTrip < forgottenAt.getOrDefault(address, Long.MIN_VALUE);
    answers.put(address, new LastReply(now, roundTrip, count(address) + (isOutdated ? 0 : 1)));
    baselines.remove(address);
    relayed.remove(address);
    estimator(address).addSample((double) roundTrip);
  }

  /**
   * Records a reply from a peer through the relay. After the first reply, only probes that were
   * sent later count, so that the packets that a stall has delayed count once.
   */
  public void answeredThroughRelay(IpAddress peer, long roundTrip, long now) {
    relayed.merge(
        peer,
        new RelayedReplies(now, 1),
        (known, _) ->
            now - roundTrip < known.firstAt()
                ? known
                : new RelayedReplies(known.firstAt(), known.count() + 1));
  }

  /** Returns whether a peer has repeatedly replied through the relay, but not directly. */
  public boolean answersOnlyThroughRelay(IpAddress peer) {
    var known = relayed.get(peer);
    return known != null && known.count() > quality(peer).attempts();
  }

  /** Returns the quality of the path on which an address is probed. */
  public PathQuality quality(IpAddress address) {
    var estimator = estimators.get(address);
    return estimator == null ? PathQuality.UNKNOWN : estimator.quality();
  }

  private PathRttLossEstimator estimator(IpAddress address) {
    return estimators.computeIfAbsent(address, _ -> new PathRttLossEstimator());
  }

  /** Records that a probe to the address timed out. */
  public void timedOut(IpAddress address) {
    estimator(address).addTimeout();
  }

  /**
   * Discards the probe history of an address, for example because the path to the address has
   * changed. Replies to earlier probes then show that the peer is alive, but are not counted.
   */
  public void forget(IpAddress address, long now) {
    forgottenAt.put(address, now);
    answers.remove(address);
    baselines.remove(address);
    relayed.remove(address);
    estimator(address).clearTimeouts();
  }

  /** Discards the estimates of an address, so that its path counts as unmeasured. */
  public void resetQuality(IpAddress address) {
    estimators.remove(address);
  }

  /** Discards the probe history of all other addresses, also as reference peers. */
  public void retainOnly(Set<IpAddress> addresses) {
    answers.keySet().retainAll(addresses);
    estimators.keySet().retainAll(addresses);
    relayed.keySet().retainAll(addresses);
    forgottenAt.keySet().retainAll(addresses);
    baselines.keySet().retainAll(addresses);
    baselines.values().forEach(references -> references.keySet().retainAll(addresses));
  }

  /** Returns the number of replies from the address since its history was last discarded. */
  public long count(IpAddress address) {
    var known = answers.get(address);
    return known == null ? 0 : known.count();
  }

  /**
   * Returns whether {@code address} has failed to reply while {@code reference} replied several
   * times.
   */
  public boolean isUnresponsive(IpAddress address, IpAddress reference, long now) {
    var own = answers.get(address);
    long inFlight = own == null ? 0 : own.roundTrip() / MIN_PROBE_GAP_MILLIS;
    long untimed = MISS_THRESHOLD_NO_TIMEOUT + inFlight + quality(address).attempts() - 1;
    return missed(address, reference, now) >= (hasTimedOut(address) ? MISS_THRESHOLD : untimed);
  }

  /** Returns whether enough probes to the address have timed out since its last reply. */
  public boolean hasTimedOut(IpAddress address) {
    return quality(address).hasFailed(TIMEOUT_THRESHOLD);
  }

  /**
   * Returns how often {@code reference} has replied since {@code address} last replied, or 0 if
   * {@code reference} has not replied recently. Replies to probes that were sent earlier do not
   * count, because a slow reference peer answers them long after a fast peer.
   */
  public long missed(IpAddress address, IpAddress reference, long now) {
    if (!answers(reference, now)) {
      return 0;
    }
    long count = count(reference);
    var own = answers.get(address);
    var other = Objects.requireNonNull(answers.get(reference));
    boolean sentEarlier = own != null && other.last() - other.roundTrip() < own.last();
    return count
        - baselines
            .computeIfAbsent(address, _ -> new HashMap<>())
            .merge(reference, count, (before, _) -> sentEarlier ? count : before);
  }

  /** Returns whether the address has replied within the last {@link #FRESH_MILLIS} milliseconds. */
  public boolean answers(IpAddress address, long now) {
    var known = answers.get(address);
    return known != null && now - known.last() < FRESH_MILLIS;
  }
}
