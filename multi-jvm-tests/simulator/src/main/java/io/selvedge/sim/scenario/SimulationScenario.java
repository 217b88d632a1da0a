// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.scenario;

import io.selvedge.model.Cidr;
import io.selvedge.sim.link.LinkProfile;
import io.selvedge.sim.net.LinkFaults;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The complete input of one simulation run. It is generated from a seed in advance, so that reduced
 * versions of a failing scenario can be run too.
 *
 * @param seed the seed for random choices during the run, such as packet loss, delays and torn
 *     writes
 * @param sites the sites by number; site 0 is the cloud
 * @param members the nodes by number
 * @param communities the initial member nodes of each Community. A Community with nodes of several
 *     clusters is shared, and a connector in it represents all cloud pods of its cluster.
 * @param events the scenario events, sorted by time
 * @param faultMillis the virtual time at which faults stop, links are restored and stopped nodes
 *     are started
 * @param recoveryLoss the packet loss rate that continues after the faults stop, until the records
 *     have converged
 * @param equalCidrs whether all clusters have the same pod CIDR, so that the members translate it
 */
public record SimulationScenario(
    long seed,
    List<ScenarioSiteSpec> sites,
    List<ScenarioNode> members,
    List<SortedSet<Integer>> communities,
    LinkFaults links,
    List<ScenarioEvent> events,
    long faultMillis,
    double recoveryLoss,
    boolean equalCidrs) {
  public SimulationScenario {
    sites = List.copyOf(sites);
    members = List.copyOf(members);
    communities = communities.stream().<SortedSet<Integer>>map(TreeSet::new).toList();
    events = events.stream().sorted(Comparator.comparingLong(ScenarioEvent::at)).toList();
  }

  /** Creates a scenario in which each cluster has its own pod CIDR. */
  public SimulationScenario(
      long seed,
      List<ScenarioSiteSpec> sites,
      List<ScenarioNode> members,
      List<SortedSet<Integer>> communities,
      LinkFaults links,
      List<ScenarioEvent> events,
      long faultMillis,
      double recoveryLoss) {
    this(seed, sites, members, communities, links, events, faultMillis, recoveryLoss, false);
  }

  public SimulationScenario withEqualCidrs() {
    return new SimulationScenario(
        seed, sites, members, communities, links, events, faultMillis, recoveryLoss, true);
  }

  /** Returns the prefix that contains all pods of a cluster. */
  public Cidr podCidr(int cluster) {
    return Cidr.parse("10.%d.0.0/16".formatted(equalCidrs ? 244 : 244 - cluster));
  }

  /** Returns whether the scenario has no faults and contains only changes to the desired state. */
  public boolean isFaultFree() {
    return links.withOnlyLoss(0).equals(links)
        && recoveryLoss == 0
        && events.stream()
            .allMatch(event ->
                event instanceof ScenarioEvent.CommunityJoined
                    || event instanceof ScenarioEvent.PodPacketSent
                    || event instanceof ScenarioEvent.CommunityLeft
                    || event instanceof ScenarioEvent.ConnectorDrained
                    || event instanceof ScenarioEvent.FabricCidrsChanged
                    || event instanceof ScenarioEvent.NodeCidrsChanged);
  }

  /** Returns whether the scenario has network policies, or pods that they can select. */
  public boolean hasPolicies() {
    return events.stream()
        .anyMatch(event ->
            event instanceof ScenarioEvent.PolicyEvent
                || event instanceof ScenarioEvent.SandboxStarted);
  }

  public boolean hasRestrictedNetworks() {
    return events.stream().anyMatch(ScenarioEvent.SiteRestricted.class::isInstance);
  }

  public boolean hasWeakLinks() {
    return events.stream().anyMatch(ScenarioEvent.SiteShaped.class::isInstance);
  }

  /**
   * Returns a copy in which each site except the first changes between the named link profiles,
   * every 10 s on average. The seed determines the changes.
   */
  public SimulationScenario withWeakLinks() {
    var random = new SplittableRandom(~seed);
    var names = LinkProfile.names();
    var all = new ArrayList<>(events);
    for (int site = 1; site < sites.size(); site++) {
      for (long at = 0; at < faultMillis; at += 1 + random.nextLong(20_000)) {
        var profile = LinkProfile.parse(names.get(random.nextInt(names.size())));
        all.add(new ScenarioEvent.SiteShaped(at, site, profile));
      }
    }
    return withEvents(all);
  }

  /** Returns whether a node is a connector. */
  public boolean isConnector(int node) {
    return members.get(node).connector();
  }

  public int clusterOf(int node) {
    return members.get(node).cluster();
  }

  public int clusterCount() {
    return members.stream().mapToInt(ScenarioNode::cluster).max().orElse(0) + 1;
  }

  /** Returns the numbers of a cluster's nodes. The first node runs the authority. */
  public List<Integer> nodesOf(int cluster) {
    return IntStream.range(0, members.size())
        .filter(node -> clusterOf(node) == cluster)
        .boxed()
        .toList();
  }

  /**
   * Returns whether a node is a relay. Edges with a public address and an odd node number are
   * relays.
   */
  public boolean isRelay(int node) {
    return !isConnector(node) && members.get(node).hasPublicAddress() && node % 2 == 1;
  }

  public SimulationScenario withEvents(List<ScenarioEvent> newEvents) {
    return new SimulationScenario(
        seed, sites, members, communities, links, newEvents, faultMillis, recoveryLoss, equalCidrs);
  }

  public SimulationScenario withLinks(LinkFaults newLinks, double loss) {
    return new SimulationScenario(
        seed, sites, members, communities, newLinks, events, faultMillis, loss, equalCidrs);
  }

  /**
   * Returns a copy of the scenario whose faults stop at the given virtual time. Later events are
   * dropped.
   */
  public SimulationScenario until(long millis) {
    var earlier = events.stream().filter(event -> event.at() < millis).toList();
    return new SimulationScenario(
        seed, sites, members, communities, links, earlier, millis, recoveryLoss, equalCidrs);
  }

  /**
   * Returns a copy of the scenario without its last node and that node's events, or null if only
   * two nodes are left.
   */
  public @Nullable SimulationScenario withoutLastMember() {
    int last = members.size() - 1;
    if (last < 2) {
      return null;
    }
    var without = communities.stream().<SortedSet<Integer>>map(TreeSet::new).toList();
    without.forEach(members -> members.remove(last));
    return new SimulationScenario(
        seed,
        sites,
        members.subList(0, last),
        without,
        links,
        events.stream().filter(event -> !event.concerns(last)).toList(),
        faultMillis,
        recoveryLoss,
        equalCidrs);
  }
}
