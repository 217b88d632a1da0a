// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.wire;

import io.selvedge.model.ActiveConnectors;
import io.selvedge.model.AuditEventCause;
import io.selvedge.model.Bytes;
import io.selvedge.model.Cidr;
import io.selvedge.model.CloudToEdgeAccessSettings;
import io.selvedge.model.ClusterCidrTranslation;
import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.ClusterSetMembership;
import io.selvedge.model.ExportedEdge;
import io.selvedge.model.ExportedService;
import io.selvedge.model.HealthChange;
import io.selvedge.model.HybridTimestamp;
import io.selvedge.model.IkeKey;
import io.selvedge.model.IpAddress;
import io.selvedge.model.LabelSelector;
import io.selvedge.model.LabelSelector.Operator;
import io.selvedge.model.LabelSelector.Requirement;
import io.selvedge.model.LocalServicePods;
import io.selvedge.model.MemberClusterProfile;
import io.selvedge.model.NatMapping;
import io.selvedge.model.NetworkPolicy;
import io.selvedge.model.NetworkPolicy.Action;
import io.selvedge.model.NetworkPolicy.Direction;
import io.selvedge.model.NetworkPolicy.Peer;
import io.selvedge.model.NetworkPolicy.Port;
import io.selvedge.model.NetworkPolicy.Rule;
import io.selvedge.model.NetworkPolicy.Tier;
import io.selvedge.model.NodePods;
import io.selvedge.model.NodeRole;
import io.selvedge.model.Payload;
import io.selvedge.model.PeerLatencies;
import io.selvedge.model.PodAddresses;
import io.selvedge.model.PodIdentity;
import io.selvedge.model.PodSelector;
import io.selvedge.model.PolicySnapshotBucket;
import io.selvedge.model.PolicySnapshotIndex;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.RemoteClusterRoutes;
import io.selvedge.model.RemoteClusterRoutes.State;
import io.selvedge.model.RemoteEdgeTunnels;
import io.selvedge.model.ReplicationScope;
import io.selvedge.model.Report;
import io.selvedge.model.ServiceSpec;
import io.selvedge.model.TimestampedAuditReport;
import io.selvedge.model.TransportProtocol;
import io.selvedge.testing.TestPayloads;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The values that the golden files encode. Each file is named after the type of its value. */
final class WireExamples {
  static final RecordSubjectId EDGE1 = new RecordSubjectId("beijing", "5f0c8d2e-edge1");
  private static final RecordSubjectId CLOUD1 = new RecordSubjectId("beijing", "11aa22bb-cloud1");

  private WireExamples() {}

  static List<Payload> payloads() {
    return Stream.of(fabricPayloads(), clusterSetPayloads(), policyPayloads())
        .flatMap(List::stream)
        .toList();
  }

  private static List<Payload> clusterSetPayloads() {
    var root = RecordPublicKey.ofHex("55".repeat(32));
    var ikeKey = IkeKey.ofHex("22".repeat(91));
    var addresses = List.of(address("203.0.113.9"));
    var routes = new TreeMap<String, RemoteClusterRoutes.Route>();
    routes.put("a", new RemoteClusterRoutes.Route(State.DOWN, "", 1));
    routes.put("b", new RemoteClusterRoutes.Route(State.DIRECT, "cloud1", 2));
    routes.put("c", new RemoteClusterRoutes.Route(State.RELAYED, "cloud2", 3));
    return List.of(
        new ClusterSetMembership(
            "beijing",
            root,
            true,
            cidrs("10.1.0.0/16"),
            cidrs("10.0.0.0/8"),
            cidrs("10.99.1.0/24"),
            2),
        new ClusterSetAdmission(
            "shanghai",
            root,
            cidrs("10.192.0.0/16"),
            cidrs("10.96.0.0/16"),
            Cidr.parse("244.1.0.0/16"),
            new TreeSet<>(List.of("shop")),
            new TreeMap<>(Map.of("stores", new TreeSet<>(List.of("edge1")))),
            false,
            cidrs("10.1.0.0/16"),
            false,
            2,
            new ClusterCidrTranslation(
                new TreeMap<>(Map.of(Cidr.parse("10.244.0.0/16"), Cidr.parse("10.192.0.0/16"))),
                new TreeMap<>(Map.of(Cidr.parse("10.193.0.0/16"), Cidr.parse("10.244.0.0/16"))))),
        new MemberClusterProfile(
            "pudong",
            "east",
            List.of(),
            List.of(new MemberClusterProfile.Connector("cloud1", root, ikeKey, 1, addresses, 4501)),
            new TreeMap<>(Map.of("edge1", cidrs("10.192.1.0/24"))),
            false),
        new ExportedService(service()),
        new RemoteClusterRoutes(routes),
        new ExportedEdge(
            "edge1", ikeKey, addresses, 4501, new NatMapping(address("203.0.113.7"), 14500, false)),
        new RemoteEdgeTunnels(new TreeSet<>(List.of(new RecordSubjectId("shanghai", "edge1")))));
  }

