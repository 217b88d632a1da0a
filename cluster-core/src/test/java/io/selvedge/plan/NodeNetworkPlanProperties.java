// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Payload;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.plan.Fabrics.Attachment;
import io.selvedge.plan.Fabrics.NodeShape;
import io.selvedge.plan.PacketFilterResource.AllowedCidrPair;
import io.selvedge.plan.PeerTunnelPlan.PeeringReason;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.trust.TrustedFabricView;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import org.jspecify.annotations.Nullable;

/** Tests the invariants of planning on random fabrics. */
class NodeNetworkPlanProperties {
  private static final int TRIES = 150;

  /** The records and the node count of a generated fabric. */
  record GeneratedFabric(List<DecodedRecord> records, int nodes) {
    @Override
    public String toString() {
      return nodes + " nodes: " + records;
    }
  }

  @Provide
  Arbitrary<GeneratedFabric> worlds() {
    var nodes = Arbitraries.integers().between(1, 7);
    return nodes.flatMap(count -> {
      var sites = Arbitraries.of("plant-a", "plant-b", "plant-c").list().ofSize(count);
      var attachments = Arbitraries.of(Attachment.values()).list().ofSize(count);
      var communities = Arbitraries.integers().between(0, count).set().list().ofMaxSize(3);
      var backbone =
          Arbitraries.maps(
                  Arbitraries.integers().between(0, count),
                  Arbitraries.integers().between(0, count).set())
              .ofMaxSize(count);
      return Combinators.combine(sites, attachments, communities, backbone)
          .as((s, a, c, b) -> fabric(count, s, a, c, b));
    });
  }

  private static GeneratedFabric fabric(
      int count,
      List<String> sites,
      List<Attachment> attachments,
      List<Set<Integer>> communities,
      Map<Integer, Set<Integer>> backbone) {
    var shapes = new ArrayList<NodeShape>();
    for (int i = 1; i <= count; i++) {
      shapes.add(new NodeShape(i, sites.get(i - 1), attachments.get(i - 1)));
    }
    var named = new TreeMap<String, Set<Integer>>();
    for (int i = 0; i < communities.size(); i++) {
      named.put("line-" + i, communities.get(i));
    }
    return new GeneratedFabric(Fabrics.of(shapes, named, backbone), count + 1);
  }

  @Property(tries = TRIES)
  void orderOfArrivalDoesNotMatter(@ForAll("worlds") GeneratedFabric fabric, @ForAll long seed) {
    var shuffled = new ArrayList<>(fabric.records());
    Collections.shuffle(shuffled, new Random(seed));
    for (int node = 0; node < fabric.nodes(); node++) {
      assertThat(Fabrics.plan(node, Fabrics.view(shuffled)))
          .isEqualTo(Fabrics.plan(node, Fabrics.view(fabric.records())));
    }
  }

  @Property(tries = TRIES)
  void bothEndsPlanMirroredConnections(@ForAll("worlds") GeneratedFabric fabric) {
    var view = Fabrics.view(fabric.records());
    for (int a = 0; a < fabric.nodes(); a++) {
      var planOfA = Fabrics.plan(a, view);
      for (int b = 0; b < fabric.nodes(); b++) {
        if (a != b) {
          assertMirrored(planOfA.peers().get(Fabrics.subject(b)), peer(view, b, a));
        }
      }
    }
  }

  private static @Nullable PeerTunnelPlan peer(TrustedFabricView view, int of, int to) {
    return Fabrics.plan(of, view).peers().get(Fabrics.subject(to));
  }

  private static void assertMirrored(
      @Nullable PeerTunnelPlan there, @Nullable PeerTunnelPlan back) {
    assertThat(there == null).isEqualTo(back == null);
    if (there == null || back == null) {
      return;
    }
    assertThat(there.kind()).isEqualTo(back.kind());
    assertThat(there.via()).isEqualTo(back.via());
    assertThat(there.connection() == null).isEqualTo(back.connection() == null);
    assertMirrored(there.relayed().endToEnd(), back.relayed().endToEnd());
    var forth = there.connection();
    var mirror = back.connection();
    if (forth != null && mirror != null) {
      assertThat(forth.initiator()).isNotEqualTo(mirror.initiator());
      assertThat(forth.localSelectors()).isEqualTo(mirror.remoteSelectors());
      assertThat(forth.remoteSelectors()).isEqualTo(mirror.localSelectors());
      assertThat(forth.localKey()).isEqualTo(mirror.remoteKey());
      assertThat(forth.remoteId()).isEqualTo(mirror.localId());
      var initiating = forth.initiator() ? forth : mirror;
      assertThat(initiating.remoteAddresses()).isNotEmpty();
    }
  }

