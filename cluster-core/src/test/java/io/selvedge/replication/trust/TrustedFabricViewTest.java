// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.trust;

import static io.selvedge.replication.gossip.TestRecords.FABRIC;
import static io.selvedge.replication.gossip.TestRecords.FIRST;
import static io.selvedge.replication.gossip.TestRecords.ROOT;
import static io.selvedge.replication.gossip.TestRecords.SECOND;
import static io.selvedge.replication.gossip.TestRecords.THIRD;
import static io.selvedge.replication.gossip.TestRecords.grant;
import static io.selvedge.replication.gossip.TestRecords.granted;
import static io.selvedge.replication.gossip.TestRecords.key;
import static io.selvedge.replication.gossip.TestRecords.node;
import static io.selvedge.replication.gossip.TestRecords.revoked;
import static io.selvedge.replication.gossip.TestRecords.scope;
import static io.selvedge.replication.gossip.TestRecords.trusted;
import static io.selvedge.replication.gossip.TestRecords.view;
import static io.selvedge.replication.gossip.TestRecords.writtenBy;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Bytes;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.NodeRole;
import io.selvedge.model.Payload;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordType;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.gossip.TestRecords;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.trust.TrustedFabricView.TrustedPayload;
import io.selvedge.testing.TestPayloads;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

class TrustedFabricViewTest {
  private static final DecodedRecord ALL = trusted(FIRST, SECOND, THIRD);
  private static final RecordSubjectId SETTINGS = new RecordSubjectId("beijing", "fabric");
  private static final RecordSubjectId LINE = new RecordSubjectId("beijing", "community:line");
  private static final ReplicationScope OF_LINE = new ReplicationScope.OfCommunity("line");

  @Test
  void usesNewestTrustBundleOfRoot() {
    assertThat(view(granted(FIRST, 1)).grants()).isEmpty();
    assertThat(view(granted(ROOT, 1)).grants()).containsOnlyKeys(node(1));
    assertThat(view(trusted(FIRST), granted(FIRST, 1)).grants()).containsOnlyKeys(node(1));
    var byAuthority = writtenBy(FIRST, node(9), FABRIC, TestRecords.trust(SECOND));
    assertThat(view(trusted(FIRST), byAuthority, granted(SECOND, 1)).grants()).isEmpty();
    var newer = writtenBy(ROOT, node(9), FABRIC, 2, 0, TestRecords.trust(SECOND));
    assertThat(view(trusted(FIRST), newer, granted(FIRST, 1), granted(SECOND, 2)).grants())
        .as("the newer trust bundle applies")
        .containsOnlyKeys(node(2));
  }

  @Test
  void rejectsGrantForKeyOfAuthority() {
    assertThat(view(ALL, granted(SECOND, 2, grant(2, 2, 2, 1_000_001))).grants()).isEmpty();
  }

  @Test
  void ignoresSettingsAndCommunitiesFromUnlistedKey() {
    var settings = writtenBy(key(77), SETTINGS, FABRIC, TestRecords.settings("beijing"));
    var line = writtenBy(key(77), LINE, OF_LINE, TestRecords.line(1));

    var view = view(ALL, settings, line);

    assertThat(view.settings()).isNull();
    assertThat(view.communities()).isEmpty();
  }

  static Stream<Arguments> precedence() {
    return Stream.of(
        Arguments.of(List.of(THIRD, FIRST, ROOT), ROOT),
        Arguments.of(List.of(THIRD, SECOND, FIRST), FIRST),
        Arguments.of(List.of(THIRD, SECOND), SECOND),
        Arguments.of(List.of(THIRD), THIRD));
  }

  @ParameterizedTest
  @MethodSource("precedence")
  void prefersGrantOfHigherPriorityAuthority(List<RecordPublicKey> writers, RecordPublicKey first) {
    var records = new ArrayList<>(List.of(ALL));
    for (var writer : writers) {
      var grant = grant(2, 2, 2, writer.equals(first) ? 2 : 3);
      records.add(writtenBy(writer, node(2), scope(2), 9 - records.size(), 0, grant));
    }

    assertThat(TrustedFabricView.of(records, ROOT).writerOf(key(2))).isEqualTo(node(2));
  }

