// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.actors.entity.EntityKind;
import io.selvedge.authority.clusterset.ClusterSetState;
import io.selvedge.authority.clusterset.JoinedMemberCluster;
import io.selvedge.authority.clusterset.LocalClusterProfileBuilder;
import io.selvedge.authority.clusterset.MemberClusterRanges;
import io.selvedge.model.Cidr;
import io.selvedge.model.ClusterSetIntent;
import io.selvedge.model.MemberClusterProfile;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.TrustedClusterSetView;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the authorities of a host and a member, from their manifests to what their nodes trust. */
class ClusterSetStatePersisterTest {
  private static final String SHANGHAI = cluster("shanghai", "");
  private static final String ALL =
      community("beijing.connector, shanghai.connector, shanghai.edge2");

  @TempDir private Path temp;
  private FakeClusterAuthority host;
  private FakeClusterAuthority member;

  @BeforeEach
  void createClusters() throws Exception {
    host = new FakeClusterAuthority(temp.resolve("beijing"), "beijing", 0);
    member = new FakeClusterAuthority(temp.resolve("shanghai"), "shanghai", 1);
  }

  @Test
  void standaloneFabricPublishesNothingEvenWithTheClusterThatFabEdgeCreates() throws Exception {
    declare(
        cluster(
            "beijing",
            "cidrs: [10.100.0.0/16], token: x, endpoints: [{ name: beijing.connector }]"));

    assertThat(host.entities.journals().keySet())
        .noneMatch(id -> id.kind() == EntityKind.MEMBERSHIP);
    assertThat(host.problems).isEmpty();
    assertThat(host.store.directory()).doesNotExist();
  }

  @Test
  void hostPublishesItsRecordsWhileAnotherClusterIsDeclared() throws Exception {
    declare(SHANGHAI + ALL);

    var profile = Objects.requireNonNull(host.cluster("beijing").profile());
    assertThat(profile.zone()).isEqualTo("zone-beijing");
    assertThat(profile.region()).isEqualTo("china");
    assertThat(profile.connectors())
        .singleElement()
        .satisfies(connector -> {
          assertThat(connector.ikeKey()).isEqualTo(host.grant("cloud1").ikeKey());
          assertThat(connector.publicPort()).isEqualTo(4501);
        });
    assertThat(host.problems)
        .hasSize(2)
        .allMatch(problem ->
            problem.startsWith("more.yaml:2:")
                && problem.contains("cluster shanghai has not joined yet"));

    declare("");
    assertThat(host.view().clusterSet().isMember()).isFalse();
  }

  @Test
  void sharedCommunityReachesBothClustersAndFollowsChanges() throws Exception {
    connect();

    for (var side : List.of(host, member)) {
      assertThat(side.cluster("shanghai").podCidrs("all"))
          .hasToString("[10.101.0.0/24, 10.101.128.0/24]");
      assertThat(side.cluster("beijing").podCidrs("all")).hasToString("[10.100.0.0/24]");
      assertThat(side.problems).isEmpty();
    }
    assertThat(member.grant("edge2").communities()).containsExactly("beijing/all");
    assertThat(member.view().members("beijing/all")).hasSize(2);

    declare(SHANGHAI + community("beijing.connector, shanghai.edge1"));
    member.gossip(host);

    assertThat(host.cluster("shanghai").podCidrs("all")).hasToString("[10.101.1.0/24]");
    assertThat(member.grant("edge2").communities()).isEmpty();
  }

  @Test
  void communityWithOneMemberHasNoEffect() throws Exception {
    connect();

    declare(SHANGHAI + community("shanghai.edge2"));

    assertThat(host.problems)
        .singleElement()
        .asString()
        .contains("Community all has no effect", "only one usable member");
  }

  @Test
  void translationHasNoEffectInOwnClusterOfStandaloneFabric() throws Exception {
    declare(cluster("beijing", "translateCIDRs: true"));

    assertThat(host.problems)
        .singleElement()
        .asString()
        .contains("has no effect in a cluster's own Cluster");
  }

