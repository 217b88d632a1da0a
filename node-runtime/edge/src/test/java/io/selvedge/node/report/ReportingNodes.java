// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.report;

import static org.awaitility.Awaitility.await;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.actor.testkit.typed.javadsl.ManualTime;
import akka.actor.typed.ActorRef;
import com.typesafe.config.ConfigFactory;
import io.selvedge.disk.InMemoryFileStorage;
import io.selvedge.model.AuditEventCause;
import io.selvedge.model.Report;
import io.selvedge.node.core.NodeAgentInputEvent;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.node.testing.SmallFabric;
import io.selvedge.replication.gossip.GossipRateLimitTier;
import io.selvedge.replication.record.RecordSigner;
import io.selvedge.report.OutboxSettings;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Starts reports actors for the nodes of a {@link SmallFabric}. All nodes report to the connector,
 * which is node 0. Their timers and clocks advance only during {@link #advanceUntil}.
 */
public final class ReportingNodes implements AutoCloseable {
  private static final OutboxSettings SETTINGS =
      new OutboxSettings(
          1 << 20,
          1_090,
          16,
          Duration.ofMillis(100),
          Duration.ofSeconds(1),
          GossipRateLimitTier.AUTHORITY);
  private static final int QUEUE_CAPACITY = 1_000;
  private static final Duration STEP = Duration.ofSeconds(1);

  private final ActorTestKit kit =
      ActorTestKit.create(ManualTime.config().withFallback(ConfigFactory.load("fabric")));
  private final AtomicReference<Instant> now = new AtomicReference<>(Instant.now());
  private final SmallFabric fabric;
  private final DatagramTransport.Factory network;
  private long starts;

  public ReportingNodes(SmallFabric fabric, DatagramTransport.Factory network) {
    this.fabric = fabric;
    this.network = network;
  }

  /**
   * A running reports actor with its input queue, its status registry, and the inputs that the
   * actor has sent to the node core.
   */
  public record RunningReporter(
      ActorRef<ReportOutboxActor.Command> actor,
      ReportQueue queue,
      NodeStatusRegistry statusRegistry,
      Queue<NodeAgentInputEvent> inputs) {
    public void report(List<Report> reports) {
      queue.offer(reports);
    }

    int depth() {
      var status = statusRegistry.reports().outbox();
      return status == null ? 0 : status.depth();
    }

    public boolean isEmpty() {
      var status = statusRegistry.reports().outbox();
      return status != null && status.epoch() > 0 && status.depth() == 0;
    }
  }

  RunningReporter start(
      int node, InMemoryFileStorage disk, RecordSigner signer, @Nullable AuditReportSink sink) {
    return start(node, disk, signer, sink, new ReportQueue(QUEUE_CAPACITY));
  }

  /**
   * Starts a reports actor with an existing queue, which may contain reports that an earlier actor
   * did not process.
   */
  public RunningReporter start(
      int node,
      InMemoryFileStorage disk,
      RecordSigner signer,
      @Nullable AuditReportSink sink,
      ReportQueue queue) {
    var statusRegistry = new NodeStatusRegistry();
    var inputs = new ConcurrentLinkedQueue<NodeAgentInputEvent>();
    statusRegistry
        .problems()
        .setListener((fault, resolved) ->
            queue.offer(
                new Report.Fault(fault.code(), resolved, AuditEventCause.of(fault.toString()))));
    var actor =
        kit.spawn(
            ReportOutboxActor.create(
                new ReportOutboxActor.Dependencies(
                    SmallFabric.subject(node),
                    signer,
                    disk,
                    SETTINGS,
                    queue,
                    new PerSenderGossipRejectionCounter(),
                    network,
                    sink,
                    statusRegistry,
                    inputs::add,
                    now::get,
                    now::get,
                    1_000L * ++starts)));
    actor.tell(new ReportOutboxActor.UpdateView(fabric.view()));
    actor.tell(new ReportOutboxActor.AddressAssigned(fabric.address(node)));
    actor.tell(
        new ReportOutboxActor.UpdateReachablePeers(new TreeSet<>(Set.of(SmallFabric.subject(0)))));
    return new RunningReporter(actor, queue, statusRegistry, inputs);
  }

  /** Advances the time in steps until the condition is true. */
  public void advanceUntil(Callable<Boolean> condition) {
    await()
        .atMost(Duration.ofMinutes(1))
        .pollInterval(Duration.ofMillis(10))
        .until(() -> {
          if (condition.call()) {
            return true;
          }
          now.updateAndGet(before -> before.plus(STEP));
          ManualTime.get(kit.system()).timePasses(STEP);
          return false;
        });
  }

  /** Stops the actor and waits until it has terminated. */
  public void stop(RunningReporter reporter) {
    kit.stop(reporter.actor());
  }

  @Override
  public void close() {
    kit.shutdownTestKit();
  }
}
