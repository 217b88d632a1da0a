// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.wire;

import io.selvedge.model.ActiveConnectors;
import io.selvedge.model.Bytes;
import io.selvedge.model.Cidr;
import io.selvedge.model.CloudToEdgeAccess;
import io.selvedge.model.HealthChange;
import io.selvedge.model.HybridTimestamp;
import io.selvedge.model.IkeKey;
import io.selvedge.model.IpAddress;
import io.selvedge.model.LocalServicePods;
import io.selvedge.model.NatMapping;
import io.selvedge.model.Payload;
import io.selvedge.model.PeerLatencies;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.Report;
import io.selvedge.model.ReportCause;
import io.selvedge.model.Role;
import io.selvedge.model.Scope;
import io.selvedge.model.ServiceSpec;
import io.selvedge.model.Subject;
import io.selvedge.model.TimestampedReport;
import io.selvedge.testing.TestPayloads;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/** The values that the golden files encode. Each file is named after the type of its value. */
final class WireExamples {
    static final Subject EDGE1 = new Subject("beijing", "5f0c8d2e-edge1");
    private static final Subject CLOUD1 = new Subject("beijing", "11aa22bb-cloud1");

    private WireExamples() {}

    static List<Payload> payloads() {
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
                List.of(
                        RecordPublicKey.ofHex("33".repeat(32)),
                        RecordPublicKey.ofHex("44".repeat(32))));
    }

    private static Payload service() {
        return new ServiceSpec(
                "shop",
                "till",
                List.of(address("10.96.7.7")),
                new TreeSet<>(List.of(new ServiceSpec.Port("http", "TCP", 80, 8080, 30080))),
                600,
                ServiceSpec.TrafficDistribution.NEAREST,
                new TreeSet<>(
                        List.of(
                                new ServiceSpec.Pod(
                                        EDGE1, "till-0", null, ServiceSpec.PodAttributes.DEFAULT))),
                ServiceSpec.Options.DEFAULT);
    }

    private static Payload roster() {
        var live = Stream.of("0a", "0b").map(hex -> Bytes.ofHex(hex.repeat(16))).toList();
        return new Payload.Roster(3, 1, 2, new TreeSet<>(live));
    }

    static Stream<GossipMessage> messages() {
        var scope = new Scope.OfNode(EDGE1);
        var hash = Bytes.ofHex("000102030405060708090a0b0c0d0e0f");
        var eight = Bytes.ofHex("f0f1f2f3f4f5f6f7");
        var listed = new GossipMessage.ListedRecord(hash, new RecordVersion(1, 7), hash);
        return Stream.of(
                new GossipMessage.Summary(eight, Bytes.EMPTY, hash),
                new GossipMessage.SummaryMatched(hash),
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
                ReportCause.of(
                        "community line-1", List.of("NodeGrant beijing/5f0c8d2e-edge1@1.42"));
        return Stream.of(
                new Report.Started(cause),
                new Report.PlanChanged(3, 1, cause),
                new Report.Tunnel(CLOUD1, Report.TunnelStage.RELAYED, Report.PathKind.RELAY, cause),
                new Report.RecordRejected("100.71.0.12", 7, cause),
                new Report.DriftRepaired("nft", 2, cause),
                new Report.LostReportsPlaceholder(
                        Report.LostReportsPlaceholder.LossCause.NO_ROOM,
                        12,
                        new HybridTimestamp(1_772_366_400_000L, 1)),
                new Report.Health(
                        CLOUD1, new HealthChange(HealthChange.Level.DOWN, 3_000, "no reply")),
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

    static TimestampedReport reported(Report report) {
        return new TimestampedReport(
                Instant.ofEpochMilli(1_772_366_400_001L),
                new HybridTimestamp(1_772_366_400_002L, 3),
                report);
    }

    private static Payload settings() {
        var connectors = new TreeMap<Subject, List<IpAddress>>();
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

    static Payload grant(Collection<Subject> backbone) {

        return new Payload.NodeGrant(
                "edge1",
                new TreeSet<>(List.of(Role.EDGE)),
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
                CloudToEdgeAccess.PODS_ONLY,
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
