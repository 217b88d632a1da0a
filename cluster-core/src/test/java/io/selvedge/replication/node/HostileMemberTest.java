// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.node;

import static io.selvedge.replication.node.ClusterSetNetwork.HOST;
import static io.selvedge.replication.node.ClusterSetNetwork.service;
import static io.selvedge.testing.TestCluster.SHANGHAI;
import static io.selvedge.testing.TestCluster.SUZHOU;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Cidr;
import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.ExportedEdge;
import io.selvedge.model.ExportedService;
import io.selvedge.model.IkeKey;
import io.selvedge.model.IpAddress;
import io.selvedge.model.MemberClusterProfile;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.model.ServiceSpec;
import io.selvedge.plan.service.ClusterSetFixture;
import io.selvedge.ratelimit.FloodLimits;
import io.selvedge.replication.gossip.GossipDatagram;
import io.selvedge.replication.gossip.GossipRejectionReason;
import io.selvedge.replication.gossip.GossipSettings;
import io.selvedge.replication.index.IndexedRecordSet;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.record.Signer;
import io.selvedge.testing.TestCluster;
import io.selvedge.testing.TestKeys;
import io.selvedge.testing.TranslatedCluster;
import io.selvedge.wire.GossipMessage;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that no node stores a record with which a member exceeds its limits. Suzhou is hostile. */
class HostileMemberTest {
  private static final RecordVersion LATEST = new RecordVersion(9, 9);
  private static final long STORE_BYTES = 200 << 10;

  private final ClusterSetNetwork network =
      new ClusterSetNetwork(
          new GossipSettings(
              Duration.ofMillis(500), 64 << 10, 1 << 20, 4_096, 4_096, STORE_BYTES, 4, 1_024));

  @BeforeEach
  void joinClusters() {
    for (var cluster : List.of(HOST, SHANGHAI, SUZHOU)) {
      network.join(cluster, "all");
      network.connector(cluster).export(service(cluster, "till"));
    }
    network.run(10);
  }

  @Test
  void validRecordIsStoredOnTheSamePath() {
    var valid = export(SUZHOU.signer(0), SUZHOU, service(SUZHOU, "cart"));

    push(valid);

    assertThat(network.edge(HOST).everStored).contains(valid);
    assertThat(network.edge(SHANGHAI).everStored).contains(valid);
  }

  @Test
  void translatingMemberCanClaimOnlyItsExposedPrefix() {
    var alias = Cidr.parse("10.193.0.0/16");
    var shanghai =
        TranslatedCluster.of(
            SHANGHAI, "10.194.0.0/16", Map.of("10.195.0.0/16", Cidr.parse("10.192.0.0/16")));
    var suzhou =
        TranslatedCluster.of(SUZHOU, "10.192.0.0/16", Map.of(alias.toString(), HOST.podCidr()));
    for (var each : List.of(shanghai, suzhou)) {
      each.records(2).forEach(network.connector(HOST)::publish);
    }
    network.run(10);
    var trust = List.of(SUZHOU.bundle(1, SUZHOU.authority()));

    for (var claimed : List.of(SUZHOU.podCidr(), alias, Cidr.parse("10.195.0.0/16"))) {
      assertNeverStored(
          SUZHOU.sign(SUZHOU.authority(), SUZHOU.profile(trust, claimed), 3),
          export(SUZHOU.signer(0), SUZHOU, service("shop", "cart", claimed.address(5))));
    }
    push(export(SUZHOU.signer(0), SUZHOU, service("shop", "cart", IpAddress.parse("10.192.0.5"))));

    Map.of(HOST, "10.192.0.5", SHANGHAI, "10.195.0.5")
        .forEach((importer, address) ->
            assertThat(network.edge(importer).exports.of("suzhou", "cloud1").get("shop/cart"))
                .extracting(each -> each.spec().pods().getFirst().address())
                .hasToString(address));

    network.connector(SHANGHAI).export(service("shop", "bank", IpAddress.parse("10.194.0.5")));
    network.run(4);
    assertThat(network.edge(HOST).imports(SHANGHAI)).containsExactly("shop/bank");
  }

