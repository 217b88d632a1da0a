// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.select;

import io.selvedge.paths.IkeEndpoint;
import io.selvedge.paths.IkeSaAndRouteSnapshot;
import io.selvedge.paths.IkeSaQueries;
import io.selvedge.paths.PathQuality;
import io.selvedge.paths.PeerIkeSas;
import io.selvedge.paths.liveness.ProbeReplyLog;
import io.selvedge.paths.sa.RetryState;
import io.selvedge.plan.ConnectorChoice;
import io.selvedge.plan.ConnectorEndpoint;
import io.selvedge.plan.ConnectorEndpoint.Transport;
import io.selvedge.plan.PeerTunnelPlan;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the endpoint through which a node reaches one connector.
 *
 * <p>An endpoint works only if probes pass through its tunnel. IKE probes outside the tunnel merely
 * show which endpoints are worth trying. While the tunnel fails, it moves among the endpoints that
 * respond. All other endpoints, and the better ones while the tunnel works, are first tested by a
 * trial tunnel without other traffic. After a long failure, the attempts pause to save data.
 *
 * <p>Not thread-safe. Times are milliseconds on a monotonic clock.
 */
final class ConnectorEndpointStateMachine {
  /** The time for a normal handshake, before which no other endpoint is probed. */
  private static final long PROBE_DELAY_MILLIS = 2_000;

  /** The time for which only others must respond, which exceeds a stall and a connector's start. */
  private static final long NO_REPLY_MILLIS = 4_900;

  /** The time in which a tunnel must work on a fast link, unless its handshake is delayed. */
  private static final long ATTEMPT_MILLIS = 8_000;

  /** The time for which all candidates are probed every second after a change. */
  private static final long BURST_MILLIS = 20_000;

  static final long PAUSE_AFTER_MILLIS = 300_000;

  private static final long MIN_INTERVAL_MILLIS = 5_000;
  private static final long MAX_INTERVAL_MILLIS = 60_000;

  /** The longest time in which all responding endpoints get an attempt. */
  private static final long ROUND_MILLIS = 90_000;

  private static final long RETRY_MIN_MILLIS = 20_000;
  private static final long RETRY_MAX_MILLIS = 600_000;
  private static final int TRIAL_REPLIES = 3;
  private static final int MAX_REMEMBERED = 4;
  private static final long NEVER = Long.MIN_VALUE / 2;

  /** The unbroken series of replies to the IKE probes of one port. */
  private record Replies(long first, long last) {}

  private final ProbeReplyLog log;
  private final Map<IkeEndpoint, Replies> replies = new HashMap<>();
  private final Map<ConnectorEndpoint, RetryState> retries = new HashMap<>();
  private final Map<ConnectorEndpoint, String> failures = new HashMap<>();

  private final Map<String, Long> knownSince = new HashMap<>();
  private boolean preferOldest;

  /** The endpoints that have responded and failed in this round. */
  private final Set<ConnectorEndpoint> tried = new HashSet<>();

  /** The last endpoint that worked at each host, most recent first. */
  private final List<ConnectorEndpoint> remembered;

  private List<ConnectorChoice.Address> resolved = List.of();
  private List<ConnectorEndpoint> candidates = List.of();

  /** The endpoints to which the tunnel may move, and the current one while it fails. */
  private List<ConnectorEndpoint> probed = List.of();

  private @Nullable ConnectorEndpoint current;
  private @Nullable ConnectorEndpoint trial;

  /** The endpoints that have an IKE SA, which may pass traffic until its successor is in use. */
  private List<ConnectorEndpoint> connected = List.of();

  private PathQuality quality = PathQuality.UNKNOWN;
  private boolean failing;

  /** The time at which the tunnel began to fail or to work. */
  private long changedAt = NEVER;

  private long attemptAt = NEVER;
  private long attemptSa;
  private boolean hasConnected;
  private long activeSa;
  private long evidence;
  private long trialAt = NEVER;
  private long trialPassedAt = NEVER;
  private boolean hasTrialConnected;
  private int trialReplies;
  private long burstUntil = NEVER;
  private long probedAt = NEVER;
  private long currentProbedAt = NEVER;
  private long roundAt = NEVER;

