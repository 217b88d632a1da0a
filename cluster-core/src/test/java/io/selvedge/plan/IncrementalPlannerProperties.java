// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.ActiveConnectors;
import io.selvedge.model.Cidr;
import io.selvedge.model.CloudPodNetworkSettings;
import io.selvedge.model.CloudPodNetworkSettings.Cni;
import io.selvedge.model.ConnectorPorts;
import io.selvedge.model.FabricDnsSettings;
import io.selvedge.model.NodeRole;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.ReplicationScope;
import io.selvedge.plan.Fabrics.Attachment;
import io.selvedge.plan.Fabrics.NodeShape;
import io.selvedge.plan.PacketFilterResource.AllowedCidrPair;
import io.selvedge.plan.PacketFilterResource.CommunityCidr;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.trust.TrustedFabricView;
import io.selvedge.testing.TestPayloads;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.statistics.Statistics;
import org.junit.jupiter.api.Test;

/** Tests that an incrementally updated plan always equals the plan computed from scratch. */
class IncrementalPlannerProperties {
  private static final int NODES = 7;
  private static final int CHANGES = 25;
  static final List<OverlayCluster> CLUSTERS =
      List.of(OverlayCluster.HOST, OverlayCluster.FLANNEL, OverlayCluster.EQUAL_FLANNEL);
  static final List<TrustedFabricView> JOINED =
      CLUSTERS.stream().map(OverlayCluster::joined).toList();

  static List<DecodedRecord> fabric() {
    var shapes = new ArrayList<NodeShape>();
    for (int i = 1; i < NODES; i++) {
      var attachment = i % 2 == 0 ? Attachment.NATED : Attachment.PUBLIC;
      shapes.add(new NodeShape(i, "plant-" + i % 3, attachment));
    }
    return Fabrics.of(
        shapes,
        Map.of("line-0", List.of(1, 2, 3, 4), "line-1", List.of(3, 4, 5)),
        Map.of(1, List.of(5, 6), 5, List.of(1), 6, List.of(1)));
  }

  @Property(tries = 150)
  void equalsPlanComputedFromScratch(
      @ForAll long seed, @ForAll @IntRange(max = NODES - 1) int node) {
    assertEqualsPlanFromScratch(
        Fabrics.subject(node), Fabrics.view(fabric()), fabric(), NODES, seed);
  }

  @Property(tries = 150)
  void equalsPlanComputedFromScratchWithCloudAgents(
      @ForAll long seed, @ForAll @IntRange(max = 3) int node, @ForAll Cni cni) {
    var records = withCloudAgents(cni);
    assertEqualsPlanFromScratch(Fabrics.subject(node), Fabrics.view(records), records, NODES, seed);
  }

  @Property(tries = 120)
  void equalsPlanComputedFromScratchInAClusterSet(
      @ForAll long seed,
      @ForAll @IntRange(max = OverlayCluster.AGENT) int node,
      @ForAll @IntRange(max = 2) int number) {
    var cluster = CLUSTERS.get(number);
    var view = JOINED.get(number);
    assertEqualsPlanFromScratch(cluster.keys().subject(node), view, localRecords(view), 5, seed);
  }

  /** Returns a fabric with the connectors 0 and 2, and the cloud agent 1. */
  static List<DecodedRecord> withCloudAgents(Cni cni) {
    var records =
        new ArrayList<>(
            Fabrics.withRoles(1, List.of(NodeRole.AGENT), Fabrics.withConnector(2, fabric())));
    var pods = Cidr.merged(List.of(Fabrics.pods(0), Fabrics.pods(1), Fabrics.pods(2)));
    var hosts = new TreeMap<>(Map.of(Fabrics.underlay(1), Fabrics.pods(1).gateway()));
    records.replaceAll(each ->
        each.payload() instanceof Payload.FabricSettings settings
            ? new DecodedRecord(
                each.header(),
                new Payload.FabricSettings(
                    settings.cluster(),
                    settings.clusterCidrs(),
                    settings.serviceCidrs(),
                    settings.fabricCidr(),
                    settings.connectors(),
                    settings.mtu(),
                    new CloudPodNetworkSettings(cni, pods, hosts, new TreeMap<>()),
                    ConnectorPorts.DEFAULT,
                    FabricDnsSettings.DEFAULT,
                    false))
            : each);
    var edge = Fabrics.subject(4);
    records.add(
        Fabrics.decoded(
            edge,
            Objects.requireNonNull(Fabrics.view(records).grant(edge)).payload().recordKey(),
            new ReplicationScope.OfNode(edge),
            new ActiveConnectors(List.of(Fabrics.subject(2))),
            1));
    return records;
  }

  static List<DecodedRecord> localRecords(TrustedFabricView view) {
    var records = new ArrayList<>(view.stored(new ReplicationScope.Fabric()));
    view.grants()
        .keySet()
        .forEach(node -> records.addAll(view.stored(new ReplicationScope.OfNode(node))));
    return records;
  }

