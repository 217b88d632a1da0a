// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.dns;

import io.selvedge.driver.CommandRunner;
import io.selvedge.driver.ip.ProbePodNamespace;
import io.selvedge.driver.nft.FirewallDropLog;
import io.selvedge.driver.nft.FirewallDropLog.BlockedTraffic;
import io.selvedge.driver.nft.LegacyIptables;
import io.selvedge.driver.nft.RequiredTraffic;
import io.selvedge.driver.nft.service.DnsNatTable;
import io.selvedge.model.Problem;
import io.selvedge.node.status.ActiveProblems;
import io.selvedge.node.status.MonotonicClock;
import io.selvedge.plan.service.NodeDnsServerAddresses;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Maintains the NAT rules that deliver the pods' queries to the node's DNS server, and raises a
 * fault while queries from the probe pod are not answered. No program is run while the rules are
 * unchanged and the queries are answered. Thread-safe.
 */
public final class PodDnsRedirectManager implements AutoCloseable {
  /** The component name of the fault that is raised while pods get no DNS answers. */
  static final String PATH_FAULT = "pod-dns";

  static final String RULES_FAULT = "dns-rules";

  private static final Logger LOG = LoggerFactory.getLogger(PodDnsRedirectManager.class);
  private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(2);

  /**
   * The timeout of a query whose failure raises the fault. It equals that of a pod's resolver, so
   * that slow answers on an overloaded host are not a fault.
   */
  private static final Duration LAST_QUERY_TIMEOUT = Duration.ofSeconds(5);

  private static final long INTERVAL_MILLIS = 10_000;

  /**
   * The number of probes of which one includes TCP while the host's network does not change. A
   * query over TCP costs three times as much CPU time as one over UDP.
   */
  private static final int TCP_EVERY = 6;

  private static final long RETRY_MILLIS = 1_000;
  private static final long DIAGNOSIS_INTERVAL_MILLIS = 20_000;

  /** The minimum time between two passes, which limits the repair rate. */
  private static final long MIN_PAUSE_MILLIS = 500;

  /** The number of consecutive failures that raise the fault. A busy host can lose one query. */
  private static final int FAILURE_THRESHOLD = 3;

  private final DnsNatTable table;
  private final PodDnsProbe probe;
  private final FirewallDropLog drops;
  private final ActiveProblems problems;
  private final LongSupplier hostChanges;
  private final Duration probeTimeout;
  private final Duration lastProbeTimeout;
  private final Semaphore wakeUps = new Semaphore(0);
  private final AtomicBoolean tableChanged = new AtomicBoolean();
  private final Thread worker = Thread.ofVirtual().name("pod-dns").unstarted(this::run);
  private volatile @Nullable NodeDnsServerAddresses desired;
  private volatile boolean listening;

  // Only the worker uses these fields.
  private int failures;
  private int probes;
  private List<Object> probedState = List.of();
  private long probeDue = Long.MIN_VALUE;
  private long diagnosisDue = Long.MIN_VALUE;

  /**
   * Creates a monitor that starts with the first path.
   *
   * @param hostChanges a counter of the changes to the host's network and to foreign firewall rules
   */
  public PodDnsRedirectManager(
      CommandRunner host,
      ProbePodNamespace pod,
      FirewallDropLog drops,
      ActiveProblems problems,
      LongSupplier hostChanges) {
    this(host, pod, drops, problems, hostChanges, QUERY_TIMEOUT, LAST_QUERY_TIMEOUT);
  }

  PodDnsRedirectManager(
      CommandRunner host,
      ProbePodNamespace pod,
      FirewallDropLog drops,
      ActiveProblems problems,
      LongSupplier hostChanges,
      Duration probeTimeout,
      Duration lastProbeTimeout) {
    this.probeTimeout = probeTimeout;
    this.lastProbeTimeout = lastProbeTimeout;
    this.hostChanges = hostChanges;
    this.table = new DnsNatTable(host);
    this.probe = new PodDnsProbe(host, pod);
    this.problems = problems;
    this.drops = drops;
  }

  /** Sets the desired path. The first call starts the monitor. */
  synchronized void update(NodeDnsServerAddresses path) {
    var previous = desired;
    desired = path;
    if (previous == null) {
      worker.start();
    } else if (!path.equals(previous)) {
      wakeUps.release();
    }
  }

  /** Sets whether the server listens on all of its pod addresses. Only then is it probed. */
  void setListening(boolean now) {
    listening = now;
  }