  @Test
  void cannotClaimAnotherPrefix() {
    var trust = List.of(SUZHOU.bundle(1, SUZHOU.authority()));
    assertNeverStored(
        SUZHOU.sign(SUZHOU.authority(), SUZHOU.profile(trust, SHANGHAI.pods(1)), 2),
        SUZHOU.sign(SUZHOU.authority(), SUZHOU.profile(trust, Cidr.parse("0.0.0.0/0")), 3),
        SUZHOU.admit(SUZHOU.admission("all"), 2),
        SUZHOU
            .authority()
            .sign(
                ClusterSetAdmission.subject("beijing", "suzhou"),
                new ReplicationScope.ClusterSet(),
                LATEST,
                SUZHOU.admission()));
  }

  @Test
  void cannotPublishAnotherProfile() {
    assertNeverStored(
        SHANGHAI.sign(SUZHOU.authority(), SUZHOU.profile(), 2),
        SHANGHAI.sign(SUZHOU.authority(), SHANGHAI.profile(), 2),
        HOST.sign(SUZHOU.root(), HOST.profile(), 2),
        SUZHOU.sign(SUZHOU.signer(0), SUZHOU.profile(), 2),
        new TestCluster("wuhan", 2).sign(SUZHOU.authority(), SUZHOU.profile(), 2));
  }

  @Test
  void cannotReplaceOrDeleteAnotherClustersExports() {
    var empty = new Payload.Roster(Long.MAX_VALUE, 0, 1, new TreeSet<>());
    assertNeverStored(
        export(SUZHOU.signer(0), SHANGHAI, service(SHANGHAI, "till")),
        export(SUZHOU.signer(0), HOST, service(SUZHOU, "till")),
        SUZHOU
            .signer(0)
            .sign(
                ServiceExportPublisher.rosterSubject("shanghai", 0),
                new ReplicationScope.OfExports("shanghai"),
                LATEST,
                empty),
        SUZHOU
            .signer(0)
            .sign(
                ExportedService.subject("shanghai", "shop/till"),
                new ReplicationScope.OfExports("suzhou"),
                LATEST,
                new ExportedService(service(SUZHOU, "till"))));
    assertThat(network.edge(HOST).imports(SHANGHAI)).containsExactly("shop/till");
  }

  @Test
  void cannotExportOutsideItsNamespacesAndPrefixes() {
    assertNeverStored(
        export(
            SUZHOU.signer(0),
            SUZHOU,
            service("kube-system", "kube-dns", SUZHOU.pods(0).address(5))),
        export(SUZHOU.signer(0), SUZHOU, service("shop", "till", SHANGHAI.pods(0).address(5))),
        export(SUZHOU.signer(0), SUZHOU, service("shop", "bank", IpAddress.parse("203.0.113.7"))),
        export(SUZHOU.signer(1), SUZHOU, service(SUZHOU, "cart")));
  }

  @Test
  void cannotDescribeTheEdgesOfAnotherClusterOrUnderAnotherName() {
    assertNeverStored(
        edge(SUZHOU.signer(0), SHANGHAI, "edge1", "edge1"),
        edge(SUZHOU.signer(1), SUZHOU, "edge1", "edge1"),
        edge(SUZHOU.signer(0), SUZHOU, "edge2", "edge1"));
  }

  @Test
  void cannotEnlargeTheViewWithEdgesThatTheHostHasNotListed() {
    var listed = edge(SUZHOU.signer(0), SUZHOU, "edge1", "edge1");
    var unlisted = edge(SUZHOU.signer(0), SUZHOU, "edge2", "edge2");
    network.connector(SUZHOU).isHostile = true;
    push(listed, unlisted);
    var victim = network.edge(SHANGHAI);
    assertThat(victim.everStored).contains(unlisted);
    assertThat(victim.replica.view().stored(listed.scope()))
        .containsExactly(listed.decode().orElseThrow());
  }

