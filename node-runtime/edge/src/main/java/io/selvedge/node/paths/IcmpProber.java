// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.paths;

import io.selvedge.driver.icmp.IcmpEchoRequestFormat;
import io.selvedge.driver.icmp.IcmpPinger;
import io.selvedge.driver.icmp.IcmpPinger.PingSeries;
import io.selvedge.failure.FailureReporter;
import io.selvedge.model.IpAddress;
import io.selvedge.paths.HealthProbeHistory;
import io.selvedge.paths.PathQuality;
import io.selvedge.paths.PathRttLossEstimator;
import io.selvedge.paths.RemoteClusterProbeKind;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Probes a set of addresses from one local address. Its state is used only by the thread of the
 * {@link IcmpPinger}.
 *
 * <p>Each probe sends two packets through the IKE daemons at both ends, which is most of the load
 * on an idle node. Probes are therefore infrequent. The rate increases after more lost probes than
 * the path's usual loss explains; until then, each lost probe is only repeated.
 */
public final class IcmpProber implements Prober {
  private final FailureReporter reporter = new FailureReporter("probes", "restart the node agent");

  /**
   * The maximum number of probed addresses for which fast mode probes all addresses. With more
   * addresses, fast mode probes only those that are new or recently lost a probe.
   */
  private static final int FAST_ALL_MAX_ADDRESSES = 8;

  /**
   * The address count above which fast health probing is disabled. Otherwise a connector would be
   * constantly busy probing some edge that has lost a packet.
   */
  private static final int FAST_MAX_ADDRESSES = 64;

  /** The maximum number of addresses whose lost probes are repeated at the same time. */
  private static final int MAX_REPEATED = 16;

  /** The delay before the next attempt if probes cannot be sent. */
  private static final int RETRY_MILLIS = 1_000;

  /** The factor by which an overloaded host slows down fast health probes to many addresses. */
  private static final int BUSY_SLOWDOWN = 4;

  /**
   * The number of replies after which an address that had lost probes is considered stable again.
   */
  private static final int RECOVERY_REPLIES = 10;

  private final IcmpPinger pinger;
  private final IcmpEchoRequestFormat format;
  private final Purpose purpose;
  private final Listener listener;
  private final ProbeRateController probeRate;
  private final Runnable onFastMode = this::wake;

  /** The arguments of the last call of {@link #watch}. */
  private List<SortedSet<IpAddress>> requested = List.of(new TreeSet<>(), new TreeSet<>());

  private SortedSet<IpAddress> watched = new TreeSet<>();
  private SortedSet<IpAddress> alwaysProbed = new TreeSet<>();
  private final Set<IpAddress> answering = new HashSet<>();
  private final Map<IpAddress, PathRttLossEstimator> estimators = new HashMap<>();

  /** The time of the first lost probe for each address since its last reply. */
  private final Map<IpAddress, Long> lostSince = new HashMap<>();

  private final Set<IpAddress> repeated = new HashSet<>();

  private final SortedSet<IpAddress> suspects = new TreeSet<>();
  private final Map<IpAddress, Integer> answers = new HashMap<>();
  private final Set<IpAddress> extended = new HashSet<>();
  private Runnable stopSeries = () -> {};
  private @Nullable SeriesListener current;
  private @Nullable SeriesListener routine;
  private long nextSeriesAt;
  private long othersDueAt = Long.MIN_VALUE;
  private boolean failing;

  /** Whether the probe rate has increased since the current series was chosen. */
  private volatile boolean woken;

  /**
   * The purpose of a prober, which determines its normal and idle intervals and shortest timeout.
   */
  public enum Purpose {
    /** Checks that a tunnel is still healthy. Traffic is lost until a failure is detected. */
    PATH(2_000, 30_000, 250),

    /**
     * Checks each of several connectors frequently, because another connector could take over
     * immediately.
     */
    CONNECTOR(400, 15_000, 250),

    /** Checks that pod traffic passes, which the probes of the tunnel itself do not show. */
    HEALTH(15_000, 500),
    /** Checks pod traffic within the cloud, where probes use no tunnel and are cheap. */
    IN_CLOUD(500, 400),
    /** Checks a path to a remote cluster on which pod traffic depends, at a constant rate. */
    CLUSTER(RemoteClusterProbeKind.FAST.periodMillis(), RemoteClusterProbeKind.TIMEOUT_MILLIS),
    /** Checks any other tunnel to a remote cluster, at a constant rate. */
    IDLE_CLUSTER(RemoteClusterProbeKind.SLOW.periodMillis(), RemoteClusterProbeKind.TIMEOUT_MILLIS);

