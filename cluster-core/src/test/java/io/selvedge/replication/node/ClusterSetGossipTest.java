// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.node;

import static io.selvedge.replication.node.ClusterSetNetwork.HOST;
import static io.selvedge.replication.node.ClusterSetNetwork.service;
import static io.selvedge.testing.TestCluster.SHANGHAI;
import static io.selvedge.testing.TestCluster.SUZHOU;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.ClusterSetMembership;
import io.selvedge.model.MemberClusterProfile;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordType;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.model.ServiceSpec;
import io.selvedge.replication.gossip.GossipRejectionReason;
import io.selvedge.replication.gossip.GossipSettings;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.TrustedClusterSetView;
import io.selvedge.replication.trust.TrustedFabricView;
import io.selvedge.testing.TestCluster;
import io.selvedge.testing.TestKeys;
import io.selvedge.testing.TestPayloads;
import io.selvedge.wire.GossipMessage;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests replication in a cluster set in which two members share a Community and a third does not.
 */
class ClusterSetGossipTest {
  private static final TestCluster WUHAN = new TestCluster("wuhan", 3);

  private final ClusterSetNetwork network = new ClusterSetNetwork(GossipSettings.DEFAULT);

  @BeforeEach
  void joinClusters() {
    network.join(HOST);
    network.join(SHANGHAI, "east");
    network.join(SUZHOU, "east");
    network.join(WUHAN);
    for (var cluster : List.of(HOST, SHANGHAI, SUZHOU, WUHAN)) {
      network.connector(cluster).export(service(cluster, "till"));
    }
    network.run(12);
  }

  @Test
  void eachNodeStoresOnlyTheScopesThatItNeeds() {
    assertThat(network.connector(HOST).sharedScopes()).hasSize(9);
    assertThat(network.connector(SHANGHAI).sharedScopes())
        .containsExactlyInAnyOrder(
            "clusterset",
            "cluster:beijing",
            "cluster:shanghai",
            "cluster:suzhou",
            "exports:shanghai",
            "exports:suzhou");
    assertThat(network.edge(SHANGHAI).sharedScopes())
        .containsExactlyInAnyOrder(
            "clusterset",
            "cluster:beijing",
            "cluster:shanghai",
            "cluster:suzhou",
            "exports:suzhou");
    assertThat(network.edge(WUHAN).sharedScopes())
        .containsExactlyInAnyOrder("clusterset", "cluster:beijing", "cluster:wuhan");
    assertThat(network.edge(HOST).sharedScopes())
        .containsExactlyInAnyOrder("clusterset", "cluster:beijing");
    assertThat(network.edge(SHANGHAI).imports(SUZHOU)).containsExactly("shop/till");
    assertThat(
            network.edge(SHANGHAI).replica.view().stored(new ReplicationScope.OfExports("suzhou")))
        .isEmpty();
    assertThat(network.edge(SHANGHAI).controlAddress).isNull();
  }

  @Test
  void edgeOutsideTheSharedCommunitiesMayNotReadPartners() {
    var view =
        TrustedFabricView.of(
            Stream.concat(
                    SHANGHAI.localRecords(HOST, "east").stream(),
                    TestCluster.sharedRecords("east", HOST, SHANGHAI, SUZHOU).stream())
                .flatMap(record -> record.decode().stream())
                .toList(),
            SHANGHAI.root().key());
    var acl = view.scopeAcl(SHANGHAI.subject(1));

    assertThat(acl.covers(new ReplicationScope.OfMemberCluster("beijing"))).isTrue();
    assertThat(acl.covers(new ReplicationScope.OfMemberCluster("suzhou"))).isFalse();
    assertThat(acl.covers(new ReplicationScope.OfExports("beijing"))).isFalse();
  }

  @Test
  void changeReachesRemoteEdgeWithoutWaitingForATick() {
    var moved = service("shop", "till", SUZHOU.pods(1).address(9));

    var effects = network.connector(SUZHOU).export(moved);
    network.run(0);

    assertThat(stored(effects)).hasSize(1);
    assertThat(
            requireNonNull(network.edge(SHANGHAI).exports.of("suzhou", "cloud1").get("shop/till"))
                .spec())
        .isEqualTo(moved);
  }

  @Test
  void partnersConvergeUnderLossWithoutTheHost() {
    network.connector(HOST).down = true;
    network.setLoss(0.2);
    network.connector(SHANGHAI).restart(List.of());

    network.connector(SUZHOU).export(service(SUZHOU, "cart"));
    network
        .connector(SUZHOU)
        .publish(
            SUZHOU.sign(
                SUZHOU.authority(),
                SUZHOU.profile(List.of(SUZHOU.bundle(1, SUZHOU.authority())), SUZHOU.pods(7)),
                2));
    network.run(40);

    assertThat(network.edge(SHANGHAI).imports(SUZHOU)).containsExactly("shop/cart");
    assertThat(
            requireNonNull(network.edge(SHANGHAI).clusterSet().clusters().get("suzhou"))
                .podCidrs("east"))
        .contains(SUZHOU.pods(7));
  }

