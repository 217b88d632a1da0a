// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.lab.Await;
import io.selvedge.lab.LabException;
import io.selvedge.lab.Netns;
import io.selvedge.model.ActiveConnectors;
import io.selvedge.model.AuditEventCause;
import io.selvedge.model.Bytes;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordType;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.model.Report;
import io.selvedge.model.Report.PathKind;
import io.selvedge.model.Report.TunnelStage;
import io.selvedge.node.settings.NodeIdentity;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.node.status.MonotonicClock;
import io.selvedge.node.store.FileRecordStore;
import io.selvedge.plan.ConnectorRanker;
import io.selvedge.replication.gossip.GossipRateLimitTier;
import io.selvedge.replication.gossip.GossipSettings;
import io.selvedge.replication.gossip.SignedDatagram;
import io.selvedge.replication.index.IndexedRecordSet;
import io.selvedge.replication.node.RecordReplicationStateMachine;
import io.selvedge.replication.node.ReplicationEffect;
import io.selvedge.replication.node.ReplicationInputEvent;
import io.selvedge.replication.record.RecordSigner;
import io.selvedge.replication.record.RecordVerifier;
import io.selvedge.replication.record.SignedEnvelope;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.TrustedFabricView;
import io.selvedge.report.AuditReportOutbox;
import io.selvedge.report.OutboxSettings;
import io.selvedge.wire.GossipMessage;
import io.selvedge.wire.MalformedRecordException;
import io.selvedge.wire.ReportMessage;
import io.selvedge.wire.ReportMessageCodec;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.FutureTask;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Runs the gossip and the reports of many edges on one thread, as kubemark does for kubelets. Each
 * edge has a real {@link RecordReplicationStateMachine} and {@link AuditReportOutbox}, and sockets
 * at its fabric address. It has no disk, no drivers and no Akka cluster member, and reaches only
 * its connectors.
 */
final class EmulatedAgents implements AutoCloseable {
  private static final Duration PUBLISH_TIMEOUT = Duration.ofMinutes(10);
  private static final Payload ENDPOINT =
      new Payload.Endpoint(
          List.of(IpAddress.parse("192.168.77.2")), 500, Payload.Endpoint.CAPABILITY);

  private final List<Agent> agents = new ArrayList<>();
  private final Selector selector = Selector.open();
  private final RandomGenerator random = new SplittableRandom(1);
  private final RecordVerifier verifier = new RecordVerifier();

  /** Many edges receive the same record, which is verified only once. */
  private final Map<Bytes, Boolean> verified = new HashMap<>();

  private final NodeIdentity connector;
  private final NodeSettings settings;
  private final Set<IpAddress> cloud = new HashSet<>();
  private final FutureTask<Void> loop = new FutureTask<>(this::run);
  private volatile boolean closed;
  private volatile boolean reportsDue;
  private volatile int served;

  private record Agent(
      RecordSubjectId connector,
      RecordSigner signer,
      RecordReplicationStateMachine replica,
      AuditReportOutbox outbox,
      DatagramChannel gossip,
      DatagramChannel reports) {}

  /** Starts the edges with the records that they would have after a short outage. */
  EmulatedAgents(
      Path connectorFiles,
      EmulatedTunnels tunnels,
      List<SyntheticNodes.PrivateKeys> keys,
      TrustedFabricView granted)
      throws IOException {
    connector = NodeIdentity.load(connectorFiles.resolve("enrollment"));
    settings = NodeSettings.load(connectorFiles.resolve("node.conf"));
    var stored = publishOwnRecords(connectorFiles, tunnels, keys, granted);
    stored
        .view()
        .cloudGrants()
        .values()
        .forEach(grant -> cloud.add(grant.payload().fabricAddress()));
    var byScope = stored.records().stream().collect(Collectors.groupingBy(SignedRecord::scope));
    for (var key : keys) {
      var node = Objects.requireNonNull(stored.view().writerOf(key.record().recordKey()));
      var address = EmulatedTunnels.grantOf(key, stored.view()).fabricAddress();
      var host = tunnels.sites().get(agents.size() / EmulatedSite.EDGES).host();
      var signer = new RecordSigner(key.record().privateKey(), key.record().recordKey());
      var replica =
          new RecordReplicationStateMachine(
              new RecordReplicationStateMachine.Identity(node, signer, connector.root()),
              new IndexedRecordSet(),
              new RecordVersion(1, 0),
              this::verify,
              GossipSettings.DEFAULT);
      var connectors = ConnectorRanker.forReaching(node, stored.view());
      var enrollment =
          stored.view().subscriptions(node).scopes().stream()
              .flatMap(scope -> byScope.getOrDefault(scope, List.of()).stream())
              .toList();
      replica.start(enrollment, Instant.now(), random);
      var outbox =
          AuditReportOutbox.of(
              List.of(),
              false,
              Instant.now(),
              random.nextLong(),
              OutboxSettings.DEFAULT.with(1 << 20, GossipRateLimitTier.EDGE));
      var agent =
          new Agent(
              connectors.getFirst(),
              signer,
              replica,
              outbox,
              open(host, address, settings.controlPort()),
              open(host, address, settings.gatewayPort()));
      agent.gossip().register(selector, SelectionKey.OP_READ, agent);
      agent.reports().register(selector, SelectionKey.OP_READ, agent);
      replica.on(
          new ReplicationInputEvent.ReachablePeersChanged(new TreeSet<>(connectors)),
          Instant.now(),
          random);
      agents.add(agent);
    }
    Thread.ofPlatform().daemon().name("emulated-agents").start(loop);
  }

