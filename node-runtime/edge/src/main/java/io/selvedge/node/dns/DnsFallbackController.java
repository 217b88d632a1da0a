// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.dns;

import io.selvedge.dns.server.DnsServer;
import io.selvedge.dns.server.DnsServer.ListenEndpoint;
import io.selvedge.dns.server.ResolvConfReader;
import io.selvedge.driver.nft.service.DnsFallbackTable;
import io.selvedge.failure.FailureReporter;
import io.selvedge.model.Problem;
import io.selvedge.node.settings.DnsSettings;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.plan.service.DnsFallbackPlan;
import io.selvedge.plan.service.NodeDnsServerAddresses;
import io.selvedge.plan.service.ServiceDnsSnapshot;
import io.selvedge.socket.ExceptionLoggingScheduler;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.DatagramChannel;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ensures that pods get DNS answers while this agent is not running, answers the pods of other
 * nodes while their agents are not running, and reports the gap after a crash. Thread-safe. Only
 * {@link #close} blocks.
 *
 * <p>Other nodes are answered by a second {@link DnsServer}, so that they share no thread, cache or
 * limit with this node's own pods.
 */
public final class DnsFallbackController implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(DnsFallbackController.class);
  private final FailureReporter failure =
      new FailureReporter("dns-heartbeat", "restart the node agent");
  private static final String RULES_WARNING = "dns-fallback";
  private static final String SERVER_WARNING = "dns-fallback-server";
  private static final String GAP_WARNING = "dns-gap";
  private static final Duration GAP_WARNING_DURATION = Duration.ofDays(1);
  private static final Duration RETRY_DELAY = Duration.ofSeconds(30);

  /** The delay before the rules are checked, which limits the repair rate. */
  private static final Duration DRIFT_CHECK_DELAY = Duration.ofSeconds(1);

  /** The time that a stopping server gets to answer the queries that it has received. */
  private static final Duration DRAIN_TIME = Duration.ofMillis(500);

  private final DnsSettings settings;
  private final DnsFallbackTable table;
  private final NodeStatusRegistry statusRegistry;
  private final Consumer<String> audit;
  private final ScheduledThreadPoolExecutor worker =
      new ExceptionLoggingScheduler(Thread.ofVirtual().name("dns-fallback").factory());
  private final AtomicBoolean checkScheduled = new AtomicBoolean();

  /** The value of {@link System#nanoTime} when the local server first ran. */
  private final CompletableFuture<Long> servingSince = new CompletableFuture<>();

  /** Whether the previous agent's last heartbeat has been read, and may be overwritten. */
  private volatile boolean previousStateRead;

  /** Guarded by {@link #servingSince}, and unused once the worker has been shut down. */
  private @Nullable DatagramChannel heartbeatSocket;

  private volatile @Nullable DnsFallbackPlan desired;
  private @Nullable ServiceDnsSnapshot facts;
  private @Nullable DnsServer server;
  private boolean closed;

  /**
   * Creates the controller, and reads the previous agent's state in the background.
   *
   * @param audit receives the description of a gap, for the audit history
   */
  public DnsFallbackController(
      DnsSettings settings,
      DnsFallbackTable table,
      NodeStatusRegistry statusRegistry,
      Consumer<String> audit) {
    this.settings = settings;
    this.table = table;
    this.statusRegistry = statusRegistry;
    this.audit = audit;
    worker.setRejectedExecutionHandler(new ThreadPoolExecutor.DiscardPolicy());
    worker.execute(settings.enabled() ? this::readPreviousState : this::removeTable);
  }

  private void removeTable() {
    try {
      table.remove();
      failure.clear();
    } catch (IOException failed) {
      failure.persists("failed to remove the DNS fallback rules", failed);
      runAfter(RETRY_DELAY, this::removeTable);
    }
  }

  private void readPreviousState() {
    try {
      var age = table.timeSinceHeartbeat();
      if (age != null) {
        long lastHeartbeat = System.nanoTime() - age.toNanos();
        var _ =
            servingSince.thenAcceptAsync(
                since -> reportGap(Duration.ofNanos(since - lastHeartbeat)), worker);
      }
    } catch (IOException failed) {
      LOG.warn("failed to read the last DNS heartbeat: {}", failed.getMessage());
    }
    previousStateRead = true;
  }

  private void reportGap(Duration gap) {
    long seconds = Math.max(1, Math.ceilDiv(gap.toMillis(), 1_000));
    var warning =
        Problem.warning(
            "the previous agent did not stop cleanly, and did not serve DNS for up to %d s, until %s"
                .formatted(seconds, Instant.now().truncatedTo(ChronoUnit.SECONDS)),
            "see the previous agent's log for the cause");
    statusRegistry.setDnsGapSeconds(seconds);
    statusRegistry.problems().set(GAP_WARNING, warning);
    audit.accept(warning.toString());
    runAfter(GAP_WARNING_DURATION, () -> statusRegistry.problems().clear(GAP_WARNING));
  }

  /** Updates the rules and the server for other nodes. */
  synchronized void update(ServiceDnsSnapshot now, NodeDnsServerAddresses path) {
    facts = now;
    var plan = DnsFallbackPlan.of(now, settings.fallback(), path);
    if (!plan.equals(desired)) {
      desired = plan;
      worker.execute(this::reconcile);
    }
    serve();
  }

  /** Checks the rules soon, because another program may have changed them. */
  public void onTableChange() {
    checkAfter(DRIFT_CHECK_DELAY);
  }

  private void checkAfter(Duration delay) {
    if (checkScheduled.compareAndSet(false, true)) {
      runAfter(
          delay,
          () -> {
            checkScheduled.set(false);
            reconcile();
          });
    }
  }

  private void runAfter(Duration delay, Runnable task) {
    var _ = worker.schedule(task, delay.toMillis(), TimeUnit.MILLISECONDS);
  }

  private void reconcile() {
    var plan = desired;
    if (plan == null) {
      return;
    }
    try {
      if (table.apply(plan)) {
        LOG.debug("DNS fallback rules applied: {}", plan);
      }
      statusRegistry.problems().clear(RULES_WARNING);
    } catch (IOException failed) {
      statusRegistry
          .problems()
          .set(
              RULES_WARNING,
              Problem.warning(
                      "failed to install the DNS fallback rules: " + failed.getMessage(),
                      "use a kernel with nft_socket and conntrack zones")
                  .withDetails("to do without them, set selvedge.node.dns.fallback = off"));
      checkAfter(RETRY_DELAY);
    }
    if (!plan.listeners().isEmpty()) {
      startServer();
    }
  }

  private void startServer() {
    ServiceDnsSnapshot first;
    synchronized (this) {
      first = server == null ? facts : null;
    }
    try {
      if (first != null) {
        onStarted(new DnsServer(settings.fallbackServer(), first, this::onCondition));
      }
    } catch (RuntimeException failed) {
      statusRegistry
          .problems()
          .set(
              SERVER_WARNING,
              Problem.warning("failed to start the DNS fallback server: " + failed));
      checkAfter(RETRY_DELAY);
    }
  }

  private synchronized void onStarted(DnsServer started) {
    if (closed) {
      started.close();
    } else {
      server = started;
      serve();
    }
  }

  private void serve() {
    var now = facts;
    var plan = desired;
    if (server != null && now != null && plan != null) {
      server.admitNodes(source -> DnsFallbackPlan.clientNode(now, source));
      server.serve(
          now,
          plan.listeners().stream()
              .map(each -> new InetSocketAddress(each.toInetAddress(), DnsFallbackPlan.PORT))
              .map(each -> new ListenEndpoint(each, false))
              .collect(Collectors.toSet()));
    }
  }

  private void onCondition(DnsServer watched, DnsServer.Status condition) {
    statusRegistry
        .problems()
        .set(
            SERVER_WARNING,
            condition.bindErrors().entrySet().stream()
                .map(each ->
                    Problem.warning(
                        "the DNS fallback server cannot listen on %s (%s)"
                            .formatted(
                                ResolvConfReader.text(each.getKey().address()), each.getValue()),
                        "stop the program that uses the port"))
                .sorted()
                .findFirst()
                .orElse(null));
  }

  /** Sends heartbeats from the thread of the local server, so that they end if it hangs. */
  void watch(DnsServer local) {
    local.repeat(DnsFallbackTable.HEARTBEAT_INTERVAL, this::sendHeartbeat);
  }

  private void sendHeartbeat() {
    synchronized (servingSince) {
      servingSince.complete(System.nanoTime());
      try {
        if (previousStateRead && !worker.isShutdown()) {
          if (heartbeatSocket == null) {
            heartbeatSocket = DnsFallbackTable.openSignalSocket();
          }
          DnsFallbackTable.sendHeartbeat(heartbeatSocket);
          failure.clear();
        }
      } catch (IOException failed) {
        failure.retrying("failed to send a DNS heartbeat", failed);
      }
    }
  }

  /**
   * Redirects new queries, and waits briefly while the local server answers the remaining ones. The
   * rules stay installed.
   */
  @Override
  public void close() {
    synchronized (servingSince) {
      var _ = worker.shutdownNow();
    }
    if (servingSince.isDone()) {
      try (var _ = heartbeatSocket) {
        DnsFallbackTable.sendStop();
      } catch (IOException failed) {
        LOG.warn("failed to signal the stop of the DNS server: {}", failed.getMessage());
      }
      var plan = desired;
      if (plan != null && !plan.redirects().isEmpty()) {
        drain();
      }
    }
    synchronized (this) {
      closed = true;
      if (server != null) {
        server.close();
      }
    }
  }

  private static void drain() {
    try {
      Thread.sleep(DRAIN_TIME);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
