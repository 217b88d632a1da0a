// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.model;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.selvedge.model.Cidr;
import io.selvedge.model.CloudNetwork.Cni;
import io.selvedge.model.Intent;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * What the operator goes by.
 *
 * @param uid of the Fabric
 * @param workloads null where no pods are wanted of it
 * @param clusters by their names, where other clusters have pods and services
 * @param nodes those that count and are there
 */
public record ClusterFacts(
        Intent.FabricIntent fabric,
        String uid,
        @Nullable Workloads workloads,
        SortedMap<String, List<Cidr>> clusters,
        SortedMap<String, NodeFacts> nodes) {

    /**
     * What a Fabric says of pods.
     *
     * @param said its {@code spec.workloads}, as its CRD describes that
     * @param generation of the Fabric
     */
    public record Workloads(JsonNode said, long generation) {
        String image() {
            return said.path("image").asText();
        }

        String strongswanImage() {
            return said.path("strongswanImage")
                    .asText(image().replace("selvedge-edge", "selvedge-strongswan"));
        }

        /** Whether edges have bare pods, and no DaemonSet. */
        boolean bare() {
            return said.path("edges").asText().equals("Pods");
        }

        /** Those of all edges. */
        SortedMap<String, String> arguments() {
            var arguments = new TreeMap<String, String>();
            said.path("arguments")
                    .properties()
                    .forEach(each -> arguments.put(each.getKey(), each.getValue().asText()));
            return arguments;
        }
    }

    /**
     * A Node.
     *
     * @param edge false too for one that is still FabEdge's
     * @param heard whether Kubernetes hears its kubelet
     * @param arguments of FabEdge's annotations, without their prefix
     * @param pooled the pod CIDRs that it was given of a pool, while its Node does not name them
     */
    public record NodeFacts(
            String name,
            String uid,
            boolean edge,
            boolean heard,
            SortedMap<String, String> arguments,
            List<Cidr> pooled) {}

    Cni cni() {
        return fabric.cloud() == null ? Cni.SELVEDGE : fabric.cloud().cni();
    }

    /** What has to be looked at; for no other does the operator need a right. */
    public Set<ManagedKind> kinds() {
        var kinds =
                workloads == null
                        ? EnumSet.noneOf(ManagedKind.class)
                        : EnumSet.complementOf(EnumSet.of(ManagedKind.IP_POOL));
        if (cni() == Cni.CALICO) {
            kinds.add(ManagedKind.IP_POOL);
        }
        return kinds;
    }

    /** The edges whose pods the operator makes itself. */
    public List<NodeFacts> bareEdges() {
        return workloads != null && workloads.bare()
                ? nodes.values().stream().filter(NodeFacts::edge).toList()
                : List.of();
    }

    /** Has an object end with the Fabric. */
    ObjectNode owned(ObjectNode object) {
        return PodTemplates.ownedBy(
                object, "selvedge.io/v1alpha1", "Fabric", fabric.cluster(), uid);
    }
}
