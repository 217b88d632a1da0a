// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.authority;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.CloudToEdgeAccessSettings;
import io.selvedge.model.Intent.NodeIntent;
import io.selvedge.model.IpAddress;
import io.selvedge.model.NodeRole;
import io.selvedge.model.PersistentSortedMap;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/** Checks the invariants of control backbone selection over random sets of sites. */
class GossipBackboneTunnelSelectorProperties {
  private static final int TRIES = 300;

  @Property(tries = TRIES)
  void linksAreSymmetricCrossSiteAndHavePublicEnd(@ForAll long seed) {
    var nodes = randomNodes(new Random(seed));
    var names = nodes.stream().map(NodeIntent::name).toList();
    var backbone = ReferencePublisher.backbone(nodes);
    for (var node : nodes) {
      for (var peer : nodes) {
        if (backbone.getOrDefault(node.name(), new TreeSet<>()).contains(peer.name())) {
          assertThat(node.roles()).containsExactly(NodeRole.EDGE);
          assertThat(backbone.get(peer.name())).contains(node.name());
          assertThat(peer.site()).isNotEqualTo(node.site());
          assertThat(isPublic(node) || isPublic(peer)).isTrue();
        }
      }
    }
    assertThat(names).containsAll(backbone.keySet());
  }

  @Property(tries = TRIES)
  void linksEachSiteToTwoSitesIfReachable(@ForAll long seed) {
    var nodes = randomNodes(new Random(seed));
    var edges = nodes.stream().filter(node -> node.roles().equals(Set.of(NodeRole.EDGE))).toList();
    var sites = new TreeMap<String, Boolean>();
    edges.forEach(node -> sites.merge(node.site(), isPublic(node), Boolean::logicalOr));
    var linked = linked(edges, ReferencePublisher.backbone(nodes));
    sites.forEach((site, hasPublicAddress) -> {
      long reachable =
          sites.entrySet().stream()
              .filter(other -> !other.getKey().equals(site))
              .filter(other -> hasPublicAddress || other.getValue())
              .count();
      assertThat(linked.getOrDefault(site, Set.of()).size())
          .as(site)
          .isGreaterThanOrEqualTo((int) Math.min(2, reachable))
          .isLessThanOrEqualTo((int) reachable);
    });
  }

  @Property(tries = TRIES)
  void selectsSameLinksForAnyNodeOrder(@ForAll long seed) {
    var nodes = randomNodes(new Random(seed));
    var shuffled = new ArrayList<>(nodes);
    Collections.shuffle(shuffled, new Random(seed + 1));
    assertThat(ReferencePublisher.backbone(shuffled)).isEqualTo(ReferencePublisher.backbone(nodes));
  }

  /** Some tries have so few public sites that these reach their limit of links. */
  @Property(tries = 10)
  void followsChangesWithTheResultOfANewSelection(@ForAll long seed) {
    var random = new Random(seed);
    int publicOneIn = random.nextBoolean() ? 3 : 40;
    var selector = new GossipBackboneTunnelSelector();
    var nodes = PersistentSortedMap.<String, NodeIntent>empty();
    for (int step = 0; step < 60; step++) {
      for (int edits = step == 0 ? 100 : random.nextInt(3); edits >= 0; edits--) {
        var node = edge(random, 120, publicOneIn);
        nodes = nodes.with(node.name(), random.nextInt(4) == 0 ? null : node);
      }

      assertThat(selector.update(nodes)).isEqualTo(ReferencePublisher.backbone(nodes.values()));
    }
  }

  /** Another selection would replace the backbone tunnels of existing fabrics. */
  @Example
  void keepsTheSelectionStable() {
    var random = new Random(1);
    var selections = new ArrayList<Map<String, SortedSet<String>>>();
    for (int publicOneIn : List.of(2, 10, 100)) {
      var nodes = new TreeMap<String, NodeIntent>();
      Stream.generate(() -> edge(random, 500, publicOneIn))
          .limit(500)
          .forEach(node -> nodes.put(node.name(), node));
      selections.add(ReferencePublisher.backbone(nodes.values()));
    }

    assertThat(selections.toString().hashCode()).isEqualTo(710577948);
  }

  private static NodeIntent edge(Random random, int names, int publicOneIn) {
    return new NodeIntent(
        "node" + random.nextInt(names),
        "",
        new TreeSet<>(Set.of(NodeRole.EDGE)),
        random.nextInt(4) == 0 ? "" : "site" + random.nextInt(names / 2),
        "",
        "",
        new TreeSet<>(),
        random.nextInt(publicOneIn) == 0 ? List.of(IpAddress.parse("10.99.1.1")) : List.of(),
        new TreeSet<>(),
        CloudToEdgeAccessSettings.PODS_ONLY,
        0);
  }

  private static Map<String, Set<String>> linked(
      List<NodeIntent> edges, Map<String, ? extends Set<String>> backbone) {
    var siteOf = new TreeMap<String, String>();
    edges.forEach(node -> siteOf.put(node.name(), node.site()));
    var linked = new TreeMap<String, Set<String>>();
    backbone.forEach((name, peers) ->
        peers.forEach(peer ->
            linked
                .computeIfAbsent(siteOf.get(name), _ -> new HashSet<>())
                .add(String.valueOf(siteOf.get(peer)))));
    return linked;
  }

  private static boolean isPublic(NodeIntent node) {
    return !node.publicAddresses().isEmpty();
  }

  private static List<NodeIntent> randomNodes(Random random) {
    int one = 1 + random.nextInt(3);
    var nodes = new ArrayList<NodeIntent>();
    for (int i = random.nextInt(20); i >= 0; i--) {
      boolean hasPublicAddress = random.nextInt(3) < one - 1;
      nodes.add(
          new NodeIntent(
              "node" + i,
              "",
              new TreeSet<>(
                  random.nextInt(6) == 0
                      ? Set.of(NodeRole.CLOUD, NodeRole.CONNECTOR)
                      : Set.of(NodeRole.EDGE)),
              random.nextInt(4) == 0 ? "" : "site" + random.nextInt(6),
              "",
              "",
              new TreeSet<>(),
              hasPublicAddress ? List.of(IpAddress.parse("10.99.1." + i)) : List.of(),
              new TreeSet<>(),
              CloudToEdgeAccessSettings.PODS_ONLY,
              0));
    }
    return nodes;
  }
}
