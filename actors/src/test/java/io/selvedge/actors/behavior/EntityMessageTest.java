// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.behavior;

import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.serialization.SerializationExtension;
import akka.serialization.Serializers;
import com.typesafe.config.ConfigFactory;
import io.selvedge.actors.behavior.EntityMessage.CommandReply;
import io.selvedge.actors.behavior.EntityMessage.CommandRequest;
import io.selvedge.actors.behavior.EntityMessage.QueryReply;
import io.selvedge.actors.behavior.EntityMessage.QueryRequest;
import io.selvedge.actors.command.FabricCommand;
import io.selvedge.actors.command.NodeCommand;
import io.selvedge.actors.command.TunnelCommand;
import io.selvedge.actors.command.TunnelEvent;
import io.selvedge.actors.command.TunnelReportMetadata;
import io.selvedge.actors.entity.EntityCommand;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.entity.EntityQuery;
import io.selvedge.actors.entity.EntityQueryResult;
import io.selvedge.actors.entity.IntentVersion;
import io.selvedge.actors.entity.PublishedRecords;
import io.selvedge.actors.entity.ReportId;
import io.selvedge.actors.fabric.FabricInventorySnapshot;
import io.selvedge.actors.fabric.KeyOwnerIndex;
import io.selvedge.actors.policy.PolicyCommand;
import io.selvedge.actors.policy.PolicyDigests;
import io.selvedge.actors.serialization.EventExamples;
import io.selvedge.actors.serialization.JournalJacksonModule;
import io.selvedge.actors.sharding.AuthoritySharding;
import io.selvedge.model.AuditEventCause;
import io.selvedge.model.Bytes;
import io.selvedge.model.HybridTimestamp;
import io.selvedge.model.Problem;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.Report.PathKind;
import io.selvedge.model.Report.TunnelStage;
import io.selvedge.model.TimestampedAuditReport;
import io.selvedge.report.ReportAck;
import io.selvedge.wire.ReportMessage.Batch;
import io.selvedge.wire.ReportMessage.OpenEpoch;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests the serialization and HMAC authentication of the report commands and receipts that are sent
 * between cloud nodes.
 */
class EntityMessageTest {
  private static final Instant AT = Instant.parse("2026-11-22T10:15:30.125Z");
  private static final RecordSubjectId EDGE = new RecordSubjectId("beijing", "uid-1");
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

  static Stream<EntityCommand> commands() {
    var reports =
        EventExamples.reports().stream()
            .map(report -> new TimestampedAuditReport(AT, new HybridTimestamp(7, 1), report))
            .toList();
    var origin =
        new TunnelReportMetadata(EDGE, new ReportId(1, 2), AT, new HybridTimestamp(7, 1), AT);
    return Stream.of(
        new NodeCommand.OpenReportEpoch(new OpenEpoch(Long.MIN_VALUE, 3), AT),
        new NodeCommand.AcceptReports(new Batch(1, 2, 3, reports), AT),
        new FabricCommand.PruneRemovedServices(
            new IntentVersion(1, 7),
            new TreeSet<>(List.of(new EntityId(EntityKind.SERVICE, "shop/till")))),
        new PolicyCommand.JournalPolicyChanges(
            List.of(
                new PolicyCommand.JournalPolicyChanges.AuditedPolicyState("deleted", Bytes.EMPTY))),
        new NodeCommand.AckTunnelReports(EDGE, new ReportId(1, 2)),
        new TunnelCommand.DeliverReports(
            EDGE,
            List.of(
                new TunnelEvent.StageChanged(
                    TunnelStage.MOVED, PathKind.LAN, AuditEventCause.of("a rule"), origin))));
  }

  @Test
  void roundTripsQueriesAndTheirResults() {
    var replyTo = KIT.<QueryReply>createTestProbe().ref();
    var results =
        Map.<EntityQuery<?>, EntityQueryResult>of(
            new PublishedRecords.PageQuery(0),
            new PublishedRecords(List.of(), 0),
            FabricInventorySnapshot.PageQuery.FIRST,
            FabricInventorySnapshot.EMPTY,
            new KeyOwnerIndex.OwnerQuery(new TreeSet<>()),
            new KeyOwnerIndex(new TreeMap<>()),
            PolicyDigests.PageQuery.EMPTY_PAGE,
            new PolicyDigests(1, 1, new TreeMap<>(Map.of("recovered", Bytes.EMPTY))));
    results.forEach((query, result) -> {
      for (var sent : List.of(new QueryRequest(query, replyTo), new QueryReply(result))) {
        assertThat(KIT.serializationTestKit().verifySerialization(sent, true)).isEqualTo(sent);
      }
    });
  }

  static Stream<ReportAck> receipts() {
    return Stream.of(new ReportAck.EpochOpened(2, 7, true), new ReportAck.Journaled(2, 7));
  }

  @ParameterizedTest
  @MethodSource("commands")
  void roundTripsCommands(EntityCommand command) {
    var sent = new CommandRequest(command, null);
    assertThat(KIT.serializationTestKit().verifySerialization(sent, true)).isEqualTo(sent);
  }

  @ParameterizedTest
  @MethodSource("commands")
  void rejectsMessageWithoutValidHmac(EntityCommand command) throws Exception {
    var serialization = SerializationExtension.get(KIT.system());
    var serializer = serialization.serializerFor(CommandRequest.class);
    var manifest = Serializers.manifestFor(serializer, new CommandRequest(command, null));
    byte[] bytes = serializer.toBinary(new CommandRequest(command, null));
    assertThat(serialization.deserialize(bytes, serializer.identifier(), manifest).isSuccess())
        .isTrue();

    bytes[bytes.length - 1] ^= 1;
    assertThat(serialization.deserialize(bytes, serializer.identifier(), manifest).isFailure())
        .as("changed")
        .isTrue();
    bytes[bytes.length - 1] ^= 1;
    var withoutHmac = Arrays.copyOfRange(bytes, 32, bytes.length);
    for (int cborOrJson : List.of(33, 31, serializer.identifier())) {
      assertThat(serialization.deserialize(withoutHmac, cborOrJson, manifest).isFailure())
          .as("by serializer %d", cborOrJson)
          .isTrue();
    }
  }

  @ParameterizedTest
  @MethodSource("receipts")
  void roundTripsReceipts(ReportAck receipt) {
    var sent =
        new CommandReply(3, List.of(Problem.error("a problem", "a fix")), List.of(), receipt);
    assertThat(KIT.serializationTestKit().verifySerialization(sent, true)).isEqualTo(sent);
  }
}
