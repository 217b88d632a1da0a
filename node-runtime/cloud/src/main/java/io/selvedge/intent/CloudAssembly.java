// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

import io.selvedge.intent.Declaration.OfBlock;
import io.selvedge.intent.Declaration.OfFabric;
import io.selvedge.intent.Declaration.OfNode;
import io.selvedge.intent.Declaration.OfPool;
import io.selvedge.model.Cidr;
import io.selvedge.model.CloudAccess;
import io.selvedge.model.CloudNetwork;
import io.selvedge.model.CloudNetwork.Cni;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Role;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** What the nodes that count make of the cloud's network, and what that makes of them. */
final class CloudAssembly {

    /** Bytes that the settings' one record has for prefixes and addresses. */
    private static final int ROOM = 12 * 1024;

    /** Bytes around each of them there, at most. */
    private static final int FRAME = 7;

    private final EffectiveObjects objects;
    private final OfFabric fabric;
    private final List<OfNode> nodes;
    private final Map<IpAddress, Long> claims;

    /** Also those whose Nodes are refused, and stay as they were in all else. */
    private final Set<String> closed = new HashSet<>();

    CloudAssembly(EffectiveObjects objects, OfFabric fabric, Declared.Whole read) {
        this.objects = objects;
        for (var each : read.declarations()) {
            if (each instanceof OfNode node && node.node().cloudAccess().denied()) {
                closed.add(node.node().name());
            }
        }
        this.fabric = fabric;
        this.nodes = objects.all(OfNode.class);
        this.claims =
                nodes.stream()
                        .flatMap(this::claimed)
                        .collect(Collectors.groupingBy(each -> each, Collectors.counting()));
    }

    /**
     * Beside another CNI every node of the cloud runs Selvedge, and few are trusted with the
     * authority.
     */
    SortedSet<Role> roles(OfNode node) {
        var roles = node.node().roles();
        return fabric.cni() != Cni.SELVEDGE
                        && roles.equals(Set.of(Role.CLOUD))
                        && !node.marks().authority()
                ? new TreeSet<>(Set.of(Role.AGENT))
                : roles;
    }

    SortedSet<Cidr> podCidrs(OfNode node) {
        return Located.values(node.podCidrsUnder(fabric.cni()));
    }

    CloudAccess access(OfNode node) {
        return node.isEdge()
                ? new CloudAccess(
                        node.node().cloudAccess().denied() || closed.contains(node.node().name()),
                        addresses(node))
                : CloudAccess.PODS;
    }

    CloudNetwork network() {
        var pods = new ArrayList<>(pools());
        var hosts = new TreeMap<IpAddress, IpAddress>();
        for (var node : nodes) {
            if (node.isEdge()) {
                continue;
            }
            var own = podCidrs(node);
            if (fabric.cni() != Cni.SELVEDGE || !node.node().roles().contains(Role.CONNECTOR)) {
                pods.addAll(own);
            }
            if (own.isEmpty() && fabric.cni() == Cni.CALICO) {
                objects.say(
                        node.place()
                                .error(
                                        node.title()
                                                + " has no address in Calico's overlay, so its pods reach no edge",
                                        "wait until Calico runs there; its IPPool needs an ipipMode or a vxlanMode"));
            }
            if (!own.isEmpty() && node.node().roles().contains(Role.CONNECTOR)) {
                sayTaken(own);
            }
            for (var address : addresses(node)) {
                Cidr.gatewayFor(address, own).ifPresent(gateway -> hosts.put(address, gateway));
            }
        }
        return fitting(Cidr.merged(pods), hosts);
    }

    /**
     * Whole pools, for Calico lends addresses and blocks come and go; and the blocks of one that
     * was disabled.
     */
    private SortedSet<Cidr> pools() {
        var pools = new TreeSet<Cidr>();
        if (fabric.cni() == Cni.CALICO) {
            objects.all(OfPool.class).stream()
                    .flatMap(pool -> Stream.ofNullable(pool.cidr()))
                    .forEach(cidr -> pools.add(cidr.value()));
            objects.all(OfBlock.class).stream()
                    .map(block -> block.cidr().value())
                    .filter(block ->
                            fabric.podPools().stream()
                                    .noneMatch(pool -> pool.value().cidr().overlaps(block)))
                    .forEach(pools::add);
        }
        return Cidr.common(pools, Located.values(fabric.clusterCidrs()));
    }

    /** A connector takes the first address of each cluster CIDR that it has none of. */
    private void sayTaken(SortedSet<Cidr> connectors) {
        var pools = List.copyOf(pools());
        fabric.clusterCidrs().stream()
                .filter(cluster ->
                        connectors.stream().noneMatch(cluster.value()::contains)
                                && holds(pools, cluster.value().base()))
                .forEach(cluster ->
                        objects.say(
                                cluster.place()
                                        .error(
                                                "the connector takes %s, which Calico may give to a pod"
                                                        .formatted(cluster.value().base()),
                                                "name one cluster CIDR that holds all IPPools, or one that begins before this")));
    }

    private CloudNetwork fitting(SortedSet<Cidr> pods, SortedMap<IpAddress, IpAddress> hosts) {
        int size =
                pods.stream().mapToInt(cidr -> size(cidr.base())).sum()
                        + 2 * hosts.keySet().stream().mapToInt(CloudAssembly::size).sum();
        if (size > ROOM) {
            objects.say(
                    fabric.place()
                            .error(
                                    "%d prefixes and %d node addresses of the cloud are more than edges can be told, so the last are left out"
                                            .formatted(pods.size(), hosts.size()),
                                    "narrow spec.nodeCIDRs.cloud, and give the cloud's nodes pod CIDRs that lie side by side"));
        }
        while (size > ROOM) {
            size -=
                    hosts.isEmpty()
                            ? size(pods.removeLast().base())
                            : 2 * size(hosts.pollLastEntry().getKey());
        }
        return new CloudNetwork(fabric.cni(), pods, hosts);
    }

    private static int size(IpAddress address) {
        return address.bytes().size() + FRAME;
    }

    /** Sites have the same LANs: what two nodes have is neither's. */
    private SortedSet<IpAddress> addresses(OfNode node) {
        return claimed(node)
                .filter(address -> claims.getOrDefault(address, 0L) == 1)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /** A kubelet may say anything of its node, so the Fabric has to agree. */
    private Stream<IpAddress> claimed(OfNode node) {
        var ranges = fabric.nodeCidrs();
        return node.node().cloudAccess().addresses().stream()
                .filter(address ->
                        node.isEdge()
                                ? holds(ranges.edges(), address) && !holds(ranges.cloud(), address)
                                : holds(ranges.cloud(), address));
    }

    private static boolean holds(List<Cidr> ranges, IpAddress address) {
        return ranges.stream().anyMatch(range -> range.contains(address));
    }
}