  /** An upper bound of the round-trip time, for a tunnel that has not worked yet. */
  private long firstReplyDelay = Long.MAX_VALUE;

  private int blindTrials;
  private long pausedUntil = NEVER;

  ConnectorEndpointStateMachine(ProbeReplyLog log, List<ConnectorEndpoint> remembered) {
    this.log = log;
    this.remembered = new ArrayList<>(remembered);
  }

  /**
   * The observed state of the tunnel.
   *
   * @param unresponsive whether packets are sent into the tunnel, but none arrive
   * @param onConnector whether this node is a connector, which sends no probes and has no trials
   * @param mayStartTrial whether no other connector has a trial
   */
  record Inputs(
      PeerTunnelPlan peer,
      List<ConnectorEndpoint> candidates,
      IkeSaAndRouteSnapshot observed,
      boolean unresponsive,
      boolean onConnector,
      boolean mayStartTrial) {}

  /** Advances the state, and adds the IKE probes to send now. Returns whether to resolve names. */
  boolean step(Inputs in, long now, List<IkeEndpoint> probes) {
    quality = log.quality(in.peer().address());
    if (!in.candidates().equals(candidates)) {
      candidates = in.candidates();
      retries.keySet().retainAll(candidates);
      failures.keySet().retainAll(candidates);
      knownSince.keySet().retainAll(candidates.stream().map(ConnectorEndpoint::host).toList());
      candidates.forEach(each -> knownSince.putIfAbsent(each.host(), now));
      roundAt = NEVER;
      if (failing && now - changedAt < PAUSE_AFTER_MILLIS) {
        burstUntil = now + BURST_MILLIS;
      }
    }
    var endpoint = observeTunnel(in, now);
    if (failing) {
      endpoint = search(endpoint, in.peer(), now);
    }
    endpoint = endTrial(endpoint, now);
    if (!endpoint.equals(current)) {
      attemptAt = NEVER;
    }
    current = endpoint;
    var tunnel = tunnelOf(endpoint);
    probed =
        failing
            ? Stream.concat(Stream.of(endpoint), candidates.stream()).distinct().toList()
            : candidates.stream().takeWhile(each -> !tunnelOf(each).equals(tunnel)).toList();
    replies.keySet().retainAll(probed.stream().flatMap(each -> portsOf(each).stream()).toList());
    if (trial != null && (!probed.contains(trial) || tunnelOf(trial).equals(tunnel))) {
      trial = null;
    }
    if (trial == null && changedAt != NEVER && in.mayStartTrial() && !in.onConnector()) {
      startTrial(tunnel, now);
    }
    return addProbes(now, probes) && failing;
  }

  /** Updates whether the tunnel works, and returns its endpoint. */
  private ConnectorEndpoint observeTunnel(Inputs in, long now) {
    var tunnels = PeerIkeSas.with(in.peer(), in.observed());
    var sa = tunnels.all().filter(each -> each.id() == tunnels.activeSaId()).findFirst();
    var inUse =
        Stream.of(Stream.ofNullable(current), remembered.stream(), candidates.stream())
            .flatMap(each -> each)
            .filter(each -> sa.map(IkeEndpoint::at).equals(Optional.of(tunnelOf(each))))
            .findFirst();
    var remotes = tunnels.all().map(IkeEndpoint::at).toList();
    connected = active().distinct().filter(each -> remotes.contains(tunnelOf(each))).toList();
    var endpoint = current;
    if (endpoint == null) {
      endpoint =
          inUse
              .or(() -> remembered.stream().filter(this::hasAllowedTransport).findFirst())
              .orElse(candidates.getFirst());
    }
    long packets = sa.map(IkeSaQueries::packetsIn).orElse(0L);
    long count = in.onConnector() ? packets : log.count(in.peer().address());
    boolean works = packets > 0 && count != evidence && tunnels.activeSaId() == activeSa;
    evidence = count;
    activeSa = tunnels.activeSaId();
    hasConnected |= sa.isPresent() && activeSa != attemptSa;
    if (works) {
      // The tunnel of an earlier attempt has recovered, or that of a better one has not come up.
      if (inUse.isPresent() && (failing || now - changedAt > 2 * attemptTimeout())) {
        endpoint = inUse.get();
      }
      inUse.ifPresent(this::remember);
      setFailing(false, now);
    } else if (sa.isEmpty()
        || in.unresponsive()
        || (!in.onConnector() && log.hasTimedOut(in.peer().address()))) {
      setFailing(true, now);
    }
    return endpoint;
  }

