// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dryrun;

import io.selvedge.dryrun.Forecast.NodeChange;
import io.selvedge.dryrun.Forecast.PairChange;
import io.selvedge.dryrun.Forecast.ResourceChange;
import io.selvedge.dryrun.Forecast.TunnelChange;
import io.selvedge.dryrun.Forecast.Turn;
import io.selvedge.model.Cidr;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.Role;
import io.selvedge.model.Scope;
import io.selvedge.model.Subject;
import io.selvedge.plan.FilterResource;
import io.selvedge.plan.FilterResource.Pair;
import io.selvedge.plan.HostConfig;
import io.selvedge.plan.IncrementalPlanner;
import io.selvedge.plan.IpResource;
import io.selvedge.plan.PeerPlan;
import io.selvedge.plan.Plan;
import io.selvedge.plan.Planned;
import io.selvedge.plan.Resource;
import io.selvedge.replication.trust.View;
import io.selvedge.replication.trust.View.Believed;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Computes how the plan of every node differs between two views. Each instance can be used only once.
 */
final class PlanChanges {
    private final View before;
    private final View after;
    private final Function<Set<Role>, HostConfig> machines;
    private final @Nullable Set<Scope> news;
    private final Map<String, String> names = new HashMap<>();
    private final Map<Cidr, String> owners = new HashMap<>();
    private final List<NodeChange> nodes = new ArrayList<>();
    private final SortedMap<String, TunnelChange> tunnels = new TreeMap<>();
    private final SortedMap<String, PairChange> pairs = new TreeMap<>();
    private final SortedMap<String, List<ResourceChange>> resources = new TreeMap<>();

    PlanChanges(View before, View after, Function<Set<Role>, HostConfig> machines) {
        this.before = before;
        this.after = after;
        this.machines = machines;
        this.news = news(before, after);
    }

    Forecast forecast(SortedSet<String> unenrolled, SortedSet<String> problems) {
        var all = new TreeMap<>(before.grants());
        all.putAll(after.grants());
        all.forEach((node, grant) -> {
            names.put(node.toString(), grant.payload().name());
            grant.payload().podCidrs().forEach(cidr -> owners.put(cidr, grant.payload().name()));
        });
        all.forEach((node, grant) -> compare(node, grant.payload()));
        return new Forecast(
                nodes,
                List.copyOf(tunnels.values()),
                List.copyOf(pairs.values()),
                resources,
                unenrolled,
                problems);
    }

    private void compare(Subject node, NodeGrant grant) {
        var change = GrantChange.of(grant(before, node), grant(after, node));
        if (change != null) {
            nodes.add(change);
        }
        if (!hearsOfChange(node)) {
            return;
        }
        var plans = new IncrementalPlanner(node, machines.apply(grant.roles()));
        var was = plans.next(before);
        var will = plans.next(after);
        if (was.equals(will)) {
            return;
        }
        var changes = new ArrayList<ResourceChange>();
        compare("ip", was.ip(), will.ip(), changes);
        compare("filter", was.filter(), will.filter(), changes);
        compare("cni", was.cni(), will.cni(), changes);
        compare("ike", was.relay(), will.relay(), changes);
        compare("ike", was.direct(), will.direct(), changes);
        compare("route", routes(was), routes(will), changes);
        if (!changes.isEmpty()) {
            resources.put(grant.name(), changes);
        }
        comparePairs(node, was.filter(), will.filter());
        comparePeers(grant.name(), was, will);
    }

    /**
     * Returns whether the change affects a scope that the node subscribes to. A plan depends only on those scopes, so most changes affect only a few nodes of a large fabric.
     */
    private boolean hearsOfChange(Subject node) {
        return news == null
                || Stream.of(before, after)
                        .map(view -> view.subscriptions(node))
                        .anyMatch(kept -> kept.all() || news.stream().anyMatch(kept::covers));
    }

    /**
     * Returns the scopes whose records differ between the views, or null if the change may affect all scopes.
     */
    private static @Nullable Set<Scope> news(View before, View after) {
        if (!Objects.equals(before.settings(), after.settings())
                || !before.trust().equals(after.trust())) {
            return null;
        }
        var change = after.since(before);
        var news = new HashSet<Scope>();
        change.granted().forEach(node -> news.add(new Scope.OfNode(node)));
        change.sighted().forEach(node -> news.add(new Scope.OfNode(node)));
        change.communities().forEach(name -> news.add(new Scope.OfCommunity(name)));
        return news;
    }