  @Test
  void exportsSurviveARestartAndAreDeletedAfterwards() {
    var connector = network.connector(SUZHOU);
    connector.export(service(SUZHOU, "till"), service(SUZHOU, "cart"));
    connector.restart(List.of());
    network.run(6);
    assertThat(network.edge(SHANGHAI).imports(SUZHOU)).containsExactly("shop/cart", "shop/till");

    var effects = connector.export(service(SUZHOU, "cart"));
    network.run(2);

    assertThat(stored(effects))
        .extracting(record -> record.header().type())
        .containsExactly(RecordType.ROSTER);
    assertThat(network.edge(SHANGHAI).imports(SUZHOU)).containsExactly("shop/cart");
  }

  @Test
  void connectorThatLostItsDiskReplacesItsEarlierExports() {
    var connector = network.connector(SUZHOU);
    IntStream.range(0, 20).forEach(i -> connector.export(service(SUZHOU, "old" + i)));
    network.run(2);
    connector.disk.clear();
    connector.reserved = new RecordVersion(1, 0);
    connector.restart(SUZHOU.localRecords(HOST, "beijing/east"));

    connector.export(service(SUZHOU, "cart"));
    network.run(24);

    assertThat(network.edge(SHANGHAI).imports(SUZHOU)).containsExactly("shop/cart");
  }

  @Test
  void replicatesMoreExportsThanOneRosterSliceLists() {
    var services =
        IntStream.range(0, 1_100)
            .mapToObj(i -> service(SUZHOU, "s" + i))
            .toArray(ServiceSpec[]::new);

    network.connector(SUZHOU).export(services);
    network.run(40);

    assertThat(network.edge(SHANGHAI).imports(SUZHOU)).hasSize(1_100).doesNotContain("shop/till");
  }

  @Test
  void removedClusterLearnsOfItsRemovalAndCanJoinAgain() {
    var active = SUZHOU.admission("east");
    var removed =
        TestPayloads.admission(
            active.name(),
            active.root(),
            active.podCidrs(),
            active.reservedCidrs(),
            active.controlCidr(),
            active.exportNamespaces(),
            new TreeMap<>(),
            true);

    network.connector(HOST).publish(HOST.admit(removed, 2));
    network.run(8);

    assertThat(network.edge(SUZHOU).clusterSet().problems())
        .containsEntry("suzhou", TrustedClusterSetView.REMOVED);
    assertThat(network.connector(SUZHOU).controlAddress).isNull();
    assertThat(network.connector(SUZHOU).sharedScopes())
        .containsExactlyInAnyOrder("clusterset", "cluster:beijing", "cluster:suzhou");
    for (var node :
        List.of(network.connector(HOST), network.connector(SHANGHAI), network.edge(SHANGHAI))) {
      assertThat(node.sharedScopes()).doesNotContain("cluster:suzhou", "exports:suzhou");
      assertThat(node.imports(SUZHOU)).isEmpty();
    }

    joinAgain(3);
  }

  @Test
  void leavingClusterAnnouncesThatItHasLeftAndCanJoinAgain() {
    var profile = SUZHOU.profile();
    var left =
        new MemberClusterProfile(
            "", "", profile.trust(), profile.connectors(), profile.members(), true);

    network.connector(SUZHOU).publish(membership(false, 2));
    network.run(1);
    network.connector(SUZHOU).publish(SUZHOU.sign(SUZHOU.authority(), left, 2));
    network.run(8);

    for (var node :
        List.of(network.connector(HOST), network.connector(SHANGHAI), network.edge(SHANGHAI))) {
      assertThat(node.clusterSet().problems()).containsEntry("suzhou", TrustedClusterSetView.LEFT);
      assertThat(node.sharedScopes()).doesNotContain("exports:suzhou");
    }
    assertThat(network.connector(SUZHOU).planned).isEqualTo(TrustedClusterSetView.NONE);
    assertThat(network.connector(SUZHOU).sharedScopes()).containsExactly("cluster:suzhou");
    assertThat(network.edge(SUZHOU).sharedScopes()).isEmpty();

    joinAgain(3);
  }

  /** Joins with the records in the least helpful order, in which the membership comes last. */
  private void joinAgain(long version) {
    var admission = HOST.admit(SUZHOU.admission("east"), version);
    var profile = SUZHOU.sign(SUZHOU.authority(), SUZHOU.profile(), version);
    network.connector(HOST).publish(profile);
    network.connector(HOST).publish(admission);
    network
        .connector(SUZHOU)
        .publish(
            admission,
            HOST.admit(HOST.admission(), 1),
            HOST.sign(HOST.authority(), HOST.profile(), 1),
            profile);
    network.connector(SUZHOU).publish(membership(true, version));
    network.run(16);

    assertThat(network.edge(SHANGHAI).imports(SUZHOU)).containsExactly("shop/till");
    assertThat(network.edge(SUZHOU).imports(SHANGHAI)).containsExactly("shop/till");
  }