  @Test
  void cloudNodesAndUnknownEdgesAreReportedOnBothSides() throws Exception {
    connect();
    declare(SHANGHAI + community("beijing.cloud1, shanghai.cloud1, shanghai.EDGE, wuhan.edge1"));
    member.gossip(host);

    assertThat(host.problems)
        .satisfiesExactly(
            problem -> assertThat(problem).contains("members[0]", "write beijing.connector"),
            problem -> assertThat(problem).contains("members[2]", "no valid node name"),
            problem -> assertThat(problem).contains("members[3]", "no Cluster named wuhan"),
            problem -> assertThat(problem).contains("members[1]", "write shanghai.connector"));
    assertThat(member.problems)
        .singleElement()
        .asString()
        .contains("lists shanghai.cloud1, which is not an edge");
    assertThat(host.cluster("shanghai").podCidrs("all")).isEmpty();
  }

  @Test
  void clusterObjectsHaveNoEffectOnAMember() throws Exception {
    connect();
    member.moreYaml =
        cluster("suzhou", "") + cluster("shanghai", "") + community("shanghai.edge1, suzhou.edge1");
    member.settle();

    assertThat(member.problems)
        .satisfiesExactly(
            problem -> assertThat(problem).contains("Cluster suzhou has no effect"),
            problem -> assertThat(problem).contains("suzhou.edge1 is ignored", "on host beijing"));
    assertThat(member.view().clusterSet().host()).isEqualTo("beijing");
  }

  @Test
  void clusterObjectSetsLimitsUnlessTheyOverlapAnotherMember() throws Exception {
    var suzhou = cluster("suzhou", "");
    declare(SHANGHAI + suzhou);
    member.join(host);
    new FakeClusterAuthority(temp.resolve("suzhou"), "suzhou", 2).join(host);

    declare(
        suzhou
            + cluster(
                "shanghai", "cidrs: [10.101.0.0/16, 10.200.0.0/16], exportNamespaces: [shop]"));
    assertThat(host.cluster("shanghai").admission().exportNamespaces()).containsExactly("shop");

    declare(suzhou + cluster("shanghai", "cidrs: [10.101.0.0/16, 10.102.4.0/24]"));
    assertThat(host.cluster("shanghai").admission().podCidrs())
        .hasToString("[10.101.0.0/16, 10.200.0.0/16]");
    assertThat(host.problems)
        .singleElement()
        .asString()
        .contains(
            "pod CIDR 10.102.4.0/24 of cluster shanghai overlaps pod CIDR 10.102.0.0/16 of cluster"
                + " suzhou");
  }

  @Test
  void fabricCannotGrowIntoTheRangeOfAnotherCluster() throws Exception {
    connect();
    member.fabricYaml =
        member.fabricYaml.replace("[10.96.0.0/16]", "[10.96.0.0/16, 10.100.8.0/24]");
    member.settle();

    assertThat(member.problems)
        .singleElement()
        .asString()
        .contains("10.100.8.0/24 of cluster shanghai overlaps pod CIDR 10.100.0.0/16");
    assertThat(member.view().clusterSet().clusters()).containsKey("beijing");
  }

  @Test
  void onlyACertainDeletionRemovesAMember() throws Exception {
    connect();
    for (var broken : List.of("--- { kind: [", cluster("shanghai", "cidr: []"))) {
      declare(broken);
      assertThat(host.view().clusterSet().clusters()).containsKey("shanghai");
    }

    declare("");
    declare(SHANGHAI + ALL);
    member.gossip(host);

    assertThat(host.view().clusterSet().problems())
        .containsEntry("shanghai", TrustedClusterSetView.REMOVED);
    assertThat(member.problems)
        .singleElement()
        .asString()
        .contains("host beijing has removed this cluster");
    assertThat(member.grant("edge2").communities()).isEmpty();
  }

  @Test
  void hostRemovesAMemberThatLeftAndAdmitsItAgain() throws Exception {
    connect();
    leave();
    assertThat(member.view().clusterSet().clusters())
        .as("the tunnel delivers the last profile")
        .containsKey("beijing");
    member.gossip(host);

    assertThat(host.store.read().state().activeMembers()).isEmpty();
    assertThat(member.view().clusterSet().isMember()).isFalse();

    member.join(host);
    assertConnected();
    assertThat(member.view().epoch()).isEqualTo(1);
  }

  @Test
  void clusterThatLeftRetainsTheRemoteCidrsUntilTheyAreReleased() throws Exception {
    connect();
    leave();
    dropHostRecords();
    assertThat(member.view().clusterSet().isMember()).isFalse();
    assertThat(member.view().clusterSet().remoteCidrs()).hasToString("[10.100.0.0/16]");

    deleteFiles(member);
    member.restart(List.of());
    assertThat(member.view().clusterSet().remoteCidrs()).hasToString("[10.100.0.0/16]");

    member.store.update(ClusterSetState::withCidrsReleased);
    member.settle();
    assertThat(member.view().clusterSet()).isEqualTo(TrustedClusterSetView.NONE);
  }

