// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.behavior;

import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.serialization.SerializationExtension;
import com.typesafe.config.ConfigFactory;
import io.selvedge.actors.allocation.NodeKeys;
import io.selvedge.actors.authority.CheapSigner;
import io.selvedge.actors.authority.EntityFactory;
import io.selvedge.actors.command.FabricCommand;
import io.selvedge.actors.command.NodeCommand;
import io.selvedge.actors.command.TunnelCommand;
import io.selvedge.actors.entity.CommandEnvelope;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.resource.ResourceCommand;
import io.selvedge.actors.serialization.JournalJacksonModule;
import io.selvedge.actors.sharding.AuthoritySharding;
import io.selvedge.model.AuditEventCause;
import io.selvedge.model.Bytes;
import io.selvedge.model.Cidr;
import io.selvedge.model.CloudPodNetworkSettings;
import io.selvedge.model.CloudToEdgeAccessSettings;
import io.selvedge.model.ClusterSetIntent;
import io.selvedge.model.ConnectorPorts;
import io.selvedge.model.FabricDnsSettings;
import io.selvedge.model.HybridTimestamp;
import io.selvedge.model.IkeKey;
import io.selvedge.model.Intent;
import io.selvedge.model.Intent.CommunityIntent;
import io.selvedge.model.Intent.FabricIntent;
import io.selvedge.model.Intent.NodeIntent;
import io.selvedge.model.Intent.PodPool;
import io.selvedge.model.Intent.ServiceIntent;
import io.selvedge.model.NodeRole;
import io.selvedge.model.PolicyIntent;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.ReplicationScope;
import io.selvedge.model.Report;
import io.selvedge.model.Report.PathKind;
import io.selvedge.model.Report.TunnelStage;
import io.selvedge.model.ServiceSpec;
import io.selvedge.model.TimestampedAuditReport;
import io.selvedge.replication.record.Sha256;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.wire.ReportMessage.Batch;
import io.selvedge.wire.ReportMessage.OpenEpoch;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Checks that every message between cloud nodes fits in one Artery frame, in a fabric of 10,000
 * nodes.
 */
@Tag("slow")
class MessageSizeTest {
  private static final int NODES = 10_000;
  private static final int COMMUNITY_SIZE = 100;

  /** The bytes of a frame that are reserved for the sender and recipient addresses. */
  private static final int ENVELOPE_BYTES = 4 * 1024;

  private static final EntityFactory ENTITY_FACTORY =
      new EntityFactory("beijing", new CheapSigner(new RecordPublicKey(Bytes.of(new byte[32]))));
  private static final ActorTestKit KIT =
      ActorTestKit.create(
          ConfigFactory.parseString("selvedge.sharding.hmac-key = \"5e5e\"")
              .withFallback(ConfigFactory.parseResources(AuthoritySharding.class, "sharding.conf"))
              .withFallback(JournalJacksonModule.settings())
              .withFallback(ConfigFactory.load())
              .resolve());

  @AfterAll
  static void stop() {
    KIT.shutdownTestKit();
  }

  @Test
  void fitsEveryMessageInOneFrameInLargeFabric() throws Exception {
    var maxSizes = new TreeMap<String, Integer>();
    var before = entities();
    var reconciler = new IntentReconciler(before, "beijing", new Random(1));
    assertThat(reconciler.reconcile(desiredState(0, NODES)))
        .allMatch(problem -> problem.toString().contains("key"));
    reconciler.reconcile(desiredState(NODES / 2, NODES + NODES / 2));
    report(before);
    before.send(
        new CommandEnvelope(
            "beijing", new FabricCommand.RecordRollout("failed", "x".repeat(2_000))));
    before.maxSizes().forEach((kind, size) -> maxSizes.merge(kind, size, Math::max));

    var lost = entities();
    reconciler = new IntentReconciler(lost, "beijing", new Random(2));
    reconciler.recoverRecords(recordsToRecover(before.published()));
    assertThat(reconciler.published()).isNotEmpty();
    lost.maxSizes().forEach((kind, size) -> maxSizes.merge(kind, size, Math::max));

    System.out.printf("FIGURE largest messages of %d nodes, bytes: %s%n", NODES, maxSizes);
    assertThat(maxSizes.keySet()).containsAll(commands());
    long frame =
        ConfigFactory.defaultReference()
            .getBytes("selvedge.cluster.akka.remote.artery.advanced.maximum-frame-size");
    assertThat(maxSizes)
        .allSatisfy(
            (kind, size) -> assertThat(size).as(kind).isLessThan((int) frame - ENVELOPE_BYTES));
  }

  private static MessageSizeRecorder entities() {
    var serialization = SerializationExtension.get(KIT.system());
    return new MessageSizeRecorder(
        ENTITY_FACTORY,
        message -> serialization.serialize(message).get().length,
        KIT.<EntityMessage.QueryReply>createTestProbe().ref());
  }

  /**
   * Returns the records from which a lost authority is recovered: all records outside node scopes,
   * and a sample of the records in node scopes.
   */
  private static List<SignedRecord> recordsToRecover(List<SignedRecord> published) {
    return Stream.concat(
            published.stream()
                .filter(record -> !(record.scope() instanceof ReplicationScope.OfNode)),
            published.stream()
                .filter(record -> record.scope() instanceof ReplicationScope.OfNode)
                .limit(NODES / 10))
        .toList();
  }

