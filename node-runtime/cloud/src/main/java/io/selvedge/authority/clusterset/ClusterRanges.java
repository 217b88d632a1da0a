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

/**
 * The address ranges of one cluster, which are checked against those of the other clusters.
 *
 * @param reservedCidrs the Service CIDRs, the fabric CIDR and the declared node CIDRs. They are not
 *     routed between clusters, so two clusters may have the same reserved CIDRs.
 */
public record ClusterRanges(String name, SortedSet<Cidr> podCidrs, SortedSet<Cidr> reservedCidrs) {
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