  /**
   * Sends each edge's own records to the connector, and returns its records once the connectors
   * have added the edges' public addresses. This replaces the installation of a real fleet, which
   * takes weeks.
   */
  static EmulatedTunnels.StoredRecords publishOwnRecords(
      Path connectorFiles,
      EmulatedTunnels tunnels,
      List<SyntheticNodes.PrivateKeys> keys,
      TrustedFabricView view)
      throws IOException {
    var settings = NodeSettings.load(connectorFiles.resolve("node.conf"));
    for (long start = System.nanoTime();
        System.nanoTime() - start < PUBLISH_TIMEOUT.toNanos();
        Await.sleep(Duration.ofSeconds(10))) {
      var records = FileRecordStore.peek(connectorFiles.resolve("data/records"), _ -> true);
      var observations =
          EmulatedTunnels.ofType(records, RecordType.OBSERVATION)
              .collect(
                  Collectors.groupingBy(
                      record -> record.header().subject(), Collectors.counting()));
      int missing = 0;
      for (int i = 0; i < keys.size(); i++) {
        var key = keys.get(i).record();
        var node = Objects.requireNonNull(view.writerOf(key.recordKey()));
        var connectors = ConnectorRanker.forReaching(node, view);
        if (observations.getOrDefault(node, 0L) < connectors.size()) {
          missing++;
          var signer = new RecordSigner(key.privateKey(), key.recordKey());
          var own =
              List.of(ENDPOINT, new ActiveConnectors(connectors)).subList(0, connectors.size());
          var push =
              new GossipMessage.Push(
                  IntStream.range(0, own.size())
                      .mapToObj(index ->
                          signer
                              .sign(
                                  node,
                                  new ReplicationScope.OfNode(node),
                                  new RecordVersion(1, 1 + index),
                                  own.get(index))
                              .bytes())
                      .toList());
          try (var channel =
              open(
                  tunnels.sites().get(i / EmulatedSite.EDGES).host(),
                  EmulatedTunnels.grantOf(keys.get(i), view).fabricAddress(),
                  settings.controlPort())) {
            send(
                channel,
                Objects.requireNonNull(view.grant(connectors.getFirst())).payload().fabricAddress(),
                settings.controlPort(),
                SignedDatagram.sign(signer, push));
          }
          Await.sleep(Duration.ofMillis(3));
        }
      }
      if (missing == 0) {
        return EmulatedTunnels.StoredRecords.of(connectorFiles, records);
      }
      tunnels.progress().print("%d edges have yet to publish their addresses".formatted(missing));
      tunnels.connect();
    }
    throw new LabException(
        "the connector did not store the edges' records within " + PUBLISH_TIMEOUT);
  }

  private static DatagramChannel open(Netns host, IpAddress address, int port) throws IOException {
    var channel =
        host.inside(() ->
            DatagramChannel.open(StandardProtocolFamily.INET)
                .bind(new InetSocketAddress(address.toInetAddress(), port)));
    channel.configureBlocking(false);
    return channel;
  }

  private boolean verify(RecordPublicKey key, Bytes bytes, Bytes signature) {
    return verified.computeIfAbsent(signature, _ -> verifier.verify(key, bytes, signature));
  }

  /** Makes each edge report that its tunnel was lost and established again. */
  void reportOutage() {
    reportsDue = true;
    Await.require(
        Duration.ofMinutes(1), "the emulated edges did not queue their reports", () -> !reportsDue);
  }

