// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.lab.Await;
import io.selvedge.lab.LabException;
import io.selvedge.lab.Netns;
import io.selvedge.model.ActiveConnectors;
import io.selvedge.model.AuditEventCause;
import io.selvedge.model.Bytes;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload;
import io.selvedge.model.Payload.NodeGrant;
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
import io.selvedge.ratelimit.RecordQuota;
import io.selvedge.replication.gossip.GossipDatagram;
import io.selvedge.replication.gossip.GossipRateLimitTier;
import io.selvedge.replication.gossip.GossipSettings;
import io.selvedge.replication.gossip.GossipStateMachine;
import io.selvedge.replication.index.IndexedRecordSet;
import io.selvedge.replication.record.RecordSigner;
import io.selvedge.replication.record.RecordVerifier;
import io.selvedge.replication.record.SignedEnvelope;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.ReplicationSubscriptions;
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
import java.util.Queue;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.FutureTask;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Runs the gossip and the reports of many edges on one thread, as kubemark does for kubelets. Each
 * edge has a real {@link GossipStateMachine} and {@link AuditReportOutbox}, and sockets at its
 * fabric address. It has no disk, no drivers and no Akka cluster member, and reaches only its
 * connectors. The edges share their record bodies, and do not verify or decode them.
 */
final class EmulatedAgents implements AutoCloseable {
  private static final Duration PUBLISH_TIMEOUT = Duration.ofMinutes(10);

  /** One in this many edges starts without the Services, and has to download them. */
  private static final int NEW_EDGE_EVERY = 25;

  private final List<Agent> agents = new ArrayList<>();
  private final Selector selector = Selector.open();
  private final RandomGenerator random = new SplittableRandom(1);
  private final RecordVerifier verifier = new RecordVerifier();
  private final Map<Bytes, SignedRecord> byBytes = new HashMap<>();
  private final Map<Bytes, SignedRecord> byHash = new HashMap<>();
  private final Set<Agent> offline = new HashSet<>();
  private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
  private final NodeIdentity connector;
  private final NodeSettings settings;
  private final TrustedFabricView view;
  private final FutureTask<Void> loop = new FutureTask<>(this::run);
  private long sequence = 1;
  private volatile boolean closed;

  /** One edge. */
  private final class Agent {
    final RecordSubjectId node;
    final RecordSigner signer;
    final List<RecordSubjectId> connectors;
    final GossipStateMachine replica;
    final DatagramChannel gossip;
    final DatagramChannel reports;
    final AuditReportOutbox outbox =
        AuditReportOutbox.of(
            List.of(),
            false,
            Instant.now(),
            random.nextLong(),
            OutboxSettings.DEFAULT.with(1 << 20, GossipRateLimitTier.EDGE));

    /** The online peers whose public address has not arrived yet. */
    final Set<RecordSubjectId> awaited = new HashSet<>();

    Agent(SyntheticNodes.PrivateKeys key, Netns host) throws IOException {
      node = Objects.requireNonNull(view.writerOf(key.record().recordKey()));
      signer = new RecordSigner(key.record().privateKey(), key.record().recordKey());
      connectors = ConnectorRanker.forReaching(node, view);
      replica =
          new GossipStateMachine(
              Set.of(),
              new IndexedRecordSet(byHash::get),
              EmulatedAgents.this::parse,
              _ -> true,
              GossipSettings.DEFAULT);
      gossip = open(host, grant(node).fabricAddress(), settings.controlPort());
      reports = open(host, grant(node).fabricAddress(), settings.gatewayPort());
      gossip.register(selector, SelectionKey.OP_READ, this);
      reports.register(selector, SelectionKey.OP_READ, this);
    }
  }