    private final int periodMillis;
    private final int idlePeriodMillis;
    private final int timeoutMillis;

    Purpose(int periodMillis, int timeoutMillis) {
      this(periodMillis, periodMillis, timeoutMillis);
    }

    Purpose(int periodMillis, int idlePeriodMillis, int timeoutMillis) {
      this.periodMillis = periodMillis;
      this.idlePeriodMillis = idlePeriodMillis;
      this.timeoutMillis = timeoutMillis;
    }

    public int periodMillis(boolean idle) {
      return idle ? idlePeriodMillis : periodMillis;
    }

    /**
     * Returns the number of rounds after which a new series starts, so that firewalls see a new
     * flow. This detects a stateful firewall that passes only established flows and would block a
     * pod's new connections.
     */
    private long roundsPerFlow() {
      return switch (this) {
        case HEALTH -> 1;
        case IN_CLOUD -> 10;
        case PATH, CONNECTOR, CLUSTER, IDLE_CLUSTER -> PingSeries.ENDLESS;
      };
    }

    /**
     * Returns the timeout of fast probes, which is four probe intervals for path probes and five
     * otherwise. A failed direct path thus has two timeouts by the time the relay has replied five
     * times.
     */
    private int fastTimeoutMillis(int periodMillis) {
      return Math.clamp((this == PATH ? 4L : 5L) * periodMillis, 500, 7_500);
    }
  }

  /** Receives the result of each probe. May be called from any thread, and must not block. */
  public interface Listener {
    /** Reports a reply with its round-trip time in milliseconds. */
    void answered(IpAddress address, double millis);

    /** Reports that a probe to the address timed out. Its reply may still be reported. */
    default void missed(IpAddress address) {}

    /** Returns a listener that passes each result to this listener, and then to another. */
    default Listener andThen(Listener next) {
      return new Listener() {
        @Override
        public void answered(IpAddress address, double millis) {
          Listener.this.answered(address, millis);
          next.answered(address, millis);
        }

        @Override
        public void missed(IpAddress address) {
          Listener.this.missed(address);
          next.missed(address);
        }
      };
    }
  }

  /**
   * Creates a prober that sends from {@code source} with the given IP TOS value.
   *
   * @param pinger sends from the network namespace that has the source address
   * @param probeRate the probe rate shared by the node's probers
   */
  public IcmpProber(
      IcmpPinger pinger,
      IpAddress source,
      int tos,
      Purpose purpose,
      Listener listener,
      ProbeRateController probeRate) {
    this.pinger = pinger;
    this.format = new IcmpEchoRequestFormat(source, tos, 0, false);
    this.purpose = purpose;
    this.listener = listener;
    this.probeRate = probeRate;
    probeRate.addListener(onFastMode);
  }

  @Override
  public synchronized void watch(SortedSet<IpAddress> addresses, SortedSet<IpAddress> continuous) {
    if (!requested.equals(List.of(addresses, continuous))) {
      var copy = List.<SortedSet<IpAddress>>of(new TreeSet<>(addresses), new TreeSet<>(continuous));
      requested = copy;
      pinger.execute(() -> setTargets(copy.getFirst(), copy.getLast()));
    }
  }

  @Override
  public void probeFast(SortedSet<IpAddress> addresses) {
    var copy = List.copyOf(addresses);
    pinger.execute(() -> {
      suspects.addAll(copy);
      suspects.retainAll(watched);
      probeRate.startFastMode();
    });
  }

  @Override
  public void close() {
    probeRate.removeListener(onFastMode);
    watch(new TreeSet<>(), new TreeSet<>());
  }

  private void wake() {
    woken = true;
    pinger.execute(() -> {
      if (woken && (needsFastSeries() || (current != null && current.isOutdated()))) {
        restart(0);
      }
    });
  }

