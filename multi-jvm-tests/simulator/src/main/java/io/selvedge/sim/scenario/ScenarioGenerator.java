// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.scenario;

import io.selvedge.sim.net.LinkFaults;
import io.selvedge.sim.net.SimConnectorAccess;
import io.selvedge.sim.scenario.ScenarioEvent.DriverKind;
import io.selvedge.sim.scenario.ScenarioEvent.FaultKind;
import io.selvedge.sim.scenario.ScenarioEvent.Misuse;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.function.LongConsumer;
import java.util.function.LongFunction;

/**
 * Generates a random simulation scenario from a seed. Each class of fault is enabled or disabled
 * independently. Some scenarios therefore have few fault classes and others have many, which
 * exposes different bugs.
 */
public final class ScenarioGenerator {
  private static final long HOUR_MILLIS = 3_600_000;

  private final SplittableRandom random;
  private final long seed;
  private final List<ScenarioSiteSpec> sites = new ArrayList<>();
  private final List<ScenarioNode> members = new ArrayList<>();
  private final List<SortedSet<Integer>> communities = new ArrayList<>();
  private final List<ScenarioEvent> events = new ArrayList<>();
  private long faultMillis;

  private ScenarioGenerator(long seed) {
    this.seed = seed;
    this.random = new SplittableRandom(seed);
  }

  /** Generates a scenario with faults. The same seed always produces the same scenario. */
  public static SimulationScenario scenario(long seed) {
    return new ScenarioGenerator(seed).generate();
  }

  /**
   * Generates a scenario without faults, in which only the desired state changes: Community
   * membership and pod CIDRs.
   */
  public static SimulationScenario faultFree(long seed) {
    return new ScenarioGenerator(seed).generateFaultFree();
  }

  /**
   * Generates a scenario in which the sites' firewalls block random ways to the connectors, and
   * change at random. Some rules outlast the time after which an edge pauses its attempts.
   */
  public static SimulationScenario restrictedNetworks(long seed) {
    return new ScenarioGenerator(seed).generateRestrictedNetworks();
  }

  private SimulationScenario generateRestrictedNetworks() {
    faultMillis = 900_000;
    sites.add(new ScenarioSiteSpec(0, false));
    members.add(new ScenarioNode(0, true, 0));
    for (int site = 1; site <= 2; site++) {
      sites.add(
          new ScenarioSiteSpec(coinFlip() ? 20_000 + random.nextInt(160_000) : 0, coinFlip()));
      members.add(new ScenarioNode(site, false, random.nextLong(3_000)));
      for (long at = 0; at < faultMillis; at += random.nextLong(coinFlip() ? 500_000 : 150_000)) {
        int eighths = 1 + random.nextInt(7);
        var blocks = EnumSet.allOf(SimConnectorAccess.Block.class);
        blocks.removeIf(_ -> random.nextInt(8) >= eighths);
        events.add(new ScenarioEvent.SiteRestricted(at, site, blocks));
      }
    }
    addCommunities();
    addCrashes();
    addEvents(3, at -> new ScenarioEvent.NatReset(at, random.nextInt(sites.size())));
    if (random.nextInt(3) == 0) {
      members.add(new ScenarioNode(0, true, 0));
    }
    var links = new LinkFaults(coinFlip() ? 0 : 0.02, 1 + random.nextInt(150), 10, 0, 0, 0, 0);
    return new SimulationScenario(seed, sites, members, communities, links, events, faultMillis, 0);
  }

  private SimulationScenario generateFaultFree() {
    faultMillis = 60_000;
    addSitesAndNodes();
    addCommunities();
    addEvents(
        12,
        at -> new ScenarioEvent.CommunityJoined(at, random.nextInt(communities.size()), edge()));
    addEvents(
        4, at -> new ScenarioEvent.CommunityLeft(at, random.nextInt(communities.size()), edge()));
    var links = new LinkFaults(0, 1 + random.nextInt(60), 1 + random.nextInt(40), 0, 0, 0, 0);
    addCidrChanges();
    addPodPackets();
    return new SimulationScenario(seed, sites, members, communities, links, events, faultMillis, 0);
  }