  /** Creates the edges with the records of the authority, but without those of any edge. */
  EmulatedAgents(
      Path connectorFiles, EmulatedTunnels tunnels, List<SyntheticNodes.PrivateKeys> keys)
      throws IOException {
    connector = NodeIdentity.load(connectorFiles.resolve("enrollment"));
    settings = NodeSettings.load(connectorFiles.resolve("node.conf"));
    var stored =
        EmulatedTunnels.StoredRecords.of(
            connectorFiles,
            FileRecordStore.peek(connectorFiles.resolve("data/records"), _ -> true));
    view = stored.view();
    stored.records().forEach(this::share);
    var byScope = stored.records().stream().collect(Collectors.groupingBy(SignedRecord::scope));
    for (var key : keys) {
      agents.add(new Agent(key, tunnels.sites().get(agents.size() / EmulatedSite.EDGES).host()));
    }
    var online = agents.stream().map(agent -> agent.node).collect(Collectors.toSet());
    for (int i = 0; i < agents.size(); i++) {
      var agent = agents.get(i);
      var scopes = new TreeSet<>(view.subscriptions(agent.node).scopes());
      scopes.add(new ReplicationScope.OfNamespace(grant(agent.node).site()));
      for (var scope : scopes) {
        if (!scope.isServiceShard() || i % NEW_EDGE_EVERY != 0) {
          byScope.getOrDefault(scope, List.of()).forEach(agent.replica.records()::merge);
        }
        if (scope instanceof ReplicationScope.OfNode(var peer) && online.contains(peer)) {
          agent.awaited.add(peer);
        }
      }
      gossip(agent, new GossipStateMachine.QuotasChanged(_ -> RecordQuota.AUTHORITY));
      gossip(
          agent, new GossipStateMachine.SubscriptionsChanged(ReplicationSubscriptions.of(scopes)));
    }
    Thread.ofPlatform().daemon().name("emulated-agents").start(loop);
  }

  private NodeGrant grant(RecordSubjectId node) {
    return Objects.requireNonNull(view.nodeGrant(node));
  }

  private SignedRecord parse(Bytes bytes) throws MalformedRecordException {
    var known = byBytes.get(bytes);
    return known == null ? share(SignedRecord.parse(bytes)) : known;
  }

  private SignedRecord share(SignedRecord record) {
    byBytes.put(record.bytes(), record);
    byHash.put(record.hash(), record);
    return record;
  }

  /** Connects the edges in a range. They publish a new address and report their tunnels. */
  void start(int first, int count) {
    call(() -> {
      for (var agent : agents.subList(first, first + count)) {
        offline.remove(agent);
        var live = new TreeMap<RecordSubjectId, GossipStateMachine.NeighbourInfo>();
        agent.connectors.forEach(each ->
            live.put(
                each,
                new GossipStateMachine.NeighbourInfo(
                    "cloud", GossipRateLimitTier.of(grant(each)))));
        gossip(agent, new GossipStateMachine.NeighboursChanged("", GossipRateLimitTier.EDGE, live));
        var own = ownRecords(agent.node, agent.signer, agent.connectors, sequence += 2);
        own.forEach(this::share);
        gossip(agent, new GossipStateMachine.RecordsPublished(own));
        reportOutage(agent);
      }
      return count;
    });
  }

  /** Makes the edges in a range ignore all datagrams until they {@link #start} again. */
  void stop(int first, int count) {
    call(() -> offline.addAll(agents.subList(first, first + count)));
  }

  /** Runs a task on the thread of the edges. */
  private <T> T call(Supplier<T> task) {
    var result = CompletableFuture.supplyAsync(task, tasks::add);
    selector.wakeup();
    Await.require(
        Duration.ofMinutes(2), "the emulated edges hang", () -> result.isDone() || loop.isDone());
    if (!result.isDone()) {
      throw new LabException("the emulated edges have failed", loop.exceptionNow());
    }
    return result.join();
  }

  private static List<SignedRecord> ownRecords(
      RecordSubjectId node, RecordSigner signer, List<RecordSubjectId> connectors, long sequence) {
    var address = Cidr.parse("192.168.77.0/24").address(2 + (int) (sequence % 250));
    var own =
        List.of(
            new Payload.Endpoint(List.of(address), 500, Payload.Endpoint.CAPABILITY),
            new ActiveConnectors(connectors));
    return IntStream.range(0, connectors.size())
        .mapToObj(index ->
            signer.sign(
                node,
                new ReplicationScope.OfNode(node),
                new RecordVersion(1, sequence + index),
                own.get(index)))
        .toList();
  }

