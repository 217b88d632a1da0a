// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.serialization;

import io.selvedge.actors.allocation.NodeAddressAllocation;
import io.selvedge.actors.allocation.NodeAllocationRequest;
import io.selvedge.actors.allocation.NodeKeys;
import io.selvedge.actors.authority.CheapSigner;
import io.selvedge.actors.authority.FabricFixture;
import io.selvedge.actors.command.NodeSpec;
import io.selvedge.actors.command.TunnelEvent;
import io.selvedge.actors.command.TunnelReportMetadata;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.entity.IntentVersion;
import io.selvedge.actors.entity.ReportId;
import io.selvedge.actors.fabric.FabricEvent;
import io.selvedge.actors.node.NodeEvent;
import io.selvedge.actors.policy.PolicyEntityEvent;
import io.selvedge.actors.policy.PolicyEntityState;
import io.selvedge.actors.policy.UnsignedRecord;
import io.selvedge.actors.publication.PublishedRecordVersions;
import io.selvedge.actors.resource.ResourceEvent;
import io.selvedge.actors.site.SiteEvent;
import io.selvedge.model.AuditEventCause;
import io.selvedge.model.Bytes;
import io.selvedge.model.Cidr;
import io.selvedge.model.CloudPodNetworkSettings;
import io.selvedge.model.CloudToEdgeAccessSettings;
import io.selvedge.model.ConnectorPorts;
import io.selvedge.model.FabricDnsSettings;
import io.selvedge.model.HealthChange;
import io.selvedge.model.HybridTimestamp;
import io.selvedge.model.ImmutableCopies;
import io.selvedge.model.Intent.FabricIntent;
import io.selvedge.model.Intent.NodeIntent;
import io.selvedge.model.Intent.PodPool;
import io.selvedge.model.IpAddress;
import io.selvedge.model.NodeRole;
import io.selvedge.model.Payload;
import io.selvedge.model.Payload.Community;
import io.selvedge.model.PolicySnapshotBucket;
import io.selvedge.model.PolicySnapshotIndex;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.model.Report;
import io.selvedge.model.Report.PathKind;
import io.selvedge.model.Report.TunnelStage;
import io.selvedge.model.ServiceSpec;
import io.selvedge.model.TimestampedAuditReport;
import io.selvedge.replication.record.SignedRecord;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.pcollections.TreePMap;

/** The example events that the golden files contain. */
public final class EventExamples {
  private static final RecordSubjectId EDGE1 = RecordSubjectId.parse("beijing/uid-1");
  private static final RecordSubjectId EDGE2 = RecordSubjectId.parse("beijing/uid-2");
  private static final IntentVersion INTENT_VERSION = new IntentVersion(1, 7);
  private static final NodeKeys KEYS =
      new NodeKeys(FabricFixture.keys(1, 0).recordKey(), FabricFixture.keys(1, 0).ikeKey());
  private static final NodeAllocationRequest CLAIM =
      new NodeAllocationRequest("edge1", 6, true, cidrs(), KEYS);

  private static final Instant AT = Instant.parse("2026-11-22T10:15:30.125Z");
  private static final HybridTimestamp HLC = new HybridTimestamp(AT.toEpochMilli(), 3);
  private static final Instant RECEIVED = Instant.parse("2026-11-22T10:15:31Z");
  private static final AuditEventCause CAUSE =
      AuditEventCause.of("relay at once", List.of("Community beijing/community:line@1.3"));

  private static final HealthChange DOWN = new HealthChange(HealthChange.Level.DOWN, 0, "no reply");

  private EventExamples() {}

  public static Stream<Object> events() {
    return families().values().stream().flatMap(List::stream);
  }

  /** Returns all example events, grouped by the kind of their entity. */
  static Map<String, List<Object>> families() {
    return Map.of(
        "FabricEvent",
        cluster(),
        "NodeEvent",
        node(),
        "CommunityEvent",
        community(),
        "ServiceEvent",
        service(),
        "TunnelEvent",
        tunnel(),
        "SiteEvent",
        List.of(new SiteEvent.Changed(SiteEvent.Status.OFFLINE, List.of("edge1"), true, AT)));
  }

