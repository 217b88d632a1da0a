// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * What the operator wants, wherever it was written: the settings of the fabric, its nodes, its
 * Communities and its services, by name; a service's name is {@code namespace/name}.
 */
public record Intent(
        FabricIntent fabric,
        SortedMap<String, NodeIntent> nodes,
        SortedMap<String, CommunityIntent> communities,
        SortedMap<String, ServiceIntent> services) {
    public Intent {
        nodes = Collections.unmodifiableSortedMap(new TreeMap<>(nodes));
        communities = Collections.unmodifiableSortedMap(new TreeMap<>(communities));
        services = Collections.unmodifiableSortedMap(new TreeMap<>(services));
    }

    /** An intent without services. */
    public Intent(
            FabricIntent fabric,
            SortedMap<String, NodeIntent> nodes,
            SortedMap<String, CommunityIntent> communities) {
        this(fabric, nodes, communities, new TreeMap<>());
    }

    /**
     * The {@code Fabric} manifest. Connectors are named by their nodes.
     *
     * @param podPools from which edges without pod CIDRs of their own are given one of each family
     * @param fabricCidr where the nodes' own addresses are to be; null lets the authority choose
     * @param cloud null for {@link CloudNetwork#NONE}, as journals and digests always had it
     */
    public record FabricIntent(
            String cluster,
            SortedSet<Cidr> clusterCidrs,
            SortedSet<Cidr> serviceCidrs,
            SortedMap<String, List<IpAddress>> connectors,
            SortedSet<PodPool> podPools,
            @Nullable Cidr fabricCidr,
            @Nullable CloudNetwork cloud,
            @Nullable ConnectorPorts ports) {
        public FabricIntent(
                String cluster,
                SortedSet<Cidr> clusterCidrs,
                SortedSet<Cidr> serviceCidrs,
                SortedMap<String, List<IpAddress>> connectors) {
            this(cluster, clusterCidrs, serviceCidrs, connectors, new TreeSet<>());
        }

        public FabricIntent(
                String cluster,
                SortedSet<Cidr> clusterCidrs,
                SortedSet<Cidr> serviceCidrs,
                SortedMap<String, List<IpAddress>> connectors,
                SortedSet<PodPool> podPools) {
            this(cluster, clusterCidrs, serviceCidrs, connectors, podPools, null, null, null);
        }

        public FabricIntent {
            cloud = CloudNetwork.NONE.equals(cloud) ? null : cloud;
            ports = ConnectorPorts.USUAL.equals(ports) ? null : ports;
            podPools = Collections.unmodifiableSortedSet(new TreeSet<>(podPools));
            clusterCidrs = Collections.unmodifiableSortedSet(new TreeSet<>(clusterCidrs));
            serviceCidrs = Collections.unmodifiableSortedSet(new TreeSet<>(serviceCidrs));
            connectors = Collections.unmodifiableSortedMap(new TreeMap<>(connectors));
        }
    }

    /** A range of pods' addresses, given to nodes in prefixes of {@code maskSize} bits. */
    public record PodPool(Cidr cidr, int maskSize) implements Comparable<PodPool> {
        public PodPool {
            if (maskSize <= cidr.length() || maskSize > cidr.base().bits()) {
                throw new IllegalArgumentException(
                        "a mask size for nodes of %s is %d to %d, not %d"
                                .formatted(cidr, cidr.length() + 1, cidr.base().bits(), maskSize));
            }
        }

        @Override
        public int compareTo(PodPool other) {
            int byCidr = cidr.compareTo(other.cidr);
            return byCidr != 0 ? byCidr : Integer.compare(maskSize, other.maskSize);
        }
    }

    /**
     * A {@code Node} manifest.
     *
     * @param uid empty when the manifest has none; the authority then makes one up and keeps it
     * @param site empty when the manifest has none; the node is then a site of its own
     * @param blocks in which Calico has its pods, whatever {@code podCidrs} say; not ours to give
     *     out
     * @param access null for {@link CloudAccess#PODS}, as journals and digests always had it
     * @param publicPort as {@link Payload.NodeGrant#publicPort}
     */
    public record NodeIntent(
            String name,
            String uid,
            SortedSet<Role> roles,
            String site,
            String zone,
            String region,
            SortedSet<Cidr> podCidrs,
            List<IpAddress> publicAddresses,
            SortedSet<Cidr> blocks,
            @Nullable CloudAccess access,
            int publicPort) {
        /** One whose pods Selvedge attaches. */
        public NodeIntent(
                String name,
                String uid,
                SortedSet<Role> roles,
                String site,
                String zone,
                String region,
                SortedSet<Cidr> podCidrs,
                List<IpAddress> publicAddresses) {
            this(
                    name,
                    uid,
                    roles,
                    site,
                    zone,
                    region,
                    podCidrs,
                    publicAddresses,
                    new TreeSet<>(),
                    null,
                    0);
        }

        public NodeIntent {
            access = CloudAccess.PODS.equals(access) ? null : access;
            roles = Collections.unmodifiableSortedSet(new TreeSet<>(roles));
            podCidrs = Collections.unmodifiableSortedSet(new TreeSet<>(podCidrs));
            publicAddresses = List.copyOf(publicAddresses);
            blocks = Collections.unmodifiableSortedSet(new TreeSet<>(blocks));
        }

        public CloudAccess cloudAccess() {
            return access == null ? CloudAccess.PODS : access;
        }

        /** Whether Calico attaches its pods, and the Fabric does not say so. */
        public boolean ofCalico() {
            return !blocks.isEmpty();
        }
    }

    /** A {@code Community} manifest. Members are {@code cluster.node}. */
    public record CommunityIntent(String name, SortedSet<String> members) {
        public CommunityIntent {
            members = Collections.unmodifiableSortedSet(new TreeSet<>(members));
        }
    }

    /**
     * A service as it is wanted.
     *
     * @param spec without pods
     * @param podsByNode by the names of their nodes; under the empty name, what runs on none
     */
    public record ServiceIntent(
            ServiceSpec spec, SortedMap<String, SortedSet<ServiceSpec.Pod>> podsByNode) {
        public ServiceIntent {
            var copy = new TreeMap<String, SortedSet<ServiceSpec.Pod>>();
            podsByNode.forEach((node, pods) ->
                    copy.put(node, Collections.unmodifiableSortedSet(new TreeSet<>(pods))));
            podsByNode = Collections.unmodifiableSortedMap(copy);
        }

        public int pods() {
            return podsByNode.values().stream().mapToInt(Set::size).sum();
        }
    }

    /** The same with its services as they are published: large ones in {@link ServiceParts}. */
    public Intent inParts() {
        var parts = new TreeMap<>(services);
        services.forEach((id, service) -> {
            if (service.pods() > ServiceParts.FIRST) {
                parts.putAll(ServiceParts.cut(id, service));
            }
        });
        return new Intent(fabric, nodes, communities, parts);
    }
}
