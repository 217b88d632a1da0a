// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.report;

import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.DispatcherSelector;
import akka.actor.typed.PostStop;
import akka.actor.typed.PreRestart;
import akka.actor.typed.javadsl.AbstractBehavior;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.javadsl.Receive;
import akka.actor.typed.javadsl.TimerScheduler;
import io.selvedge.disk.FileStorage;
import io.selvedge.model.AuditEventCause;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Problem;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.Report;
import io.selvedge.node.core.NodeAgentInputEvent;
import io.selvedge.node.status.BuildVersion;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.node.timer.AdaptiveTicker;
import io.selvedge.replication.record.SignedEnvelope;
import io.selvedge.replication.record.Signer;
import io.selvedge.replication.trust.TrustedFabricView;
import io.selvedge.report.AuditReportOutbox;
import io.selvedge.report.OutboxSettings;
import io.selvedge.wire.ReportMessage;
import io.selvedge.wire.ReportMessageCodec;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The actor that runs a node's {@link AuditReportOutbox}. It moves reports from the queue to the
 * outbox, writes them to disk, sends them to a reachable connector and processes the
 * acknowledgements.
 *
 * <p>The actor runs on a dedicated thread, because disk I/O blocks. If the disk fails, reports lose
 * their durability but never their order.
 */
public final class ReportOutboxActor extends AbstractBehavior<ReportOutboxActor.Command> {
  /** The interval at which queued reports are written to disk as a batch. */
  private static final Duration TICK = Duration.ofMillis(500);

  private static final long REJECTIONS_INTERVAL_MILLIS = 10_000;

  /**
   * The number of queued reports at or below which the outbox certainly has free space, even if it
   * is configured with the smallest allowed size.
   */
  private static final int LOW_WATERMARK = 48;

  /** The number of ticks between two retries after a disk error. */
  private static final int DISK_RETRY_TICKS = 10;

  private static final String OUTBOX = "outbox";
  private static final String CLOCK = "clock";
  private static final String CORRUPT_MESSAGE =
      "the report outbox was corrupt, and was backed up as " + OutboxFile.BACKUP_NAME;

  /** The messages that the reports actor accepts. */
  public sealed interface Command {}

  /** Signals that the host has the node's fabric address, so the report socket can be bound. */
  public record AddressAssigned(IpAddress address) implements Command {}

  /** Updates the actor's view. */
  public record UpdateView(TrustedFabricView view) implements Command {}

  /** Updates the set of peers that are currently reachable. */
  public record UpdateReachablePeers(SortedSet<RecordSubjectId> peers) implements Command {
    public UpdateReachablePeers {
      peers = new TreeSet<>(peers);
    }
  }

  private record GatewayReply(
      ReportDatagramRouter.Sender from, ReportMessage.FromGateway message, Runnable done)
      implements Command {}

  private record Tick() implements Command {}

  /**
   * The dependencies of the {@link ReportOutboxActor}.
   *
   * @param nonce a value that is different for every start of the node
   * @param sink receives the reports of other nodes; null if this node is not a gateway
   */
  public record Dependencies(
      RecordSubjectId self,
      Signer signer,
      FileStorage disk,
      OutboxSettings settings,
      ReportQueue queue,
      PerSenderGossipRejectionCounter rejections,
      DatagramTransport.Factory transports,
      @Nullable AuditReportSink sink,
      NodeStatusRegistry statusRegistry,
      Consumer<NodeAgentInputEvent> core,
      InstantSource wallClock,
      InstantSource monotonicClock,
      long nonce) {}

  private final Dependencies deps;
  private final AdaptiveTicker<Command> ticker;
  private final OutboxFile file;
  private final AuditReportOutbox outbox;
  private final ReportGatewaySelector gateways;
  private final ClockSkewCheck skewCheck;
  private final @Nullable ActorRef<ReportGatewayActor.Command> gateway;
  private volatile @Nullable DatagramTransport
      transport; // volatile because the transport's threads also
  // read it
  private volatile @Nullable TrustedFabricView
      view; // volatile because the transport's threads also read it
  private @Nullable String failure;
  private long rejectionsTakenAt;
  private int diskRetryTicks;
  private long droppedBefore;
  private boolean acknowledged;

