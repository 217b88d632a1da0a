// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import static io.selvedge.plan.Fabrics.subject;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.ActiveConnectors;
import io.selvedge.model.IpAddress;
import io.selvedge.model.NodeRole;
import io.selvedge.model.Payload;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.testing.TestPayloads;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ConnectorAssignmentTest {
  private static final int CONNECTORS = 4;
  private static final List<Integer> EDGES = IntStream.range(CONNECTORS, 204).boxed().toList();

  private static List<DecodedRecord> fabric(int connectors) {
    var records =
        Fabrics.of(
            IntStream.range(1, 204)
                .mapToObj(number ->
                    new Fabrics.NodeShape(number, "site" + number, Fabrics.Attachment.NATED))
                .toList(),
            Map.of());
    for (int i = 1; i < connectors; i++) {
      records = Fabrics.withConnector(i, records);
    }
    return records;
  }

  @Test
  void eachOfFourConnectorsHasAboutHalfOfTheEdges() {
    var view = Fabrics.view(fabric(CONNECTORS));
    for (int connector = 0; connector < CONNECTORS; connector++) {
      var plan = Fabrics.plan(connector, view);
      assertThat(plan.peers().size() - (CONNECTORS - 1)).isBetween(80, 120);
      assertThat(plan.peers().size() + plan.assignment().unassigned().size()).isEqualTo(203);
    }
    assertThat(EDGES).allMatch(edge -> Fabrics.plan(edge, view).peers().size() == 2);
  }

  @Test
  void newConnectorTakesEdgesOnlyForItself() {
    var before = Fabrics.view(fabric(CONNECTORS - 1));
    var after = Fabrics.view(fabric(CONNECTORS));
    for (int edge : EDGES) {
      assertThat(ConnectorRanker.forReaching(subject(edge), after))
          .filteredOn(each -> !each.equals(subject(3)))
          .isSubsetOf(ConnectorRanker.forReaching(subject(edge), before));
    }
  }

  @Test
  void edgePrefersItsRegionUnlessTheConnectorIsDrained() {
    var records = fabric(CONNECTORS).stream().map(ConnectorAssignmentTest::inRegion).toList();
    var view = Fabrics.view(records);
    var drained =
        Fabrics.view(
            Fabrics.withRoles(
                    2, List.of(NodeRole.AGENT, NodeRole.CONNECTOR, NodeRole.DRAINING), records)
                .stream()
                .map(ConnectorAssignmentTest::inRegion)
                .toList());
    for (int edge : EDGES) {
      assertThat(ConnectorRanker.forReaching(subject(edge), view))
          .containsExactlyInAnyOrder(subject(edge % 2), subject(edge % 2 + 2));
      assertThat(ConnectorRanker.preferred(subject(edge), drained)).endsWith(subject(2));
    }
  }

  @Test
  void forwardsThroughSecondConnectorWhileFirstIsUnreachable() {
    int edge =
        EDGES.stream()
            .filter(each ->
                !ConnectorRanker.forReaching(subject(each), Fabrics.view(fabric(CONNECTORS)))
                    .contains(subject(0)))
            .findFirst()
            .orElseThrow();
    var records = new ArrayList<>(fabric(CONNECTORS));
    records.add(Fabrics.selfRecord(edge, new ActiveConnectors(List.of(subject(1), subject(2)))));
    var view = Fabrics.view(records);
    var plan = Fabrics.plan(0, view);

    assertThat(
            nextHops(ConnectorFailoverRouteRewriter.of(plan, view, Set.of(subject(1), subject(2)))))
        .containsOnly(Fabrics.plan(1, view).ownAddress());
    assertThat(
            nextHops(ConnectorFailoverRouteRewriter.of(plan, view, Set.of(subject(2), subject(3)))))
        .containsOnly(Fabrics.plan(2, view).ownAddress());
  }

  private static List<IpAddress> nextHops(NodeNetworkPlan plan) {
    return plan.ip().values().stream()
        .map(PlannedHostResource::resource)
        .flatMap(each ->
            each instanceof KernelIpResource.Route route
                    && route.table() == HostNetworkSettings.FORWARDING_TABLE
                ? Stream.ofNullable(route.encapsulation())
                : Stream.empty())
        .map(KernelIpResource.Encapsulation::destination)
        .toList();
  }

  /** Puts the nodes with even numbers into one region, and the others into another. */
  private static DecodedRecord inRegion(DecodedRecord record) {
    if (!(record.payload() instanceof Payload.NodeGrant grant)) {
      return record;
    }
    var region = "region" + Integer.parseInt(grant.name().substring("node".length())) % 2;
    return new DecodedRecord(
        record.header(),
        TestPayloads.grant(
            grant.name(),
            grant.roles(),
            grant.site(),
            "",
            region,
            grant.fabricAddress(),
            grant.podCidrs(),
            grant.publicAddresses(),
            grant.communities(),
            grant.backbone(),
            grant.recordKey(),
            grant.ikeKey()));
  }

  @Test
  void incrementalPlanFollowsSubstitutesDrainsAndRevocations() {
    var planners =
        IntStream.rangeClosed(0, CONNECTORS)
            .mapToObj(node -> new IncrementalPlanner(subject(node), Fabrics.DEFAULTS))
            .toList();
    var random = new Random(1);
    var records = fabric(CONNECTORS);
    var active = new HashMap<Integer, DecodedRecord>();
    for (int step = 0; step < 40; step++) {
      int edge = CONNECTORS + random.nextInt(3);
      active.put(
          edge,
          Fabrics.selfRecord(
              edge, new ActiveConnectors(List.of(subject(random.nextInt(CONNECTORS))))));
      var all =
          new ArrayList<>(
              step / 10 == 1
                  ? Fabrics.withRoles(
                      1, List.of(NodeRole.AGENT, NodeRole.CONNECTOR, NodeRole.DRAINING), records)
                  : records);
      all.addAll(active.values());
      if (step >= 30) {
        all.add(Fabrics.revocation(2));
      }
      var view = Fabrics.view(all);
      for (int node = 0; node < planners.size(); node++) {
        assertThat(planners.get(node).next(view)).isEqualTo(Fabrics.plan(node, view));
      }
    }
  }
}