  private static List<Payload> policyPayloads() {
    var addresses = new PodAddresses.Entry("shop/till-0", "uid-1", pod().addresses());
    return List.of(
        new PolicySnapshotIndex("shop", true, false, 1_798_000_000, Bytes.ofHex("0c".repeat(16))),
        new PolicySnapshotBucket("shop", 3, 1, Bytes.ofHex("0102")),
        new NodePods(new TreeMap<>(Map.of("shop/till-0", pod())), 1, 2),
        new PodAddresses(List.of(addresses), 1, 2, false));
  }

  /** Returns a bucket's content with every tier, action, operator, protocol and kind of peer. */
  static PolicySnapshotBucket.Content policyContent() {
    var values = new TreeSet<>(List.of("till"));
    var labels =
        new LabelSelector(
            List.of(
                new Requirement("a", Operator.IN, values),
                new Requirement("b", Operator.NOT_IN, values),
                new Requirement("c", Operator.EXISTS, new TreeSet<>()),
                new Requirement("d", Operator.DOES_NOT_EXIST, new TreeSet<>())));
    var selector = PodSelector.inNamespace("shop", labels);
    var peers =
        List.<Peer>of(
            new Peer.PodSelectorPeer(selector),
            new Peer.CidrPeer(Cidr.parse("10.0.0.0/8"), cidrs("10.1.0.0/16")),
            new Peer.UnsupportedPeer("domainNames"));
    var ports =
        List.<Port>of(
            new Port.NumericPortRange(TransportProtocol.TCP, 80, 81),
            new Port.NumericPortRange(TransportProtocol.SCTP, 9, 9),
            new Port.NamedContainerPort(TransportProtocol.UDP, "dns"));
    var accept = List.of(new Rule("accept", Action.ACCEPT, peers, ports));
    var deny = List.of(new Rule("deny", Action.DENY, peers.subList(1, 2), List.of()));
    var pass = List.of(new Rule("pass", Action.PASS, peers.subList(1, 2), List.of()));
    var policies =
        Stream.of(
            new NetworkPolicy(
                Tier.ADMIN,
                "",
                "first",
                7,
                selector,
                new TreeMap<>(Map.of(Direction.INGRESS, deny, Direction.EGRESS, pass))),
            new NetworkPolicy(
                Tier.NAMESPACE,
                "shop",
                "till",
                0,
                selector,
                new TreeMap<>(Map.of(Direction.INGRESS, accept))),
            new NetworkPolicy(
                Tier.BASELINE,
                "",
                "last",
                9,
                selector,
                new TreeMap<>(Map.of(Direction.EGRESS, deny))));
    return new PolicySnapshotBucket.Content(
        policies.collect(Collectors.toMap(NetworkPolicy::id, policy -> policy)),
        Map.of("shop", pod().labels()),
        Map.of("shop/till-0", pod()),
        Set.of("shop"));
  }

  private static PodIdentity pod() {
    return new PodIdentity(
        "shop",
        "till-0",
        "uid-1",
        new TreeMap<>(Map.of("app", "till")),
        List.of(new PodIdentity.NamedPort("http", TransportProtocol.TCP, 8080)),
        List.of(address("10.244.1.7")));
  }

  private static List<Payload> fabricPayloads() {
    return List.of(
        settings(),
        grant(),
        community(),
        endpoint(),
        observation(),
        revocation(),
        trustBundle(),
        roster(),
        service(),
        new LocalServicePods(
            new TreeSet<>(
                List.of(
                    new LocalServicePods.Entry(
                        "shop/till",
                        "till-0",
                        address("10.244.1.7"),
                        LocalServicePods.ReportedState.GONE,
                        1_798_000_000,
                        false))),
            true),
        new PeerLatencies(new TreeMap<>(Map.of(EDGE1, 3))),
        new ActiveConnectors(List.of(EDGE1)),
        new NatMapping(address("203.0.113.7"), 14500, true));
  }

  private static Payload trustBundle() {
    return new Payload.TrustBundle(
        List.of(RecordPublicKey.ofHex("33".repeat(32)), RecordPublicKey.ofHex("44".repeat(32))));
  }

  private static ServiceSpec service() {
    return new ServiceSpec(
        "shop",
        "till",
        List.of(address("10.96.7.7")),
        new TreeSet<>(List.of(new ServiceSpec.Port("http", "TCP", 80, 8080, 30080))),
        600,
        ServiceSpec.TrafficDistribution.NEAREST,
        new TreeSet<>(
            List.of(new ServiceSpec.Pod(EDGE1, "till-0", null, ServiceSpec.PodAttributes.DEFAULT))),
        ServiceSpec.Options.DEFAULT);
  }

  private static Payload roster() {
    var live = Stream.of("0a", "0b").map(hex -> Bytes.ofHex(hex.repeat(16))).toList();
    return new Payload.Roster(3, 1, 2, new TreeSet<>(live));
  }