  @Test
  void releaseDuringTheGracePeriodAppliesOnlyToThatMembership() throws Exception {
    connect();
    leave();
    member.store.update(ClusterSetState::withCidrsReleased);
    member.settle();
    member.gossip(host);
    assertThat(member.view().clusterSet()).isEqualTo(TrustedClusterSetView.NONE);

    member.join(host);
    member.store.update(ClusterSetState::withCidrsReleased);
    leave();
    dropHostRecords();
    assertThat(member.view().clusterSet().remoteCidrs()).hasToString("[10.100.0.0/16]");
  }

  @Test
  void joiningAnotherHostRetainsTheCidrsOfThePreviousClusterSet() throws Exception {
    connect();
    var other = new FakeClusterAuthority(temp.resolve("wuhan"), "wuhan", 4);
    other.moreYaml = SHANGHAI;
    member.join(other);

    assertThat(member.view().clusterSet().remoteCidrs())
        .hasToString("[10.100.0.0/16, 10.104.0.0/16]");
  }

  @Test
  void previousHostJoinsItsPreviousMember() throws Exception {
    connect();
    declare("");
    leave();
    dropHostRecords();
    member.moreYaml = cluster("beijing", "") + ALL;
    host.join(member);
    host.gossip(member);

    for (var side : List.of(host, member)) {
      assertThat(side.view().clusterSet().host()).isEqualTo("shanghai");
      assertThat(side.cluster("beijing").podCidrs("all")).hasSize(1);
      assertThat(side.cluster("shanghai").podCidrs("all")).hasSize(2);
      assertThat(side.problems).isEmpty();
    }
  }

  @Test
  void hostBlocksTheCidrsOfARemovedMemberUntilTheyAreReleased() throws Exception {
    connect();
    declare("");
    assertThat(host.view().clusterSet().remoteCidrs()).hasToString("[10.101.0.0/16]");

    host.store.update(state ->
        state.with(Objects.requireNonNull(state.members().get("shanghai")).withCidrsReleased()));
    host.settle();
    assertThat(host.view().clusterSet().remoteCidrs()).isEmpty();
  }

  @Test
  void cidrsThatAMemberGivesUpStayBlockedUntilTheyAreReleased() throws Exception {
    var others = cluster("suzhou", "");
    declare(others + cluster("shanghai", "cidrs: [10.101.0.0/16, 10.200.0.0/16]"));
    var suzhou = new FakeClusterAuthority(temp.resolve("suzhou"), "suzhou", 2);
    member.join(host);
    suzhou.join(host);

    declare(others + cluster("shanghai", "cidrs: [10.101.0.0/16]"));
    declare(others + SHANGHAI);
    new FakeClusterAuthority(temp.resolve("reinstalled"), "shanghai", 4).join(host);
    deleteFiles(host);
    host.restart(List.of());
    suzhou.gossip(host);
    assertThat(suzhou.cluster("shanghai").admission().podCidrs()).hasToString("[10.104.0.0/16]");
    assertThat(suzhou.view().clusterSet().remoteCidrs())
        .hasToString("[10.100.0.0/15, 10.104.0.0/16, 10.200.0.0/16]");

    host.store.update(state ->
        state.with(Objects.requireNonNull(state.members().get("shanghai")).withCidrsReleased()));
    suzhou.gossip(host);
    assertThat(suzhou.view().clusterSet().remoteCidrs())
        .hasToString("[10.100.0.0/16, 10.104.0.0/16]");
  }

  @Test
  void cidrsThatTheHostGivesUpStayBlockedUntilTheyAreReleased() throws Exception {
    connect();
    var original = host.fabricYaml;
    host.fabricYaml = original.replace("[10.100.0.0/16]", "[10.100.0.0/16, 10.200.0.0/16]");
    host.settle();
    host.fabricYaml = original;
    host.settle();
    deleteFiles(host);
    host.restart(List.of());
    member.gossip(host);
    assertThat(member.cluster("beijing").admission().podCidrs()).hasToString("[10.100.0.0/16]");
    assertThat(member.view().clusterSet().remoteCidrs())
        .hasToString("[10.100.0.0/16, 10.200.0.0/16]");

    host.store.update(state -> state.withHostedCidrs(host.ranges().podCidrs()));
    member.gossip(host);
    assertThat(member.view().clusterSet().remoteCidrs()).hasToString("[10.100.0.0/16]");
  }

