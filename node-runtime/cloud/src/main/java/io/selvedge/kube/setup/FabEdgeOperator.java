// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.setup;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.selvedge.intent.IntentKind;
import io.selvedge.intent.manifest.NodeManifest;
import io.selvedge.kube.client.ClusterClient;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** The Deployment of FabEdge's operator, whose flags say how its network is laid out. */
record FabEdgeOperator(ObjectNode deployment) {
    private static final String CONTAINER = "/spec/template/spec/containers/0";
    private static final String EDGE_LABELS = "edge-labels";
    static final String PENDING = "pending";

    /** The last counts; empty where it is not given. */
    String flag(String name) {
        var value = "";
        for (var each : deployment.at(CONTAINER + "/args")) {
            var said = each.asText().split("=", 2);
            if (said[0].equals("--" + name)) {
                value = said.length == 1 ? "true" : said[1];
            }
        }
        return value;
    }

    /** Whether it serves only edges that wait for their migration. */
    boolean isPrepared() {
        return flag(EDGE_LABELS).contains(NodeManifest.MIGRATION);
    }

    ObjectNode prepared() {
        var labels = flag(EDGE_LABELS).isEmpty() ? NodeManifest.EDGE + "=" : flag(EDGE_LABELS);
        var changed = deployment.deepCopy();
        changed.withArray(CONTAINER + "/args")
                .removeIf(each -> each.asText().startsWith("--" + EDGE_LABELS + "="))
                .add(
                        "--%s=%s,%s=%s"
                                .formatted(EDGE_LABELS, labels, NodeManifest.MIGRATION, PENDING));
        return changed;
    }

    /** The Fabric that says the same, with a connector where FabEdge has its own. */
    ObjectNode fabric(String connector) {
        var fabric =
                ClusterClient.JSON
                        .createObjectNode()
                        .put("apiVersion", IntentKind.FABRIC.apiVersion())
                        .put("kind", "Fabric");
        fabric.withObject("metadata").put("name", flag("cluster"));
        var spec = fabric.withObject("spec").put("cloudCNI", flag("cni-type"));
        list("cluster-cidr").forEach(spec.withArray("clusterCIDRs")::add);
        list("connector-subnets").forEach(spec.withArray("serviceCIDRs")::add);
        for (var family : pools()) {
            spec.withArray("clusterCIDRs").add(flag("edge-pod-cidr" + family));
            spec.withArray("podPools")
                    .addObject()
                    .put("cidr", flag("edge-pod-cidr" + family))
                    .put("maskSize", maskSize(family));
        }
        port().ifPresent(port -> spec.put("connectorPort", port));
        var first = spec.withArray("connectors").addObject().put("node", connector);
        list("connector-public-addresses").forEach(first.withArray("publicAddresses")::add);
        return fabric;
    }

    /** Those of the chart; what is Selvedge's connector, people say. */
    Map<String, Object> values() {
        var cluster = new LinkedHashMap<String, Object>();
        cluster.put("name", flag("cluster"));
        cluster.put("cniType", flag("cni-type"));
        cluster.put("clusterCIDR", list("cluster-cidr"));
        cluster.put("serviceClusterIPRange", list("connector-subnets"));
        for (var family : pools()) {
            cluster.put("edgePodCIDR" + family, flag("edge-pod-cidr" + family));
            cluster.put("edgeCIDRMaskSize" + family, maskSize(family));
        }
        port().ifPresent(port -> cluster.put("connectorPublicPort", port));
        return Map.of("cluster", cluster);
    }

    private Optional<Integer> port() {
        return Optional.of(flag("connector-public-port"))
                .filter(port -> port.matches("[1-9]\\d{0,4}") && !port.equals("500"))
                .map(Integer::valueOf);
    }

    /** What is otherwise with Selvedge, whatever the nodes are. */
    List<String> notes() {
        var notes = new ArrayList<String>();
        if (flag("cluster-role").equals("member")) {
            notes.add(
                    "this is a member cluster, and Selvedge has no tunnels to other clusters yet");
        }
        if (flag("connector-as-mediator").equals("true")) {
            notes.add(
                    "holes between two NATs need UDP 3478 of the connector; without it, that relays");
        }

        if (isOn("AUTO_NETWORKING")) {
            notes.add(
                    "edges of one LAN talk without a Community, in clear text; with Selvedge they need one, and a label selvedge.io/site");
        }
        if (isOn("ENABLE_PROXY")) {
            notes.add(
                    "the rules of FabEdge's own kube-proxy stay until an edge boots; Selvedge answers before them");
        }
        notes.add(
                "pods reach hosts of the other side by their InternalIPs only where cluster.nodeCIDRs says so");
        return notes;
    }

    private boolean isOn(String argument) {
        return deployment
                .at(CONTAINER + "/env")
                .valueStream()
                .anyMatch(each ->
                        each.path("name").asText().equals("AGENT_ARG_" + argument)
                                && each.path("value").asText().equals("true"));
    }

    /** By the ends of their flags. */
    private List<String> pools() {
        return Stream.of("", "6")
                .filter(family ->
                        flag("cni-type").equals("calico")
                                && !flag("edge-pod-cidr" + family).isEmpty())
                .toList();
    }

    private int maskSize(String family) {
        var said = flag("edge-cidr-mask-size" + family);
        return said.isEmpty() ? (family.isEmpty() ? 24 : 64) : Integer.parseInt(said);
    }

    private List<String> list(String name) {
        return Stream.of(flag(name).split(",", -1))
                .map(String::strip)
                .filter(each -> !each.isEmpty())
                .toList();
    }
}
