// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node;

import akka.actor.typed.Behavior;
import akka.actor.typed.javadsl.Behaviors;
import io.selvedge.disk.DirectoryFileStorage;
import io.selvedge.model.AuditEventCause;
import io.selvedge.model.Bytes;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Report;
import io.selvedge.node.core.NodeAgentInputEvent;
import io.selvedge.node.diagnostics.NodeStatisticsCollector;
import io.selvedge.node.replication.GossipSocket;
import io.selvedge.node.report.AuditReportSink;
import io.selvedge.node.report.FaultReportLimiter;
import io.selvedge.node.report.PerSenderGossipRejectionCounter;
import io.selvedge.node.report.ReportOutboxActor;
import io.selvedge.node.report.ReportQueue;
import io.selvedge.node.settings.NodeIdentity;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.node.status.DriverOperationCounter;
import io.selvedge.node.status.FloodDetector;
import io.selvedge.node.status.MonotonicClock;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.replication.gossip.GossipRateLimitTier;
import io.selvedge.report.OutboxSettings;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Collects reports from the node agent's components, and creates the actor that delivers them to
 * the authority. Thread-safe. Submitting a report never blocks.
 */
final class AuditReportWiring {
  private static final int QUEUE_CAPACITY = 4_096;

  private final ReportQueue queue = new ReportQueue(QUEUE_CAPACITY);
  private final PerSenderGossipRejectionCounter rejections = new PerSenderGossipRejectionCounter();
  private final FaultReportLimiter faultLimiter = new FaultReportLimiter();
  private final SecureRandom random = new SecureRandom();

  void offer(List<Report> reports) {
    queue.offer(reports);
  }

  void rejected(String from, String reason) {
    rejections.count(from, reason);
  }

  void fault(String part, String message, boolean resolved) {
    if (faultLimiter.admit(part, resolved, MonotonicClock.CLOCK.instant())) {
      queue.offer(new Report.Fault(part, resolved, AuditEventCause.of(message)));
    }
  }

  /**
   * Reports a fault that had already ended when this process found it. {@link #fault} would omit
   * it, because the start of the fault was never reported.
   */
  void pastFault(String part, String message) {
    queue.offer(new Report.Fault(part, true, AuditEventCause.of(message)));
  }

  /**
   * Reports an operation if it repaired drift, that is, if it reverted a change made by another
   * program.
   */
  void operation(DriverOperationCounter.Operation operation) {
    if (operation.isDrift()) {

      queue.offer(
          new Report.DriftRepaired(
              operation.driver(), operation.count(), AuditEventCause.of(operation.cause())));
    }
  }

  /** Reports that a driver replaced something that was damaged. */
  void repaired(String driver, String reason) {
    queue.offer(new Report.DriftRepaired(driver, 1, AuditEventCause.of(reason)));
  }

  /**
   * Returns the behavior of the actor that delivers the queued reports. Each restart creates a new
   * actor with a new nonce.
   *
   * @param sink receives the reports of other nodes; null if this node does not run the authority
   */
  Behavior<ReportOutboxActor.Command> behavior(
      NodeSettings settings,
      NodeIdentity identity,
      NodeStatusRegistry statusRegistry,
      Consumer<NodeAgentInputEvent> core,
      @Nullable AuditReportSink sink,
      NodeStatisticsCollector statistics) {
    return Behaviors.setup(_ ->
        ReportOutboxActor.create(
            new ReportOutboxActor.Dependencies(
                identity.subject(),
                identity.signer(),
                DirectoryFileStorage.at(settings.dataDir().resolve("outbox")),
                OutboxSettings.DEFAULT.with(
                    settings.outboxBytes(), GossipRateLimitTier.of(identity.grant())),
                queue,
                rejections,
                (address, received) -> {
                  var socket =
                      GossipSocket.open(
                          address,
                          settings.gatewayPort(),
                          "reports",
                          rateLimited(statusRegistry.floodDetector(), statistics, received),
                          statusRegistry.problems());
                  statistics.sendWith(socket::send);
                  return socket;
                },
                sink,
                statusRegistry,
                core,
                InstantSource.system(),
                MonotonicClock.CLOCK,
                random.nextLong())));
  }

  private static BiConsumer<IpAddress, Bytes> rateLimited(
      FloodDetector floodDetector,
      NodeStatisticsCollector statistics,
      BiConsumer<IpAddress, Bytes> received) {
    return (from, datagram) -> {
      if (floodDetector.admitReport(from, MonotonicClock.CLOCK.instant())
          && !statistics.accept(from, datagram)) {
        received.accept(from, datagram);
      }
    };
  }
}