  @Test
  void publicCidrNeedsTheConsentOfEachCluster() throws Exception {
    var consent = "  remoteCIDRs: [10.0.0.0/8, 11.0.0.0/8]\n  connectors:";
    connect();
    declare(cluster("shanghai", "cidrs: [10.101.0.0/16, 11.1.0.0/16]"));
    assertThat(host.problems)
        .singleElement()
        .asString()
        .contains("spec.cidrs is not in effect", "spec.remoteCIDRs of Fabric beijing");

    host.fabricYaml =
        host.fabricYaml
            .replace("  connectors:", consent)
            .replace("[10.100.0.0/16]", "[10.100.0.0/16, 11.0.0.0/16]");
    member.gossip(host);
    assertThat(host.view().clusterSet().remoteCidrs()).contains(Cidr.parse("11.1.0.0/16"));
    assertThat(member.view().clusterSet().remoteCidrs()).hasToString("[10.100.0.0/16]");
    assertThat(member.problems)
        .singleElement()
        .asString()
        .contains("11.0.0.0/16", "spec.remoteCIDRs of Fabric shanghai", "list it in");

    member.fabricYaml = member.fabricYaml.replace("  connectors:", consent);
    member.settle();
    assertThat(member.problems).isEmpty();
    assertThat(member.cluster("beijing").admission().podCidrs()).hasSize(2);
  }

  @Test
  void fabricCannotUseADnsServerInThePodCidrOfAnotherCluster() throws Exception {
    connect();
    member.fabricYaml =
        member.fabricYaml.replace(
            "  connectors:", "  dns: { upstreamServers: [10.100.0.53] }\n  connectors:");
    member.settle();

    assertThat(member.problems).singleElement().asString().contains("10.100.0.53 in spec.dns");
    assertThat(member.view().clusterSet().remoteCidrs()).hasToString("[10.100.0.0/16]");
  }

  @Test
  void clusterFromFabEdgeIsAcceptedWithItsServiceCidr() throws Exception {
    var spec = "cidrs: [%s, 10.96.0.0/16], token: x, %s: [{ name: a.connector }]";
    declare(
        cluster("shanghai", spec.formatted("10.101.0.0/16", "endpoints"))
            + cluster("suzhou", spec.formatted("10.102.0.0/16", "endPoints"))
            + ALL);
    member.join(host);
    assertConnected();

    assertThat(host.problems).isEmpty();
    assertThat(host.view().clusterSet().remoteCidrs()).hasToString("[10.101.0.0/16]");
  }

  @Test
  void hostReportsAMemberWithTooManyPrefixes() throws Exception {
    connect();
    var old = Objects.requireNonNull(host.cluster("shanghai").profile());
    var prefixes = new TreeSet<Cidr>();
    for (int i = 0; i < 17; i++) {
      prefixes.add(Cidr.parse("10.101.%d.0/24".formatted(2 * i)));
    }
    var profile =
        new MemberClusterProfile(
            "",
            "",
            member.records.trust(member.view()).stream().map(SignedRecord::bytes).toList(),
            old.connectors(),
            new TreeMap<>(Map.of("edge2", prefixes)),
            false);
    host.receive(
        List.of(
            member.authority.sign(
                MemberClusterProfile.subject("shanghai"),
                new ReplicationScope.OfMemberCluster("shanghai"),
                new RecordVersion(9, 9),
                profile)));
    host.settle();

    assertThat(host.cluster("shanghai").podCidrs("all")).hasSize(16);
    assertThat(host.problems)
        .singleElement()
        .asString()
        .contains("shanghai.edge2 has more than 16 pod prefixes");
  }

  @Test
  void joiningAgainIsNotUndoneByTheLastProfileOfThePreviousMembership() throws Exception {
    connect();
    leave();
    host.receive(
        member.node.values().stream()
            .filter(
                record -> record.scope().equals(new ReplicationScope.OfMemberCluster("shanghai")))
            .toList());

    member.join(host);
    assertConnected();

    leave();
    host.receive(
        member.node.values().stream()
            .filter(
                record -> record.scope().equals(new ReplicationScope.OfMemberCluster("shanghai")))
            .toList());
    member = new FakeClusterAuthority(temp.resolve("reinstalled"), "shanghai", 1);
    member.join(host);
    assertConnected();
  }