  @Test
  void cannotFillTheIkeDaemonOfAnEdgeWithKeys() {
    var scope = new ReplicationScope.OfExports(SUZHOU.name());
    var subject = ExportedEdge.subject(SUZHOU.name(), "edge1");
    var loader = new ExportedEdgeRecordLoader(SHANGHAI.subject(1));
    var stored = new IndexedRecordSet(_ -> null);
    var view = network.edge(SHANGHAI).replica.view();
    var trusted = new ArrayList<Boolean>();
    // Two keys exceed the burst. The last of them is accepted a minute later.
    for (int i = 0; i < 515; i++) {
      if (i < 514) {
        var key = IkeKey.ofHex("%064x".formatted(i));
        var edge = new ExportedEdge("edge1", key, List.of(), 0, null);
        var record = SUZHOU.signer(0).sign(subject, scope, new RecordVersion(1, 1 + i), edge);
        stored.merge(record);
        loader.markChanged(record);
      }
      view = loader.update(view, stored, Instant.ofEpochSecond(i < 514 ? 0 : 60));
      trusted.add(((ExportedEdge) view.stored(scope).getFirst().payload()).ikeKey() != null);
    }
    assertThat(trusted.subList(0, 512)).containsOnly(true);
    assertThat(trusted.subList(512, 515)).containsExactly(false, false, true);
  }

  private static SignedRecord edge(
      Signer writer, TestCluster cluster, String subject, String name) {
    return writer.sign(
        ExportedEdge.subject(cluster.name(), subject),
        new ReplicationScope.OfExports(cluster.name()),
        LATEST,
        new ExportedEdge(name, null, List.of(), 0, null));
  }

  @Test
  void cannotEvadeLimitsOrInjectMetadataWithServiceExport() {
    var specs = new ArrayList<ServiceSpec>();
    for (var export :
        List.of(
            ClusterSetFixture.export(Map.of("a b", ""), Map.of(), Map.of()),
            ClusterSetFixture.export(Map.of("a", "b\n"), Map.of(), Map.of()),
            ClusterSetFixture.export(Map.of(), Map.of("a..b/c", ""), Map.of()),
            ClusterSetFixture.export(Map.of(), Map.of("a", "x".repeat(5_000)), Map.of()),
            ClusterSetFixture.export(Map.of(), Map.of(), Map.of("web", "a b")))) {
      specs.add(ClusterSetFixture.exported(service(SUZHOU, "s" + specs.size()), export));
    }
    for (var spec :
        List.of(
            service("kube-system", "kube-dns", SUZHOU.pods(0).address(5)),
            service("shop", "bank", SHANGHAI.pods(0).address(5)))) {
      specs.add(ClusterSetFixture.exported(spec, 1));
    }
    specs.forEach(spec -> assertNeverStored(export(SUZHOU.signer(0), SUZHOU, spec)));

    var valid =
        export(SUZHOU.signer(0), SUZHOU, ClusterSetFixture.exported(service(SUZHOU, "cart"), 1));
    push(valid);
    assertThat(network.connector(HOST).everStored).contains(valid);
  }

  @Test
  void cannotRevokeForeignKeysOrWriteLocalScopes() {
    var revocation = SUZHOU.revoke(SHANGHAI.authority().key());
    var payload = revocation.decode().orElseThrow().payload();
    assertNeverStored(
        revocation,
        SUZHOU
            .authority()
            .sign(
                revocation.header().subject(),
                new ReplicationScope.OfMemberCluster("suzhou"),
                LATEST,
                payload),
        SUZHOU
            .signer(0)
            .sign(
                revocation.header().subject(),
                new ReplicationScope.OfExports("suzhou"),
                LATEST,
                payload),
        SUZHOU.sign(
            SUZHOU.authority(),
            SUZHOU.profile(
                List.of(SUZHOU.bundle(1, SUZHOU.authority()), revocation), SUZHOU.pods(1)),
            2),
        SUZHOU
            .authority()
            .sign(
                new RecordSubjectId("suzhou", "service:shop/till"),
                ReplicationScope.OfService.of("shop/till"),
                LATEST,
                service(SUZHOU, "till")));
  }

  @Test
  void cannotReplayReplacedOrDeletedRecords() {
    var connector = network.connector(SHANGHAI);
    var old =
        new ArrayList<>(
            connector.replica.records().records(new ReplicationScope.OfExports("shanghai")));
    old.add(SHANGHAI.sign(SHANGHAI.authority(), SHANGHAI.profile(), 1));
    connector.export();
    connector.publish(SHANGHAI.sign(SHANGHAI.authority(), SHANGHAI.profile(), 2));
    network.run(4);
    network.hosts().forEach(host -> host.everStored.clear());

    assertNeverStored(old.toArray(SignedRecord[]::new));
  }