  private void setTargets(SortedSet<IpAddress> addresses, SortedSet<IpAddress> continuous) {
    var added = new TreeSet<>(addresses);
    added.removeAll(watched);
    continuous.stream().filter(address -> !alwaysProbed.contains(address)).forEach(added::add);
    probeRate.addAddresses(addresses.size() - watched.size());
    watched = addresses;
    alwaysProbed = continuous;
    suspects.addAll(added);
    suspects.retainAll(watched);
    answering.retainAll(watched);
    estimators.keySet().retainAll(watched);
    lostSince.keySet().retainAll(watched);
    repeated.retainAll(watched);
    answers.clear();
    extended.clear();
    if (current != null && !current.fast && purpose == Purpose.HEALTH && !hasFastMode()) {
      // The other targets wait for the next round, or every new peer would cause a round.
      if (!added.isEmpty()) {
        var once = new PingSeries(format, List.copyOf(added), 1, 0, purpose.timeoutMillis);
        var _ = pinger.start(once, 0, new SeriesListener(false, 0));
      }
      long delay = nextSeriesAt - probeRate.nowMillis();
      if (delay > 0) {
        restart((int) delay);
      }
      return;
    }
    if (!added.isEmpty()) {
      probeRate.startFastMode();
    }
    restart(0);
  }

  /** Replaces the current series by the one that the targets and the probe rate require. */
  private void restart(int delayMillis) {
    stopSeries.run();
    current = null;
    nextSeriesAt = probeRate.nowMillis() + delayMillis;
    if (!probeRate.isFast()) {
      suspects.stream().filter(this::isUndecided).findFirst().ifPresent(this::suspect);
    }
    woken = false;
    var fast = probeRate.isFast() ? List.copyOf(fastTargets()) : List.<IpAddress>of();
    if (!fast.isEmpty()) {
      int period = fastMillis();
      int timeout = purpose.fastTimeoutMillis(period);
      var burst = new PingSeries(format, fast, ProbeRateController.BURST_PROBES, period, timeout);
      current = new SeriesListener(true, period);
      stopSeries = pinger.start(burst, failing ? delayMillis : 0, current);
      probeOthersIfDue(fast);
      return;
    }
    suspects.clear();
    answers.clear();
    extended.clear();
    if (!alwaysProbed.isEmpty()) {
      var series =
          new PingSeries(
              format,
              List.copyOf(alwaysProbed),
              purpose.roundsPerFlow(),
              slowMillis(),
              purpose.timeoutMillis);
      current = new SeriesListener(false, series.periodMillis());
      stopSeries = pinger.start(series, delayMillis, current);
    }
  }

  /** Keeps the health of the other addresses current, because fast mode can last indefinitely. */
  private void probeOthersIfDue(List<IpAddress> fast) {
    var others = alwaysProbed.stream().filter(address -> !fast.contains(address)).toList();
    if (!others.isEmpty() && probeRate.nowMillis() >= othersDueAt) {
      othersDueAt = probeRate.nowMillis() + Purpose.HEALTH.periodMillis;
      routine = new SeriesListener(false, 0);
      var _ = pinger.start(new PingSeries(format, others, 1, 0, purpose.timeoutMillis), 0, routine);
    }
  }

  /**
   * Returns whether an address needs more probes to determine its health. This is the case while
   * loss or a stall can explain its lost probes, and once per incident if it replies again.
   */
  private boolean isUndecided(IpAddress address) {
    var since = lostSince.get(address);
    return since == null
        ? extended.add(address)
        : !quality(address).hasFailed(HealthProbeHistory.DOWN_THRESHOLD)
            // The margin lets a probe time out after the longest stall.
            || probeRate.nowMillis() - since < PathQuality.STALL_MILLIS + purpose.timeoutMillis;
  }

  private PathQuality quality(IpAddress address) {
    var estimator = estimators.get(address);
    return estimator == null ? PathQuality.UNKNOWN : estimator.quality();
  }

  private void suspect(IpAddress address) {
    suspects.add(address);
    probeRate.startFastMode(quality(address).timeoutMillis());
  }

  private int slowMillis() {
    return purpose.periodMillis(probeRate.isIdle());
  }

  private boolean needsFastSeries() {
    return probeRate.isFast() && !fastTargets().isEmpty();
  }

  private boolean hasConstantRate() {
    return purpose == Purpose.CLUSTER || purpose == Purpose.IDLE_CLUSTER;
  }

  private boolean hasFastMode() {
    return !hasConstantRate() && (purpose == Purpose.PATH || watched.size() <= FAST_MAX_ADDRESSES);
  }

  /**
   * Returns the fast probe interval. An overloaded host slows down health probes, because path
   * selection does not depend on them and relayed probes also load a connector.
   */
  private int fastMillis() {
    boolean slowDown =
        purpose == Purpose.HEALTH
            && watched.size() > FAST_ALL_MAX_ADDRESSES
            && probeRate.isSlowed();
    return (slowDown ? BUSY_SLOWDOWN : 1) * probeRate.periodMillis();
  }