  @Test
  void repeatedJoinRetainsTheMembersOfTheProfile() throws Exception {
    connect();
    member.join(host);

    assertConnected();
    assertThat(member.view().epoch()).isEqualTo(1);
  }

  @Test
  void profileFollowsAuthoritiesAndConnectors() throws Exception {
    connect();
    var retired = KeyFixtures.signer();
    var added = KeyFixtures.signer();
    member.trust(2, member.authority, retired, added);
    member.receive(
        List.of(
            member.root.sign(
                new RecordSubjectId("shanghai", "key:" + retired.key().hex()),
                new ReplicationScope.Fabric(),
                new RecordVersion(1, 1),
                new Payload.Revocation(retired.key(), "lost"))));
    KeyFixtures.register(member.registrations.directory(), "cloud1");
    member.gossip(host);

    assertThat(host.cluster("shanghai").authorities())
        .contains(added.key())
        .doesNotContain(retired.key());
    dropMemberRecords();
    host.restart(host.entities.history());
    assertThat(host.cluster("shanghai").connectors())
        .extracting(MemberClusterProfile.Connector::ikeKey)
        .containsExactly(member.grant("cloud1").ikeKey());
  }

  @Test
  void hostRemovesAMemberThatReplacedItsAuthorityBeforeLeaving() throws Exception {
    connect();

    deliverProfileOfNewAuthority(true);

    assertThat(host.store.read().state().activeMembers()).isEmpty();
  }

  @Test
  void hostDoesNotRestoreTheProfileOfAReplacedAuthority() throws Exception {
    connect();
    var successor = deliverProfileOfNewAuthority(false);

    dropMemberRecords();
    host.restart(host.entities.history());

    assertThat(host.cluster("shanghai").authorities())
        .contains(successor)
        .doesNotContain(member.authority.key());
  }

  /**
   * Replaces the member's authority and returns the new key. Like a real node, the host deletes the
   * profile of the previous authority.
   */
  private RecordPublicKey deliverProfileOfNewAuthority(boolean left) throws Exception {
    var successor = KeyFixtures.signer();
    var before = member.view();
    member.trust(2, successor);
    var trust = LocalClusterProfileBuilder.trustRecords(member.view(), member.node.values());
    dropMemberRecords();
    host.receive(
        List.of(
            successor.sign(
                MemberClusterProfile.subject("shanghai"),
                new ReplicationScope.OfMemberCluster("shanghai"),
                new RecordVersion(1, 2),
                LocalClusterProfileBuilder.build(
                    before, trust, ClusterSetIntent.NONE, Set.of(), left))));
    host.settle();
    return successor.key();
  }

  private void dropMemberRecords() {
    host.node.keySet().removeIf(slot -> slot.subject().cluster().equals("shanghai"));
  }

  @Test
  void hostThatWasOnceAMemberPublishesTheRemovalOfItsLastMember() throws Exception {
    connect();
    leave();
    dropHostRecords();
    member.moreYaml = cluster("suzhou", "");
    var suzhou = new FakeClusterAuthority(temp.resolve("suzhou"), "suzhou", 2);
    suzhou.join(member);

    member.moreYaml = "";
    suzhou.gossip(member);

    assertThat(suzhou.view().clusterSet().problems())
        .containsEntry("suzhou", TrustedClusterSetView.REMOVED);
    assertThat(member.view().clusterSet().remoteCidrs())
        .hasToString("[10.100.0.0/16, 10.102.0.0/16]");
  }

  @Test
  void joiningAgainExchangesTheKeysOfReplacedConnectors() throws Exception {
    connect();
    for (var side : List.of(host, member)) {
      KeyFixtures.register(side.registrations.directory(), "cloud1");
      side.settle();
    }

    member.join(host);

    assertThat(host.cluster("shanghai").connectors())
        .extracting(MemberClusterProfile.Connector::ikeKey)
        .containsExactly(member.grant("cloud1").ikeKey());
    assertThat(member.cluster("beijing").connectors())
        .extracting(MemberClusterProfile.Connector::ikeKey)
        .containsExactly(host.grant("cloud1").ikeKey());
  }

