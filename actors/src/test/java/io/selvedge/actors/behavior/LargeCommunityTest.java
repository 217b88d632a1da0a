// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.behavior;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.actors.allocation.NodeKeys;
import io.selvedge.actors.authority.CheapSigner;
import io.selvedge.actors.authority.FabricFixture;
import io.selvedge.actors.authority.InMemoryAuthority;
import io.selvedge.actors.entity.CommandEnvelope;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.entity.EntityQuery;
import io.selvedge.actors.entity.EntityQueryResult;
import io.selvedge.actors.node.NodeEntity;
import io.selvedge.actors.resource.ResourceEvent;
import io.selvedge.model.CloudToEdgeAccessSettings;
import io.selvedge.model.ClusterSetIntent;
import io.selvedge.model.Intent;
import io.selvedge.model.Intent.CommunityIntent;
import io.selvedge.model.Intent.NodeIntent;
import io.selvedge.model.NodeRole;
import io.selvedge.model.Payload;
import io.selvedge.model.Payload.Community;
import io.selvedge.model.PolicyIntent;
import io.selvedge.model.Problem;
import io.selvedge.model.RecordSubjectId;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the authority with Communities of thousands of nodes, and with nodes in hundreds. */
@Tag("integration")
class LargeCommunityTest {
  private static final EntityId FLEET = new EntityId(EntityKind.COMMUNITY, "fleet");

  private final List<CommandEnvelope> sent = new ArrayList<>();
  private final TreeMap<String, NodeIntent> nodes = new TreeMap<>();
  private final TreeMap<String, NodeKeys> keys = new TreeMap<>();
  private final TreeMap<String, CommunityIntent> communities = new TreeMap<>();
  private InMemoryAuthority authority;
  private IntentReconciler reconciler;

  LargeCommunityTest() {
    start();
  }

  private void start() {
    authority =
        new InMemoryAuthority(
            "beijing", new CheapSigner(FabricFixture.keys(99, 0).recordKey()), new Random(1));
    var entities = new InMemoryEntityClient(authority, InMemoryAuthority::deliver);
    var recording =
        new EntityClient() {
          @Override
          public CompletionStage<EntityMessage.CommandReply> send(CommandEnvelope envelope) {
            sent.add(envelope);
            return entities.send(envelope);
          }

          @Override
          public <R extends EntityQueryResult> CompletionStage<R> ask(
              EntityId entity, EntityQuery<R> query) {
            return entities.ask(entity, query);
          }
        };
    reconciler = new IntentReconciler(recording, "beijing", new Random(2));
  }

  @Test
  void publishesTheWholeFleetAndOnlyLosesMembersAboveTheLimit() throws Exception {
    declareNodes(20_002);
    assertThat(apply("fleet", 0, 16_000)).isEmpty();
    assertThat(members("fleet")).isEqualTo(subjects(0, 16_000));

    int events = authority.eventCount();
    assertThat(apply("fleet", 1, 16_000)).isEmpty();
    assertThat(members("fleet")).isEqualTo(subjects(1, 16_000));
    assertThat(sent).extracting(CommandEnvelope::to).hasSizeLessThan(5).containsOnlyOnce(FLEET);
    assertThat(authority.since(events).toString()).hasSizeLessThan(4_000);

    assertThat(apply("fleet", 0, 16_001))
        .singleElement()
        .matches(each -> !each.isError() && each.subject().equals("communities/fleet"));

    assertThat(apply("fleet", 1, 20_002))
        .singleElement()
        .matches(Problem::isError)
        .hasToString(
            "Community fleet has 20001 members, and gains none while it has more than 20000; reduce"
                + " spec.members or spec.nodeSelector, or set spec.splitBy");
    assertThat(members("fleet")).isEqualTo(subjects(1, 16_001));

    nodes.remove("edge1");
    assertThat(apply("fleet", 2, 20_002)).noneMatch(Problem::isError);
    assertThat(members("fleet")).isEqualTo(subjects(2, 20_002));
  }