  /**
   * Sends each edge's own records to the connector, and returns its records once the connectors
   * have added the edges' public addresses. The edges then need no agents.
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
          var target = Objects.requireNonNull(view.nodeGrant(connectors.getFirst()));
          var push =
              new GossipMessage.Push(
                  ownRecords(node, signer, connectors, 1).stream()
                      .map(SignedRecord::bytes)
                      .toList());
          try (var channel =
              open(
                  tunnels.sites().get(i / EmulatedSite.EDGES).host(),
                  EmulatedTunnels.grantOf(keys.get(i), view).fabricAddress(),
                  settings.controlPort())) {
            send(
                channel,
                target.fabricAddress(),
                settings.controlPort(),
                GossipDatagram.seal(signer, target.recordKey(), push));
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

  /** Makes each edge report that its tunnel was lost and established again. */
  void reportOutage() {
    call(() -> {
      agents.forEach(EmulatedAgents::reportOutage);
      return agents.size();
    });
  }

  /** Returns the number of edges whose records are in sync. */
  long inSync() {
    return count(agent -> agent.awaited.isEmpty() && agent.replica.isInSync());
  }

  /** Returns the number of edges that are in sync and whose reports are all acknowledged. */
  long served() {
    return count(agent -> agent.replica.isInSync() && agent.outbox.status().depth() == 0);
  }

  private long count(Predicate<Agent> condition) {
    return call(() -> agents.stream().filter(condition).count());
  }

  private @Nullable Void run() throws IOException {
    var buffer = ByteBuffer.allocate(1 << 16);
    long tickNanos = GossipSettings.DEFAULT.tick().toNanos() / agents.size();
    long due = System.nanoTime();
    for (int next = 0; !closed; ) {
      selector.select(Math.max(1, (due - System.nanoTime()) / 1_000_000));
      for (var task = tasks.poll(); task != null; task = tasks.poll()) {
        task.run();
      }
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
        if (!offline.contains(agents.get(next))) {
          gossip(agents.get(next), new GossipStateMachine.Tick());
          sendReports(agents.get(next));
        }
        next = (next + 1) % agents.size();
      }
    }
    return null;
  }

  private static void reportOutage(Agent agent) {
    var connector = agent.connectors.getFirst();
    agent.outbox.add(
        new Report.Tunnel(
            connector, TunnelStage.LOST, PathKind.NONE, AuditEventCause.of("no path is healthy")),
        Instant.now());
    agent.outbox.add(
        new Report.Tunnel(
            connector,
            TunnelStage.ESTABLISHED,
            PathKind.DIRECT,
            AuditEventCause.of("the direct path is healthy")),
        Instant.now());
  }

  private void receive(Agent agent, DatagramChannel channel, IpAddress from, Bytes datagram) {
    var sender = view.nodeAt(from);
    if (sender == null || offline.contains(agent)) {
      return;
    }
    try {
      if (channel.equals(agent.gossip)) {
        var message = GossipDatagram.open(agent.signer, grant(sender).recordKey(), datagram);
        gossip(
            agent, new GossipStateMachine.MessageReceived(sender, Objects.requireNonNull(message)));
        return;
      }
      var body = SignedEnvelope.parse(datagram).open(verifier);
      if (body != null
          && ReportMessageCodec.decode(body) instanceof ReportMessage.FromGateway reply) {
        agent.outbox.received(reply, MonotonicClock.nowMillis());
        sendReports(agent);
      }
    } catch (MalformedRecordException malformed) {
      throw new LabException("the connector sent a malformed datagram", malformed);
    }
  }

  private void gossip(Agent agent, GossipStateMachine.Input input) {
    for (var effect : agent.replica.on(input, Instant.now(), random)) {
      if (effect instanceof GossipStateMachine.Send(var to, var message)) {
        var datagram = GossipDatagram.seal(agent.signer, grant(to).recordKey(), message);
        send(agent.gossip, grant(to).fabricAddress(), settings.controlPort(), datagram);
      } else if (effect instanceof GossipStateMachine.RecordsStored(var records)) {
        EmulatedTunnels.ofType(records, RecordType.OBSERVATION)
            .forEach(record -> agent.awaited.remove(record.subject()));
      }
    }
    agent.replica.records().evictBodies();
  }

  private void sendReports(Agent agent) {
    agent.outbox.written();
    for (var message : agent.outbox.due(MonotonicClock.nowMillis())) {
      send(
          agent.reports,
          connector.grant().fabricAddress(),
          settings.gatewayPort(),
          SignedEnvelope.sign(agent.signer, ReportMessageCodec.encode(message)));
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
      agent.gossip.close();
      agent.reports.close();
    }
  }
}
