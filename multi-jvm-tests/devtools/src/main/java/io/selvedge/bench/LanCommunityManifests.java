// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Writes the manifests for a benchmark fabric in which all edges share one LAN and one Community,
 * and each edge has one pod.
 */
final class LanCommunityManifests {
    private LanCommunityManifests() {}

    static void write(int edges, Path directory) throws IOException {
        Files.writeString(directory.resolve("fabric.yaml"), FABRIC);
        Files.writeString(
                directory.resolve("communities.yaml"),
                """
                apiVersion: fabedge.io/v1alpha1
                kind: Community
                metadata: { name: all }
                spec: { members: [%s] }
                """
                        .formatted(perEdge(edges, ", ", "bench.edge%1$d")));
        Files.writeString(
                directory.resolve("nodes.yaml"),
                node("cloud1", "connector", "cloud", 0)
                        + perEdge(edges, "", "---\n" + node("edge%1$d", "edge", "plant", -1)));
        Files.writeString(
                directory.resolve("lab.yaml"),
                """
                apiVersion: selvedge.io/v1alpha1
                kind: Lab
                metadata: { name: bench }
                spec:
                  sites:
                    - { name: cloud, nat: false, subnet: 10.99.1.0/24 }
                    - { name: plant, nat: true, subnet: 192.168.50.0/24 }
                  nodes:
                    - { name: cloud1, site: cloud, address: 10.99.1.2 }
                %s
                  pods:
                %s
                """
                        .formatted(
                                perEdge(
                                        edges,
                                        "\n",
                                        "    - { name: edge%1$d, site: plant, address: 192.168.50.%2$d }"),
                                perEdge(
                                        edges,
                                        "\n",
                                        "    - { name: edge%1$d-a, node: edge%1$d }")));
    }

    /**
     * Formats a template once per edge and joins the results. The template's arguments are the edge
     * number and the edge number plus ten.
     */
    private static String perEdge(int edges, String separator, String template) {
        return IntStream.rangeClosed(1, edges)
                .mapToObj(i -> template.formatted(i, 10 + i))
                .collect(Collectors.joining(separator));
    }

    private static String node(String name, String role, String site, int number) {
        return """
        apiVersion: v1
        kind: Node
        metadata:
          name: %s
          labels: { node-role.kubernetes.io/%s: "", selvedge.io/site: %s }
        spec: { podCIDRs: [10.244.%s.0/24] }
        """
                .formatted(name, role, site, number < 0 ? "%1$d" : Integer.toString(number));
    }

    private static final String FABRIC =
            """
            apiVersion: selvedge.io/v1alpha1
            kind: Fabric
            metadata: { name: bench }
            spec:
              clusterCIDRs: [10.244.0.0/16]
              serviceCIDRs: [10.96.0.0/16]
              connectors: [{ node: cloud1, publicAddresses: [10.99.1.2] }]
            """;
}