  /** Returns the events of policy entities, which are not all audited, unlike {@link #events}. */
  static List<PolicyEntityEvent> policyEvents() {
    var bucket = new PolicySnapshotBucket("", 7, 0, Bytes.ofHex("0a0b"));
    var subject = bucket.subject("beijing");
    var unsigned = UnsignedRecord.of(bucket.scope(), subject, bucket);
    var record = record(subject, bucket.scope(), bucket);
    var title = "NetworkPolicy shop/deny-all";
    return List.of(
        new PolicyEntityEvent.Staged(List.of(unsigned)),
        new PolicyEntityEvent.Published(record, unsigned.digest()),
        new PolicyEntityEvent.Withdrawn(List.of(unsigned.key())),
        new PolicyEntityEvent.Recovered(record),
        new PolicyEntityEvent.PolicyAdded(title, Bytes.ofHex("0c0d")),
        new PolicyEntityEvent.PolicyChanged(title, Bytes.ofHex("0e0f")),
        new PolicyEntityEvent.PolicyDeleted(title));
  }

  /** Returns a snapshot of a policy entity with a published and a staged record. */
  static PolicyEntityState policyState() {
    var index =
        new PolicySnapshotIndex("shop", true, true, AT.getEpochSecond(), Bytes.ofLongs(1, 2));
    var record = record(index.subject("beijing"), index.scope(), index);
    var bucket = new PolicySnapshotBucket("", 7, 0, Bytes.ofHex("0a0b"));
    var staged = UnsignedRecord.of(bucket.scope(), bucket.subject("beijing"), bucket);
    return new PolicyEntityState(
        3,
        PublishedRecordVersions.EMPTY.inEpoch(1).with(record),
        TreePMap.singleton(PublishedRecordVersions.key(record), Bytes.ofHex("0c0d")),
        TreePMap.singleton(staged.digest().hex(), staged));
  }

  private static List<Object> cluster() {
    var connectors = new TreeMap<String, List<IpAddress>>();
    connectors.put("cloud1", List.of(IpAddress.parse("10.99.1.2")));
    var fabric =
        new FabricIntent(
            "beijing",
            FabricFixture.cidrs("10.244.0.0/16"),
            FabricFixture.cidrs("10.96.0.0/16"),
            connectors,
            new TreeSet<>(List.of(new PodPool(Cidr.parse("fd00:244::/48"), 64))),
            null,
            CloudPodNetworkSettings.NONE,
            ConnectorPorts.DEFAULT,
            FabricDnsSettings.DEFAULT,
            false);
    var settings =
        new Payload.FabricSettings(
            "beijing",
            fabric.clusterCidrs(),
            fabric.serviceCidrs(),
            Cidr.parse("100.71.0.0/16"),
            new TreeMap<>(),
            1400,
            CloudPodNetworkSettings.NONE,
            ConnectorPorts.DEFAULT,
            FabricDnsSettings.DEFAULT,
            false);
    var record =
        record(RecordSubjectId.parse("beijing/fabric"), new ReplicationScope.Fabric(), settings);
    return List.of(
        new FabricEvent.Created("beijing", 1, Cidr.parse("100.71.0.0/16")),
        new FabricEvent.IntentAccepted(7, "5facdd40", fabric),
        new FabricEvent.IntentPartAccepted(6),
        new FabricEvent.NodeAdded("edge1", "uid-1", 6),
        new FabricEvent.NodeRemoved("edge1"),
        new FabricEvent.ResourceAdded(new EntityId(EntityKind.COMMUNITY, "line")),
        new FabricEvent.ResourcesPruned(List.of(new EntityId(EntityKind.SERVICE, "shop/till"))),
        new FabricEvent.AddressAllocated("uid-1", IpAddress.parse("100.71.0.11")),
        new FabricEvent.PodCidrAllocated("uid-1", Cidr.parse("fd00:244::/64")),
        new FabricEvent.PodCidrsClaimed("uid-1", INTENT_VERSION, cidrs()),
        new FabricEvent.KeysRegistered("uid-1", KEYS),
        new FabricEvent.KeyBlocked(KEYS.recordKey()),
        new FabricEvent.EpochStarted(2),
        new FabricEvent.RolloutChanged("started", "the rollout of edge:2 has started"),
        new FabricEvent.Recovered(record),
        new FabricEvent.Published(record));
  }