  /** Verifies the NAT rules soon, because another program may have changed them. */
  public void onTableChange() {
    if (!tableChanged.getAndSet(true)) {
      wakeUps.release();
    }
  }

  /**
   * Sends queries from the probe pod now. Returns the reason why pods get no answers, or null if
   * the queries are answered or cannot be sent.
   */
  @Nullable String check() {
    var path = desired;
    var failure = path == null ? null : firstFailure(path, QUERY_TIMEOUT, true);
    if (failure == null) {
      return null;
    }
    boolean blocked = drops.all().stream().anyMatch(each -> each.traffic() == RequiredTraffic.DNS);
    var cause = problems.faults().get(blocked ? FirewallDropLog.FAULT : PATH_FAULT);
    return Objects.requireNonNullElse(cause, failure.summary());
  }

  private void run() {
    try {
      while (!Thread.currentThread().isInterrupted()) {
        var path = desired;
        if (path != null) {
          applyRules(path);
          probeIfDue(path);
        }
        long pauseUntil = now() + MIN_PAUSE_MILLIS;
        var _ = wakeUps.tryAcquire(Math.max(probeDue, pauseUntil) - now(), TimeUnit.MILLISECONDS);
        if (now() < pauseUntil) {
          Thread.sleep(Duration.ofMillis(pauseUntil - now()));
        }
        var _ = wakeUps.drainPermits();
      }
    } catch (InterruptedException closed) {
      Thread.currentThread().interrupt();
    }
  }

  private void applyRules(NodeDnsServerAddresses path) {
    try {
      table.apply(path, tableChanged.getAndSet(false));
      problems.clear(RULES_FAULT);
    } catch (IOException failed) {
      raise(
          RULES_FAULT,
          Problem.error("failed to apply the NAT rules for DNS: " + failed.getMessage()));
    }
  }

  private void probeIfDue(NodeDnsServerAddresses path) {
    if (now() < probeDue) {
      return;
    }
    var timeout = failures + 1 < FAILURE_THRESHOLD ? probeTimeout : lastProbeTimeout;
    var failure = listening ? firstFailure(path, timeout, isTcpDue(path)) : null;
    failures = failure == null ? 0 : failures + 1;
    if (failure == null) {
      problems.clear(PATH_FAULT);
      drops.set(PATH_FAULT, List.of());
      diagnosisDue = Long.MIN_VALUE;
    } else if (failures >= FAILURE_THRESHOLD && now() >= diagnosisDue) {
      diagnosisDue = now() + DIAGNOSIS_INTERVAL_MILLIS;
      var blocked = new ArrayList<BlockedTraffic>();
      raise(PATH_FAULT, diagnose(path, failure, blocked));
      drops.set(PATH_FAULT, blocked);
    }
    probeDue = now() + (failure == null ? INTERVAL_MILLIS : RETRY_MILLIS);
  }

  /** Returns whether a probe must include TCP. Changes of iptables-legacy cause no events. */
  private boolean isTcpDue(NodeDnsServerAddresses path) {
    var before = probedState;
    probedState = List.of(path, hostChanges.getAsLong());
    return probes++ % TCP_EVERY == 0
        || failures > 0
        || !probedState.equals(before)
        || LegacyIptables.hasTables(false)
        || LegacyIptables.hasTables(true);
  }

  private PodDnsProbe.@Nullable Failure firstFailure(
      NodeDnsServerAddresses path, Duration timeout, boolean tcp) {
    try {
      return probe.firstFailure(path, timeout, tcp);
    } catch (IOException noProbePod) {
      // The reconciler recreates the probe pod, and reports a fault if that fails.
      LOG.debug("failed to send DNS queries from the probe pod", noProbePod);
      return null;
    }
  }

  private @Nullable Problem diagnose(
      NodeDnsServerAddresses path, PodDnsProbe.Failure failure, List<BlockedTraffic> blocked) {
    try {
      return probe.diagnose(path, failure, blocked);
    } catch (IOException | RuntimeException failed) {
      return Problem.symptom(failure.summary())
          .withDetails("failed to trace the queries: " + failed);
    }
  }

  /** Raises a fault, unless closing the monitor has interrupted the failed operation. */
  private void raise(String code, @Nullable Problem fault) {
    if (!Thread.currentThread().isInterrupted()) {
      problems.set(code, fault);
    }
  }

  private static long now() {
    return MonotonicClock.nowMillis();
  }

  /** Stops the monitor. The NAT rules stay installed. */
  @Override
  public void close() {
    worker.interrupt();
  }
}