  @Test
  void cannotDelayTheRecordsOfALocalKeyByNamingItAsAConnector() {
    var victim = TestKeys.signer(77);
    var old = SUZHOU.profile();
    var connector = old.connectors().getFirst();
    var named =
        new MemberClusterProfile.Connector(
            "cloud2", victim.key(), connector.ikeKey(), 11, List.of(), 0);
    var profile =
        new MemberClusterProfile(
            "", "", old.trust(), List.of(connector, named), old.members(), false);
    network.connector(SUZHOU).publish(SUZHOU.sign(SUZHOU.authority(), profile, 2));
    network.run(4);
    assertThat(network.connector(SHANGHAI).clusterSet().clusters().get("suzhou"))
        .matches(cluster -> cluster.hasConnector(victim.key()));

    var early =
        victim.sign(
            new RecordSubjectId("shanghai", "key:" + TestKeys.signer(78).key().hex()),
            new ReplicationScope.Fabric(),
            LATEST,
            new Payload.Revocation(TestKeys.signer(78).key(), "lost"));
    network.edge(SHANGHAI).publish(early);
    network.run(4);

    assertThat(network.connector(SHANGHAI).everStored).contains(early);
  }

  @Test
  void cannotSendAsAnotherCluster() {
    var datagram =
        GossipDatagram.seal(
            SUZHOU.signer(0), HOST.signer(0).key(), new GossipMessage.RelayFallbackNotice());

    var effects =
        network
            .connector(HOST)
            .on(
                new ReplicationInputEvent.RemoteClusterDatagram(
                    ClusterSetNetwork.controlAddress(SHANGHAI), datagram));

    assertThat(effects)
        .singleElement()
        .isInstanceOfSatisfying(
            ReplicationEffect.Rejected.class,
            each -> assertThat(each.cause()).isEqualTo(GossipRejectionReason.WRONG_KEY));
  }

  @Test
  void cannotReadLocalScopesOrClustersThatAreNoPartners() {
    network.connector(HOST).publish(HOST.admit(SUZHOU.admission(), 2));
    network.run(4);

    for (var scope :
        List.of(
            new ReplicationScope.Fabric(),
            new ReplicationScope.OfMemberCluster("shanghai"),
            new ReplicationScope.OfExports("beijing"))) {
      var slots =
          network.connector(HOST).replica.records().records(scope).stream()
              .map(SignedRecord::slotHash)
              .toList();
      assertThat(network.inject(SUZHOU, HOST, new GossipMessage.Pull(scope, slots)))
          .singleElement()
          .isInstanceOfSatisfying(
              ReplicationEffect.Rejected.class,
              each -> assertThat(each.cause()).isEqualTo(GossipRejectionReason.NOT_GRANTED));
    }
  }

  @Test
  void floodOfInvalidRecordsCostsFewSignatureChecksAndDelaysNoOtherCluster() {
    var invalid =
        export(SUZHOU.signer(0), SUZHOU, service("shop", "bank", IpAddress.parse("203.0.113.7")));
    var datagram =
        GossipDatagram.seal(
            SUZHOU.signer(0),
            SHANGHAI.signer(0).key(),
            new GossipMessage.Push(Collections.nCopies(4, invalid.bytes())));
    var target = network.connector(SHANGHAI);
    target.signatureChecks = 0;

    for (int i = 0; i < 5_000; i++) {
      target.on(
          new ReplicationInputEvent.RemoteClusterDatagram(
              ClusterSetNetwork.controlAddress(SUZHOU), datagram));
    }
    assertThat(target.signatureChecks)
        .isBetween(1, FloodLimits.CLUSTER_GOSSIP_BYTES.burst() / GossipDatagram.COST_MIN + 5);

    network.connector(HOST).export(service(HOST, "till"), service(HOST, "cart"));
    network.run(0);
    assertThat(network.edge(SHANGHAI).imports(HOST)).contains("shop/cart");
  }

