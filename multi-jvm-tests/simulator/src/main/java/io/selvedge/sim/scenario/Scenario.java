// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.scenario;

import io.selvedge.sim.net.LinkFaults;
import java.util.Comparator;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The complete input of one simulation run. It is generated from a seed in advance, so that reduced versions of a failing scenario can be run too.
 * @param seed the seed for random choices during the run, such as packet loss, delays and torn writes
 * @param sites the sites by number; site 0 is the cloud
 * @param members the nodes by number
 * @param communities the initial member nodes of each Community
 * @param acts the scenario events, sorted by time
 * @param faultMillis the virtual time at which faults stop, links are restored and stopped nodes are started
 * @param healLoss the packet loss rate that continues after the faults stop, until the records have converged
 */
public record Scenario(
        long seed,
        List<SiteSpec> sites,
        List<Member> members,
        List<SortedSet<Integer>> communities,
        LinkFaults links,
        List<ScenarioEvent> acts,
        long faultMillis,
        double healLoss) {
    public Scenario {
        sites = List.copyOf(sites);
        members = List.copyOf(members);
        communities = communities.stream().<SortedSet<Integer>>map(TreeSet::new).toList();
        acts = acts.stream().sorted(Comparator.comparingLong(ScenarioEvent::at)).toList();
    }

    /**
     * Returns whether the scenario has no faults and contains only changes to the desired state.
     */
    public boolean isCalm() {
        return links.onlyLosing(0).equals(links)
                && healLoss == 0
                && acts.stream()
                        .allMatch(act ->
                                act instanceof ScenarioEvent.Joins
                                        || act instanceof ScenarioEvent.Leaves
                                        || act instanceof ScenarioEvent.PodsOfAll
                                        || act instanceof ScenarioEvent.PodsOfNode);
    }

    /**
     * Returns whether a node is a connector. All nodes at the cloud site are connectors.
     */
    public boolean isConnector(int node) {
        return members.get(node).site() == 0;
    }

    /**
     * Returns whether a node is a relay. Edges with a public address and an odd node number are relays.
     */
    public boolean isRelay(int node) {
        return !isConnector(node) && members.get(node).annotated() && node % 2 == 1;
    }

    public Scenario withActs(List<ScenarioEvent> wanted) {
        return new Scenario(
                seed, sites, members, communities, links, wanted, faultMillis, healLoss);
    }

    public Scenario withLinks(LinkFaults wanted, double loss) {
        return new Scenario(seed, sites, members, communities, wanted, acts, faultMillis, loss);
    }

/**
     * Returns a copy of the scenario whose faults stop at the given virtual time. Later events are dropped.
     */
    public Scenario until(long millis) {
        var kept = acts.stream().filter(act -> act.at() < millis).toList();
        return new Scenario(seed, sites, members, communities, links, kept, millis, healLoss);
    }

    /**
     * Returns a copy of the scenario without its last node and that node's events, or null if only two nodes are left.
     */
    public @Nullable Scenario withoutLastMember() {
        int last = members.size() - 1;
        if (last < 2) {
            return null;
        }
        var without = communities.stream().<SortedSet<Integer>>map(TreeSet::new).toList();
        without.forEach(members -> members.remove(last));
        return new Scenario(
                seed,
                sites,
                members.subList(0, last),
                without,
                links,
                acts.stream().filter(act -> !act.concerns(last)).toList(),
                faultMillis,
                healLoss);
    }
}
