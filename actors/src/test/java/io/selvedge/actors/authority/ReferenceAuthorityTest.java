// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.authority;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.actors.authority.AuthorityEvent.FabricCreated;
import io.selvedge.actors.authority.AuthorityEvent.Published;
import io.selvedge.actors.authority.ReferenceAuthority.Decision;
import io.selvedge.actors.authority.ReferenceAuthority.DesiredState;
import io.selvedge.model.Bytes;
import io.selvedge.model.Cidr;
import io.selvedge.model.CloudPodNetworkSettings;
import io.selvedge.model.CloudToEdgeAccessSettings;
import io.selvedge.model.ClusterSetIntent;
import io.selvedge.model.ConnectorPorts;
import io.selvedge.model.FabricDnsSettings;
import io.selvedge.model.Intent;
import io.selvedge.model.Intent.FabricIntent;
import io.selvedge.model.Intent.NodeIntent;
import io.selvedge.model.Payload;
import io.selvedge.model.Payload.Community;
import io.selvedge.model.Payload.FabricSettings;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.Payload.Revocation;
import io.selvedge.model.Payload.Roster;
import io.selvedge.model.PolicyIntent;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordType;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.trust.LiveRecordListsByWriter;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class ReferenceAuthorityTest {
  private final Random random = new Random(7);
  private AuthorityState state = new AuthorityState.Empty();

  @Test
  void publishesSettingsGrantsAndCommunities() {
    var publishedPayloads =
        payloads(decide(FabricFixture.of(0, 1, 2).community("line", 1, 2).desiredState()));

    var settings = (FabricSettings) publishedPayloads.getFirst();
    assertThat(settings.mtu()).isEqualTo(1400);
    assertThat(Cidr.parse("100.64.0.0/10").contains(settings.fabricCidr())).isTrue();
    assertThat(settings.connectors().keySet())
        .extracting(RecordSubjectId::cluster)
        .contains("beijing");
    var grants = grants(publishedPayloads);
    assertThat(grants).extracting(NodeGrant::name).containsExactly("node0", "node1", "node2");
    assertThat(grants)
        .extracting(NodeGrant::fabricAddress)
        .containsExactly(
            settings.fabricCidr().address(10),
            settings.fabricCidr().address(11),
            settings.fabricCidr().address(12));
    assertThat(grants.get(1).communities()).containsExactly("line");
    assertThat(grants.get(1).site()).isEqualTo("node1");
    assertThat(grants.get(1).recordKey()).isEqualTo(FabricFixture.keys(1, 0).recordKey());
    assertThat(publishedPayloads.getLast())
        .isInstanceOfSatisfying(Community.class, line -> assertThat(line.members()).hasSize(2));
  }

  @Test
  void publishesRecordsWithExpectedScopesAndSubjects() {
    var decision = decide(FabricFixture.of(0, 1).community("line", 1).desiredState());

    assertThat(decision.events())
        .filteredOn(Published.class::isInstance)
        .extracting(event -> ((Published) event).scope().toString())
        .contains("fabric", "node:beijing/uid-1", "community:line");
    assertThat(decision.events())
        .filteredOn(Published.class::isInstance)
        .extracting(event -> ((Published) event).subject().toString())
        .contains("beijing/fabric", "beijing/uid-1", "beijing/community:line");
  }

  @Test
  void publishesNothingWhenDesiredStateIsUnchanged() {
    decide(FabricFixture.of(0, 1).community("line", 0, 1).desiredState());

    assertThat(decide(FabricFixture.of(0, 1).community("line", 0, 1).desiredState()).events())
        .isEmpty();
  }

  @Test
  void publishesNoGrantForNodeWithoutKeys() {
    var decision = decide(FabricFixture.of(0, 9).unregistered(9).desiredState());

    assertThat(grants(payloads(decision))).extracting(NodeGrant::name).containsExactly("node0");
    assertThat(decision.problems())
        .singleElement()
        .asString()
        .startsWith("node node9 has no registered keys yet");
  }

  @Test
  void keepsKeysWhenRegistrationIsLost() {
    decide(FabricFixture.of(0, 1).desiredState());

    assertThat(decide(FabricFixture.of(0, 1).unregistered(1).desiredState()))
        .isEqualTo(new Decision(List.of(), List.of()));
  }

  @Test
  void revokesRemovedNodeAndDropsItFromCommunities() {
    decide(FabricFixture.of(0, 1, 2).community("line", 1, 2).desiredState());

    var publishedPayloads =
        payloads(decide(FabricFixture.of(0, 1).key(2, 0).community("line", 1, 2).desiredState()));

    assertThat(publishedPayloads.getFirst())
        .isEqualTo(
            new Revocation(
                FabricFixture.keys(2, 0).recordKey(), "node node2 is no longer declared"));
    assertThat(publishedPayloads.getLast())
        .isInstanceOfSatisfying(
            Community.class, line -> assertThat(line.members()).containsExactly(subject("uid-1")));
  }

  @Test
  void readmitsRemovedNodeOnlyWithNewKeys() {
    decide(FabricFixture.of(0, 1).desiredState());
    decide(FabricFixture.of(0).desiredState());

    var back = decide(FabricFixture.of(0, 1).desiredState());
    assertThat(back.events()).isEmpty();
    assertThat(back.problems()).singleElement().asString().contains("was revoked");

    var again = grants(payloads(decide(FabricFixture.of(0, 1).key(1, 1).desiredState())));
    assertThat(again).extracting(NodeGrant::recordKey).containsExactly(key(1, 1));

    var gone = payloads(decide(FabricFixture.of(0).desiredState()));
    assertThat(gone).extracting(Payload::type).hasSize(1);
    assertThat(((AuthorityState.Created) state).revoked()).containsExactly(key(1, 0), key(1, 1));
  }

  @Test
  void emptiesRemovedCommunityAndUpdatesGrants() {
    decide(FabricFixture.of(0, 1).community("line", 1).desiredState());

    var publishedPayloads = payloads(decide(FabricFixture.of(0, 1).desiredState()));

    assertThat(grants(publishedPayloads))
        .singleElement()
        .matches(grant -> grant.communities().isEmpty());
    assertThat(publishedPayloads.getLast()).isEqualTo(new Community("line", new TreeSet<>()));
    assertThat(decide(FabricFixture.of(0, 1).desiredState()).events()).isEmpty();
  }

  @Test
  void rejectsKeyOfAnotherNode() {
    decide(FabricFixture.of(0, 1).desiredState());
    var stolen = FabricFixture.of(0, 1, 2).desiredState();
    var registrations = new TreeMap<>(stolen.registrations());
    registrations.put("node0", FabricFixture.keys(0, 0));
    registrations.put("node2", FabricFixture.keys(1, 0));

    var decision = decide(new DesiredState(stolen.intent(), registrations, new TreeSet<>()));

    assertThat(grants(payloads(decision))).isEmpty();
    assertThat(decision.problems()).singleElement().asString().contains("a key of node node1");
  }

  @Test
  void choosesFabricCidrThatAvoidsLocalRoutes() {
    var routes = new String[65];
    for (int i = 0; i < 64; i++) {
      routes[i] = "100.%d.0.0/17".formatted(64 + (i == 33 ? 0 : i));
    }
    routes[64] = "0.0.0.0/0";

    var created =
        (FabricCreated) decide(FabricFixture.of(0).desiredState(routes)).events().getFirst();

    assertThat(created.fabricCidr()).isEqualTo(Cidr.parse("100.97.0.0/16"));
  }

  @Test
  void rejectsRenamedFabricAndOverlapWithFabricCidr() {
    var desired = FabricFixture.of(0).desiredState();
    decide(desired);
    var prefix = ((AuthorityState.Created) state).fabricCidr();

    assertThat(decide(fabric(desired, "tianjin", "10.244.0.0/16")).problems())
        .singleElement()
        .asString()
        .contains("publishes for beijing");
    var overlapping = decide(fabric(desired, "beijing", prefix.toString()));
    assertThat(overlapping.events()).isEmpty();
    assertThat(overlapping.problems()).singleElement().asString().contains("overlaps");
  }

  private static DesiredState fabric(DesiredState desired, String cluster, String clusterCidr) {
    var fabric =
        new FabricIntent(
            cluster,
            FabricFixture.cidrs(clusterCidr),
            FabricFixture.cidrs("10.96.0.0/16"),
            new TreeMap<>(),
            new TreeSet<>(),
            null,
            CloudPodNetworkSettings.NONE,
            ConnectorPorts.DEFAULT,
            FabricDnsSettings.DEFAULT,
            false);
    var intent =
        new Intent(
            fabric,
            desired.intent().nodes(),
            desired.intent().communities(),
            new TreeMap<>(),
            ClusterSetIntent.NONE,
            PolicyIntent.EMPTY);
    return new DesiredState(intent, desired.registrations(), desired.localRoutes());
  }

  @Test
  void rejectsChangedOrReusedUid() {
    decide(FabricFixture.of(0, 1).desiredState());

    var other = decide(uid(FabricFixture.of(0, 1).desiredState(), "node1", "another"));
    assertThat(other.events()).isEmpty();
    assertThat(other.problems()).singleElement().asString().contains("keeps its existing uid");

    var taken = decide(uid(FabricFixture.of(0, 1, 2).desiredState(), "node2", "uid-1"));
    assertThat(taken.events()).isEmpty();
    assertThat(taken.problems())
        .singleElement()
        .asString()
        .contains("belonged to another node name");
  }

  private static DesiredState uid(DesiredState desired, String name, String uid) {
    var nodes = new TreeMap<>(desired.intent().nodes());
    nodes.computeIfPresent(
        name,
        (_, node) ->
            new NodeIntent(
                name,
                uid,
                node.roles(),
                node.site(),
                node.zone(),
                node.region(),
                node.podCidrs(),
                node.publicAddresses(),
                new TreeSet<>(),
                CloudToEdgeAccessSettings.PODS_ONLY,
                0));
    var intent =
        new Intent(
            desired.intent().fabric(),
            nodes,
            desired.intent().communities(),
            new TreeMap<>(),
            ClusterSetIntent.NONE,
            PolicyIntent.EMPTY);
    return new DesiredState(intent, desired.registrations(), desired.localRoutes());
  }

  @Test
  void reportsProblemWhenNoFabricCidrIsFree() {
    var decision = decide(FabricFixture.of(0).desiredState("100.0.0.0/8"));

    assertThat(decision.events()).isEmpty();
    assertThat(decision.problems()).singleElement().asString().contains("100.64.0.0/10");
  }

  @Test
  void publishesRosterAfterEachChangeInScope() {
    var decision = decide(FabricFixture.of(0, 1).community("line", 1).desiredState());

    var scope = new ReplicationScope.OfNode(subject("uid-1"));
    var grant = LiveRecordListsByWriter.hash(RecordType.NODE_GRANT, subject("uid-1"));
    assertThat(publications(decision, scope)).containsExactly(1L, 0L);
    assertThat(rosters(decision, scope)).containsExactly(roster(1, grant));

    assertThat(rosters(decide(FabricFixture.of(0, 1).key(1, 1).desiredState()), scope))
        .containsExactly(roster(2, grant));
    assertThat(rosters(decide(FabricFixture.of(0).desiredState()), scope))
        .containsExactly(roster(3));
    var back = decide(FabricFixture.of(0, 1).key(1, 2).desiredState());
    assertThat(publications(back, scope)).containsExactly(4L, 0L);
    assertThat(rosters(back, scope)).containsExactly(roster(4, grant));
  }

  @Test
  void dropsRemovedCommunityFromRoster() {
    var scope = new ReplicationScope.OfCommunity("line");
    decide(FabricFixture.of(0, 1).community("line", 1).desiredState());

    assertThat(rosters(decide(FabricFixture.of(0, 1).desiredState()), scope))
        .containsExactly(roster(2));
    assertThat(rosters(decide(FabricFixture.of(0, 1).community("line", 1).desiredState()), scope))
        .singleElement()
        .matches(roster -> roster.publication() == 3 && roster.live().size() == 1);
  }

  private static Roster roster(long publication, Bytes... live) {
    return new Roster(publication, 0, 1, new TreeSet<>(List.of(live)));
  }

  private static List<Long> publications(Decision decision, ReplicationScope scope) {
    return publishedIn(decision, scope).stream().map(Published::publication).toList();
  }

  private static List<Roster> rosters(Decision decision, ReplicationScope scope) {
    return publishedIn(decision, scope).stream()
        .map(Published::payload)
        .filter(Roster.class::isInstance)
        .map(Roster.class::cast)
        .toList();
  }

  private static List<Published> publishedIn(Decision decision, ReplicationScope scope) {
    return decision.events().stream()
        .filter(Published.class::isInstance)
        .map(Published.class::cast)
        .filter(publishedPayloads -> publishedPayloads.scope().equals(scope))
        .toList();
  }

  private Decision decide(DesiredState desired) {
    var decision = ReferenceAuthority.decide(state, desired, random);
    state = state.evolve(decision.events());
    return decision;
  }

  private static RecordPublicKey key(int node, int generation) {
    return FabricFixture.keys(node, generation).recordKey();
  }

  private static RecordSubjectId subject(String uid) {
    return new RecordSubjectId("beijing", uid);
  }

  private static List<Payload> payloads(Decision decision) {
    return decision.events().stream()
        .filter(Published.class::isInstance)
        .map(event -> ((Published) event).payload())
        .filter(payload -> !(payload instanceof Roster))
        .toList();
  }

  private static List<NodeGrant> grants(List<Payload> payloads) {
    return payloads.stream()
        .filter(NodeGrant.class::isInstance)
        .map(NodeGrant.class::cast)
        .toList();
  }
}
