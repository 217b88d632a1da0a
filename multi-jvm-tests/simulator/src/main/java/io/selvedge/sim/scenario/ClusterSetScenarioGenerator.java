// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.scenario;

import io.selvedge.sim.net.LinkFaults;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeSet;

/**
 * Generates scenarios with a host and one to three members from a seed. It is separate from {@link
 * ScenarioGenerator}, so the seeds of single fabrics retain their scenarios.
 */
public final class ClusterSetScenarioGenerator {
  private static final long FAULT_MILLIS = 60_000;
  private static final int SHARED_COMMUNITIES = 2;

  private final SplittableRandom random;
  private final List<ScenarioSiteSpec> sites = new ArrayList<>();
  private final List<ScenarioNode> nodes = new ArrayList<>();
  private final List<SortedSet<Integer>> communities = new ArrayList<>();
  private final List<ScenarioEvent> events = new ArrayList<>();

  /** The first node of each member. */
  private final List<Integer> members = new ArrayList<>();

  /** The second connectors, whose edges still reach the first one after an address change. */
  private final List<Integer> movable = new ArrayList<>();

  private ClusterSetScenarioGenerator(long seed) {
    this.random = new SplittableRandom(seed);
  }

  /** Returns the scenario for a seed. In every third one, all clusters have the same CIDR. */
  public static SimulationScenario scenario(long seed) {
    var scenario = new ClusterSetScenarioGenerator(seed).generate(seed);
    return seed % 3 == 0 ? scenario.withEqualCidrs() : scenario;
  }

  private SimulationScenario generate(long seed) {
    for (int i = 0; i < SHARED_COMMUNITIES; i++) {
      communities.add(new TreeSet<>());
    }
    int clusters = random.nextInt(2, 5);
    for (int cluster = 0; cluster < clusters; cluster++) {
      addCluster(cluster);
    }
    for (int i = random.nextInt(3, 14); i > 0; i--) {
      addFault(random.nextLong(5_000, FAULT_MILLIS - 1_000));
    }
    var links =
        random.nextInt(3) == 0
            ? new LinkFaults(0.05, 20, 20, 0.02, 0.01, 0.01, 0)
            : LinkFaults.NONE;
    return new SimulationScenario(seed, sites, nodes, communities, links, events, FAULT_MILLIS, 0)
        .until(FAULT_MILLIS);
  }

  private void addCluster(int cluster) {
    boolean hasNat = cluster > 0 && random.nextBoolean();
    int cloud = addSite(hasNat);
    int first = addNode(cloud, cluster, true);
    if (cluster > 0) {
      members.add(first);
      events.add(new ScenarioEvent.ClusterJoined(random.nextLong(10_000), first));
    }
    if (random.nextInt(3) == 0) {
      movable.add(addNode(cloud, cluster, true));
    }
    // The edges of a cluster behind NAT can reach its connectors only on the same LAN.
    int site = hasNat ? cloud : addSite(true);
    var edges = new TreeSet<Integer>();
    for (int i = random.nextInt(1, 3); i > 0; i--) {
      edges.add(addNode(site, cluster, false));
    }
    communities.add(edges);
  }

  private int addSite(boolean hasNat) {
    sites.add(
        new ScenarioSiteSpec(hasNat ? random.nextLong(30_000, 120_000) : 0, random.nextBoolean()));
    return sites.size() - 1;
  }

  private int addNode(int site, int cluster, boolean connector) {
    int node = nodes.size();
    nodes.add(new ScenarioNode(site, connector, random.nextLong(2_000), cluster, connector));
    for (var community : communities.subList(0, SHARED_COMMUNITIES)) {
      if (random.nextInt(5) < 2) {
        community.add(node);
      }
    }
    if (random.nextInt(3) == 0) {
      events.add(new ScenarioEvent.GlobalPodsChanged(0, node, true));
    }
    return node;
  }

  private void addFault(long at) {
    int node = random.nextInt(nodes.size());
    int other = random.nextInt(nodes.size());
    int member = members.get(random.nextInt(members.size()));
    int community = random.nextInt(SHARED_COMMUNITIES);
    long end = at + random.nextLong(500, 30_000);
    boolean flag = random.nextBoolean();
    events.addAll(
        switch (random.nextInt(14)) {
          case 0 ->
              List.of(
                  new ScenarioEvent.LinkCut(at, node, other, flag),
                  new ScenarioEvent.LinkRestored(end, node, other, flag));
          case 1 ->
              List.of(
                  new ScenarioEvent.NodeIsolated(at, node),
                  new ScenarioEvent.NodeReconnected(end, node));
          case 2, 3 ->
              List.of(
                  new ScenarioEvent.NodeCrashed(at, node, random.nextInt(5), flag),
                  new ScenarioEvent.NodeStarted(end, node));
          case 4 -> List.of(new ScenarioEvent.NatReset(at, nodes.get(node).site()));
          case 5 -> List.of(new ScenarioEvent.DaemonRestarted(at, node, false));
          case 6 -> List.of(new ScenarioEvent.CommunityJoined(at, community, node));
          case 7 -> List.of(new ScenarioEvent.CommunityLeft(at, community, node));
          case 8 ->
              List.of(
                  new ScenarioEvent.GlobalPodsChanged(at, node, false),
                  new ScenarioEvent.GlobalPodsChanged(at, other, true));
          case 9 -> List.of(new ScenarioEvent.ClusterApiLost(at, node, end - at));
          case 10 ->
              List.of(
                  new ScenarioEvent.ClusterRemoved(at, member),
                  new ScenarioEvent.ClusterJoined(end, member));
          case 11 ->
              List.of(
                  new ScenarioEvent.ClusterLeft(at, member),
                  new ScenarioEvent.ClusterJoined(end, member));
          case 12 -> List.of(new ScenarioEvent.ClusterLimitsExceeded(at, member));
          default ->
              List.of(
                  movable.contains(node)
                      ? new ScenarioEvent.AddressChanged(at, node)
                      : new ScenarioEvent.ChildSasRekeyed(at, node, false));
        });
  }
}