  @Property(tries = TRIES)
  void allowsPodTrafficOnlyWithinCommunity(@ForAll("worlds") GeneratedFabric fabric) {
    var view = Fabrics.view(fabric.records());
    for (int a = 1; a < fabric.nodes(); a++) {
      var plan = Fabrics.plan(a, view);
      for (int b = 1; b < fabric.nodes(); b++) {
        if (a != b) {
          boolean shareCommunity = shareCommunity(fabric, a, b);
          var allowed = new AllowedCidrPair(Fabrics.pods(a), Fabrics.pods(b)).key();
          boolean arePeers = shareCommunity || backbone(fabric, a, b);
          assertThat(plan.peers().containsKey(Fabrics.subject(b))).isEqualTo(arePeers);
          assertThat(plan.filter().containsKey(allowed)).isEqualTo(shareCommunity);
          assertThat(
                  Fabrics.allows(
                      Fabrics.plan(0, view),
                      Fabrics.fabricAddress(a).asCidr(),
                      Fabrics.fabricAddress(b).asCidr()))
              .as("the relay")
              .isEqualTo(shareCommunity);
          assertThat(Fabrics.allows(Fabrics.plan(0, view), Fabrics.pods(a), Fabrics.pods(b)))
              .isFalse();
          assertThat(
                  plan.filter()
                      .containsKey(new PacketFilterResource.EndToEndCidr(Fabrics.pods(b)).key()))
              .isEqualTo(shareCommunity);
        }
      }
    }
  }

  @Property(tries = TRIES)
  void backboneCoversOnlyFabricAddresses(@ForAll("worlds") GeneratedFabric fabric) {
    var view = Fabrics.view(fabric.records());
    for (int a = 1; a < fabric.nodes(); a++) {
      for (int b = 1; b < fabric.nodes(); b++) {
        var peer = peer(view, a, b);
        if (a == b || !backbone(fabric, a, b) || shareCommunity(fabric, a, b)) {
          assertThat(peer == null || peer.kind() != PeeringReason.BACKBONE).isTrue();
          continue;
        }
        assertThat(Objects.requireNonNull(peer).kind()).isEqualTo(PeeringReason.BACKBONE);
        var connection = peer.connection();
        if (connection != null) {
          var here = Fabrics.fabricAddress(a).asCidr();
          var there = Fabrics.fabricAddress(b).asCidr();
          assertThat(connection.localSelectors()).containsExactly(here);
          assertThat(connection.remoteSelectors()).containsExactly(there);
          assertThat(peer.routes()).hasSize(1).allMatch(to -> to.to().equals(there));
          assertThat(Fabrics.plan(a, view).direct()).containsKey(connection.key());
        }
      }
    }
  }

  @Property(tries = TRIES)
  void everyReasonCitesTrustedRecords(@ForAll("worlds") GeneratedFabric fabric, @ForAll long seed) {
    var some = new ArrayList<>(fabric.records().subList(1, fabric.records().size()));
    Collections.shuffle(some, new Random(seed));
    var known = new ArrayList<>(some.subList(0, some.size() / 2));
    known.add(fabric.records().getFirst());
    known.add(Fabrics.revocation(1));
    var view = Fabrics.view(known);
    var trusted = trusted(view, fabric.nodes());
    for (int node = 0; node < fabric.nodes(); node++) {
      var plan = Fabrics.plan(node, view);
      assertThat(trusted).containsAll(reasons(plan));
      assertThat(plan.peers().keySet()).isSubsetOf(view.grants().keySet());
    }
  }

  private static Set<String> trusted(TrustedFabricView view, int nodes) {
    var trusted = new TreeSet<String>();
    trusted.add(Objects.requireNonNull(view.settings()).record());
    view.grants().values().forEach(grant -> trusted.add(grant.record()));
    view.communities().values().forEach(community -> trusted.add(community.record()));
    for (int node = 0; node < nodes; node++) {
      var endpoint = view.endpoint(Fabrics.subject(node));
      var observation = view.observation(Fabrics.subject(node));
      if (endpoint != null) {
        trusted.add(endpoint.record());
      }
      if (observation != null) {
        trusted.add(observation.record());
      }
    }
    return trusted;
  }

  private static Set<String> reasons(NodeNetworkPlan plan) {
    var records = new TreeSet<String>();
    Stream.of(plan.ip(), plan.filter(), plan.cni(), plan.relay(), plan.direct())
        .flatMap(resources -> resources.values().stream())
        .forEach(planned -> records.addAll(planned.reason().records()));
    plan.peers().values().forEach(peer -> records.addAll(peer.reason().records()));
    return records;
  }

  private static boolean backbone(GeneratedFabric fabric, int a, int b) {
    return listsAsBackbonePeer(fabric, a, b) && listsAsBackbonePeer(fabric, b, a);
  }