  static Stream<GossipMessage> messages() {
    var scope = new ReplicationScope.OfNode(EDGE1);
    var hash = Bytes.ofHex("000102030405060708090a0b0c0d0e0f");
    var eight = Bytes.ofHex("f0f1f2f3f4f5f6f7");
    var listed = new GossipMessage.ListedRecord(hash, new RecordVersion(1, 7), hash);
    return Stream.of(
        new GossipMessage.Summary(eight, Bytes.EMPTY, hash, false),
        new GossipMessage.SummaryMatched(hash, false),
        new GossipMessage.ReplicatedScopeList(false, eight, null, eight, eight),
        new GossipMessage.BucketDigests(scope, 3, 2, Bytes.ofLongs(0, -1)),
        new GossipMessage.ScopeDigests(
            eight, null, List.of(new GossipMessage.ScopeDigest(scope, hash))),
        new GossipMessage.VersionListing(scope, null, hash, List.of(listed)),
        new GossipMessage.Push(List.of(Bytes.ofHex("0a00"), Bytes.EMPTY)),
        new GossipMessage.Pull(scope, List.of(hash)),
        new GossipMessage.RelayFallbackNotice());
  }

  static Stream<Report> reports() {
    var cause =
        AuditEventCause.of("community line-1", List.of("NodeGrant beijing/5f0c8d2e-edge1@1.42"));
    return Stream.of(
        new Report.Started("", cause),
        new Report.PlanChanged(3, 1, cause),
        new Report.Tunnel(CLOUD1, Report.TunnelStage.RELAYED, Report.PathKind.RELAY, cause),
        new Report.RecordRejected("100.71.0.12", 7, cause),
        new Report.DriftRepaired("nft", 2, cause),
        new Report.LostReportsPlaceholder(
            Report.LostReportsPlaceholder.LossCause.NO_ROOM,
            12,
            new HybridTimestamp(1_772_366_400_000L, 1)),
        new Report.Health(CLOUD1, new HealthChange(HealthChange.Level.DOWN, 3_000, "no reply")),
        new Report.Fault("underlay", false, cause),
        new Report.PlannedPeerRange(CLOUD1, new TreeSet<>(List.of(EDGE1)), true));
  }

  static Stream<ReportMessage> reportMessages() {
    var key = RecordPublicKey.ofHex("11".repeat(32));
    var now = new HybridTimestamp(1_772_366_400_000L, 3);
    return Stream.of(
        new ReportMessage.OpenEpoch(-2, 4),
        new ReportMessage.Batch(
            5,
            2,
            7,
            // Only the reports that existed when the golden file was written.
            reports().limit(6).map(report -> reported(report)).toList()),
        new ReportMessage.EpochOpened(key, -2, 5, 9, true, now),
        new ReportMessage.Ack(key, 5, 12, now));
  }

  static TimestampedAuditReport reported(Report report) {
    return new TimestampedAuditReport(
        Instant.ofEpochMilli(1_772_366_400_001L),
        new HybridTimestamp(1_772_366_400_002L, 3),
        report);
  }

  private static Payload settings() {
    var connectors = new TreeMap<RecordSubjectId, List<IpAddress>>();
    connectors.put(CLOUD1, List.of(address("10.99.1.2"), address("fd00:99::2")));
    return TestPayloads.settings(
        "beijing",
        cidrs("10.244.0.0/16", "fd00:244::/48"),
        cidrs("10.96.0.0/16"),
        Cidr.parse("100.71.0.0/16"),
        connectors,
        1400);
  }

  private static Payload grant() {
    return grant(List.of());
  }

  static Payload grant(Collection<RecordSubjectId> backbone) {

    return new Payload.NodeGrant(
        "edge1",
        new TreeSet<>(List.of(NodeRole.EDGE)),
        "plant-a",
        "cn-north-1a",
        "cn-north-1",
        address("100.71.0.11"),
        cidrs("10.244.1.0/24"),
        List.of(address("10.99.2.2")),
        new TreeSet<>(List.of("all-edge-nodes")),
        new TreeSet<>(backbone),
        RecordPublicKey.ofHex("11".repeat(32)),
        IkeKey.ofHex("22".repeat(91)),
        CloudToEdgeAccessSettings.PODS_ONLY,
        0);
  }

  private static Payload community() {
    return new Payload.Community("all-edge-nodes", new TreeSet<>(List.of(EDGE1, CLOUD1)));
  }

  private static Payload endpoint() {
    return new Payload.Endpoint(List.of(address("10.99.2.2"), address("fd00:99:2::2")), 500, 3);
  }

  private static Payload observation() {
    return new Payload.ObservedNatEndpoint(address("10.99.3.2"), 1027, true);
  }

  private static Payload revocation() {
    return new Payload.Revocation(RecordPublicKey.ofHex("11".repeat(32)), "lost");
  }

  private static IpAddress address(String text) {
    return IpAddress.parse(text);
  }

  private static SortedSet<Cidr> cidrs(String... texts) {
    return new TreeSet<>(Stream.of(texts).map(Cidr::parse).toList());
  }
}