  private boolean hasAllowedTransport(ConnectorEndpoint endpoint) {
    return candidates.stream().anyMatch(each -> each.transport() == endpoint.transport());
  }

  private void setFailing(boolean fails, long now) {
    if (fails != failing || changedAt == NEVER) {
      failing = fails;
      trial = fails ? trial : null;
      changedAt = now;
      attemptAt = NEVER;
      pausedUntil = NEVER;
      burstUntil = fails ? now + BURST_MILLIS : NEVER;
      tried.clear();
      failures.clear();
    }
  }

  private void remember(ConnectorEndpoint endpoint) {
    remembered.removeIf(each -> each.host().equals(endpoint.host()));
    remembered.addFirst(endpoint);
    if (remembered.size() > MAX_REMEMBERED) {
      remembered.removeLast();
    }
  }

  /** Returns the endpoint for a tunnel that fails. */
  private ConnectorEndpoint search(ConnectorEndpoint endpoint, PeerTunnelPlan peer, long now) {
    var responding =
        Stream.concat(candidates.stream(), Stream.of(endpoint))
            .distinct()
            .filter(each -> responds(each, now))
            .toList();
    boolean savesData = now - changedAt > PAUSE_AFTER_MILLIS && now > burstUntil;
    if (isPaused(now)) {
      return endpoint;
    }
    if (responding.contains(endpoint)) {
      if (attemptAt == NEVER) {
        attemptAt = now;
        attemptSa = activeSa;
        hasConnected = false;
      }
      // A busy connector drops handshakes, and installs the routes of its workers late.
      boolean isBusy = !hasConnected || peer.alternates().worker() != null;
      if (now - attemptAt < attemptTimeout() + (isBusy ? ATTEMPT_MILLIS : 0)) {
        return endpoint;
      }
      fail(endpoint, hasConnected, now);
      tried.add(endpoint);
      attemptAt = NEVER;
      if (savesData) {
        pausedUntil = now + ROUND_MILLIS / responding.size() - attemptTimeout();
      }
    } else {
      attemptAt = NEVER;
      long lastReply = seriesOf(endpoint).last();
      if (responding.stream()
          .map(this::seriesOf)
          .noneMatch(other ->
              other.last() - Math.max(other.first(), lastReply)
                  >= NO_REPLY_MILLIS + retransmissionMillis())) {
        if (savesData && responding.isEmpty() && now - pausedUntil > attemptTimeout()) {
          pausedUntil = now + MAX_INTERVAL_MILLIS;
        }
        return endpoint;
      }
    }
    // Forged DNS answers can supply new hosts for ever, so the oldest ones get every second
    // attempt.
    long oldest = responding.stream().mapToLong(this::firstSeen).min().orElseThrow();
    preferOldest = !preferOldest;
    var preferred =
        responding.stream().filter(each -> (firstSeen(each) == oldest) == preferOldest).toList();
    var round = preferred.isEmpty() ? responding : preferred;
    if (tried.containsAll(round)) {
      tried.removeAll(round);
    }
    tried.removeIf(each -> !each.equals(endpoint) && !candidates.contains(each));
    return round.stream()
        .filter(each -> !tried.contains(each))
        .min(Comparator.comparingLong(this::resemblanceToTried))
        .orElseThrow();
  }

  private long firstSeen(ConnectorEndpoint endpoint) {
    return knownSince.getOrDefault(endpoint.host(), Long.MAX_VALUE);
  }

  /** Whatever has stopped one endpoint probably stops those with the same protocol or address. */
  private long resemblanceToTried(ConnectorEndpoint endpoint) {
    return tried.stream()
        .flatMap(other ->
            Stream.of(
                other.transport().isStream() == endpoint.transport().isStream(),
                other.transport() == endpoint.transport(),
                other.host().equals(endpoint.host())))
        .filter(same -> same)
        .count();
  }

