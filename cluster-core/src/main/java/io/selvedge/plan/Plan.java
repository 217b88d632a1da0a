// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.IpAddress;
import io.selvedge.model.Subject;
import java.util.Collection;
import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The desired state of one node: all resources that its host should have, each with a reason and
 * indexed by resource key, and the peers that the node should reach. Equal views give equal plans.
 *
 * @param ownAddress the node's fabric address; null while the node has no grant
 * @param relay the resources of the IKE daemon for tunnels to connectors
 * @param direct the resources of the IKE daemon for direct tunnels
 * @param peers the plan for each peer, by subject
 * @param clusterPaths the remote clusters to reach; their connections are part of {@code relay}
 */
public record Plan(
        Subject self,
        @Nullable IpAddress ownAddress,
        SortedMap<String, PlannedResource<IpResource>> ip,
        SortedMap<String, PlannedResource<FilterResource>> filter,
        SortedMap<String, PlannedResource<Conflist>> cni,
        SortedMap<String, PlannedResource<IpsecResource>> relay,
        SortedMap<String, PlannedResource<IpsecResource>> direct,
        SortedMap<Subject, PeerPlan> peers,
        CloudPlan cloud,
        ClusterPathPlan clusterPaths) {
    public Plan {
        ip = Collections.unmodifiableSortedMap(ip);
        filter = Collections.unmodifiableSortedMap(filter);
        cni = Collections.unmodifiableSortedMap(cni);
        relay = Collections.unmodifiableSortedMap(relay);
        direct = Collections.unmodifiableSortedMap(direct);
        peers = Collections.unmodifiableSortedMap(peers);
    }

    /** Creates a plan without remote clusters. */
    public Plan(
            Subject self,
            @Nullable IpAddress ownAddress,
            SortedMap<String, PlannedResource<IpResource>> ip,
            SortedMap<String, PlannedResource<FilterResource>> filter,
            SortedMap<String, PlannedResource<Conflist>> cni,
            SortedMap<String, PlannedResource<IpsecResource>> relay,
            SortedMap<String, PlannedResource<IpsecResource>> direct,
            SortedMap<Subject, PeerPlan> peers,
            CloudPlan cloud) {
        this(self, ownAddress, ip, filter, cni, relay, direct, peers, cloud, ClusterPathPlan.NONE);
    }

    /** Returns a copy with paths to remote clusters and the IKE connections that they need. */
    Plan with(ClusterPathPlan paths, Map<String, PlannedResource<IpsecResource>> connections) {
        var otherRelay = new TreeMap<>(relay);
        otherRelay.putAll(connections);
        return withTunnels(ip, otherRelay, direct, peers, paths);
    }

    /** Returns a copy with different tunnels and the IP resources that they need. */
    Plan withTunnels(
            SortedMap<String, PlannedResource<IpResource>> otherIp,
            SortedMap<String, PlannedResource<IpsecResource>> otherRelay,
            SortedMap<String, PlannedResource<IpsecResource>> otherDirect,
            SortedMap<Subject, PeerPlan> otherPeers,
            ClusterPathPlan paths) {
        return new Plan(
                self,
                ownAddress,
                otherIp,
                filter,
                cni,
                otherRelay,
                otherDirect,
                otherPeers,
                cloud,
                paths);
    }

    /**
     * Returns the plan for path selection, in which the {@link ClusterPathPlan#edges} are peers
     * too. Returns this plan if there are none.
     */
    public Plan withRemoteEdgesAsPeers() {
        if (clusterPaths.edges().isEmpty()) {
            return this;
        }
        var all = new TreeMap<>(peers);
        all.putAll(clusterPaths.edges());
        return withTunnels(ip, relay, direct, all, clusterPaths);
    }

    /** Returns whether both plans require the same resources on the host, ignoring the reasons. */
    public boolean hasSameResources(Plan other) {
        return ip.keySet().equals(other.ip.keySet())
                && filter.keySet().equals(other.filter.keySet())
                && cni.keySet().equals(other.cni.keySet())
                && relay.keySet().equals(other.relay.keySet())
                && direct.keySet().equals(other.direct.keySet())
                && cloud.equals(other.cloud);
    }

    /**
     * Returns a copy with different IP resources, filter resources and cloud plan, and the same
     * tunnels.
     */
    Plan with(
            SortedMap<String, PlannedResource<IpResource>> otherIp,
            SortedMap<String, PlannedResource<FilterResource>> otherFilter,
            CloudPlan otherCloud) {
        return new Plan(
                self,
                ownAddress,
                otherIp,
                otherFilter,
                cni,
                relay,
                direct,
                peers,
                otherCloud,
                clusterPaths);
    }

    /**
     * Returns a copy in which the given peer plans replace the tunnels to their connectors. Returns
     * this plan if the collection is empty.
     */
    Plan withConnectors(Collection<PeerPlan> moved) {
        if (moved.isEmpty()) {
            return this;
        }
        var otherPeers = new TreeMap<>(peers);
        var otherRelay = new TreeMap<>(relay);
        for (var peer : moved) {
            var previous = Objects.requireNonNull(otherPeers.put(peer.peer(), peer));
            var connection = Objects.requireNonNull(peer.connection());
            otherRelay.remove(Objects.requireNonNull(previous.connection()).key());
            otherRelay.put(connection.key(), new PlannedResource<>(connection, peer.reason()));
        }
        return withTunnels(ip, otherRelay, direct, otherPeers, clusterPaths);
    }

    /**
     * Indexes resources by key. If two rules plan the same resource, the reason of the first rule
     * is used.
     */
    static <R extends HostResource> SortedMap<String, PlannedResource<R>> byKey(
            Collection<PlannedResource<R>> resources) {
        var map = new TreeMap<String, PlannedResource<R>>();
        resources.forEach(planned -> map.putIfAbsent(planned.resource().key(), planned));
        return map;
    }

    /** Returns whether the plan assigns the address to the host. */
    public boolean hasAddress(IpAddress address) {
        return ip.values().stream()
                .anyMatch(each ->
                        each.resource() instanceof IpResource.Address assigned
                                && assigned.address().equals(address));
    }
}
