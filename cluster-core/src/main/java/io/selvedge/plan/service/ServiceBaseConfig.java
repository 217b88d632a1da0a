// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.service;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.FilterResource;
import io.selvedge.plan.IkeWorker;
import io.selvedge.plan.Plan;
import java.util.Collections;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What the service rules of a node rest on, whatever the services are.
 *
 * @param ranges the service CIDRs
 * @param pods the node's own pod CIDRs
 * @param tunnels the devices of tunnels
 * @param bridge the one of own pods
 * @param ownPorts on which the node itself listens, so that no NodePort may take them
 */
public record ServiceBaseConfig(
        SortedSet<Cidr> ranges,
        SortedSet<Cidr> pods,
        SortedSet<String> tunnels,
        String bridge,
        SortedSet<Integer> ownPorts) {
    /** Of a node whose pods are another CNI's. */
    static final ServiceBaseConfig FOREIGN =
            new ServiceBaseConfig(
                    new TreeSet<>(), new TreeSet<>(), new TreeSet<>(), "", new TreeSet<>());

    /** Of IKE and of names; and as they are shipped, of {@code global}, LANs and enrolment. */
    private static final List<Integer> ALWAYS_OWN =
            List.of(500, 3478, 4500, 4501, 4502, 53, 1053, 7947, 7949);

    public ServiceBaseConfig {
        ranges = Collections.unmodifiableSortedSet(Cidr.merged(ranges));
        pods = Collections.unmodifiableSortedSet(new TreeSet<>(pods));
        tunnels = Collections.unmodifiableSortedSet(new TreeSet<>(tunnels));
        ownPorts = Collections.unmodifiableSortedSet(new TreeSet<>(ownPorts));
    }

    /** Null where the node has no pods that Selvedge attaches: another's proxy serves there. */
    public static @Nullable ServiceBaseConfig of(Plan plan) {
        if (plan.cni().isEmpty()) {
            return null;
        }
        var conflist = plan.cni().firstEntry().getValue().resource();
        var ranges = new TreeSet<Cidr>();
        var tunnels = new TreeSet<String>();
        var ports = new TreeSet<>(ALWAYS_OWN);
        if (IkeWorker.areIn(plan)) {
            IkeWorker.ALL.forEach(worker -> ports.add(worker.port()));
        }
        // Both sort behind the pairs, of which a connector has very many.
        for (var planned : plan.filter().tailMap("s").values()) {
            switch (planned.resource()) {
                case FilterResource.Services(var range) -> ranges.add(range);
                case FilterResource.Skeleton skeleton -> {
                    tunnels.addAll(skeleton.tunnelDevices());
                    ports.addAll(
                            List.of(
                                    skeleton.controlPort(),
                                    skeleton.gatewayPort(),
                                    skeleton.clusterPort(),
                                    skeleton.apiPort()));
                }
                default -> {}
            }
        }
        return new ServiceBaseConfig(
                ranges, conflist.podCidrs(), tunnels, conflist.bridge(), ports);
    }

    /** The node's own address among its pods, one of each family that they have. */
    public List<IpAddress> gateways() {
        return Stream.of(false, true)
                .flatMap(v6 -> pods.stream().filter(cidr -> cidr.isV6() == v6).limit(1))
                .map(Cidr::gateway)
                .toList();
    }
}