  private void fail(ConnectorEndpoint endpoint, boolean established, long now) {
    if (established || responds(endpoint, now)) {
      postpone(endpoint, now);
      failures.put(
          endpoint,
          established
              ? "the tunnel is established, but no packets pass"
              : "IKE responds, but the handshake fails");
    }
  }

  private void postpone(ConnectorEndpoint endpoint, long now) {
    var last = retries.get(endpoint);
    boolean isRecent = last != null && now - last.notBefore() < RETRY_MAX_MILLIS;
    retries.put(
        endpoint,
        RetryState.after(isRecent ? last : null, now, RETRY_MIN_MILLIS, RETRY_MAX_MILLIS));
  }

  /** Ends a trial that has passed or timed out, and returns the endpoint for the tunnel. */
  private ConnectorEndpoint endTrial(ConnectorEndpoint endpoint, long now) {
    var tested = trial;
    // An endpoint that has begun to respond may be about to work again.
    boolean passed = tested != null && trialReplies >= TRIAL_REPLIES && attemptAt == NEVER;
    if (passed && failing && trialPassedAt == NEVER) {
      trialPassedAt = now;
      burstUntil = now + BURST_MILLIS;
    }
    // When an outage ends, a trial can pass just before the tunnel itself recovers.
    if (tested == null
        || (passed ? now - trialPassedAt < NO_REPLY_MILLIS : now - trialAt < attemptTimeout())) {
      return endpoint;
    }
    trial = null;
    trialAt = now;
    if (!passed) {
      fail(tested, hasTrialConnected, now);
      return endpoint;
    }
    postpone(tested, now); // It may fail again soon.
    changedAt = failing ? changedAt : now;
    pausedUntil = NEVER;
    burstUntil = failing ? now + BURST_MILLIS : NEVER;
    return tested;
  }

  private void startTrial(IkeEndpoint tunnel, long now) {
    var others = probed.stream().filter(each -> !tunnelOf(each).equals(tunnel)).toList();
    var next =
        others.stream()
            .filter(each -> !failing && responds(each, now))
            .filter(each -> RetryState.isDue(retries.get(each), now))
            .findFirst();
    // Some firewalls drop IKE probes over UDP, but pass tunnels.
    var unanswered =
        others.stream()
            .filter(each -> !each.transport().isStream() && !responds(each, now))
            .toList();
    if (next.isEmpty()
        && !unanswered.isEmpty()
        && now - Math.max(trialAt, changedAt + BURST_MILLIS)
            >= (failing ? interval(now) : RETRY_MAX_MILLIS)) {
      next = Optional.of(unanswered.get(Math.floorMod(blindTrials++, unanswered.size())));
    }
    if (next.isPresent()) {
      trial = next.get();
      trialAt = now;
      trialPassedAt = NEVER;
      hasTrialConnected = false;
      trialReplies = 0;
    }
  }

  /** Adds the IKE probes that are due, and returns whether a new round of them has started. */
  private boolean addProbes(long now, List<IkeEndpoint> probes) {
    if (probed.isEmpty() || now - changedAt < PROBE_DELAY_MILLIS) {
      return false;
    }
    boolean isBurst = now < burstUntil;
    boolean isRound = now - roundAt >= (isBurst ? MIN_INTERVAL_MILLIS : interval(now));
    var targets = new LinkedHashSet<IkeEndpoint>();
    if (isRound || (isBurst && now - probedAt >= 900)) {
      roundAt = isRound ? now : roundAt;
      probedAt = now;
      currentProbedAt = now;
      probed.forEach(each -> targets.addAll(portsOf(each)));
    } else if (failing && now - currentProbedAt >= MIN_INTERVAL_MILLIS) {
      currentProbedAt = now;
      targets.addAll(portsOf(probed.getFirst()));
    }
    probes.addAll(targets);
    return isRound;
  }

  private long interval(long now) {
    return Math.clamp((now - changedAt) / 20, MIN_INTERVAL_MILLIS, MAX_INTERVAL_MILLIS);
  }