  /**
   * Returns the addresses to probe at the fast rate. Paths are compared with each other, so path
   * probes always use the same rate for all addresses.
   */
  private Set<IpAddress> fastTargets() {
    if (!hasFastMode()) {
      return Set.of();
    }
    return purpose == Purpose.PATH || watched.size() <= FAST_ALL_MAX_ADDRESSES ? watched : suspects;
  }

  private void answered(IpAddress address, double millis) {
    var before = quality(address);
    estimators.computeIfAbsent(address, _ -> new PathRttLossEstimator()).addSample(millis);
    answering.add(address);
    lostSince.remove(address);
    listener.answered(address, millis);
    boolean lossy = before.attempts() > 1 && !before.hasFailed(1);
    if (before.hasFailed(1)) {
      suspect(address); // Confirm the recovery with more than one reply.
    }
    if (suspects.contains(address)
        && (answers.merge(address, 1, Integer::sum) >= RECOVERY_REPLIES
            || (lossy && before.isSuspect()))) {
      suspects.remove(address);
      answers.remove(address);
      extended.remove(address);
    }
  }

  private void missed(IpAddress address) {
    listener.missed(address);
    if (!watched.contains(address)) {
      return;
    }
    estimators.computeIfAbsent(address, _ -> new PathRttLossEstimator()).addTimeout();
    lostSince.putIfAbsent(address, probeRate.nowMillis());
    if (!answering.contains(address) || hasConstantRate()) {
      return;
    }
    if (hasFastMode() && quality(address).isSuspect()) {
      answering.remove(address);
      suspect(address);
    } else if (!(probeRate.isFast() && fastTargets().contains(address))
        && isUndecided(address)
        && repeated.size() < MAX_REPEATED
        && repeated.add(address)) {
      var single = new PingSeries(format, List.of(address), 1, 0, purpose.timeoutMillis);
      var _ = pinger.start(single, 0, new SeriesListener(false, 0));
    }
  }

  /** Receives the results of one series. */
  private final class SeriesListener implements IcmpPinger.AdaptiveTimeoutListener {
    private final boolean fast;
    private final int periodMillis;

    SeriesListener(boolean fast, int periodMillis) {
      this.fast = fast;
      this.periodMillis = periodMillis;
    }

    /** Returns whether the node has become idle or active since this slow series started. */
    boolean isOutdated() {
      return !fast && periodMillis != slowMillis();
    }

    /**
     * Replaces a fast series as soon as the node's shared fast mode ends. Reply counts are compared
     * across probers, so one prober that stayed fast would make the others' addresses appear
     * unresponsive. The rate is also checked for a slow series, because the prober gets no callback
     * for a loss that occurs while fast mode is already active.
     */
    @Override
    public void onEcho(IcmpPinger.EchoResult echo) {
      boolean isCurrent = equals(current);
      failing &= !isCurrent;
      repeated.remove(echo.target());
      if (echo.isAnswered()) {
        onLateReply(echo);
      } else if (isCurrent || equals(routine) || lostSince.containsKey(echo.target())) {
        // The losses of an earlier series are outdated once the address has replied again.
        missed(echo.target());
      }
      // The next burst must not wait for the slowest address, or the others would miss it.
      boolean endsBurst =
          fast && echo.isAnswered() && echo.round() == ProbeRateController.BURST_PROBES - 1;
      if (!equals(current)) {
        return;
      }
      if (endsBurst || (fast ? !probeRate.isFast() : needsFastSeries()) || isOutdated()) {
        restart(0);
      }
    }

    @Override
    public void onLateReply(IcmpPinger.EchoResult echo) {
      if (watched.contains(echo.target())) {
        answered(echo.target(), echo.millis());
      }
    }

    @Override
    public int timeoutMillis(IpAddress target) {
      return quality(target).timeoutMillis();
    }

    @Override
    public void onEnd(@Nullable IOException failure) {
      if (!equals(current)) {
        return; // A single repeated probe has ended.
      }
      if (failure == null) {
        reporter.clear();
      } else {
        reporter.retrying("cannot send probes", failure);
      }
      failing = failure != null;
      restart(failing ? RETRY_MILLIS : fast ? 0 : periodMillis);
    }
  }
}