  private ReportOutboxActor(
      ActorContext<Command> context, TimerScheduler<Command> timers, Dependencies deps)
      throws IOException {
    super(context);
    this.deps = deps;
    this.rejectionsTakenAt = nowMillis();
    this.gateways = new ReportGatewaySelector(deps.self());
    this.file = OutboxFile.open(deps.disk());
    var found = file.contents();
    this.outbox =
        AuditReportOutbox.of(
            found.lines(),
            found.damaged(),
            deps.wallClock().instant(),
            deps.nonce(),
            deps.settings());
    this.skewCheck = new ClockSkewCheck(outbox.time(), nowMillis());
    if (found.corrupt()) {
      deps.statusRegistry().problems().set(OUTBOX, Problem.error(CORRUPT_MESSAGE));
    }
    outbox.add(
        new Report.Started(BuildVersion.CURRENT, AuditEventCause.of("the node agent started")),
        now());
    var sink = deps.sink();
    this.gateway =
        sink == null
            ? null
            : context.spawn(
                ReportGatewayActor.create(
                    deps.signer(), sink, deps.wallClock(), deps.monotonicClock()),
                "gateway",
                DispatcherSelector.defaultDispatcher());
    if (gateway != null) {
      context.watch(gateway); // If the gateway stops, this actor fails and both are
      // restarted.
    }
    deps.statusRegistry().registerQueue("intake", deps.queue()::backlog);
    ticker = new AdaptiveTicker<>(context, timers, new Tick(), TICK, AdaptiveTicker.IDLE_INTERVAL);
    deps.queue().onOffer(ticker::wake);
  }

  /** Creates the actor's behavior, which locks the disk and resumes from the stored outbox. */
  public static Behavior<Command> create(Dependencies deps) {
    return Behaviors.setup(context ->
        Behaviors.withTimers(timers -> {
          deps.disk().lock();
          try {
            return new ReportOutboxActor(context, timers, deps);
          } catch (IOException | RuntimeException failed) {
            deps.disk().close(); // otherwise the next start would find the disk locked
            throw failed;
          }
        }));
  }

  @Override
  public Receive<Command> createReceive() {
    return newReceiveBuilder()
        .onMessage(Tick.class, _ -> onTick())
        .onMessage(GatewayReply.class, this::onAnswer)
        .onMessage(AddressAssigned.class, this::onAddressAssigned)
        .onMessage(UpdateView.class, this::onUpdateView)
        .onMessage(UpdateReachablePeers.class, this::onUpdateReachable)
        .onSignal(PreRestart.class, _ -> onRestart())
        .onSignal(PostStop.class, _ -> release())
        .build();
  }

  private Behavior<Command> onTick() {
    if (nowMillis() - rejectionsTakenAt >= REJECTIONS_INTERVAL_MILLIS) {
      rejectionsTakenAt = nowMillis();
      deps.rejections().take().forEach(deps.queue()::offer);
    }
    var taken = deps.queue().drain();
    taken.reports().forEach(report -> outbox.add(report, now()));
    if (taken.dropped() > 0) {
      outbox.missed(taken.dropped(), now());
    }
    write();
    send();
    notifyIfDelivered();
    publishStatus();
    compareClocks();
    deps.statusRegistry().heartbeats().beat("reports");
    ticker.endTick(isIdle());
    return this;
  }

  /** Returns whether there is nothing to write or to send. */
  private boolean isIdle() {
    var status = outbox.status();
    return status.depth() == 0 && status.epoch() != 0 && failure == null;
  }

  private Behavior<Command> onAnswer(GatewayReply answer) {
    answer.done().run();
    boolean forThisNode = answer.message().node().equals(deps.signer().key());
    var currentView = view;
    var from = answer.from();
    if (forThisNode
        && currentView != null
        && ReportGatewaySelector.isGateway(currentView, from.address(), from.key())) {
      int depthBefore = outbox.status().depth();
      outbox.received(answer.message(), nowMillis());
      acknowledged |= outbox.status().depth() < depthBefore;
      skewCheck.onCloudTime(answer.message().now(), nowMillis());
      write();
      send();
      ticker.wake();
    }
    return this;
  }