  private SimulationScenario generate() {
    faultMillis = 20_000 + random.nextLong(50_000);
    addSitesAndNodes();
    addCommunities();
    addLinkCuts();
    addCrashes();
    addClockFaults();
    addPathFaults();
    addIntentChanges();
    addDriverFaults();
    addFullDisks();
    if (coinFlip()) {
      addEvents(2, at -> new ScenarioEvent.KeyMisused(at, edge(), pick(Misuse.values())));
    }
    if (random.nextInt(200) == 0) {
      addHourLongOutage();
    }
    double recoveryLoss = random.nextInt(3) == 0 ? 0.2 : random.nextInt(2) == 0 ? 0.02 : 0;
    var links = links();
    addStorageFaults();
    addCidrChanges();
    addServicePods();
    addStandbyConnectors();
    addEvents(3, at -> new ScenarioEvent.ChildSasRekeyed(at, node(), coinFlip()));
    addKubernetesFaults();
    addPodPackets();
    return new SimulationScenario(
        seed, sites, members, communities, links, events, faultMillis, recoveryLoss);
  }

  private void addSitesAndNodes() {
    int size = 2 + random.nextInt(9);
    int count = 1 + random.nextInt(Math.max(1, size - 1));
    sites.add(new ScenarioSiteSpec(0, false));
    for (int site = 0; site < count; site++) {
      boolean nat = random.nextInt(3) != 0;
      sites.add(new ScenarioSiteSpec(nat ? 20_000 + random.nextInt(160_000) : 0, coinFlip()));
    }
    members.add(new ScenarioNode(0, true, 0));
    for (int node = 1; node < size; node++) {
      int site = 1 + random.nextInt(count);
      long start = random.nextInt(8) == 0 ? random.nextLong(faultMillis) : random.nextLong(3_000);
      boolean hasPublicAddress = !sites.get(site).hasNat() && random.nextInt(3) == 0;
      members.add(new ScenarioNode(site, hasPublicAddress, start));
    }
  }

  private void addCommunities() {
    int count = 1 + random.nextInt(3);
    for (int community = 0; community < count; community++) {
      var nodes = new TreeSet<Integer>();
      for (int node = 1; node < members.size(); node++) {
        if (random.nextInt(3) != 0) {
          nodes.add(node);
        }
      }
      communities.add(nodes);
    }
  }

  private LinkFaults links() {
    boolean bad = random.nextInt(4) != 0;
    return new LinkFaults(
        bad && coinFlip() ? random.nextDouble() * 0.3 : 0,
        1 + random.nextInt(60),
        1 + random.nextInt(40),
        bad && coinFlip() ? random.nextDouble() * 0.1 : 0,
        bad && coinFlip() ? random.nextDouble() * 0.05 : 0,
        bad && coinFlip() ? random.nextDouble() * 0.05 : 0,
        bad && random.nextInt(4) == 0 ? 20_000 + random.nextInt(200_000) : 0);
  }

  private void addLinkCuts() {
    if (coinFlip()) {
      repeatRandomly(
          6,
          at -> {
            int from = node();
            int to = other(from);
            boolean both = coinFlip();
            events.add(new ScenarioEvent.LinkCut(at, from, to, both));
            events.add(
                new ScenarioEvent.LinkRestored(at + random.nextLong(30_000), from, to, both));
          });
    }
    if (random.nextInt(4) == 0) {
      int from = edge();
      for (long at = random.nextLong(faultMillis); at < faultMillis; at += 1_500) {
        events.add(new ScenarioEvent.LinkCut(at, from, 0, true));
        events.add(new ScenarioEvent.LinkRestored(at + 700, from, 0, true));
      }
    }
    if (random.nextInt(3) == 0) {
      repeatRandomly(
          2,
          at -> {
            int node = random.nextInt(3) == 0 ? 0 : node();
            events.add(new ScenarioEvent.NodeIsolated(at, node));
            events.add(new ScenarioEvent.NodeReconnected(at + random.nextLong(40_000), node));
          });
    }
  }

  private void addHourLongOutage() {
    long at = faultMillis;
    int node = coinFlip() ? 0 : node();
    faultMillis += HOUR_MILLIS;
    events.add(new ScenarioEvent.NodeIsolated(at, node));
    if (coinFlip()) {
      events.add(new ScenarioEvent.AddressChanged(at + HOUR_MILLIS / 2, edge()));
    }
    if (coinFlip()) {
      events.add(new ScenarioEvent.NodeRemoved(at + HOUR_MILLIS / 2, edge()));
    }
  }

  private void addCrashes() {
    if (coinFlip()) {
      repeatRandomly(
          4,
          at -> {
            int node = node();
            events.add(
                new ScenarioEvent.NodeCrashed(
                    at, node, 1 + random.nextInt(40), random.nextInt(3) == 0));
            events.add(new ScenarioEvent.NodeStarted(at + 1_000 + random.nextLong(15_000), node));
          });
    }
  }