  private static boolean listsAsBackbonePeer(GeneratedFabric fabric, int from, int to) {
    return fabric.records().stream()
        .filter(each -> each.header().subject().equals(Fabrics.subject(from)))
        .map(DecodedRecord::payload)
        .filter(Payload.NodeGrant.class::isInstance)
        .anyMatch(grant -> ((Payload.NodeGrant) grant).backbone().contains(Fabrics.subject(to)));
  }

  private static boolean shareCommunity(GeneratedFabric fabric, int a, int b) {
    return fabric.records().stream()
        .map(DecodedRecord::payload)
        .filter(Payload.Community.class::isInstance)
        .map(payload -> ((Payload.Community) payload).members())
        .anyMatch(members ->
            members.contains(Fabrics.subject(a)) && members.contains(Fabrics.subject(b)));
  }

  @Property(tries = TRIES)
  void alwaysPlansFailClosedRules(@ForAll("worlds") GeneratedFabric fabric, @ForAll long seed) {
    var some = new ArrayList<>(fabric.records().subList(1, fabric.records().size()));
    Collections.shuffle(some, new Random(seed));
    var known = new ArrayList<>(some.subList(0, some.size() / 2));
    known.add(fabric.records().getFirst());
    var plan = Fabrics.plan(1, Fabrics.view(known));
    assertThat(plan.ip())
        .containsKeys(
            "route unreachable 10.244.0.0/16 metric 4278198272",
            "route unreachable 100.71.0.0/16 metric 4278198272");
    assertThat(plan.filter()).containsKeys("cluster 10.244.0.0/16", "services 10.96.0.0/16");
  }

  @Property(tries = TRIES)
  void revokedNodeIsExcludedFromAllPlans(@ForAll("worlds") GeneratedFabric fabric) {
    var records = new ArrayList<>(fabric.records());
    records.add(Fabrics.revocation(1));
    var view = Fabrics.view(records);
    RecordSubjectId revoked = Fabrics.subject(1);
    for (int node = 0; node < fabric.nodes(); node++) {
      var plan = Fabrics.plan(node, view);
      assertThat(plan.peers()).doesNotContainKey(revoked);
      assertThat(plan.filter().keySet())
          .noneMatch(key -> key.startsWith("pair") && key.contains(Fabrics.pods(1) + ""));
    }
    assertThat(Fabrics.plan(1, view).relay()).isEmpty();
    assertThat(Fabrics.plan(1, view).direct()).isEmpty();
  }

  @Property(tries = TRIES)
  void applyingDiffYieldsNewPlan(
      @ForAll("worlds") GeneratedFabric from, @ForAll("worlds") GeneratedFabric to) {
    var before = Fabrics.plan(1, Fabrics.view(from.records())).direct();
    var after = Fabrics.plan(1, Fabrics.view(to.records())).direct();
    var diff =
        HostResourceDiff.between(
            before.values().stream().map(PlannedHostResource::resource).toList(), after);
    var applied = new TreeSet<>(before.keySet());
    applied.removeAll(HostNetworkResource.keys(diff.remove()));
    diff.add().forEach(planned -> applied.add(planned.resource().key()));
    assertThat(applied).isEqualTo(after.keySet());
    assertThat(
            HostResourceDiff.between(
                    after.values().stream().map(PlannedHostResource::resource).toList(), after)
                .isEmpty())
        .isTrue();
    assertThat(diff.size())
        .as("minimal")
        .isEqualTo(symmetricDifference(before.keySet(), after.keySet()));
  }

  private static int symmetricDifference(Set<String> a, Set<String> b) {
    var both = new TreeSet<>(a);
    both.retainAll(b);
    return a.size() + b.size() - 2 * both.size();
  }

  @Property(tries = TRIES)
  void everyEdgeHasConnectorAndEveryPeerHasReason(@ForAll("worlds") GeneratedFabric fabric) {
    var view = Fabrics.view(fabric.records());
    for (int node = 1; node < fabric.nodes(); node++) {
      var peers = Fabrics.plan(node, view).peers().values();
      assertThat(peers).anyMatch(peer -> peer.kind() == PeeringReason.CONNECTOR);
      assertThat(peers).allMatch(peer -> !peer.reason().records().isEmpty());
    }
  }

  @Property(tries = TRIES)
  void findsAllResourcesOfEachType(@ForAll("worlds") GeneratedFabric world) {
    for (int node = 0; node < 2; node++) {
      var plan = Fabrics.plan(node, Fabrics.view(world.records()));
      Stream.concat(plan.ip().values().stream(), plan.filter().values().stream())
          .<HostNetworkResource>map(PlannedHostResource::resource)
          .collect(Collectors.groupingBy(HostNetworkResource::getClass))
          .forEach((type, expected) -> assertThat(plan.resources(type)).isEqualTo(expected));
    }
  }
}
