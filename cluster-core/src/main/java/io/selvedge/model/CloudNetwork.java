// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * What all nodes know of the cloud's nodes, whose grants edges do not hold.
 *
 * @param cni who attaches their pods
 * @param pods where these are; a connector's need not be among them where Selvedge attaches them
 * @param hosts by the address that Kubernetes has of such a node, its {@link Cidr#gateway gateway};
 *     empty where no node is reached by such an address
 */
public record CloudNetwork(Cni cni, SortedSet<Cidr> pods, SortedMap<IpAddress, IpAddress> hosts) {

    /** Of a cloud that has nothing but connectors. */
    public static final CloudNetwork NONE =
            new CloudNetwork(Cni.SELVEDGE, new TreeSet<>(), new TreeMap<>());

    public CloudNetwork {
        pods = Collections.unmodifiableSortedSet(new TreeSet<>(pods));
        hosts = Collections.unmodifiableSortedMap(new TreeMap<>(hosts));
    }

    /** A network of pods. */
    public enum Cni {
        SELVEDGE,
        FLANNEL,
        CALICO;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** Whether another attaches a node's pods, and carries their packets within the cloud. */
    public boolean attaches(Payload.NodeGrant node) {
        return cni != Cni.SELVEDGE && !node.isEdge();
    }

    /** The addresses that answer as a node's pods do, one of each family that they have. */
    public List<IpAddress> probes(Payload.NodeGrant node) {
        var byFamily = new TreeMap<Boolean, IpAddress>();
        for (var cidr : node.podCidrs()) {
            var probe = attaches(node) ? cidr.gateway() : cidr.probe();
            if (probe != null) {
                byFamily.putIfAbsent(probe.isV6(), probe);
            }
        }
        return List.copyOf(byFamily.values());
    }
}