  private void addClockFaults() {
    if (coinFlip()) {
      repeatRandomly(
          3,
          at -> {
            long maxJump = random.nextInt(3) == 0 ? 400L * 24 * HOUR_MILLIS : 60_000;
            events.add(
                new ScenarioEvent.ClockJumped(at, node(), random.nextLong(2 * maxJump) - maxJump));
          });
      addEvents(2, at -> new ScenarioEvent.ClockDrifted(at, node(), random.nextInt(101) - 50));
    }
  }

  private void addPathFaults() {
    if (coinFlip()) {
      addEvents(3, at -> new ScenarioEvent.NatReset(at, random.nextInt(sites.size())));
    }
    if (coinFlip()) {
      addEvents(3, at -> new ScenarioEvent.AddressChanged(at, edge()));
    }
    if (random.nextInt(3) == 0) {
      addEvents(2, at -> new ScenarioEvent.DaemonRestarted(at, node(), coinFlip()));
    }
  }

  private void addIntentChanges() {
    if (coinFlip()) {
      repeatRandomly(
          4,
          at -> {
            int community = random.nextInt(communities.size());
            events.add(
                coinFlip()
                    ? new ScenarioEvent.CommunityJoined(at, community, edge())
                    : new ScenarioEvent.CommunityLeft(at, community, edge()));
          });
    }
    if (random.nextInt(3) == 0) {
      addEvents(1, at -> new ScenarioEvent.NodeRemoved(at, edge()));
    }
  }

  private void addDriverFaults() {
    if (coinFlip()) {
      repeatRandomly(
          5,
          at -> {
            var driver = pick(DriverKind.values());
            var fault = pick(FaultKind.values());
            events.add(
                new ScenarioEvent.DriverFaulted(at, node(), driver, fault, 1 + random.nextInt(3)));
          });
    }
    if (random.nextInt(3) == 0) {
      addEvents(2, at -> new ScenarioEvent.DriverHung(at, node(), random.nextLong(12_000)));
    }
  }

  private void addFullDisks() {
    if (random.nextInt(3) == 0) {
      repeatRandomly(
          2,
          at -> {
            int node = node();
            events.add(new ScenarioEvent.DiskFilled(at, node, random.nextLong(4_000)));
            events.add(new ScenarioEvent.DiskFreed(at + random.nextLong(20_000), node));
          });
    }
  }

  /** Adds storage faults: lost disks, corrupted record files and failed journal writes. */
  private void addStorageFaults() {
    if (random.nextInt(6) == 0) {
      repeatRandomly(
          2,
          at -> {
            int node = node();
            events.add(new ScenarioEvent.DiskLost(at, node));
            events.add(new ScenarioEvent.NodeStarted(at + 500 + random.nextLong(10_000), node));
          });
    }
    if (random.nextInt(4) == 0) {
      repeatRandomly(
          2,
          at -> {
            int node = node();
            events.add(new ScenarioEvent.NodeCrashed(at, node, 1, coinFlip()));
            events.add(new ScenarioEvent.DiskCorrupted(at + 3_000, node, 1 + random.nextInt(4)));
            events.add(new ScenarioEvent.NodeStarted(at + 3_500 + random.nextLong(10_000), node));
          });
    }
    if (random.nextInt(4) == 0) {
      addEvents(3, at -> new ScenarioEvent.JournalFailed(at, 1 + random.nextInt(2)));
    }
  }

  /**
   * Adds scenario events that create an extra pod CIDR and remove it within three seconds. The
   * events test tunnels whose two ends learn of a CIDR change at different times.
   */
  private void addCidrChanges() {
    if (coinFlip()) {
      repeatRandomly(
          3,
          at -> {
            events.add(new ScenarioEvent.FabricCidrsChanged(at, true));
            events.add(new ScenarioEvent.FabricCidrsChanged(at + random.nextLong(3_000), false));
          });
    }
    if (coinFlip()) {
      repeatRandomly(
          3,
          at -> {
            int node = edge();
            events.add(new ScenarioEvent.NodeCidrsChanged(at, node, true));
            events.add(
                new ScenarioEvent.NodeCidrsChanged(at + random.nextLong(3_000), node, false));
          });
    }
  }

  /**
   * Adds service pods that run from the start, and others that start and stop regardless of any
   * network partition.
   */
  private void addServicePods() {
    if (random.nextInt(3) == 0) {
      addEvents(8, _ -> new ScenarioEvent.PodStarted(0, node(), random.nextInt(3)));
      addEvents(
          10,
          at ->
              random.nextInt(3) == 0
                  ? new ScenarioEvent.PodStopped(at, node(), random.nextInt(3))
                  : new ScenarioEvent.PodStarted(at, node(), random.nextInt(3)));
    }
  }

