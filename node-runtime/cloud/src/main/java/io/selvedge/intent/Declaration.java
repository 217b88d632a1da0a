// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

import io.selvedge.model.Cidr;
import io.selvedge.model.CloudNetwork.Cni;
import io.selvedge.model.ConnectorPorts;
import io.selvedge.model.Intent.NodeIntent;
import io.selvedge.model.Intent.PodPool;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Role;
import io.selvedge.model.ServiceSpec;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** What one document of a manifest declares, valid by itself, with the places of its fields. */
public sealed interface Declaration {
    /** What it declares, as {@code Node edge1}. */
    String title();

    SourceLocation place();

    /** What it says, without where: equal for two that declare the same. */
    Object content();

    /** The host names that it gives as public addresses. */
    default Stream<String> hosts() {
        return Stream.of();
    }

    /** What may stand once in a source. */
    default String key() {
        return title();
    }

    /** The key of an object by its kind and name; a Fabric is one, however it is called. */
    static String key(String kind, String name) {
        return kind.equals("Fabric") ? kind : kind + " " + name;
    }

    /**
     * A node.
     *
     * @param node with the public addresses that are written as such
     * @param publicHosts names of more
     */
    record OfNode(
            NodeIntent node,
            SourceLocation place,
            List<Located<Cidr>> podCidrs,
            List<Located<String>> publicHosts,
            Marks marks)
            implements Declaration {

        /**
         * Flannel goes by what Kubernetes gives a node. Calico pays no heed to that; of its own,
         * one address is the node's.
         */
        List<Located<Cidr>> podCidrsUnder(Cni cni) {
            if (cni == Cni.FLANNEL && !marks.given().isEmpty()) {
                return marks.given().stream().map(each -> new Located<>(each, place)).toList();
            }
            if (cni != Cni.CALICO || (isEdge() && marks.subnets())) {
                return podCidrs;
            }
            return isEdge()
                    ? List.of()
                    : marks.tunnels().stream()
                            .map(each -> new Located<>(each.asCidr(), place))
                            .toList();
        }

        boolean isEdge() {
            return node.roles().contains(Role.EDGE);
        }

        @Override
        public String title() {
            return "Node " + node.name();
        }

        @Override
        public Object content() {
            return Arrays.asList(node, values(publicHosts), marks);
        }

        @Override
        public Stream<String> hosts() {
            return publicHosts.stream().map(Located::value);
        }
    }

    /**
     * What a node says that counts beside another CNI only.
     *
     * @param authority whether it is to be more than a cloud agent
     * @param subnets whether its pod CIDRs are those of FabEdge's annotation
     * @param given by Kubernetes, where that annotation stands in their place
     * @param tunnels the addresses of its ends of Calico's overlay
     */
    record Marks(boolean authority, boolean subnets, List<Cidr> given, List<IpAddress> tunnels) {
        public static final Marks NONE = new Marks(false, false, List.of(), List.of());
    }

    /** Where the addresses of nodes may lie by which pods of the other side reach them. */
    record NodeCidrs(List<Cidr> cloud, List<Cidr> edges) {
        public static final NodeCidrs NONE = new NodeCidrs(List.of(), List.of());
    }

    record OfCommunity(String name, SourceLocation place, List<Located<String>> members)
            implements Declaration {
        @Override
        public String title() {
            return "Community " + name;
        }

        @Override
        public Object content() {
            return values(members);
        }
    }

    record OfFabric(
            String cluster,
            SourceLocation place,
            List<Located<Cidr>> clusterCidrs,
            List<Located<Cidr>> serviceCidrs,
            List<Located<PodPool>> podPools,
            @Nullable Located<Cidr> fabricCidr,
            List<Connector> connectors,
            Cni cni,
            NodeCidrs nodeCidrs,
            ConnectorPorts ports)
            implements Declaration {
        @Override
        public String title() {
            return "Fabric " + cluster;
        }

        @Override
        public String key() {
            return Declaration.key("Fabric", cluster);
        }

        @Override
        public Object content() {
            return Arrays.asList(
                    cluster,
                    values(clusterCidrs),
                    values(serviceCidrs),
                    values(podPools),
                    cni,
                    nodeCidrs,
                    ports,
                    fabricCidr == null ? null : fabricCidr.value(),
                    connectors.stream().map(Connector::content).collect(Collectors.toSet()));
        }

        @Override
        public Stream<String> hosts() {
            return connectors.stream()
                    .flatMap(each -> each.publicHosts().stream())
                    .map(Located::value);
        }
    }