  @Test
  void memberRestoresTheHostsRecordsWithoutTheHost() throws Exception {
    connect();
    member.node.keySet().removeIf(slot -> slot.subject().cluster().equals("beijing"));
    member.restart(member.entities.history());

    assertThat(member.cluster("beijing").podCidrs("all")).hasToString("[10.100.0.0/24]");
    assertThat(member.grant("edge2").communities()).containsExactly("beijing/all");
  }

  @Test
  void lostJournalsAndFilesAreRecoveredFromTheNodesRecords() throws Exception {
    connect();
    for (var side : List.of(host, member)) {
      deleteFiles(side);
      side.restart(List.of());
      assertThat(side.view().epoch()).isEqualTo(2);
    }

    assertConnected();
    assertThat(member.store.read().state().isMember()).isTrue();
    assertThat(host.store.read().state().activeMembers())
        .extracting(JoinedMemberCluster::root)
        .containsExactly(member.root.key());
  }

  @Test
  void restoredBackupDoesNotUndoALaterRemoval() throws Exception {
    connect();
    var files = host.store.files();
    var journal = host.entities.history();
    host.store.update(state -> state.with(state.activeMembers().getFirst().asRemoved()));
    host.settle();

    deleteFiles(host);
    host.store.restore(files);
    host.restart(journal);

    assertThat(host.view().clusterSet().problems())
        .containsEntry("shanghai", TrustedClusterSetView.REMOVED);
    assertThat(host.store.isRestored()).isFalse();
  }

  @Test
  void staleFilesOfAnotherCloudNodeUndoNeitherARemovalNorALaterJoin() throws Exception {
    connect();
    var admitted = host.store.files();
    remove();
    var removed = host.store.files();

    replaceFiles(host, admitted);
    host.restart(host.entities.history());
    assertThat(host.view().clusterSet().problems())
        .containsEntry("shanghai", TrustedClusterSetView.REMOVED);
    assertThat(host.store.read().state().activeMembers()).isEmpty();

    member.join(host);
    replaceFiles(host, removed);
    host.settle();
    assertConnected();
    assertThat(host.store.read().state().activeMembers()).hasSize(1);
  }

  @Test
  void entityIgnoresAnAdmissionFromBeforeTheRemoval() throws Exception {
    connect();
    var admitted = host.store.files();
    var admissions = new TreeMap<>(host.node);
    remove();

    // This cloud node has not received the removal yet, so it declares the admission again.
    replaceFiles(host, admitted);
    host.node.putAll(admissions);
    host.settle();

    assertThat(host.view().clusterSet().problems())
        .containsEntry("shanghai", TrustedClusterSetView.REMOVED);
  }

  @Test
  void staleFilesOfAnotherCloudNodeDoNotUndoLeaving() throws Exception {
    connect();
    var files = member.store.files();
    leave();
    dropHostRecords();

    replaceFiles(member, files);
    member.restart(member.entities.history());

    assertThat(member.view().clusterSet().isMember()).isFalse();
  }

  @Test
  void removalAndLeavingAfterARestoreApplyToALaterJoin() throws Exception {
    connect();
    var hostFiles = host.store.files();
    var memberFiles = member.store.files();
    member.join(host);

    deleteFiles(host);
    host.store.restore(hostFiles);
    host.store.update(state -> state.with(state.activeMembers().getFirst().asRemoved()));
    host.restart(host.entities.history());
    assertThat(host.view().clusterSet().problems())
        .containsEntry("shanghai", TrustedClusterSetView.REMOVED);

    deleteFiles(member);
    member.store.restore(memberFiles);
    member.store.update(state -> state.with(Objects.requireNonNull(state.host()).asLeft()));
    member.restart(member.entities.history());
    dropHostRecords();
    assertThat(member.view().clusterSet().isMember()).isFalse();
  }

  @Test
  void hostShowsThatAMemberLeftAlsoWithoutItsProfileAndFile() throws Exception {
    connect();
    leave();
    member.gossip(host);
    dropMemberRecords();
    deleteFiles(host);
    host.restart(host.entities.history());

    assertThat(host.view().clusterSet().problems())
        .containsEntry("shanghai", TrustedClusterSetView.LEFT);
    assertThat(host.store.read().state().members().values())
        .singleElement()
        .matches(JoinedMemberCluster::left);

    member.join(host);
    assertConnected();
    remove();
    assertThat(host.view().clusterSet().problems())
        .containsEntry("shanghai", TrustedClusterSetView.REMOVED);
  }