  /** Changes one or several of the view's records at a time, and compares the plans. */
  private static void assertEqualsPlanFromScratch(
      RecordSubjectId self,
      TrustedFabricView initial,
      List<DecodedRecord> records,
      int nodes,
      long seed) {
    var changes = new RandomRecordChanges(records, nodes, seed);
    var planner = new IncrementalPlanner(self, Fabrics.DEFAULTS);
    var view = initial;
    var earlier = initial;
    var before = planner.next(view);
    for (int i = 0; i < CHANGES; i++) {
      var plan = planner.next(view);
      assertThat(plan).isEqualTo(NodeNetworkPlanner.plan(self, view, Fabrics.DEFAULTS));
      for (var peer : before.peers().keySet()) {
        if (view.grant(peer) == null && plan.ownAddress() != null) {
          assertExcluded(peer, earlier, view, plan);
        }
      }
      earlier = view;
      before = plan;
      if (i == CHANGES - 5) {
        view = view.update(changes.revoke());
      }
      for (int batch = i % 5 == 4 ? 4 : 1; batch > 0; batch--) {
        view = view.update(changes.change());
      }
    }
    Statistics.coverage(coverage -> {
      coverage.check("revoked").count(count -> count > 0);
      coverage.check("removed").count(count -> count > 0);
    });
  }

  /**
   * Checks that a peer that lost its grant has no tunnel and no pair. A comparison of plans is not
   * sufficient, because a plan from scratch is computed by the same code.
   */
  private static void assertExcluded(
      RecordSubjectId peer,
      TrustedFabricView earlier,
      TrustedFabricView view,
      NodeNetworkPlan plan) {
    var grant = Objects.requireNonNull(earlier.grant(peer)).payload();
    Statistics.collect(view.isRevoked(grant.recordKey()) ? "revoked" : "removed");
    assertThat(plan.peers()).doesNotContainKey(peer);
    var planned = plan.peers().values().stream().map(PeerTunnelPlan::connection).toList();
    for (var daemon : List.of(plan.relay(), plan.direct())) {
      for (var each : daemon.values()) {
        if (each.resource() instanceof IpsecResource.Connection connection
            && connection.remoteKey().equals(grant.ikeKey())) {
          assertThat(planned).as("another peer has the key").contains(connection);
        }
      }
    }
    var cloud = Objects.requireNonNull(view.settings()).payload().cloud().pods();
    for (var cidr : grant.podCidrs()) {
      if (grant.isEdge()
          && !view.usesAddressesIn(cidr)
          && !view.clusterSet().failsClosed()
          && !cloud.contains(cidr)) {
        assertThat(plan.filter().keySet()).noneMatch(key -> key.contains(" " + cidr));
      }
    }
  }

  @Property(tries = 50)
  void mergedCidrsEqualThoseMergedFromScratch(@ForAll long seed) {
    var random = new Random(seed);
    var prefixes = new TreeSet<Cidr>();
    var incremental = new IncrementalCidrMerger();
    for (int i = 0; i < 60; i++) {
      int bits = 1 + random.nextInt(3);
      var prefix = Cidr.parse("10.0.0.0/21").block(21 + bits, random.nextInt(1 << bits));
      if (prefixes.remove(prefix)) {
        incremental.remove(prefix);
      } else if (prefix.overlapIn(prefixes) == null) {
        prefixes.add(prefix);
        incremental.add(prefix);
      }
      assertThat(incremental.merged()).isEqualTo(Cidr.merged(prefixes));
    }
  }

  @Test
  void memberCitesCurrentVersionOfItsCommunity() {
    var view = Fabrics.view(fabric());
    var plan = Fabrics.plan(0, view);
    var member =
        plan.filter()
            .get(
                CommunityCidr.of(
                        "line-0",
                        CommunityCidr.Side.EDGES,
                        Objects.requireNonNull(view.grant(Fabrics.subject(1)))
                            .payload()
                            .fabricAddress()
                            .asCidr())
                    .key());
    var community = Objects.requireNonNull(view.communities().get("line-0"));

    assertThat(Objects.requireNonNull(member).reason())
        .isEqualTo(new PlanEntryExplanation("community line-0", List.of(community.record())));
  }

  @Property(tries = 50)
  void doesNotMutateEarlierPlans(@ForAll long seed) {
    var changes = new RandomRecordChanges(fabric(), NODES, seed);
    var planner = new IncrementalPlanner(Fabrics.subject(0), Fabrics.DEFAULTS);
    var view = Fabrics.view(changes.records());
    var before = planner.next(view);
    for (int i = 0; i < CHANGES; i++) {
      view = view.update(changes.change());
      planner.next(view);
    }
    assertThat(before).isEqualTo(Fabrics.plan(0, Fabrics.view(fabric())));
  }