    /**
     * A service of Kubernetes; one without addresses is known by its pods alone.
     *
     * @param spec without pods, which may listen on other ports: their EndpointSlice says so
     * @param prefers its {@code trafficDistribution}: a node, a zone, or all
     */
    record OfService(
            ServiceSpec spec,
            SourceLocation place,
            List<Located<IpAddress>> clusterIps,
            ServiceSpec.Nearness prefers)
            implements Declaration {
        @Override
        public String title() {
            return "Service " + spec.id();
        }

        @Override
        public Object content() {
            return List.of(spec, prefers);
        }
    }

    /**
     * Some of the pods that belong to a service: Kubernetes cuts them in slices.
     *
     * @param service as {@code namespace/name}
     * @param ports on which they listen, by the names of the service's ports
     * @param podsByNode as {@link io.selvedge.model.Intent.ServiceIntent} has them
     */
    record OfEndpoints(
            String id,
            SourceLocation place,
            String service,
            SortedMap<String, Integer> ports,
            SortedMap<String, SortedSet<ServiceSpec.Pod>> podsByNode)
            implements Declaration {
        @Override
        public String title() {
            return "EndpointSlice " + id;
        }

        int size() {
            return podsByNode.values().stream().mapToInt(Set::size).sum();
        }

        @Override
        public Object content() {
            return List.of(
                    service,
                    ports,
                    podsByNode.entrySet().stream()
                            .map(node -> List.of(node.getKey(), List.copyOf(node.getValue())))
                            .toList());
        }
    }

    /** Of which addresses Kubernetes gives services theirs (KEP-1880); two may overlap. */
    record OfServiceCidr(String name, SourceLocation place, List<Located<Cidr>> cidrs)
            implements Declaration {
        @Override
        public String title() {
            return "ServiceCIDR " + name;
        }

        @Override
        public Object content() {
            return values(cidrs);
        }
    }

    /** Another cluster, and where its pods and services are. */
    record OfCluster(String name, SourceLocation place, List<Located<Cidr>> cidrs)
            implements Declaration {
        @Override
        public String title() {
            return "Cluster " + name;
        }

        @Override
        public Object content() {
            return values(cidrs);
        }
    }

    /**
     * Of which addresses Calico gives nodes their blocks.
     *
     * @param cidr null for one that it gives nobody anything of
     */
    record OfPool(String name, SourceLocation place, @Nullable Located<Cidr> cidr)
            implements Declaration {
        @Override
        public String title() {
            return "IPPool " + name;
        }

        @Override
        public Object content() {
            return cidr == null ? "" : cidr.value();
        }
    }

    /**
     * Addresses that Calico gives to the pods of one node.
     *
     * @param node empty while it is nobody's
     */
    record OfBlock(String name, SourceLocation place, String node, Located<Cidr> cidr)
            implements Declaration {
        @Override
        public String title() {
            return "IPAMBlock " + name;
        }

        @Override
        public Object content() {
            return List.of(node, cidr.value());
        }
    }

    /** Belongs to the lab, which reads it itself. */
    record OfLab(String name, SourceLocation place) implements Declaration {
        @Override
        public String title() {
            return "Lab " + name;
        }

        @Override
        public Object content() {
            return name;
        }
    }

    /**
     * A connector, as a Fabric names it.
     *
     * @param publicHosts names of more addresses
     * @param publicPort of them all; 0 for that of the Fabric
     */
    record Connector(
            Located<String> node,
            List<IpAddress> publicAddresses,
            List<Located<String>> publicHosts,
            int publicPort) {
        /** Whether at some address or name only their ports tell them apart. */
        public boolean isBehindTheAddressOf(Connector other) {
            return publicPort != other.publicPort
                    && !(Collections.disjoint(publicAddresses, other.publicAddresses)
                            && Collections.disjoint(
                                    values(publicHosts), values(other.publicHosts)));
        }

        Object content() {
            return List.of(node.value(), publicAddresses, values(publicHosts), publicPort);
        }
    }

    private static <T> Set<T> values(Collection<Located<T>> located) {
        return located.stream().map(Located::value).collect(Collectors.toSet());
    }
}
