// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.world;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.FilterResource;
import io.selvedge.plan.HostConfig;
import io.selvedge.plan.IpResource;
import io.selvedge.sim.ike.OverlayPacket;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of the routes and filter rules in a simulated kernel, used to decide how packets are handled.
 * @param filtered whether Selvedge's packet filter is installed; without it every packet passes
 * @param guarded the prefixes that the filter protects and allows to leave the host only through tunnels
 * @param unreachable the prefixes that are unreachable unless a tunnel leads to them
 * @param pathRules the address families that are routed by path routes: true for IPv6, false for IPv4
 * @param pathsAlone the prefixes for which the IKE daemon's own routes are bypassed
 * @param probeRules whether probes of direct tunnels are routed into those tunnels
 * @param probeStops whether such probes are dropped when there is no direct tunnel
 * @param pods the CIDRs of the pod network; empty if there is no pod network
 * @param judged a mutable cache of the filter's verdicts
 */
public record KernelTables(
        boolean filtered,
        List<Cidr> guarded,
        List<Cidr> fabric,
        Set<FilterResource.Pair> pairs,
        List<Cidr> unreachable,
        List<IpAddress> addresses,
        List<IpResource.PathRoute> paths,
        Set<Boolean> pathRules,
        List<Cidr> pathsAlone,
        boolean probeRules,
        boolean probeStops,
        List<Cidr> pods,
        Map<Ends, Boolean> judged) {

    /**
     * A source and destination address, used as the key for cached filter verdicts.
     */
    public record Ends(IpAddress source, IpAddress destination) {}

    static KernelTables of(Machine machine) {
        var guarded = new ArrayList<Cidr>();
        var fabric = new ArrayList<Cidr>();
        var pairs = new HashSet<FilterResource.Pair>();
        boolean filtered = false;
        for (var resource : machine.filter().standing()) {
            switch (resource) {
                case FilterResource.Skeleton _ -> filtered = true;
                case FilterResource.Pair pair -> pairs.add(pair);
                case FilterResource.Cluster(var cidr) -> guarded.add(cidr);
                case FilterResource.Fabric(var cidr) -> {
                    guarded.add(cidr);
                    fabric.add(cidr);
                }
                case FilterResource.OwnPods _,
                        FilterResource.Services _,
                        FilterResource.Underlay _,
                        FilterResource.CloudPods _,
                        FilterResource.OpenEdge _,
                        FilterResource.Lan _ -> {}
            }
        }
        var unreachable = new ArrayList<Cidr>();
        var addresses = new ArrayList<IpAddress>();
        var pathRules = new HashSet<Boolean>();
        var pathsAlone = new ArrayList<Cidr>();
        boolean probeRules = false;
        boolean probeStops = false;
        for (var resource : machine.ip().standing()) {
            switch (resource) {
                case IpResource.Unreachable(var to) -> unreachable.add(to);
                case IpResource.Address(var address, _) -> addresses.add(address);
                case IpResource.RuleToTable rule -> pathRules.add(rule.v6());
                case IpResource.RuleToMain(var to, var priority)
                        when priority == HostConfig.PAST_DAEMON_PRIORITY ->
                        pathsAlone.add(to);
                case IpResource.ProbeRule _ -> probeRules = true;
                case IpResource.ProbeStop _ -> probeStops = true;
                default -> {}
            }
        }
        var paths = new ArrayList<IpResource.PathRoute>();
        for (var resource : machine.paths().standing()) {
            if (resource instanceof IpResource.PathRoute route) {
                paths.add(route);
            }
        }
        var pods = new ArrayList<Cidr>();
        machine.cni().standing().forEach(conflist -> pods.addAll(conflist.podCidrs()));
        return new KernelTables(
                filtered,
                guarded,
                fabric,
                pairs,
                unreachable,
                addresses,
                paths,
                pathRules,
                pathsAlone,
                probeRules,
                probeStops,
                pods,
                new HashMap<>());
    }

    /**
     * Returns whether the packet filter accepts a packet, regardless of the interface on which it arrives.
     */
    boolean lets(OverlayPacket packet) {
        if (!filtered) {
            return true;
        }
        if (packet.kind() != OverlayPacket.Kind.POD
                && Machine.holds(fabric, packet.source())
                && Machine.holds(fabric, packet.destination())) {
            return true;
        }
        var ends = new Ends(packet.source(), packet.destination());
        return judged.computeIfAbsent(ends, this::judge);
    }

    private boolean judge(Ends ends) {
        for (var pair : pairs) {
            if (pair.source().contains(ends.source())
                    && pair.destination().contains(ends.destination())) {
                return true;
            }
        }
        return !Machine.holds(guarded, ends.source())
                && !Machine.holds(guarded, ends.destination());
    }

    /**
     * Returns the path route with the longest prefix that matches an address, or null if none matches.
     */
    IpResource.@Nullable PathRoute path(IpAddress to) {
        IpResource.PathRoute longest = null;
        for (var route : paths) {
            if (route.to().contains(to)
                    && (longest == null || route.to().length() > longest.to().length())) {
                longest = route;
            }
        }
        return longest;
    }

    boolean isLocal(IpAddress address) {
        return addresses.contains(address) || Machine.holds(pods, address);
    }
}
