// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority.clusterset;

import io.selvedge.model.Cidr;
import io.selvedge.model.ClusterAdmission;
import io.selvedge.model.ClusterSetIntent;
import io.selvedge.model.Payload;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The address ranges of one cluster, which are checked against those of the other clusters.
 *
 * @param reservedCidrs the Service CIDRs, the fabric CIDR and the declared node CIDRs. They are not
 *     routed between clusters, so two clusters may have the same reserved CIDRs.
 */
public record ClusterRanges(String name, SortedSet<Cidr> podCidrs, SortedSet<Cidr> reservedCidrs) {
    /** The limit on a member's reserved CIDRs, in which no other cluster can have pods. */
    public static final int MAX_RESERVED_CIDRS = 32;

    /** The prefix lengths whose sizes limit the sum of a member's reserved CIDRs, per family. */
    private static final int MAX_RESERVED_V4_LENGTH = 10;

    private static final int MAX_RESERVED_V6_LENGTH = 32;

    public ClusterRanges {
        podCidrs = Collections.unmodifiableSortedSet(new TreeSet<>(podCidrs));
        reservedCidrs = Collections.unmodifiableSortedSet(new TreeSet<>(reservedCidrs));
    }

    /**
     * Returns the ranges of this cluster, from its published settings and its declared node CIDRs.
     */
    public static ClusterRanges of(Payload.FabricSettings settings, ClusterSetIntent intent) {
        var reserved = new TreeSet<>(settings.serviceCidrs());
        reserved.add(settings.fabricCidr());
        reserved.addAll(intent.nodeCidrs());
        return new ClusterRanges(settings.cluster(), settings.clusterCidrs(), reserved);
    }

    public static ClusterRanges of(ClusterAdmission admission) {
        return new ClusterRanges(admission.name(), admission.podCidrs(), admission.reservedCidrs());
    }

    /**
     * Returns one message for each overlap that prevents this cluster from being in a cluster set
     * with the others. Each message names both ranges and both clusters. Ranges with this cluster's
     * own name are skipped.
     */
    public List<String> overlaps(Collection<ClusterRanges> others) {
        var found = new ArrayList<String>();
        var control = "the range %s, which is reserved for traffic between connectors";
        addOverlaps(found, podCidrs, pods(), List.of(ClusterAdmission.CONTROL_RANGE), control);
        addOverlaps(
                found, reservedCidrs, reserved(), List.of(ClusterAdmission.CONTROL_RANGE), control);
        for (var other : others) {
            if (!other.name.equals(name)) {
                addOverlaps(found, podCidrs, pods(), other.podCidrs, other.pods());
                addOverlaps(found, podCidrs, pods(), other.reservedCidrs, other.reserved());
                addOverlaps(found, reservedCidrs, reserved(), other.podCidrs, other.pods());
            }
        }
        return found;
    }

    /**
     * Returns the entries of a Cluster's {@code spec.cidrs} that describe reserved CIDRs instead of
     * pods. FabEdge lists the Service CIDRs there.
     */
    public SortedSet<Cidr> unrouted(SortedSet<Cidr> declared) {
        var unrouted = new TreeSet<>(declared);
        unrouted.removeIf(cidr ->
                reservedCidrs.stream().noneMatch(cidr::overlaps)
                        || podCidrs.stream().anyMatch(cidr::overlaps));
        return unrouted;
    }

    /** Returns the reason why the reserved CIDRs are too large for a member, or null. */
    public @Nullable String reservedExcess() {
        var merged = Cidr.merged(reservedCidrs);
        if (merged.size() > MAX_RESERVED_CIDRS) {
            return "cluster %s has %d Service, fabric and node CIDRs, but the limit is %d"
                    .formatted(name, merged.size(), MAX_RESERVED_CIDRS);
        }
        for (boolean v6 : List.of(false, true)) {
            int length = v6 ? MAX_RESERVED_V6_LENGTH : MAX_RESERVED_V4_LENGTH;
            double share =
                    merged.stream()
                            .filter(cidr -> cidr.isV6() == v6)
                            .mapToDouble(cidr -> Math.scalb(1.0, length - cidr.length()))
                            .sum();
            if (share > 1) {
                return "the %s Service, fabric and node CIDRs of cluster %s are together larger than a /%d"
                        .formatted(v6 ? "IPv6" : "IPv4", name, length);
            }
        }
        return null;
    }

    /** Returns the earlier pod CIDRs that the current pod CIDRs do not cover entirely. */
    SortedSet<Cidr> givenUp(Collection<Cidr> earlier) {
        var current = Cidr.merged(podCidrs);
        var givenUp = new TreeSet<>(earlier);
        givenUp.removeIf(cidr -> current.stream().anyMatch(own -> own.contains(cidr)));
        return givenUp;
    }

    private String pods() {
        return "pod CIDR %s of cluster " + name;
    }

    private String reserved() {
        return "Service, fabric or node CIDR %s of cluster " + name;
    }

    private static void addOverlaps(
            List<String> found,
            Collection<Cidr> left,
            String leftText,
            Collection<Cidr> right,
            String rightText) {
        for (var one : left) {
            for (var other : right) {
                if (one.overlaps(other)) {
                    found.add(
                            leftText.replace("%s", one.toString())
                                    + " overlaps "
                                    + rightText.replace("%s", other.toString()));
                }
            }
        }
    }
}