  static Stream<Arguments> revocations() {
    return Stream.of(
        Arguments.of("by the root", ROOT, key(2), true),
        Arguments.of("by an authority", FIRST, key(2), true),
        Arguments.of("by an unknown writer", key(77), key(2), false),
        Arguments.of("of an authority, by another authority", SECOND, FIRST, true),
        Arguments.of("of the root, by an authority", FIRST, ROOT, false));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("revocations")
  void acceptsRevocationOnlyFromAuthority(
      String description, RecordPublicKey by, RecordPublicKey key, boolean accepted) {
    var view = view(ALL, granted(FIRST, 2), revoked(by, key));

    assertThat(view.isRevoked(key)).as(description).isEqualTo(accepted);
    assertThat(view.grant(node(2)) == null).as(description).isEqualTo(accepted);
  }

  @Test
  void keepsOnlyRevocationsOfRevokedAuthority() {
    var view =
        view(
            ALL,
            granted(FIRST, 2),
            granted(SECOND, 3),
            granted(SECOND, 4),
            revoked(FIRST, key(3)),
            revoked(ROOT, FIRST));

    assertThat(view.grants()).containsOnlyKeys(node(4));
  }

  @Test
  void ignoresObservationOfOverlayAddress() {
    var fabric =
        writtenBy(
            FIRST,
            new RecordSubjectId("beijing", "fabric"),
            new ReplicationScope.Fabric(),
            TestRecords.settings("beijing"));
    var inside = new Payload.ObservedNatEndpoint(IpAddress.parse("10.244.3.9"), 4500, true);
    var observed = writtenBy(key(0), node(2), scope(2), inside);

    var view = view(ALL, fabric, granted(FIRST, 0), granted(FIRST, 2), observed);

    assertThat(view.grants()).hasSize(2);
    assertThat(view.observation(node(2))).isNull();
  }

  @Test
  void rejectsGrantWithOverlappingPodCidr() {
    var inner = granted(FIRST, 1, withPods(grant(1), "10.244.3.128/25"));
    var outer = granted(FIRST, 2, withPods(grant(2), "10.244.3.0/24"));

    assertThat(view(ALL, inner, outer).grants()).containsOnlyKeys(node(1));
    assertThat(view(ALL, outer, inner).grants()).containsOnlyKeys(node(1));
  }

  @Test
  void findsPodCidrOwnerOnlyWhenUnique() {
    var view =
        view(
            ALL,
            granted(FIRST, 1, withPods(grant(1), "10.244.3.0/25")),
            granted(FIRST, 2, withPods(grant(2), "10.244.3.128/25")),
            granted(FIRST, 4, withPods(grant(4), "10.244.8.0/22")));

    assertThat(view.podCidrOwner(Cidr.parse("10.244.3.128/25"))).isEqualTo(node(2));
    assertThat(view.podCidrOwner(Cidr.parse("10.244.9.0/24"))).isEqualTo(node(4));
    assertThat(view.podCidrOwner(Cidr.parse("10.244.8.0/21"))).isEqualTo(node(4));
    assertThat(view.podCidrOwner(Cidr.parse("10.244.3.0/24")))
        .as("the prefix contains pods of two nodes")
        .isNull();
    assertThat(view.podCidrOwner(Cidr.parse("10.244.12.0/24")))
        .as("the prefix contains no pods")
        .isNull();
    assertThat(view.podCidrOwner(Cidr.parse("fd44::/64"))).isNull();
  }

  private static NodeGrant withPods(NodeGrant template, String pods) {
    return TestPayloads.grant(
        template.name(),
        template.roles(),
        template.site(),
        template.zone(),
        template.region(),
        template.fabricAddress(),
        new TreeSet<>(Set.of(Cidr.parse(pods))),
        template.publicAddresses(),
        template.communities(),
        template.backbone(),
        template.recordKey(),
        template.ikeKey());
  }

  @Test
  void ignoresTrustBundleFromUnknownWriter() {
    var unknownKey = key(77);
    var trust = new RecordSubjectId("beijing", "trust");
    var forged =
        writtenBy(
            unknownKey, trust, new ReplicationScope.Fabric(), 9, 0, TestRecords.trust(unknownKey));

    var view = view(ALL, forged, granted(unknownKey, 3), granted(FIRST, 2));

    assertThat(view.isAuthority(unknownKey)).isFalse();
    assertThat(view.grants()).containsOnlyKeys(node(2));
  }

  @Test
  void ignoresRevocationOutsideFabricScope() {
    var hidden = writtenBy(FIRST, node(2), scope(2), new Payload.Revocation(key(2), "hidden"));

    assertThat(view(ALL, granted(FIRST, 2), hidden).isRevoked(key(2))).isFalse();
  }

  /**
   * Follows ADR 3: the root reissues the revocations that must remain, and then removes the
   * compromised key from the trust bundle.
   */
  @Test
  void dropsRevocationsOfAuthorityRemovedFromTrustBundle() {
    var authorityRevoked = revoked(ROOT, FIRST);
    var legitimate = revoked(FIRST, key(2));
    var byThief = writtenBy(FIRST, subjectOf(key(3)), FABRIC, 9, 0, revocation(key(3)));
    var reissued = revoked(ROOT, key(2));
    var shorter =
        writtenBy(
            ROOT, new RecordSubjectId("beijing", "trust"), FABRIC, 2, 0, TestRecords.trust(SECOND));
    var listed =
        List.of(ALL, granted(SECOND, 2), granted(SECOND, 3), authorityRevoked, legitimate, byThief);

    var before = TrustedFabricView.of(listed, ROOT);
    assertThat(before.isRevoked(key(2))).isTrue();
    assertThat(before.isRevoked(key(3))).as("fails closed").isTrue();

    var all = new ArrayList<>(listed);
    all.addAll(List.of(reissued, shorter));
    all.remove(ALL);
    for (int turn = 0; turn < all.size(); turn++) {
      Collections.rotate(all, 1);
      var after = TrustedFabricView.of(all, ROOT);
      assertThat(after.isRevoked(key(2))).isTrue();
      assertThat(after.isRevoked(FIRST)).isTrue();
      assertThat(after.isRevoked(key(3))).isFalse();
      assertThat(after.grants()).containsOnlyKeys(node(3));
    }
  }

  private static RecordSubjectId subjectOf(RecordPublicKey key) {
    return new RecordSubjectId("beijing", "key:" + key.hex());
  }

  private static Payload.Revocation revocation(RecordPublicKey key) {
    return new Payload.Revocation(key, "test");
  }

  static Stream<Arguments> rosters() {
    var grant = LiveRecordListsByWriter.hash(RecordType.NODE_GRANT, node(2));
    var other = LiveRecordListsByWriter.hash(RecordType.COMMUNITY, node(2));
    return Stream.of(
        Arguments.of("listed", 3, List.of(roster(3, 0, 1, grant)), true),
        Arguments.of("not listed", 3, List.of(roster(3, 0, 1, other)), false),
        Arguments.of("empty", 1, List.of(roster(3, 0, 1)), false),
        Arguments.of("published after the roster", 4, List.of(roster(3, 0, 1)), true),
        Arguments.of("no publication number", 0, List.of(roster(3, 0, 1)), true),
        Arguments.of("a slice is missing", 3, List.of(roster(3, 0, 2)), true),
        Arguments.of("in no slice", 3, List.of(roster(3, 0, 2), roster(3, 1, 2, other)), false),
        Arguments.of("in one slice", 3, List.of(roster(3, 0, 2), roster(3, 1, 2, grant)), true),
        Arguments.of(
            "slices of two publications", 3, List.of(roster(2, 0, 2), roster(3, 1, 2)), true),
        Arguments.of(
            "no longer listed, and the newer roster is incomplete",
            3,
            List.of(roster(3, 0, 1), roster(4, 0, 2)),
            false),
        Arguments.of(
            "listed again by a newer, complete roster",
            3,
            List.of(roster(3, 0, 1), roster(4, 0, 2), roster(4, 1, 2, grant)),
            true),
        Arguments.of(
            "listed only in a leftover slice of an older roster",
            3,
            List.of(roster(4, 0, 1), roster(3, 1, 2, grant)),
            false));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("rosters")
  void rosterDeterminesLiveRecords(
      String description, long publication, List<Payload.Roster> rosters, boolean isLive) {
    var records = new ArrayList<>(List.of(ALL));
    records.add(writtenBy(FIRST, node(2), scope(2), 1, publication, grant(2)));
    for (var roster : rosters) {
      var subject = new RecordSubjectId("beijing", "roster:" + roster.slice());
      records.add(writtenBy(FIRST, subject, scope(2), roster));
    }

    assertThat(TrustedFabricView.of(records, ROOT).grants().containsKey(node(2)))
        .as(description)
        .isEqualTo(isLive);
  }

  @Test
  void rosterAppliesOnlyToRecordsOfItsWriter() {
    var roster = writtenBy(SECOND, LINE, scope(2), roster(9, 0, 1));

    var view = view(ALL, writtenBy(FIRST, node(2), scope(2), 1, 3, grant(2)), roster);

    assertThat(view.grants()).containsOnlyKeys(node(2));
  }

  @Test
  void rosterCannotDeleteRevocation() {
    var subject = new RecordSubjectId("beijing", "key");
    var revocation = new Payload.Revocation(key(2), "lost");
    var roster = writtenBy(FIRST, LINE, FABRIC, roster(9, 0, 1));

    var view = view(ALL, writtenBy(FIRST, subject, FABRIC, 1, 3, revocation), roster);

    assertThat(view.isRevoked(key(2))).isTrue();
  }

  static Stream<Arguments> collisions() {
    return Stream.of(
        Arguments.of("same fabric address", grant(3, 2, 3, 3)),
        Arguments.of("same pod CIDR", grant(3, 3, 2, 3)),
        Arguments.of("same keys", grant(3, 3, 3, 2)));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("collisions")
  void rejectsConflictingGrant(String description, NodeGrant same) {
    var higher = view(ALL, granted(FIRST, 2), granted(FIRST, 3, same), granted(FIRST, 4));
    assertThat(higher.grants()).as(description).containsOnlyKeys(node(2), node(4));

    var lower = view(ALL, granted(THIRD, 2), granted(FIRST, 3, same));
    assertThat(lower.grants())
        .as(description + ", resolved by authority priority")
        .containsOnlyKeys(node(3));
  }

  @Test
  void rejectedGrantDoesNotBlockOtherGrants() {
    var third = granted(FIRST, 4, grant(4, 3, 4, 4));

    var view = view(ALL, granted(FIRST, 2), granted(FIRST, 3, grant(3, 3, 2, 3)), third);

    assertThat(view.grants()).containsOnlyKeys(node(2), node(4));
    assertThat(view.nodeAt(TestRecords.address(3))).isEqualTo(node(4));
    assertThat(view.writerOf(key(4))).isEqualTo(node(4));
    assertThat(view.writerOf(key(3))).isNull();
  }

  @Test
  void acceptsOwnEndpointsAndConnectorObservations() {
    var view =
        view(
            ALL,
            writtenBy(FIRST, SETTINGS, FABRIC, TestRecords.settings("beijing")),
            granted(FIRST, 0),
            granted(FIRST, 2),
            granted(FIRST, 3),
            writtenBy(key(2), node(2), scope(2), endpoint("10.99.2.2", "100.71.0.9")),
            writtenBy(key(2), node(3), scope(3), endpoint("10.99.3.2")),
            writtenBy(key(0), node(2), scope(2), observation("10.99.9.9")),
            writtenBy(key(2), node(3), scope(3), observation("10.99.9.9")));

    assertThat(view.endpoint(node(2)))
        .as("fabric addresses are removed")
        .isEqualTo(new TrustedPayload<>(endpoint("10.99.2.2"), "Endpoint " + node(2) + "@1.1"));
    assertThat(view.endpoint(node(3))).as("written by another node").isNull();
    assertThat(view.observation(node(2))).isNotNull();
    assertThat(view.observation(node(3))).as("not written by a connector").isNull();
  }

  @Test
  void backbonePeersMustListEachOther() {
    var view =
        view(
            ALL,
            granted(FIRST, 1, backbone(grant(1), 2, 3)),
            granted(FIRST, 2, backbone(grant(2), 1)),
            granted(FIRST, 3));

    assertThat(view.backbone(node(1))).containsExactly(node(2));
    assertThat(view.backbone(node(2))).containsExactly(node(1));
    assertThat(view.backbone(node(3))).isEmpty();
  }

  @Test
  void subscribesToScopesRelevantToNode() {
    var view =
        view(
            ALL,
            writtenBy(FIRST, SETTINGS, FABRIC, TestRecords.settings("beijing")),
            writtenBy(FIRST, LINE, OF_LINE, TestRecords.line(1, 20)),
            granted(FIRST, 0),
            granted(FIRST, 1, backbone(grant(1), 21)),
            granted(FIRST, 2),
            granted(FIRST, 22));

    assertThat(view.subscriptions(node(0))).isEqualTo(ReplicationSubscriptions.ALL);
    assertThat(view.subscriptions(node(1)).scopes())
        .containsAll(ReplicationScope.OfService.SHARDS)
        .filteredOn(scope -> !scope.isServiceShard())
        .containsExactlyInAnyOrder(
            FABRIC,
            new ReplicationScope.Site("plant"),
            OF_LINE,
            scope(0),
            scope(1),
            scope(2),
            scope(20),
            scope(21));
    assertThat(view.subscriptions(node(9)).scopes())
        .containsExactlyInAnyOrder(FABRIC, scope(0), scope(9));
  }

  private static Payload.Roster roster(long publication, int slice, int slices, Bytes... live) {
    return new Payload.Roster(publication, slice, slices, new TreeSet<>(List.of(live)));
  }

  private static Payload.Endpoint endpoint(String... addresses) {
    return new Payload.Endpoint(Stream.of(addresses).map(IpAddress::parse).toList(), 500, 1);
  }

  private static Payload observation(String address) {
    return new Payload.ObservedNatEndpoint(IpAddress.parse(address), 4500, true);
  }

  private static NodeGrant backbone(NodeGrant grant, Integer... peers) {
    var backbone = new TreeSet<>(Stream.of(peers).map(TestRecords::node).toList());
    return copy(grant, grant.roles(), grant.site(), backbone);
  }

  private static NodeGrant copy(
      NodeGrant grant,
      SortedSet<NodeRole> roles,
      String site,
      SortedSet<RecordSubjectId> backbone) {
    return TestPayloads.grant(
        grant.name(),
        roles,
        site,
        grant.zone(),
        grant.region(),
        grant.fabricAddress(),
        grant.podCidrs(),
        grant.publicAddresses(),
        grant.communities(),
        backbone,
        grant.recordKey(),
        grant.ikeKey());
  }
}
