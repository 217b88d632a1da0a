// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.check;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.LocalPods;
import io.selvedge.model.ServiceSpec;
import io.selvedge.model.Subject;
import io.selvedge.node.core.NodeEffect;
import io.selvedge.paths.Health;
import io.selvedge.plan.FilterResource;
import io.selvedge.plan.service.Frontend;
import io.selvedge.sim.world.SimNode;
import io.selvedge.sim.world.Workloads;
import io.selvedge.sim.world.World;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks the service backends of simulated nodes: against each node's own state after every change, and against the pods that actually run after faults have stopped.
 */
public record ServiceChecks(World world) {
    /**
     * Checks that a node never selects a pod that it knows to be gone. While the node knows a live, reachable endpoint, it must select at least one backend and none that is down.
     */
    void check(SimNode node, NodeEffect.KeepServices told) {
        for (int service : world.workloads().services()) {
            var believed = told.services().get(Workloads.name(service));
            if (believed == null
                    || told.view().grant(node.subject()) == null
                    || told.plan().cni().isEmpty()) {
                continue;
            }
            var chosen = backends(node, service);
            var alive =
                    believed.spec().pods().stream()
                            .filter(pod -> isAlive(pod, service, node, told))
                            .toList();
            Invariants.check(
                    alive.isEmpty() || !chosen.isEmpty(),
                    "no connection is rejected while a live endpoint exists",
                    () ->
                            ("node %d rejects connections to service %d, although it" + " knows the live endpoints %s")
                                    .formatted(node.number(), service, alive));
            for (var address : chosen) {
                var there = host(address).subject();
                boolean gone =
                        claims(told, there, service, address)
                                .anyMatch(LocalPods.Claim.GONE::equals);
                Invariants.check(
                        !gone && (alive.isEmpty() || health(told, there) != Health.DEAD),
                        "no endpoint known to be down is selected",
                        () ->
                                ("node %d routes service %d to %s, while its known" + " live endpoints are %s")
                                        .formatted(node.number(), service, address, alive));
            }
        }
    }

    boolean isAlive(ServiceSpec.Pod pod, int service, SimNode node, NodeEffect.KeepServices told) {
        var address = Objects.requireNonNull(pod.address());
        var there = host(address).subject();
        var pair = new FilterResource.Pair(pods(node), pods(host(address)));
        return there.equals(pod.node())
                && pod.traits().condition() == ServiceSpec.Condition.READY
                && claims(told, there, service, address).noneMatch(LocalPods.Claim.GONE::equals)
                && told.plan().filter().containsKey(pair.key())
                && (there.equals(node.subject())
                        || (told.plan().peers().containsKey(there)
                                && health(told, there) == Health.CARRIES));
    }

    static Stream<LocalPods.Claim> claims(
            NodeEffect.KeepServices told, Subject of, int service, IpAddress address) {
        return told.view().pods(of).entries().stream()
                .filter(entry ->
                        entry.service().equals(Workloads.name(service))
                                && entry.address().equals(address))
                .map(LocalPods.Entry::claim);
    }

    static Health health(NodeEffect.KeepServices told, Subject peer) {
        var probed = told.peers().get(peer);
        return probed == null ? Health.UNKNOWN : probed.health();
    }

    /**
     * Checks that each node routes every service to exactly the nearest running pods that it may reach. Returns the problem, or null if there is none.
     */
    public @Nullable String areRight() {
        var wanted = world.declaredNodes();
        for (int service : world.workloads().services()) {
            for (var node : wanted) {
                var running =
                        wanted.stream()
                                .filter(there ->
                                        world.workloads().address(there.number(), service) != null
                                                && mayTalk(node, there))
                                .toList();
                var right =
                        nearest(service, node, running).stream()
                                .map(there -> world.workloads().address(there.number(), service))
                                .toList();
                if (!backends(node, service).equals(right)) {
                    return "node %d routes service %d to %s, expected %s"
                            .formatted(node.number(), service, backends(node, service), right);
                }
            }
        }
        return null;
    }

    private List<SimNode> nearest(int service, SimNode node, List<SimNode> running) {
        var mates =
                running.stream()
                        .filter(there ->
                                world.underlay().siteOf(there.number())
                                        == world.underlay().siteOf(node.number()))
                        .toList();
        return service != 1 && running.contains(node)
                ? List.of(node)
                : service == 0 && !mates.isEmpty() ? mates : running;
    }

    private boolean mayTalk(SimNode one, SimNode other) {
        return one.equals(other) || world.mayConnect(one.number(), other.number());
    }

    public static List<IpAddress> backends(SimNode node, int service) {
        return node.machine().services().backends(Workloads.entry(service)).stream()
                .map(Frontend.Backend::address)
                .toList();
    }

    SimNode host(IpAddress pod) {
        return world.nodes().get(pod.bytes().toArray()[2]);
    }

    private static Cidr pods(SimNode node) {
        return Cidr.parse("10.244." + node.number() + ".0/24");
    }
}