  @Test
  void floodOfValidExportsLeavesRoomForLocalRecords() {
    network
        .connector(SUZHOU)
        .export(
            IntStream.range(0, 900)
                .mapToObj(i -> service(SUZHOU, "s" + i))
                .toArray(ServiceSpec[]::new));
    network.run(12);

    network
        .edge(SHANGHAI)
        .on(new ReplicationInputEvent.UnderlayChanged(List.of(IpAddress.parse("192.168.1.2"))));
    network.run(2);

    var connector = network.connector(SHANGHAI).replica;
    assertThat(connector.records().bytes()).isBetween(STORE_BYTES / 3, STORE_BYTES * 2 / 3);
    assertThat(connector.view().endpoint(SHANGHAI.subject(1))).isNotNull();
  }

  @Test
  void profileThatNamesLocalKeysChangesNoLocalRights() {
    var own =
        SUZHOU.profile(
            List.of(SUZHOU.bundle(2, SUZHOU.authority(), SHANGHAI.signer(1))), SUZHOU.pods(1));
    var connector = own.connectors().getFirst();
    var impostor =
        new MemberClusterProfile.Connector(
            "cloud2", SHANGHAI.signer(1).key(), connector.ikeKey(), 11, List.of(), 0);
    var profile =
        SUZHOU.sign(
            SUZHOU.authority(),
            new MemberClusterProfile(
                "", "", own.trust(), List.of(connector, impostor), own.members(), false),
            2);
    push(profile);

    network
        .edge(SHANGHAI)
        .on(new ReplicationInputEvent.UnderlayChanged(List.of(IpAddress.parse("192.168.1.2"))));
    network.run(2);

    var victim = network.connector(SHANGHAI);
    assertThat(victim.everStored).contains(profile);
    assertThat(victim.replica.view().isAuthority(SHANGHAI.signer(1).key())).isFalse();
    assertThat(victim.replica.view().endpoint(SHANGHAI.subject(1))).isNotNull();
  }

  @Test
  void stolenEdgeCannotWriteToTheScopesThatSpanClusters() {
    var edge = SHANGHAI.signer(1);
    var records =
        List.of(
            export(edge, SHANGHAI, service(SHANGHAI, "bank")),
            SHANGHAI.sign(edge, SHANGHAI.profile(), 2),
            edge.sign(
                ClusterSetAdmission.subject("beijing", "shanghai"),
                new ReplicationScope.ClusterSet(),
                LATEST,
                SHANGHAI.admission()));
    var connector = network.connector(SHANGHAI);

    for (var record : records) {
      var datagram =
          GossipDatagram.seal(
              edge, SHANGHAI.signer(0).key(), new GossipMessage.Push(List.of(record.bytes())));
      assertThat(
              connector.on(
                  new ReplicationInputEvent.Datagram(ClusterSetNetwork.fabricAddress(1), datagram)))
          .anyMatch(each ->
              each instanceof ReplicationEffect.Rejected(_, var cause, _)
                  && cause == GossipRejectionReason.DELETED);
    }

    assertThat(connector.everStored).doesNotContainAnyElementsOf(records);
  }

  @Test
  void forgedProfileInAJoinRequestIsNotStored() {
    var genuine = SUZHOU.sign(SUZHOU.authority(), SUZHOU.profile(), 2);
    var forged =
        new SignedRecord(genuine.header(), genuine.body(), SUZHOU.signer(0).sign(genuine.body()));

    network.connector(HOST).publish(forged);

    assertThat(network.connector(HOST).everStored).doesNotContain(forged);
  }

  private void assertNeverStored(SignedRecord... records) {
    push(records);
    for (var host : network.hosts()) {
      if (!host.cluster.equals(SUZHOU)) {
        assertThat(host.everStored).doesNotContain(records);
      }
    }
  }

  private void push(SignedRecord... records) {
    for (var record : records) {
      for (var victim : List.of(HOST, SHANGHAI)) {
        network.inject(SUZHOU, victim, new GossipMessage.Push(List.of(record.bytes())));
      }
    }
    network.run(2);
  }

  private static SignedRecord export(Signer writer, TestCluster cluster, ServiceSpec spec) {
    return writer.sign(
        ExportedService.subject(cluster.name(), spec.id()),
        new ReplicationScope.OfExports(cluster.name()),
        LATEST,
        new ExportedService(spec));
  }
}