  @Test
  void endOfASharedCommunityDeletesThePartnersRecords() {
    network.connector(HOST).publish(HOST.admit(SUZHOU.admission(), 2));
    network.run(4);

    assertThat(network.connector(SHANGHAI).sharedScopes())
        .doesNotContain("cluster:suzhou", "exports:suzhou");
    assertThat(network.connector(SUZHOU).sharedScopes())
        .doesNotContain("cluster:shanghai", "exports:shanghai");
  }

  @Test
  void newAuthorityProvesItselfAndTheRevokedAuthorityIsRejected() {
    var next = TestKeys.signer(90);
    var trust =
        List.of(
            SUZHOU.bundle(2, SUZHOU.authority(), next), SUZHOU.revoke(SUZHOU.authority().key()));
    var stolen = SUZHOU.sign(SUZHOU.authority(), SUZHOU.profile(), 9);

    network.inject(
        SUZHOU,
        SHANGHAI,
        new GossipMessage.Push(
            List.of(SUZHOU.sign(next, SUZHOU.profile(trust, SUZHOU.pods(7)), 1).bytes())));
    network.run(4);
    network.inject(SUZHOU, SHANGHAI, new GossipMessage.Push(List.of(stolen.bytes())));
    assertThat(network.connector(SHANGHAI).replica.clusterRejections().get("suzhou"))
        .containsKey(GossipRejectionReason.DELETED);

    var connector = network.connector(SHANGHAI);
    assertThat(connector.replica.records().records(new ReplicationScope.OfMemberCluster("suzhou")))
        .extracting(record -> record.header().writer())
        .containsExactly(next.key());
    assertThat(connector.everStored).doesNotContain(stolen);
    assertThat(
            requireNonNull(network.edge(SHANGHAI).clusterSet().clusters().get("suzhou"))
                .podCidrs("east"))
        .contains(SUZHOU.pods(7));
  }

  @Test
  void memberThatMissedTheHandoverOfTheHostsAuthorityStaysConnected() {
    var next = TestKeys.signer(90);
    var bundle = HOST.bundle(2, HOST.authority(), next);
    var revocation = HOST.revoke(HOST.authority().key());
    var host = network.connector(HOST);
    network.connector(WUHAN).down = true;
    host.publish(bundle);
    for (var record : host.replica.records().recordsOf(HOST.authority().key())) {
      var payload = record.decode().orElseThrow().payload();
      host.publish(
          next.sign(
              record.header().subject(),
              record.scope(),
              record.version(),
              payload instanceof MemberClusterProfile
                  ? HOST.profile(List.of(bundle, revocation), HOST.pods(1))
                  : payload));
    }
    host.publish(revocation);
    network.run(8);

    network.connector(WUHAN).down = false;
    network.run(24);

    for (var node : network.hosts()) {
      assertThat(node.clusterSet().clusters())
          .containsOnlyKeys("beijing", "shanghai", "suzhou", "wuhan");
      assertThat(requireNonNull(node.clusterSet().clusters().get("beijing")).authorities())
          .containsExactly(HOST.root().key(), next.key());
    }
  }

  @Test
  void revocationOfTheHostsAuthorityIsDeferredOnlyUntilTheTimeout() {
    var next = TestKeys.signer(90);
    var trust =
        List.of(HOST.bundle(2, HOST.authority(), next), HOST.revoke(HOST.authority().key()));
    var push =
        new GossipMessage.Push(
            List.of(HOST.sign(next, HOST.profile(trust, HOST.pods(1)), 1).bytes()));
    var member = network.connector(WUHAN);

    network.inject(HOST, WUHAN, push);
    assertThat(member.clusterSet().own()).isNotNull();

    IntStream.range(0, AuthorityHandoverDelay.TIMEOUT_TICKS)
        .forEach(_ -> member.on(new ReplicationInputEvent.Tick()));
    network.inject(HOST, WUHAN, push);
    assertThat(member.clusterSet().own()).isNull();
  }

  private static SignedRecord membership(boolean active, long version) {
    var membership =
        new ClusterSetMembership(
            HOST.name(),
            HOST.root().key(),
            active,
            new TreeSet<>(),
            new TreeSet<>(),
            new TreeSet<>(),
            0);
    return SUZHOU
        .authority()
        .sign(
            new RecordSubjectId(SUZHOU.name(), "membership"),
            new ReplicationScope.Fabric(),
            new RecordVersion(1, version),
            membership);
  }

  private static List<SignedRecord> stored(List<ReplicationEffect> effects) {
    return effects.stream()
        .flatMap(each ->
            each instanceof ReplicationEffect.Store(var records)
                ? records.stream()
                : Stream.<SignedRecord>of())
        .toList();
  }
}