  @Test
  void followsACommunityThatGrowsShrinksAndReturns() throws Exception {
    declareNodes(400);
    for (int size : List.of(10, 400, 10, 400, 300, -1, 300)) {
      if (size < 0) {
        communities.clear();
        reconcile();
      } else {
        apply("fleet", 0, size);
      }
      assertThat(members("fleet")).isEqualTo(subjects(0, size));
    }
  }

  @Test
  void removesNoMemberWhileItRebuildsALostJournal() throws Exception {
    declareNodes(400);
    apply("fleet", 0, 400);
    var stored = reconciler.published();
    start();

    reconciler.recoverRecords(stored);
    apply("fleet", 1, 400);

    assertThat(authority.journals().get(FLEET))
        .filteredOn(ResourceEvent.Published.class::isInstance)
        .map(event -> ((ResourceEvent.Published) event).record().decodePayload())
        .filteredOn(Community.class::isInstance)
        .isNotEmpty()
        .allMatch(part -> ((Community) part).members().size() >= 99);
    assertThat(members("fleet")).isEqualTo(subjects(1, 400));
  }

  @Test
  void removesANodeThatIsInTooManyCommunities() throws Exception {
    declareNodes(2);
    var prefix = "c".repeat(94);
    IntStream.range(100, 219).forEach(i -> declare(prefix + i, 0, 2));
    keys.put(
        "edge0",
        new NodeKeys(FabricFixture.keys(1, 0).recordKey(), FabricFixture.keys(1, 0).ikeKey()));
    assertThat(apply("first", 0, 2)).hasSize(2).noneMatch(Problem::isError);

    declare(prefix + 219, 0, 1);
    declare(prefix + 220, 0, 1);
    assertThat(apply("first", 1, 2))
        .filteredOn(Problem::isError)
        .extracting(Problem::subject)
        .containsExactly("nodes/edge0");

    assertThat(members("first")).isEqualTo(subjects(1, 2));
    assertThat(ReconcilerFixtures.payloads(reconciler.published(), Payload.NodeGrant.class))
        .singleElement()
        .matches(grant -> grant.communities().size() == 120);
  }

  private void declareNodes(int count) {
    for (int i = 0; i < count; i++) {
      nodes.put(
          "edge" + i,
          new NodeIntent(
              "edge" + i,
              "uid-" + i,
              new TreeSet<>(List.of(NodeRole.EDGE)),
              "one",
              "",
              "",
              FabricFixture.cidrs("10.244.%d.%d/31".formatted(i / 128, i % 128 * 2)),
              List.of(),
              new TreeSet<>(),
              CloudToEdgeAccessSettings.PODS_ONLY,
              0));
    }
  }

  private void declare(String name, int from, int to) {
    var members = IntStream.range(from, to).mapToObj(i -> "beijing.edge" + i).toList();
    communities.put(name, new CommunityIntent(name, new TreeSet<>(members)));
  }

  private List<Problem> apply(String name, int from, int to) throws Exception {
    declare(name, from, to);
    return reconcile();
  }

  private List<Problem> reconcile() throws Exception {
    sent.clear();
    var intent =
        new Intent(
            FabricFixture.of().desiredState().intent().fabric(),
            nodes,
            communities,
            new TreeMap<>(),
            ClusterSetIntent.NONE,
            PolicyIntent.EMPTY);
    var problems =
        reconciler.reconcile(new IntentReconciler.DesiredState(intent, keys, new TreeSet<>()));
    sent.removeIf(each -> each.to().kind() == EntityKind.FABRIC);
    return problems.stream().filter(each -> !each.code().equals(NodeEntity.NOT_JOINED)).toList();
  }

  private Set<RecordSubjectId> members(String name) throws Exception {
    var records =
        IntentReconciler.published(
            new InMemoryEntityClient(authority), List.of(new EntityId(EntityKind.COMMUNITY, name)));
    return ReconcilerFixtures.payloads(records, Community.class).stream()
        .flatMap(part -> part.members().stream())
        .collect(Collectors.toSet());
  }

  private static Set<RecordSubjectId> subjects(int from, int to) {
    return IntStream.range(from, to)
        .mapToObj(i -> new RecordSubjectId("beijing", "uid-" + i))
        .collect(Collectors.toSet());
  }
}
