// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.scale;

import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.gossip.GossipRateLimitTier;
import io.selvedge.replication.gossip.GossipStateMachine.NeighbourInfo;
import io.selvedge.replication.trust.ReplicationSubscriptions;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.IntStream;

/**
 * The topology of a simulated fabric, generated from a seed: the site, Community and neighbors of
 * each node. Node {@value #CONNECTOR} is the connector, and all other nodes are edges. Immutable.
 */
final class ScaleTopology {
  static final int CONNECTOR = 0;

  private static final String CLUSTER = "fabric";

  /**
   * The number of tunnels that each site opens to randomly chosen other sites. These backbone
   * tunnels let gossip spread between sites without the connector.
   */
  private static final int LINKS_PER_SITE = 2;

  /**
   * The average number of random neighbors per node with {@code --naive}, the comparison mode in
   * which every node replicates all records.
   */
  private static final int NAIVE_NEIGHBOURS = 16;

  private final ScaleSettings settings;
  private final List<RecordSubjectId> subjects = new ArrayList<>();
  private final List<ReplicationScope> ownScopes = new ArrayList<>();
  private final List<NeighbourInfo> nearness = new ArrayList<>();
  private final List<List<Integer>> communities = new ArrayList<>();
  private final int[] communityOf;
  private final List<List<Integer>> sites = new ArrayList<>();
  private final List<TreeSet<Integer>> backbone = new ArrayList<>();
  private final List<TreeSet<Integer>> naive = new ArrayList<>();

  ScaleTopology(ScaleSettings settings) {
    this.settings = settings;
    var random = new Random(settings.seed());
    communityOf = new int[settings.nodes()];
    IntStream.range(0, settings.sites()).forEach(_ -> sites.add(new ArrayList<>()));
    for (int node = 0; node < settings.nodes(); node++) {
      subjects.add(new RecordSubjectId(CLUSTER, uid(random)));
      ownScopes.add(new ReplicationScope.OfNode(subjects.getLast()));
      nearness.add(
          new NeighbourInfo(
              siteName(node),
              node == CONNECTOR ? GossipRateLimitTier.AUTHORITY : GossipRateLimitTier.EDGE));
      backbone.add(new TreeSet<>());
      naive.add(new TreeSet<>());
      if (node != CONNECTOR) {
        sites.get(site(node)).add(node);
      }
    }
    generateCommunities(random);
    generateBackbone(random);
    generateNaiveLinks(random);
  }

  ScaleSettings settings() {
    return settings;
  }

  int nodes() {
    return settings.nodes();
  }

  int communities() {
    return communities.size();
  }

  RecordSubjectId subject(int node) {
    return subjects.get(node);
  }

  ReplicationScope ownScope(int node) {
    return ownScopes.get(node);
  }

  /** Returns the site number of an edge, or -1 for the connector. */
  int site(int node) {
    return node == CONNECTOR ? -1 : (node - 1) % settings.sites();
  }

  String siteName(int node) {
    return node == CONNECTOR ? "cloud" : "site-" + site(node);
  }

  int communityOf(int edge) {
    return communityOf[edge];
  }

  static String communityName(int community) {
    return "community-" + community;
  }

  List<Integer> members(int community) {
    return communities.get(community);
  }

  /** Returns the other edges at the same site as a node. */
  List<Integer> siteNeighbours(int node) {
    return node == CONNECTOR
        ? List.of()
        : sites.get(site(node)).stream().filter(other -> other != node).toList();
  }

  /**
   * Returns the edges at other sites to which a node has a backbone tunnel, which is used only for
   * gossip.
   */
  Iterable<Integer> backbone(int node) {
    return backbone.get(node);
  }

  /**
   * Returns the nodes to which a node has tunnels. In the {@code --naive} comparison mode, these
   * neighbors are chosen at random.
   */
  SortedSet<Integer> neighbours(int node) {
    if (settings.naive()) {
      return new TreeSet<>(naive.get(node));
    }
    var all = new TreeSet<Integer>();
    if (node == CONNECTOR) {
      IntStream.range(1, nodes()).forEach(all::add);
    } else {
      all.add(CONNECTOR);
      all.addAll(members(communityOf[node]));
      all.addAll(backbone.get(node));
      all.remove(node);
    }
    return all;
  }

  /** Returns a node's tunnel neighbors and the other edges on its LAN. */
  private SortedSet<Integer> knownPeers(int node) {
    var all = neighbours(node);
    all.addAll(siteNeighbours(node));
    return all;
  }

  NeighbourInfo nearness(int node) {
    return nearness.get(node);
  }

  boolean replicatesAll(int node) {
    return settings.naive() || node == CONNECTOR;
  }

  /**
   * Returns the scopes (groups of records) that a node replicates. An edge replicates those of the
   * fabric, its site, its Community, itself and its peers. The connector replicates all scopes.
   */
  ReplicationSubscriptions subscriptions(int node) {
    if (replicatesAll(node)) {
      return ReplicationSubscriptions.ALL;
    }
    var scopes = new ArrayList<ReplicationScope>();
    scopes.add(new ReplicationScope.Fabric());
    scopes.add(new ReplicationScope.Site(siteName(node)));
    scopes.add(new ReplicationScope.OfCommunity(communityName(communityOf[node])));
    scopes.add(ownScope(node));
    knownPeers(node).forEach(peer -> scopes.add(ownScope(peer)));
    return ReplicationSubscriptions.of(scopes);
  }

  /** Returns the nodes that replicate the records that an edge publishes about itself. */
  List<Integer> subscribersOf(int edge) {
    if (settings.naive()) {
      return IntStream.range(0, nodes()).boxed().toList();
    }
    var subscribers = knownPeers(edge);
    subscribers.add(edge);
    return List.copyOf(subscribers);
  }

  private void generateCommunities(Random random) {
    var edges = new ArrayList<>(IntStream.range(1, nodes()).boxed().toList());
    Collections.shuffle(edges, random);
    for (int from = 0; from < edges.size(); from += settings.community()) {
      int upTo = Math.min(from + settings.community(), edges.size());
      var members = List.copyOf(edges.subList(from, upTo));
      members.forEach(member -> communityOf[member] = communities.size());
      communities.add(members);
    }
  }

  private void generateBackbone(Random random) {
    for (int site = 0; site < sites.size() && sites.size() > 1; site++) {
      for (int link = 0; link < LINKS_PER_SITE; link++) {
        int other = (site + 1 + random.nextInt(sites.size() - 1)) % sites.size();
        int a = pickRandom(sites.get(site), random);
        int b = pickRandom(sites.get(other), random);
        backbone.get(a).add(b);
        backbone.get(b).add(a);
      }
    }
  }

  private void generateNaiveLinks(Random random) {
    for (int node = 0; node < nodes(); node++) {
      for (int link = 0; link < NAIVE_NEIGHBOURS / 2; link++) {
        int other = (node + 1 + random.nextInt(nodes() - 1)) % nodes();
        naive.get(node).add(other);
        naive.get(other).add(node);
      }
    }
  }

  private static int pickRandom(List<Integer> nodes, Random random) {
    return nodes.get(random.nextInt(nodes.size()));
  }

  private static String uid(Random random) {
    return new UUID(random.nextLong(), random.nextLong()).toString();
  }
}
