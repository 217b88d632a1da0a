// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.authority;

import io.selvedge.actors.authority.InMemoryAuthority.Faults;
import io.selvedge.actors.authority.ReferenceAuthority.DesiredState;
import io.selvedge.actors.command.NodeCommand;
import io.selvedge.actors.entity.CommandEnvelope;
import io.selvedge.actors.entity.PolicyEntityIds;
import io.selvedge.actors.policy.PolicyCommand;
import io.selvedge.actors.policy.UnsignedRecord;
import io.selvedge.actors.publication.RecordOwnerResolver;
import io.selvedge.actors.resource.ResourceCommand;
import io.selvedge.actors.site.SiteCommand;
import io.selvedge.actors.site.SiteEvent;
import io.selvedge.model.AuditEventCause;
import io.selvedge.model.Bytes;
import io.selvedge.model.Cidr;
import io.selvedge.model.ClusterCidrTranslation;
import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.ClusterSetIntent;
import io.selvedge.model.ClusterSetMembership;
import io.selvedge.model.HybridTimestamp;
import io.selvedge.model.Intent;
import io.selvedge.model.Intent.ServiceIntent;
import io.selvedge.model.IpAddress;
import io.selvedge.model.MemberClusterProfile;
import io.selvedge.model.Payload;
import io.selvedge.model.PolicyIntent;
import io.selvedge.model.PolicySnapshotIndex;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.Report;
import io.selvedge.model.Report.PathKind;
import io.selvedge.model.Report.TunnelStage;
import io.selvedge.model.ServiceSpec;
import io.selvedge.model.TimestampedAuditReport;
import io.selvedge.wire.ReportMessage.Batch;
import io.selvedge.wire.ReportMessage.OpenEpoch;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/** Provides sample journals of a small fabric, with events of every entity kind. */
public final class SampleJournals {
  static final Instant RECEIVED = Instant.parse("2026-11-22T10:15:31Z");

  private SampleJournals() {}

  /**
   * Returns an authority whose history has three active nodes, a removed node, a Community, a
   * service and a tunnel.
   */
  public static InMemoryAuthority populatedAuthority() {
    var harness = new AuthorityHarness(new Random(1));
    harness.reconcile(
        withService(FabricFixture.of(0, 1, 2, 3).community("line", 1, 3).desiredState()),
        Faults.NONE);
    harness.reconcile(
        withService(FabricFixture.of(0, 1, 3).community("line", 1, 3).desiredState()), Faults.NONE);
    for (var payload : clusterSetPayloads()) {
      harness.authority.send(
          new CommandEnvelope(
              RecordOwnerResolver.membershipId("beijing", payload),
              new ResourceCommand.SetDesiredState(
                  harness.authority.directory().orElseThrow().intentVersion(), payload)));
    }
    harness.authority.send(
        new CommandEnvelope(
            "beijing/uid-1", new NodeCommand.OpenReportEpoch(new OpenEpoch(7, 0), RECEIVED)));
    harness.authority.settle();
    harness.authority.send(
        new CommandEnvelope(
            "beijing/uid-1", new NodeCommand.AcceptReports(relayed(1, 2), RECEIVED)));
    harness.authority.settle();
    harness.authority.send(
        new CommandEnvelope(
            "shop",
            new SiteCommand.Observe(SiteEvent.Status.OFFLINE, List.of("edge1"), true, RECEIVED)));
    harness.authority.settle();
    var empty = new PolicySnapshotIndex("", true, false, 1, Bytes.ofLongs(0, 0));
    var index = List.of(UnsignedRecord.of(empty.scope(), empty.subject("beijing"), empty));
    for (var command :
        List.of(
            new PolicyCommand.Commit(1, 0, List.of(), index, List.of()),
            new PolicyCommand.StageRecords(1, index))) {
      harness.authority.send(new CommandEnvelope(PolicyEntityIds.SNAPSHOT, command));
      harness.authority.settle();
    }
    return harness.authority;
  }

  /**
   * Returns a batch of consecutively numbered reports of epoch 1. Each report states that the
   * tunnel to {@code uid-3} is relayed.
   */
  static Batch relayed(long first, int count) {
    var reports = new ArrayList<TimestampedAuditReport>();
    for (long number = first; number < first + count; number++) {
      reports.add(
          new TimestampedAuditReport(
              Instant.parse("2026-11-22T10:15:30Z"),
              new HybridTimestamp(number, 0),
              new Report.Tunnel(
                  RecordSubjectId.parse("beijing/uid-3"),
                  TunnelStage.RELAYED,
                  PathKind.RELAY,
                  AuditEventCause.of("relay at once"))));
    }
    return new Batch(1, 1, first, reports);
  }

  /**
   * Returns the admission of {@code shanghai}, a membership with host {@code wuhan}, and a profile.
   */
  public static List<Payload> clusterSetPayloads() {
    var keys = FabricFixture.keys(50, 0);
    var pods = new TreeSet<>(List.of(Cidr.parse("10.101.0.0/16")));
    var connector =
        new MemberClusterProfile.Connector(
            "node0",
            keys.recordKey(),
            keys.ikeKey(),
            1,
            List.of(IpAddress.parse("203.0.113.9")),
            0);
    return List.of(
        new ClusterSetAdmission(
            "shanghai",
            keys.recordKey(),
            pods,
            new TreeSet<>(),
            Cidr.parse("244.1.0.0/16"),
            new TreeSet<>(List.of("shop")),
            new TreeMap<>(Map.of("all", new TreeSet<>(List.of("edge1")))),
            false,
            new TreeSet<>(),
            false,
            0,
            ClusterCidrTranslation.NONE),
        new ClusterSetMembership(
            "wuhan", keys.recordKey(), true, new TreeSet<>(), new TreeSet<>(), new TreeSet<>(), 0),
        new MemberClusterProfile(
            "pudong",
            "east",
            List.of(Bytes.ofHex("0102")),
            List.of(connector),
            new TreeMap<>(Map.of("edge1", pods)),
            false));
  }

  private static DesiredState withService(DesiredState desired) {
    var pods = new TreeMap<String, SortedSet<ServiceSpec.Pod>>();
    var attributes =
        ServiceSpec.PodAttributes.DEFAULT
            .withCondition(ServiceSpec.EndpointCondition.DRAINING)
            .withHints(List.of("node1"), List.of());
    pods.put(
        "node1",
        new TreeSet<>(
            List.of(
                new ServiceSpec.Pod(null, "till-0", IpAddress.parse("10.244.1.7"), attributes))));
    var services = new TreeMap<String, ServiceIntent>();
    services.put(
        "shop/till",
        new ServiceIntent(
            ServiceSpec.tombstone("shop", "till")
                .withFrontend(
                    List.of(),
                    new TreeSet<>(List.of(new ServiceSpec.Port("", "UDP", 53, 5353, 0)))),
            pods));
    var intent = desired.intent();
    return new DesiredState(
        new Intent(
            intent.fabric(),
            intent.nodes(),
            intent.communities(),
            services,
            ClusterSetIntent.NONE,
            PolicyIntent.EMPTY),
        desired.registrations(),
        desired.localRoutes());
  }
}