  /** Returns the time for a handshake and a probe, which is longer on a slow or lossy link. */
  private long attemptTimeout() {
    long unmeasured = firstReplyDelay == Long.MAX_VALUE ? 0 : Math.clamp(firstReplyDelay, 0, 4_000);
    long roundTrip = quality.isMeasured() ? quality.timeoutMillis() : unmeasured;
    return ATTEMPT_MILLIS + 6 * roundTrip + 2 * retransmissionMillis();
  }

  private long retransmissionMillis() {
    return quality.exchangeMillis() - quality.timeoutMillis();
  }

  void onIkeProbeReply(IkeEndpoint port, long now) {
    if (probed.stream().anyMatch(each -> portsOf(each).contains(port))) {
      var known = replies.get(port);
      // The gap of a probe that was only sent rarely does not show a change.
      boolean isNew = known == null || now - known.last() > 3 * interval(now);
      replies.put(
          port, new Replies(known != null && isRecent(known, now) ? known.first() : now, now));
      if (isNew && failing) {
        firstReplyDelay = Math.min(firstReplyDelay, now - changedAt - PROBE_DELAY_MILLIS);
        burstUntil = now + BURST_MILLIS;
        pausedUntil = Math.min(pausedUntil, now);
      } else if (isNew) {
        retries.keySet().removeIf(each -> portsOf(each).contains(port));
      }
    }
  }

  void onTrialEstablished() {
    hasTrialConnected = true;
  }

  /** Ends all attempts, because the node has no tunnel to the connector for now. */
  void suspend() {
    trial = null;
    changedAt = NEVER;
  }

  /** Records a reply to a probe through the trial tunnel. */
  void onTrialReply() {
    trialReplies++;
  }

  void onResolved(List<ConnectorChoice.Address> addresses) {
    resolved = addresses;
  }

  private boolean responds(ConnectorEndpoint endpoint, long now) {
    return isRecent(seriesOf(endpoint), now);
  }

  private boolean isRecent(Replies series, long now) {
    long gap = now < burstUntil ? 0 : 2 * interval(now);
    return now - series.last() <= gap + MIN_INTERVAL_MILLIS / 2 + quality.exchangeMillis();
  }

  /** Returns the period in which all ports of an endpoint have responded. */
  private Replies seriesOf(ConnectorEndpoint endpoint) {
    return portsOf(endpoint).stream()
        .map(port -> replies.getOrDefault(port, new Replies(NEVER, NEVER)))
        .reduce((a, b) -> new Replies(Math.max(a.first(), b.first()), Math.min(a.last(), b.last())))
        .orElseThrow();
  }

  private static List<IkeEndpoint> portsOf(ConnectorEndpoint endpoint) {
    var address = endpoint.ikeAddress();
    return endpoint.ikePorts().stream().map(port -> new IkeEndpoint(address, port)).toList();
  }

  /** Returns the remote end that the IKE daemon reports for a tunnel through the endpoint. */
  static IkeEndpoint tunnelOf(ConnectorEndpoint endpoint) {
    return portsOf(endpoint).getLast();
  }

  ConnectorChoice choice() {
    var learned = new LinkedHashSet<>(resolved);
    for (var each : remembered) {
      if (each.transport() != Transport.PROXY) {
        learned.add(new ConnectorChoice.Address(each.address(), 0));
      }
    }
    return new ConnectorChoice(current, trial, List.copyOf(learned));
  }

  List<ConnectorEndpoint> remembered() {
    return remembered;
  }

  /** Returns the endpoints that are in use or probed. */
  Stream<ConnectorEndpoint> active() {
    return Stream.of(Stream.ofNullable(current), probed.stream(), connected.stream())
        .flatMap(each -> each);
  }

  boolean isPaused(long now) {
    return now < pausedUntil;
  }

  boolean isSettled() {
    return !failing && trial == null;
  }

  /** Returns how each endpoint has failed, or nothing while the tunnel works. */
  Map<ConnectorEndpoint, String> failures(long now) {
    var all = new LinkedHashMap<ConnectorEndpoint, String>();
    for (var each : failing ? candidates : List.<ConnectorEndpoint>of()) {
      all.put(
          each, failures.getOrDefault(each, responds(each, now) ? "IKE responds" : "no response"));
    }
    return all;
  }
}