  /**
   * Adds faults to scenarios with service pods: relabelled pods, failing readiness probes, and API
   * outages. An API outage is either independent of the network, or follows a partition because the
   * kubelet reconnects up to 150 s late.
   */
  private void addKubernetesFaults() {
    if (events.stream().noneMatch(ScenarioEvent.PodStarted.class::isInstance)) {
      return;
    }
    for (var event : List.copyOf(events)) {
      if (event instanceof ScenarioEvent.PodStarted(var at, var node, var service) && at == 0) {
        long later = random.nextLong(faultMillis);
        switch (random.nextInt(6)) {
          case 0 -> events.add(new ScenarioEvent.PodRelabelled(later, node, service));
          case 1 -> events.add(new ScenarioEvent.PodProbeFailed(later, node, service));
          default -> {}
        }
        if (coinFlip()) {
          events.add(
              new ScenarioEvent.ApiLost(
                  random.nextLong(faultMillis / 2), node, random.nextLong(90_000)));
        }
      } else if (event instanceof ScenarioEvent.NodeReconnected(var at, var node)
          && at < faultMillis
          && coinFlip()) {
        events.add(new ScenarioEvent.ApiLost(at, node, random.nextLong(150_000)));
      }
    }
  }

  /**
   * Adds up to three more connectors, and outages of any connector: links cut in one or both
   * directions, isolation or power loss.
   */
  private void addStandbyConnectors() {
    if (random.nextInt(3) != 0) {
      return;
    }
    int edges = members.size() - 1;
    var connectors = new ArrayList<>(List.of(0));
    for (int more = random.nextInt(4) == 0 ? 2 + edges % 2 : 1; more > 0; more--) {
      connectors.add(members.size());
      members.add(new ScenarioNode(0, true, random.nextLong(3_000)));
    }
    repeatRandomly(
        6,
        at -> {
          int connector = connectors.get(random.nextInt(connectors.size()));
          int edge = 1 + random.nextInt(edges);
          long end = at + random.nextLong(30_000);
          boolean both = coinFlip();
          events.addAll(
              switch (random.nextInt(4)) {
                case 0 ->
                    List.of(
                        new ScenarioEvent.LinkCut(at, edge, connector, both),
                        new ScenarioEvent.LinkRestored(end, edge, connector, both));
                case 1 ->
                    List.of(
                        new ScenarioEvent.LinkCut(at, connector, edge, both),
                        new ScenarioEvent.LinkRestored(end, connector, edge, both));
                case 2 ->
                    List.of(
                        new ScenarioEvent.NodeIsolated(at, connector),
                        new ScenarioEvent.NodeReconnected(end, connector));
                default ->
                    List.of(
                        new ScenarioEvent.NodeCrashed(at, connector, 1, true),
                        new ScenarioEvent.NodeStarted(end, connector));
              });
        });
  }

  /** Adds packets between the members of large Communities, which connect on demand. */
  private void addPodPackets() {
    for (var community : communities) {
      var nodes = List.copyOf(community);
      for (int i = 0; nodes.size() > 5 && i < nodes.size(); i++) {
        long at = random.nextLong(faultMillis);
        int to = nodes.get(random.nextInt(nodes.size()));
        events.add(new ScenarioEvent.PodPacketSent(at, nodes.get(i), to));
        events.add(new ScenarioEvent.PodPacketSent(at + 3_000, nodes.get(i), to));
      }
    }
  }

  private void repeatRandomly(int maxCount, LongConsumer addEvent) {
    int count = 1 + random.nextInt(maxCount);
    for (int i = 0; i < count; i++) {
      addEvent.accept(random.nextLong(faultMillis));
    }
  }

  /** Adds between one and {@code maxCount} events, each at a random time. */
  private void addEvents(int maxCount, LongFunction<ScenarioEvent> event) {
    repeatRandomly(maxCount, at -> events.add(event.apply(at)));
  }

  private boolean coinFlip() {
    return random.nextBoolean();
  }

  private int node() {
    return random.nextInt(members.size());
  }

  private int edge() {
    return 1 + random.nextInt(members.size() - 1);
  }

  private int other(int node) {
    return (node + 1 + random.nextInt(members.size() - 1)) % members.size();
  }

  private <T> T pick(T[] from) {
    return from[random.nextInt(from.length)];
  }
}
