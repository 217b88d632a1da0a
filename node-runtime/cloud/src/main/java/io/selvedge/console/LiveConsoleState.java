// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.console;

import io.selvedge.actors.audit.FabricStatus;
import io.selvedge.api.FabricStatusWithHealth;
import io.selvedge.console.ConsoleSnapshot.NodeRow;
import io.selvedge.json.Json;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Problem;
import io.selvedge.model.TextFormatting;
import io.selvedge.node.diagnostics.DiagnosticsRequest;
import io.selvedge.node.diagnostics.DiagnosticsRequest.Health.Time;
import io.selvedge.node.diagnostics.FabricProblem;
import io.selvedge.node.diagnostics.NodeStatistics;
import io.selvedge.node.diagnostics.RemoteClusterReport;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Follows the present state of the fabric for all viewers together. Thread-safe.
 *
 * <p>One thread polls the audit log while the console has viewers, so a slow or failed database
 * never blocks a request. Nodes send their reports regardless of the console. Their only additional
 * work is one datagram with statistics a minute, and the health check of {@code selvedge doctor},
 * which runs rarely.
 */
final class LiveConsoleState implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(LiveConsoleState.class);

  private static final Duration POLL_INTERVAL = Duration.ofMillis(400);
  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(2);
  private static final Duration IDLE_TIMEOUT = Duration.ofMinutes(2);
  private static final Duration FIRST_READ_TIMEOUT = Duration.ofSeconds(5);

  /** The age of the last read at which the audit log is reported as unavailable. */
  private static final Duration AUDIT_TIMEOUT = Duration.ofSeconds(10);

  /** The age at which the health is evaluated again although the audit log has not changed. */
  private static final Duration MAX_HEALTH_AGE = Duration.ofSeconds(2);

  /** The age at which an unchanged state is computed again, to update its timestamps. */
  private static final Duration MAX_STATE_AGE = Duration.ofSeconds(5);

  /** The minimum time between two health checks, each of which costs an edge about 22 kB. */
  static final Duration CHECK_INTERVAL = Duration.ofMinutes(10);

  private final ConsoleDataSources sources;
  private final Runnable onIdle;

  private volatile @Nullable VersionedAuditStatus audit;
  private volatile @Nullable String auditFailure;
  private volatile @Nullable Instant checked;
  private volatile Instant lastRequest = Instant.EPOCH;

  // These fields are guarded by this.
  private @Nullable Thread poller;
  private CountDownLatch firstRead = new CountDownLatch(1);
  private @Nullable Thread checker;
  private Instant checkStarted = Instant.EPOCH;

  private @Nullable CachedState computed;
  private Instant compared = Instant.EPOCH;
  private long version;
  private boolean closed;

  /** A status from the audit log, with a number that increases when the status changes. */
  private record VersionedAuditStatus(
      FabricStatusWithHealth evaluated, long revision, Instant time, Instant evaluatedAt) {}

  /** The inputs whose change makes viewers reload. */
  private record ReloadTriggers(
      long revision,
      @Nullable String auditFailure,
      List<FabricProblem> problems,
      List<Problem> rejections,
      List<Map<String, @Nullable Object>> clusters,
      @Nullable Instant checked) {}

  private record CachedState(ReloadTriggers inputs, ConsoleState state, Instant time) {}

  /**
   * Creates the state without reading anything.
   *
   * @param onIdle called when the console has had no viewers for a while
   */
  LiveConsoleState(ConsoleDataSources sources, Runnable onIdle) {
    this.sources = sources;
    this.onIdle = onIdle;
  }

  /** Starts to follow the audit log, if necessary, so that the next request is fast. */
  synchronized CountDownLatch start() {
    lastRequest = sources.clock().instant();
    if (poller == null && !closed) {
      var latch = new CountDownLatch(1);
      firstRead = latch;
      // A platform thread, because a long computation would block other virtual threads.
      poller = Thread.ofPlatform().daemon().name("console-audit").start(() -> poll(latch));
    }
    return firstRead;
  }

  /** Returns the present state. Only the first call waits for the database, for a few seconds. */
  ConsoleState get() {
    var latch = start();
    try {
      if (!latch.await(FIRST_READ_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
        latch.countDown();
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
    return current();
  }

  @Override
  public synchronized void close() {
    // The threads are not interrupted, because an interrupt closes the file of an H2 database.
    closed = true;
  }

  private void poll(CountDownLatch latch) {
    try {
      while (isInUse()) {
        read();
        latch.countDown();
        Thread.sleep(auditFailure == null ? POLL_INTERVAL : RETRY_INTERVAL);
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  /** Returns whether the console has viewers, and frees the state if it has none. */
  private synchronized boolean isInUse() {
    if (!closed && !isOlder(lastRequest, IDLE_TIMEOUT)) {
      return true;
    }
    poller = null;
    audit = null;
    auditFailure = null;
    checked = null;
    computed = null;
    checkStarted = Instant.EPOCH;

    onIdle.run();
    return false;
  }

  @SuppressWarnings("ReferenceEquality") // An unchanged status is the same object.
  private void read() {
    var last = audit;
    var now = sources.clock().instant();
    FabricStatus status;
    var readAt = now;
    try {
      status = sources.audit().current(now);
      auditFailure = null;
    } catch (RuntimeException failed) {
      LOG.debug("failed to read the audit log for the console", failed);
      auditFailure = Objects.requireNonNullElse(auditFailure, TextFormatting.message(failed));
      if (last == null) {
        return;
      }
      status = last.evaluated().status();
      readAt = last.time();
    }
    boolean isSame = last != null && last.evaluated().status() == status;
    long revision = last == null ? 1 : last.revision() + (isSame ? 0 : 1);
    audit =
        last != null && isSame && !isOlder(last.evaluatedAt(), MAX_HEALTH_AGE)
            ? new VersionedAuditStatus(last.evaluated(), revision, readAt, last.evaluatedAt())
            : new VersionedAuditStatus(evaluate(status), revision, readAt, now);
  }

  private FabricStatusWithHealth evaluate(FabricStatus status) {
    return FabricStatusWithHealth.of(status, Time.PRESENT, sources.diagnostics());
  }

  private synchronized ConsoleState current() {
    var now = sources.clock().instant();
    var read = audit;
    var last = computed;
    long revision = read == null ? 0 : read.revision();
    if (last != null && last.inputs().revision() == revision && !isOlder(compared, POLL_INTERVAL)) {
      return last.state();
    }
    compared = now;
    var evaluated = read == null ? evaluate(statusFromRecords(now)) : read.evaluated();
    var health = evaluated.health();
    var clusters = health.clusters();
    var inputs =
        new ReloadTriggers(
            revision,
            auditFailure == null && (read == null || isOlder(read.time(), AUDIT_TIMEOUT))
                ? "the audit database has not answered yet"
                : auditFailure,
            health.problems(),
            health.rejections(),
            clusters.stream().map(LiveConsoleState::withoutAge).toList(),
            checked);
    if (last == null || !last.inputs().equals(inputs)) {
      version++;
    } else if (!isOlder(last.time(), MAX_STATE_AGE)) {
      return last.state();
    }
    var asOf = read == null ? now : read.time();
    var snapshot =
        new ConsoleSnapshot(
            evaluated,
            new ConsoleSnapshot.LiveFacts(
                sources.live().get().seen(),
                sources
                    .diagnostics()
                    .apply(new DiagnosticsRequest.Statistics())
                    .replyIfOk(NodeStatistics.ByNode.class)
                    .map(NodeStatistics.ByNode::nodes)
                    .orElse(Map.of()),
                sources.intent().get()));
    var problems = new ArrayList<>(ConsoleProblem.of(health, snapshot, asOf));
    var failure = inputs.auditFailure();
    if (failure != null) {
      var unreadable =
          Problem.error(
              "the audit log cannot be read, so the states of nodes and tunnels may be outdated",
              "check the authority's database; the network does not depend on it");
      problems.addFirst(
          ConsoleProblem.of(unreadable.withCode(ConsoleProblem.AUDIT).withDetails(failure), now));
    }
    var state =
        new ConsoleState(null, asOf, version, snapshot, problems, clusters, inputs.checked());
    computed = new CachedState(inputs, state, now);
    checkIfDue(now);
    return state;
  }

  /** Requests the statistics of a node, which a later state then contains. */
  void refresh(NodeRow node) {
    var address = node.fabricAddress();
    if (address != null) {
      var _ =
          sources
              .diagnostics()
              .apply(new DiagnosticsRequest.RefreshStatistics(IpAddress.parse(address)));
    }
  }

  private FabricStatus statusFromRecords(Instant now) {
    return new FabricStatus(
        now, null, now, sources.grantedNodes().get(), List.of(), List.of(), List.of());
  }

  private static Map<String, @Nullable Object> withoutAge(RemoteClusterReport cluster) {
    var fields = Json.fields(cluster);
    fields.remove("dataAgeSeconds");
    return fields;
  }

  private void checkIfDue(Instant now) {
    if (!closed
        && (checker == null || !checker.isAlive())
        && isOlder(checkStarted, CHECK_INTERVAL)) {
      checkStarted = now;

      checker = Thread.ofVirtual().name("console-checks").start(() -> check(now));
    }
  }

  private void check(Instant started) {
    try {
      // The node stores the replies, so the next evaluation includes them.
      if (sources.diagnostics().apply(new DiagnosticsRequest.Checks(null)).status() == 200) {
        checked = started;
      }
    } catch (RuntimeException failed) {
      LOG.debug("failed to run the health checks for the console", failed);
    }
  }

  /** Returns whether a time is older than an age, or the clock was set back by that much. */
  private boolean isOlder(Instant time, Duration age) {
    return Duration.between(time, sources.clock().instant()).abs().compareTo(age) >= 0;
  }
}