    private static @Nullable NodeGrant grant(View view, Subject node) {
        var believed = view.grant(node);
        return believed == null ? null : believed.payload();
    }

    private <R extends Resource> void compare(
            String part,
            SortedMap<String, Planned<R>> was,
            SortedMap<String, Planned<R>> will,
            List<ResourceChange> changes) {
        was.forEach((key, planned) -> {
            if (!will.containsKey(key)) {
                changes.add(change(Turn.GOES, part, planned));
            }
        });
        will.forEach((key, planned) -> {
            if (!was.containsKey(key)) {
                changes.add(change(Turn.COMES, part, planned));
            }
        });
    }

    private ResourceChange change(Turn turn, String part, Planned<?> planned) {
        return new ResourceChange(
                turn,
                part,
                planned.resource().key(),
                planned.reason().rule(),
                planned.reason().records().stream().map(this::named).toList());
    }

    /**
     * Formats a record reference with the node name instead of its subject. Omits the version, which is unknown until the record is published.
     */
    private String named(String record) {
        int space = record.indexOf(' ');
        int at = record.lastIndexOf('@');
        var subject = record.substring(space + 1, at < 0 ? record.length() : at);
        return record.substring(0, space + 1) + names.getOrDefault(subject, subject);
    }

    private static SortedMap<String, Planned<IpResource>> routes(Plan plan) {
        var routes = new TreeMap<String, Planned<IpResource>>();
        for (var peer : plan.peers().values()) {
            peer.routes()
                    .forEach(route -> routes.put(route.key(), new Planned<>(route, peer.reason())));
        }
        return routes;
    }

    /**
     * Compares the filter pairs for the node's own pods. Ignores the additional pairs that a connector has for relayed traffic.
     */
    private void comparePairs(
            Subject node,
            SortedMap<String, Planned<FilterResource>> was,
            SortedMap<String, Planned<FilterResource>> will) {
        var own = new TreeSet<Cidr>();
        for (var grant : new Believed<?>[] {before.grant(node), after.grant(node)}) {
            if (grant != null && grant.payload() instanceof NodeGrant says) {
                own.addAll(says.podCidrs());
            }
        }
        was.forEach((key, planned) -> {
            if (!will.containsKey(key)) {
                note(Turn.GOES, planned, own);
            }
        });
        will.forEach((key, planned) -> {
            if (!was.containsKey(key)) {
                note(Turn.COMES, planned, own);
            }
        });
    }

    private void note(Turn turn, Planned<FilterResource> planned, SortedSet<Cidr> own) {
        if (!(planned.resource() instanceof Pair(var source, var destination))
                || !own.contains(source)) {
            return;
        }
        var from = owners.getOrDefault(source, "");
        var to = owners.getOrDefault(destination, "");
        boolean ordered = (from + " " + source).compareTo(to + " " + destination) <= 0;
        var change =
                new PairChange(
                        turn,
                        ordered ? from : to,
                        ordered ? to : from,
                        (ordered ? source : destination).toString(),
                        (ordered ? destination : source).toString(),
                        planned.reason().rule());
        var key =
                String.join(" ", change.low(), change.high(), change.lowPods(), change.highPods());
        pairs.put(key, change);
    }

    private void comparePeers(String node, Plan was, Plan will) {
        var peers = new TreeMap<>(was.peers());
        peers.putAll(will.peers());
        peers.forEach((subject, peer) -> {
            var then = will.peers().get(subject);
            var now = was.peers().get(subject);
            if (now == null || then == null || !isSame(now, then)) {
                var turn = now == null ? Turn.COMES : then == null ? Turn.GOES : Turn.CHANGES;
                var ends = new TreeSet<>(List.of(node, peer.name()));
                tunnels.put(
                        String.join(" ", ends),
                        new TunnelChange(turn, ends.first(), ends.last(), peer.reason().rule()));
            }
        });
    }

    private static boolean isSame(PeerPlan now, PeerPlan then) {
        return now.via() == then.via()
                && now.kind() == then.kind()
                && Objects.equals(name(now), name(then));
    }

    private static String name(PeerPlan peer) {
        return peer.connection() == null ? "" : peer.connection().name();
    }
}