  private void notifyIfDelivered() {
    var status = outbox.status();
    if (acknowledged && status.depth() <= LOW_WATERMARK) {
      acknowledged = false;
      deps.core()
          .accept(new NodeAgentInputEvent.ReportsDelivered(status.dropped() == droppedBefore));
      droppedBefore = status.dropped();
    }
  }

  /**
   * Notifies the core that reports may have been lost, because a restart discards those that were
   * not yet on disk.
   */
  private Behavior<Command> onRestart() throws IOException {
    deps.core().accept(new NodeAgentInputEvent.ReportsDelivered(false));
    return release();
  }

  private Behavior<Command> onAddressAssigned(AddressAssigned assigned) throws IOException {
    if (transport == null) {
      var receiver = new MessageForwarder(getContext().getSelf());
      var router =
          new ReportDatagramRouter(deps.self(), () -> view, receiver, deps.monotonicClock());
      deps.statusRegistry().registerQueue("answers", router::answers);
      if (gateway != null) {
        deps.statusRegistry().registerQueue("reports", router::reports);
      }
      transport = deps.transports().open(assigned.address(), router);
    }
    return this;
  }

  private Behavior<Command> onUpdateView(UpdateView update) {
    view = update.view();
    if (gateway != null) {
      gateway.tell(new ReportGatewayActor.UpdateView(update.view()));
    }
    return this;
  }

  private Behavior<Command> onUpdateReachable(UpdateReachablePeers reach) {
    gateways.reachable(reach.peers());
    return this;
  }

  /**
   * Writes the outbox's pending lines to disk. After a disk error the write is retried later, and
   * new reports are not sent until it succeeds.
   */
  private void write() {
    if (diskRetryTicks > 0 && --diskRetryTicks > 0) {
      return;
    }
    if (file.needsCompaction(outbox.status().bytes())) {
      outbox.compact();
    }
    try {
      file.write(outbox.pending());
      outbox.written();
      failure = null;
      deps.statusRegistry().problems().clear("reports-disk");
      deps.statusRegistry().problems().clear(OUTBOX);
    } catch (IOException failed) {
      failure = String.valueOf(failed.getMessage());
      deps.statusRegistry()
          .problems()
          .set(
              "reports-disk",
              Problem.error(
                  "failed to write reports to disk: " + failure,
                  "make the data directory writable"));
      diskRetryTicks = DISK_RETRY_TICKS;
    }
  }

  private void send() {
    var currentTransport = transport;
    var currentView = view;
    if (currentTransport == null || currentView == null || isIdle()) {
      return;
    }
    var to = gateways.choose(currentView, outbox.consecutiveTimeouts());
    if (to == null) {
      return;
    }
    for (var message : outbox.due(nowMillis())) {
      var body = ReportMessageCodec.encode(message);
      currentTransport.send(to, SignedEnvelope.sign(deps.signer(), body));
    }
  }

  private void compareClocks() {
    deps.statusRegistry().problems().set(CLOCK, skewCheck.fault(now(), nowMillis()));
  }

  private void publishStatus() {
    deps.statusRegistry().publish(new NodeStatusRegistry.OutboxStatus(outbox.status(), failure));
  }

  private Behavior<Command> release() throws IOException {
    if (transport != null) {
      transport.close();
    }
    deps.disk().close();
    return this;
  }

  private long nowMillis() {
    return deps.monotonicClock().millis();
  }

  private Instant now() {
    return deps.wallClock().instant();
  }

  /** Forwards received messages to this actor or to the gateway actor. */
  private final class MessageForwarder implements ReportDatagramRouter.Receiver {
    private final ActorRef<Command> self;

    MessageForwarder(ActorRef<Command> self) {
      this.self = self;
    }

    @Override
    public void answer(
        ReportDatagramRouter.Sender from, ReportMessage.FromGateway message, Runnable done) {
      self.tell(new GatewayReply(from, message, done));
    }

    @Override
    public void report(
        ReportDatagramRouter.Sender from, ReportMessage.FromNode message, Runnable done) {
      var currentTransport = transport;
      if (gateway == null || currentTransport == null) {
        done.run();
      } else {
        gateway.tell(new ReportGatewayActor.ReportReceived(from, message, currentTransport, done));
      }
    }
  }
}