  private static List<Object> node() {
    var spec =
        new NodeSpec(
            new NodeIntent(
                "edge1",
                "",
                new TreeSet<>(List.of(NodeRole.EDGE)),
                "plant-a",
                "cn-north-1a",
                "cn-north-1",
                cidrs(),
                List.of(IpAddress.parse("10.99.2.2")),
                new TreeSet<>(),
                CloudToEdgeAccessSettings.PODS_ONLY,
                0),
            6,
            KEYS,
            new TreeSet<>(List.of("line")),
            new TreeSet<>(List.of(EDGE2)));
    var record =
        record(
            EDGE1,
            new ReplicationScope.OfNode(EDGE1),
            new Payload.Revocation(KEYS.recordKey(), "node edge1 was removed"));
    var relayed = new Report.Tunnel(EDGE2, TunnelStage.RELAYED, PathKind.RELAY, CAUSE);
    return List.of(
        new NodeEvent.Declared(INTENT_VERSION, spec),
        new NodeEvent.Removed(INTENT_VERSION, null),
        new NodeEvent.Granted(
            CLAIM, new NodeAddressAllocation(IpAddress.parse("100.71.0.11"), cidrs())),
        new NodeEvent.Refused(CLAIM, "node edge1 gets no address"),
        new NodeEvent.Recovered(record),
        new NodeEvent.Published(record),
        new NodeEvent.EpochOpened(2, -7_000_000_000_000_000_001L, RECEIVED),
        new NodeEvent.ReportsLost(new ReportId(2, 1), 41, AT, HLC, RECEIVED),
        new NodeEvent.Reported(
            new ReportId(2, 42), new TimestampedAuditReport(AT, HLC, relayed), RECEIVED),
        new NodeEvent.TunnelReportsAcked(EDGE2, new ReportId(2, 42)));
  }

  private static List<Object> community() {
    var line = new Community("line", new TreeSet<>(List.of(EDGE1, EDGE2)));
    return ImmutableCopies.concat(
        named(line, record(EDGE1, new ReplicationScope.OfCommunity("line"), line)),
        List.of(
            new ResourceEvent.MembersChanged(
                INTENT_VERSION,
                new Community("line", new TreeSet<>(List.of(EDGE1))),
                List.of(EDGE2))));
  }

  private static List<Object> service() {
    var till =
        new ServiceSpec(
            "shop",
            "till",
            List.of(IpAddress.parse("10.96.7.7")),
            new TreeSet<>(List.of(new ServiceSpec.Port("http", "TCP", 80, 8080, 0))),
            600,
            ServiceSpec.TrafficDistribution.NEAREST,
            new TreeSet<>(
                List.of(
                    new ServiceSpec.Pod(EDGE1, "till-0", null, ServiceSpec.PodAttributes.DEFAULT))),
            ServiceSpec.Options.DEFAULT);
    return named(till, record(EDGE1, ReplicationScope.OfService.of("shop/till"), till));
  }

  private static List<Object> named(Payload desired, SignedRecord record) {
    return List.of(
        new ResourceEvent.Declared(INTENT_VERSION, desired),
        new ResourceEvent.Removed(INTENT_VERSION),
        new ResourceEvent.Recovered(record),
        new ResourceEvent.Published(record));
  }

  private static List<Object> tunnel() {
    var origin = new TunnelReportMetadata(EDGE1, new ReportId(2, 42), AT, HLC, RECEIVED);
    return List.of(
        new TunnelEvent.StageChanged(TunnelStage.ESTABLISHED, PathKind.DIRECT, CAUSE, origin),
        new TunnelEvent.HealthChanged(DOWN, origin));
  }

  /** Returns one example of every report type. */
  public static List<Report> reports() {
    return List.of(
        new Report.Started("0.1.0", CAUSE),
        new Report.PlanChanged(3, 1, CAUSE),
        new Report.Tunnel(EDGE2, TunnelStage.MOVED, PathKind.LAN, CAUSE),
        new Report.RecordRejected("10.99.2.2", 7, CAUSE),
        new Report.DriftRepaired("nft", 2, CAUSE),
        new Report.Fault("underlay", false, CAUSE),
        new Report.Health(EDGE2, DOWN),
        new Report.PlannedPeerRange(null, new TreeSet<>(List.of(EDGE2)), true),
        new Report.LostReportsPlaceholder(Report.LostReportsPlaceholder.LossCause.NO_ROOM, 12, HLC),
        new Report.Unknown(Bytes.ofHex("0a0b")));
  }

  private static SortedSet<Cidr> cidrs() {
    return FabricFixture.cidrs("10.244.1.0/24");
  }

  private static SignedRecord record(
      RecordSubjectId subject, ReplicationScope scope, Payload payload) {
    return new CheapSigner(FabricFixture.keys(99, 0).recordKey())
        .sign(subject, scope, new RecordVersion(1, 42), payload);
  }
}