  @Test
  void reusesPlanWhenUnrelatedNodeChanges() {
    var all = fabric();
    var planner = new IncrementalPlanner(Fabrics.subject(1), Fabrics.DEFAULTS);
    var before = planner.next(Fabrics.view(all));
    var without = new ArrayList<>(all);
    boolean removed =
        without.removeIf(each ->
            each.payload() instanceof Payload.ObservedNatEndpoint
                && each.header().subject().equals(Fabrics.subject(3)));
    assertThat(removed).isTrue();
    var other = new IncrementalPlanner(Fabrics.subject(6), Fabrics.DEFAULTS);
    var otherPlan = other.next(Fabrics.view(all));
    assertThat(other.next(Fabrics.view(without)))
        .as("the changed node is not a peer")
        .isSameAs(otherPlan);
    assertThat(planner.next(Fabrics.view(without)))
        .as("the changed node is in the same Community")
        .isNotEqualTo(before);
  }

  @Test
  void plansAllConnectorsAndContinuesWhenOneIsRemoved() {
    var all = new ArrayList<>(fabric());
    all.replaceAll(IncrementalPlannerProperties::withNodeOneAsConnector);
    var view = Fabrics.view(all);
    var connector = new IncrementalPlanner(Fabrics.subject(1), Fabrics.DEFAULTS);
    var edge = new IncrementalPlanner(Fabrics.subject(3), Fabrics.DEFAULTS);
    assertThat(connector.next(view).peers()).hasSize(NODES - 1);
    assertThat(edge.next(view).peers()).containsKeys(Fabrics.subject(0), Fabrics.subject(1));
    var after = view.update(Map.of(new ReplicationScope.OfNode(Fabrics.subject(0)), List.of()));
    assertThat(connector.next(after).peers()).hasSize(NODES - 2);
    assertThat(connector.next(after)).isEqualTo(Fabrics.plan(1, after));
    assertThat(edge.next(after).peers()).containsKey(Fabrics.subject(1));
    assertThat(edge.next(after)).isEqualTo(Fabrics.plan(3, after));
  }

  @Test
  void connectorExemptsAuthorityNodesAndConnectorsFromRateLimit() {
    var connector = new IncrementalPlanner(Fabrics.subject(0), Fabrics.DEFAULTS);
    var standby = Fabrics.withConnector(2, fabric());
    var two = new ArrayList<>(Fabrics.withRoles(1, List.of(NodeRole.CLOUD), standby));

    assertThat(exemptNodes(connector.next(Fabrics.view(standby)))).containsExactly(0, 2);
    assertThat(exemptNodes(connector.next(Fabrics.view(two)))).containsExactly(0, 1, 2);
    assertThat(exemptNodes(Fabrics.plan(2, Fabrics.view(two)))).containsExactly(0, 1, 2);
    assertThat(exemptNodes(Fabrics.plan(3, Fabrics.view(two)))).as("an edge").isEmpty();
    two.add(Fabrics.revocation(1));
    assertThat(exemptNodes(connector.next(Fabrics.view(two)))).containsExactly(0, 2);
  }

  private static List<Integer> exemptNodes(NodeNetworkPlan plan) {
    var fixed =
        (PacketFilterResource.FixedRules)
            plan.filter().tailMap("static rules").firstEntry().getValue().resource();
    return IntStream.range(0, NODES)
        .filter(node -> fixed.rateLimitExempt().contains(Fabrics.fabricAddress(node)))
        .boxed()
        .toList();
  }

  private static DecodedRecord withNodeOneAsConnector(DecodedRecord record) {
    return switch (record.payload()) {
      case Payload.FabricSettings current ->
          new DecodedRecord(
              record.header(),
              TestPayloads.settings(
                  current.cluster(),
                  current.clusterCidrs(),
                  current.serviceCidrs(),
                  current.fabricCidr(),
                  new TreeMap<>(
                      Map.of(
                          Fabrics.subject(0),
                          List.of(Fabrics.underlay(0)),
                          Fabrics.subject(1),
                          List.of(Fabrics.underlay(1)))),
                  current.mtu()));
      case Payload.NodeGrant current when record.header().subject().equals(Fabrics.subject(1)) ->
          new DecodedRecord(
              record.header(),
              TestPayloads.grant(
                  current.name(),
                  new TreeSet<>(List.of(NodeRole.CLOUD, NodeRole.CONNECTOR)),
                  current.site(),
                  current.zone(),
                  current.region(),
                  current.fabricAddress(),
                  current.podCidrs(),
                  current.publicAddresses(),
                  current.communities(),
                  current.backbone(),
                  current.recordKey(),
                  current.ikeKey()));
      default -> record;
    };
  }

  @Test
  void connectorHasOneEntryForEachMembership() {
    var plan = Fabrics.plan(0, Fabrics.view(fabric()));
    // One pair for the connector itself, and two for each of the six edges.
    assertThat(plan.resources(AllowedCidrPair.class)).hasSize(1 + 2 * 6);
    assertThat(plan.resources(CommunityCidr.class)).hasSize(4 + 3);
  }
}