  /** Returns the names of all entity command types. */
  private static List<String> commands() {
    return Stream.of(
            FabricCommand.class, NodeCommand.class, TunnelCommand.class, ResourceCommand.class)
        .flatMap(family -> Arrays.stream(family.getPermittedSubclasses()))
        .map(command -> command.getEnclosingClass().getSimpleName() + "." + command.getSimpleName())
        .toList();
  }

  /**
   * Sends as many reports about one tunnel as a Node entity can queue, each with a cause of maximum
   * length.
   */
  private static void report(MessageSizeRecorder entities) {
    var node = new RecordSubjectId("beijing", uid(NODES)).toString();
    var at = Instant.EPOCH;
    entities.send(
        new CommandEnvelope(node, new NodeCommand.OpenReportEpoch(new OpenEpoch(1, 0), at)));
    var cause = AuditEventCause.of("雨".repeat(240), Collections.nCopies(4, "雨".repeat(240)));
    var peer = new RecordSubjectId("beijing", uid(NODES + 1));
    for (int number = 1; number <= 129; number++) {
      var report = new Report.Tunnel(peer, TunnelStage.MOVED, PathKind.DIRECT, cause);
      var reported = new TimestampedAuditReport(at, new HybridTimestamp(number, 0), report);
      var batch = new Batch(1, 1, number, List.of(reported));
      entities.send(new CommandEnvelope(node, new NodeCommand.AcceptReports(batch, at)));
      entities.disconnect(EntityKind.TUNNEL);
    }
  }

  /**
   * Returns a desired state with the nodes numbered {@code from} (inclusive) to {@code to}
   * (exclusive). The first two nodes have the same keys.
   */
  private static IntentReconciler.DesiredState desiredState(int from, int to) {
    var nodes = new TreeMap<String, NodeIntent>();
    var keys = new TreeMap<String, NodeKeys>();
    var communities = new TreeMap<String, CommunityIntent>();
    var services = new TreeMap<String, ServiceIntent>();
    for (int node = from; node < to; node++) {
      var name = "edge-" + node + ".plant.example.com";
      nodes.put(name, node(name, node));
      keys.put(name, keys(Math.max(node, from + 1)));
      var line = "line-" + node / COMMUNITY_SIZE;
      communities.merge(
          line,
          new CommunityIntent(line, new TreeSet<>(List.of("beijing." + name))),
          (one, other) -> new CommunityIntent(line, union(one.members(), other.members())));
      if (node % COMMUNITY_SIZE == 0) {
        services.put("shop/till-" + node, service("till-" + node, name));
      }
    }
    var everyone = new TreeSet<>(nodes.keySet().stream().map("beijing."::concat).toList());
    communities.put("fleet", new CommunityIntent("fleet", everyone));
    var pool = new PodPool(Cidr.parse("10.128.0.0/10"), 26);
    var fabric =
        new FabricIntent(
            "beijing",
            new TreeSet<>(List.of(pool.cidr())),
            new TreeSet<>(List.of(Cidr.parse("10.96.0.0/16"))),
            new TreeMap<>(),
            new TreeSet<>(List.of(pool)),
            null,
            CloudPodNetworkSettings.NONE,
            ConnectorPorts.DEFAULT,
            FabricDnsSettings.DEFAULT,
            false);
    return new IntentReconciler.DesiredState(
        new Intent(fabric, nodes, communities, services, ClusterSetIntent.NONE, PolicyIntent.EMPTY),
        keys,
        routes());
  }

  private static SortedSet<String> union(SortedSet<String> one, SortedSet<String> other) {
    var union = new TreeSet<>(one);
    union.addAll(other);
    return union;
  }

  private static NodeIntent node(String name, int number) {
    return new NodeIntent(
        name,
        number % 2 == 0 ? uid(number) : "",
        new TreeSet<>(List.of(NodeRole.EDGE)),
        "site" + number / 10,
        "cn-north-1a",
        "cn-north-1",
        new TreeSet<>(),
        List.of(),
        new TreeSet<>(),
        CloudToEdgeAccessSettings.PODS_ONLY,
        0);
  }

  private static ServiceIntent service(String name, String node) {
    SortedMap<String, SortedSet<ServiceSpec.Pod>> pods =
        new TreeMap<>(
            Map.of(
                node,
                new TreeSet<>(
                    List.of(
                        new ServiceSpec.Pod(
                            null, "till-0", null, ServiceSpec.PodAttributes.DEFAULT)))));
    return new ServiceIntent(
        ServiceSpec.tombstone("shop", name)
            .withFrontend(
                List.of(), new TreeSet<>(List.of(new ServiceSpec.Port("", "UDP", 53, 5353, 0)))),
        pods);
  }

  /** Returns the local routes of a connector, which has a route to the pods of every node. */
  private static SortedSet<Cidr> routes() {
    var routes = new TreeSet<Cidr>();
    for (int node = 0; node < NODES; node++) {
      routes.add(Cidr.parse("10.%d.%d.0/24".formatted(node >> 8, node & 0xff)));
    }
    return routes;
  }

  private static String uid(int node) {
    return "%08x-7f3a-4c5b-9d2e-1a2b3c4d5e6f".formatted(node);
  }

  private static NodeKeys keys(int node) {
    var record = Sha256.of(Bytes.of(uid(node).getBytes(StandardCharsets.UTF_8)));
    var ike = Bytes.of(Arrays.copyOf(record.toArray(), 91));
    return new NodeKeys(new RecordPublicKey(record), new IkeKey(ike));
  }
}