  private void remove() throws Exception {
    host.store.update(state -> state.with(state.activeMembers().getFirst().asRemoved()));
    host.settle();
    host.settle(); // The change of the file triggers another reconciliation.
  }

  private static void replaceFiles(FakeClusterAuthority cluster, Map<String, String> files)
      throws IOException {
    for (var file : files.entrySet()) {
      Files.writeString(cluster.store.directory().resolve(file.getKey()), file.getValue());
    }
  }

  @Test
  void oversizedRecordsAreTruncatedAndReported() throws Exception {
    connect();
    var edges =
        IntStream.range(0, 300)
            .mapToObj("shanghai.x%050d"::formatted)
            .collect(Collectors.joining(", "));
    declare(SHANGHAI + community("beijing.connector, shanghai.connector, " + edges));
    member.gossip(host);

    assertThat(host.problems)
        .anyMatch(problem ->
            problem.contains("the admission of cluster shanghai exceeds the limit of 12288 bytes"));
    assertThat(member.problems)
        .anyMatch(problem -> problem.contains("the profile of this cluster exceeds the limit"));
    assertThat(host.cluster("shanghai").podCidrs("all"))
        .as("edge2 is removed")
        .hasToString("[10.101.0.0/24]");
  }

  @Test
  void overlapsAreNamedInBothDirectionsButReservedCidrsMayBeEqual() {
    var others = List.of(ranges("beijing", "10.100.0.0/16", "10.96.0.0/16"));

    assertThat(ranges("a", "10.101.0.0/16", "10.96.0.0/16").overlaps(others)).isEmpty();
    assertThat(ranges("a", "10.96.3.0/24", "10.100.0.0/20").overlaps(others))
        .containsExactly(
            "pod CIDR 10.96.3.0/24 of cluster a overlaps Service, fabric or node CIDR 10.96.0.0/16"
                + " of cluster beijing",
            "Service, fabric or node CIDR 10.100.0.0/20 of cluster a overlaps pod CIDR"
                + " 10.100.0.0/16 of cluster beijing");
    assertThat(ranges("a", "244.1.0.0/16", "10.96.0.0/16").overlaps(others))
        .singleElement()
        .asString()
        .contains("244.0.0.0/6");
  }

  private static MemberClusterRanges ranges(String name, String pods, String reserved) {
    return new MemberClusterRanges(
        name,
        new TreeSet<>(List.of(Cidr.parse(pods))),
        new TreeSet<>(List.of(Cidr.parse(reserved))));
  }

  private void connect() throws Exception {
    declare(SHANGHAI + ALL);
    member.join(host);
    assertThat(host.cluster("shanghai").connectors()).as("known before any gossip").hasSize(1);
    assertThat(member.cluster("beijing").connectors()).as("known before any gossip").hasSize(1);
    member.gossip(host);
  }

  private void assertConnected() throws Exception {
    member.gossip(host);
    assertThat(host.cluster("shanghai").podCidrs("all")).hasSize(2);
    assertThat(member.cluster("beijing").podCidrs("all")).hasSize(1);
  }

  private void leave() throws Exception {
    member.store.update(state -> state.with(Objects.requireNonNull(state.host()).asLeft()));
    member.settle();
  }

  /** Deletes the host's records on the member, which also ends the grace period after leaving. */
  private void dropHostRecords() throws Exception {
    member.node.keySet().removeIf(slot -> slot.subject().cluster().equals("beijing"));
    member.settle();
  }

  private void declare(String yaml) throws Exception {
    host.moreYaml = yaml;
    host.settle();
  }

  private static void deleteFiles(FakeClusterAuthority cluster) throws IOException {
    for (var file : cluster.store.files().keySet()) {
      Files.delete(cluster.store.directory().resolve(file));
    }
  }

  private static String cluster(String name, String spec) {
    return "--- { apiVersion: fabedge.io/v1alpha1, kind: Cluster, metadata: { name: %s }, spec: { %s } }\n"
        .formatted(name, spec);
  }

  private static String community(String members) {
    return "--- { apiVersion: fabedge.io/v1alpha1, kind: Community, metadata: { name: all }, spec: { members: [%s] } }\n"
        .formatted(members);
  }
}
