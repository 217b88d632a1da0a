// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.world;

import io.selvedge.actors.allocation.NodeKeys;
import io.selvedge.actors.authority.MemoryAuthority;
import io.selvedge.actors.behavior.IntentReconciler;
import io.selvedge.actors.behavior.MemoryEntities;
import io.selvedge.authority.Enrolment;
import io.selvedge.model.Cidr;
import io.selvedge.model.Intent;
import io.selvedge.model.Intent.CommunityIntent;
import io.selvedge.model.Intent.FabricIntent;
import io.selvedge.model.Intent.NodeIntent;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Role;
import io.selvedge.model.Slot;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.sim.net.Underlay;
import io.selvedge.sim.scenario.Scenario;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The desired state of a simulated fabric, and the authority that turns it into signed records. The authority's journal survives a crash of the node on which it runs.
 */
public final class SimAuthority {
    static final String CLUSTER = "sim";

    private final MemoryAuthority authority;
    private final MemoryEntities entities;
    private final IntentReconciler feed;
    private final List<SignedRecord> decided = new ArrayList<>();
    private final TreeMap<Slot, SignedRecord> published = new TreeMap<>();
    private final FakeSigner notary;
    private final SimTrustRoot trusted;
    private final TreeMap<String, NodeIntent> nodes = new TreeMap<>();
    private final TreeMap<String, NodeKeys> keys = new TreeMap<>();
    private final List<SortedSet<Integer>> communities = new ArrayList<>();
    private final SortedMap<String, List<IpAddress>> connectors;
    private FabricIntent fabric;
    private SortedMap<String, Intent.ServiceIntent> services = new TreeMap<>();
    private int read;

    SimAuthority(Scenario scenario, Underlay underlay, FakeSigner notary, SimTrustRoot trusted) {
        this.notary = notary;
        this.trusted = trusted;
        var random = new SplittableRandom(scenario.seed());
        this.authority = new MemoryAuthority(CLUSTER, trusted.authority(), random);
        this.entities = new MemoryEntities(authority);
        this.feed = new IntentReconciler(entities, CLUSTER, random);
        scenario.communities().forEach(each -> communities.add(new TreeSet<>(each)));
        for (int node = 0; node < scenario.members().size(); node++) {
            add(node, scenario, underlay);
        }
        this.connectors = new TreeMap<>();
        IntStream.range(0, scenario.members().size())
                .filter(scenario::isConnector)
                .forEach(node -> connectors.put(name(node), List.of(underlay.addressOf(node))));
        this.fabric = fabric("10.244.0.0/16");
    }

    private FabricIntent fabric(String... pods) {
        return new FabricIntent(CLUSTER, cidrs(pods), cidrs("10.96.0.0/16"), connectors);
    }

    private void add(int node, Scenario scenario, Underlay underlay) {
        var member = scenario.members().get(node);
        var roles =
                scenario.isConnector(node)
                        ? List.of(Role.CLOUD, Role.CONNECTOR)
                        : scenario.isRelay(node)
                                ? List.of(Role.EDGE, Role.RELAY)
                                : List.of(Role.EDGE);
        nodes.put(
                name(node),
                new NodeIntent(
                        name(node),
                        "u" + node,
                        new TreeSet<>(roles),
                        "s" + member.site(),
                        "",
                        "",
                        cidrs("10.244." + node + ".0/24"),
                        member.annotated()
                                ? List.<IpAddress>of(underlay.addressOf(node))
                                : List.of()));
        keys.put(name(node), new NodeKeys(notary.signer(node).key(), SimNode.ikeKey(node)));
    }

    /**
     * Adds a second pod CIDR to the fabric, or removes it again.
     */
    void podsOfAll(boolean more) {
        fabric = more ? fabric("10.244.0.0/16", "10.247.0.0/16") : fabric("10.244.0.0/16");
    }

    /**
     * Adds a second pod CIDR to a node, or removes it again. Does nothing if the node has been removed.
     */
    void podsOf(int node, boolean more) {
        var first = "10.244." + node + ".0/24";
        var pods = more ? cidrs(first, "10.244." + (100 + node) + ".0/24") : cidrs(first);
        nodes.computeIfPresent(
                name(node),
                (_, now) ->
                        new NodeIntent(
                                now.name(),
                                now.uid(),
                                now.roles(),
                                now.site(),
                                now.zone(),
                                now.region(),
                                pods,
                                now.publicAddresses()));
    }

    static String name(int node) {
        return "n" + node;
    }

    void join(int community, int node) {
        communities.get(community).add(node);
    }

    void leave(int community, int node) {
        communities.get(community).remove(node);
    }

    void remove(int node) {
        nodes.remove(name(node));
        communities.forEach(each -> each.remove(node));
    }

    /**
     * Sets the desired services and returns whether they have changed.
     */
    boolean want(SortedMap<String, Intent.ServiceIntent> wanted) {
        boolean news = !wanted.equals(services);
        services = wanted;
        return news;
    }

    /**
     * Returns whether a node is still part of the desired state.
     */
    public boolean wants(int node) {
        return nodes.containsKey(name(node));
    }

    /**
     * Returns whether two edges share a Community, so that their pods should reach each other.
     */
    public boolean share(int a, int b) {
        return communities.stream().anyMatch(each -> each.contains(a) && each.contains(b));
    }

    /**
     * Passes the desired state to the authority and returns the records that it has signed since the previous call.
     */
    List<SignedRecord> decide() {
        var wanted = new TreeMap<String, CommunityIntent>();
        for (int i = 0; i < communities.size(); i++) {
            var members = new TreeSet<String>();
            communities.get(i).stream()
                    .filter(this::wants)
                    .forEach(node -> members.add(CLUSTER + "." + name(node)));
            wanted.put("c" + i, new CommunityIntent("c" + i, members));
        }
        try {
            feed.fulfil(
                    new IntentReconciler.Wish(
                            new Intent(fabric, nodes, wanted, services), keys, new TreeSet<>()));
        } catch (IntentReconciler.Unanswered told) {
            // Records that were signed before the journal failed are still published.
        } catch (InterruptedException never) {
            throw new IllegalStateException("unexpected interrupt: in-memory entities never block", never);
        }
        var fresh =
                authority.since(read).stream()
                        .flatMap(event -> authority.published(event).stream())
                        .toList();
        read = authority.decided();
        fresh.forEach(record -> {
            notary.note(record);
            decided.add(record);
            published.put(record.slot(), record);
        });
        return fresh;
    }

    /**
     * Makes the next {@code times} writes to the authority's journal fail.
     */
    void failNext(int times) {
        entities.failNext(times);
    }

    List<SignedRecord> published() {
        return List.copyOf(published.values());
    }

    /**
     * Returns every record that the authority has published, oldest first.
     */
    public List<SignedRecord> decided() {
        return Collections.unmodifiableList(decided);
    }

    List<SignedRecord> enrolment(int node) {
        var records = new ArrayList<>(Enrolment.recordsFor(name(node), published.values()));
        if (!records.contains(trusted.bundle())) {
            records.add(trusted.bundle());
        }
        return records;
    }

    private static SortedSet<Cidr> cidrs(String... cidrs) {
        return Stream.of(cidrs).map(Cidr::parse).collect(Collectors.toCollection(TreeSet::new));
    }
}
