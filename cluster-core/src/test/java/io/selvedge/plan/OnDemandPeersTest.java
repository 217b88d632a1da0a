// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.NodeRole;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.trust.TrustedFabricView;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests which members of a Community are planned only while they are wanted. */
class OnDemandPeersTest {
  private static final LocalConditions NO_USE = Fabrics.using(new PeerUsage(Set.of(), Set.of()));

  @Test
  void smallCommunityIsFullyConnected() {
    var view = Fabrics.view(community(5));
    assertThat(plan(1, view, NO_USE).peers()).isEqualTo(Fabrics.plan(1, view).peers()).hasSize(5);
    assertThat(plan(1, view, NO_USE).onDemand()).isEqualTo(OnDemandPeers.NONE);
  }

  @Test
  void unusedPeersHaveNoTunnelsButTheSameFilter() {
    var view =
        Fabrics.view(Fabrics.withRoles(3, List.of(NodeRole.EDGE, NodeRole.RELAY), community(31)));
    var plan = plan(1, view, NO_USE);

    // They are the connector, the other edge of the site, and the relay.
    assertThat(plan.peers())
        .containsOnlyKeys(Fabrics.subject(0), Fabrics.subject(2), Fabrics.subject(3));
    assertThat(plan.filter()).isEqualTo(Fabrics.plan(1, view).filter());
    assertThat(plan.onDemand().routes())
        .map(route -> route.to().toString())
        .containsExactly("10.244.4.0/22", "10.244.8.0/21", "10.244.16.0/20");
  }

  @Test
  void keepConnectedPlansAllMembers() {
    var records = new ArrayList<>(community(31));
    records.replaceAll(each ->
        each.payload() instanceof Payload.Community(var name, var members, _)
            ? new DecodedRecord(each.header(), new Payload.Community(name, members, true))
            : each);
    assertThat(plan(1, Fabrics.view(records), NO_USE).peers()).hasSize(31);
  }

  @Test
  void neighboursAreMutualAndConnectAllMembersInFewHops() {
    var view = Fabrics.view(community(100));
    var neighbours = new HashMap<RecordSubjectId, Set<RecordSubjectId>>();
    IntStream.rangeClosed(1, 100)
        .forEach(
            n -> neighbours.put(Fabrics.subject(n), plan(n, view, NO_USE).onDemand().neighbours()));
    neighbours.forEach((node, all) ->
        assertThat(all)
            .hasSizeBetween(2, 4)
            .allMatch(each -> neighbours.getOrDefault(each, Set.of()).contains(node)));

    var reached = new HashSet<>(Set.of(Fabrics.subject(1)));
    for (int hop = 0; hop < 7; hop++) {
      List.copyOf(reached).forEach(each -> reached.addAll(neighbours.getOrDefault(each, Set.of())));
    }
    assertThat(reached).hasSize(100);
  }

  @Test
  void incrementalPlanEqualsThePlanFromScratch() {
    for (long seed = 0; seed < 40; seed++) {
      var random = new SplittableRandom(seed);
      var changes = new RandomRecordChanges(community(8), 9, seed);
      var planner = new IncrementalPlanner(Fabrics.subject(1), Fabrics.DEFAULTS);
      var view = Fabrics.view(community(8));
      for (int i = 0; i < 25; i++) {
        var wanted =
            IntStream.range(0, 9)
                .filter(_ -> random.nextBoolean())
                .mapToObj(Fabrics::subject)
                .collect(Collectors.toSet());
        var conditions =
            Fabrics.using(
                new PeerUsage(wanted, Set.of(), random.nextBoolean() ? wanted : Set.of()));
        assertThat(planner.next(view, conditions)).isEqualTo(plan(1, view, conditions));
        view = view.update(i == 15 ? changes.revoke() : changes.change());
      }
    }
  }

  private static List<DecodedRecord> community(int size) {
    var members = IntStream.rangeClosed(1, size).boxed().toList();
    return Fabrics.of(
        members.stream()
            .map(n -> new Fabrics.NodeShape(n, "site" + Math.max(n, 2), Fabrics.Attachment.NATED))
            .toList(),
        Map.of("line-0", members));
  }

  private static NodeNetworkPlan plan(int node, TrustedFabricView view, LocalConditions local) {
    return new IncrementalPlanner(Fabrics.subject(node), Fabrics.DEFAULTS).next(view, local);
  }
}