  /**
   * Returns the number of edges whose records are in sync and whose reports are all acknowledged.
   */
  int served() {
    if (loop.isDone()) {
      throw new LabException("the emulated edges have failed", loop.exceptionNow());
    }
    return served;
  }

  private @Nullable Void run() throws IOException {
    var buffer = ByteBuffer.allocate(1 << 16);
    long tickNanos = GossipSettings.DEFAULT.tick().toNanos() / agents.size();
    long due = System.nanoTime();
    for (int next = 0; !closed; ) {
      selector.select(Math.max(1, (due - System.nanoTime()) / 1_000_000));
      for (var key : selector.selectedKeys()) {
        var channel = (DatagramChannel) key.channel();
        while (channel.receive(buffer.clear()) instanceof InetSocketAddress from) {
          receive(
              (Agent) key.attachment(),
              channel,
              IpAddress.of(from.getAddress().getAddress()),
              Bytes.of(Arrays.copyOf(buffer.array(), buffer.position())));
        }
      }
      selector.selectedKeys().clear();
      // The ticks of the edges are spread evenly. Those that are overdue by a whole round are
      // skipped.
      due = Math.max(due, System.nanoTime() - tickNanos * agents.size());
      for (long now = System.nanoTime(); due < now; due += tickNanos) {
        gossip(agents.get(next), new ReplicationInputEvent.Tick());
        sendReports(agents.get(next));
        next = (next + 1) % agents.size();
        if (next == 0) {
          endRound();
        }
      }
    }
    return null;
  }

  private void endRound() {
    boolean reporting = reportsDue;
    for (var agent : reporting ? agents : List.<Agent>of()) {
      agent
          .outbox()
          .add(
              new Report.Tunnel(
                  agent.connector(),
                  TunnelStage.LOST,
                  PathKind.NONE,
                  AuditEventCause.of("no path is healthy")),
              Instant.now());
      agent
          .outbox()
          .add(
              new Report.Tunnel(
                  agent.connector(),
                  TunnelStage.ESTABLISHED,
                  PathKind.DIRECT,
                  AuditEventCause.of("the direct path is healthy")),
              Instant.now());
    }
    served =
        (int)
            agents.stream()
                .filter(agent -> agent.replica().isInSync() && agent.outbox().status().depth() == 0)
                .count();
    if (reporting) {
      reportsDue = false;
    }
  }

  private void receive(Agent agent, DatagramChannel channel, IpAddress from, Bytes datagram) {
    if (channel.equals(agent.gossip())) {
      gossip(agent, new ReplicationInputEvent.Datagram(from, datagram));
      return;
    }
    try {
      var body = SignedEnvelope.parse(SignedEnvelope.Kind.REPORTS, datagram).open(verifier);
      if (body != null
          && ReportMessageCodec.decode(body) instanceof ReportMessage.FromGateway reply) {
        agent.outbox().received(reply, MonotonicClock.nowMillis());
        sendReports(agent);
      }
    } catch (MalformedRecordException malformed) {
      throw new LabException("the connector sent a malformed acknowledgement", malformed);
    }
  }

  private void gossip(Agent agent, ReplicationInputEvent input) {
    for (var effect : agent.replica().on(input, Instant.now(), random)) {
      if (effect instanceof ReplicationEffect.Send(var to, var datagram) && cloud.contains(to)) {
        send(agent.gossip(), to, settings.controlPort(), datagram);
      }
    }
  }

  private void sendReports(Agent agent) {
    agent.outbox().written();
    for (var message : agent.outbox().due(MonotonicClock.nowMillis())) {
      send(
          agent.reports(),
          connector.grant().fabricAddress(),
          settings.gatewayPort(),
          SignedEnvelope.sign(
              SignedEnvelope.Kind.REPORTS, agent.signer(), ReportMessageCodec.encode(message)));
    }
  }

  private static void send(DatagramChannel channel, IpAddress to, int port, Bytes datagram) {
    try {
      channel.send(
          ByteBuffer.wrap(datagram.toArray()), new InetSocketAddress(to.toInetAddress(), port));
    } catch (IOException noTunnel) {
      // The datagram is lost, as on a real edge.
    }
  }

  @Override
  public void close() throws IOException {
    closed = true;
    Await.require(Duration.ofMinutes(1), "the emulated edges did not stop", loop::isDone);
    selector.close();
    for (var agent : agents) {
      agent.gossip().close();
      agent.reports().close();
    }
  }
}
