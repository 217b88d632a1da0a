// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests how a real API server validates the custom resources of Selvedge and FabEdge when they are
 * applied with kubectl.
 */
@Tag("kubernetes")
class CustomResourcesIT {
  @RegisterExtension static final KubernetesServer KUBERNETES = new KubernetesServer();

  private static final String FABRIC =
      """
      apiVersion: selvedge.io/v1alpha1
      kind: Fabric
      metadata: { name: beijing }
      spec:
        clusterCIDRs: [10.244.0.0/16, "fd00:244::/48"]
        serviceCIDRs: [10.96.0.0/16]
        fabricCIDR: 100.71.0.0/16
        podPools: [{ cidr: 10.244.128.0/17, maskSize: 24 }]
        connectors: [{ node: cloud1, publicAddresses: [203.0.113.9, connector.example.com] }]
      """;

  private static final String SHANGHAI =
      object("fabedge.io/v1alpha1", "Cluster", "shanghai", "cidrs: [10.50.0.0/16]");

  @BeforeAll
  static void deploy() throws IOException {
    ChartDeployer.apply(KUBERNETES.get());
  }

  @AfterEach
  void clear() throws IOException {
    kubectl("delete", "fabrics,communities,clusters.fabedge.io,ippools", "--all");
    kubectl("delete", "globalservices", "--all", "--all-namespaces");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          fabedge.io/v1alpha1      | Cluster     | cidrs: [10.240.0.0/13] | 10.244.0.0/16 of Fabric beijing
          fabedge.io/v1alpha1      | Cluster     | cidrs: [10.50.3.0/24]  | 10.50.0.0/16 of Cluster shanghai
          networking.k8s.io/v1     | ServiceCIDR | cidrs: [100.71.3.0/24] | 100.71.0.0/16 of Fabric beijing
          crd.projectcalico.org/v1 | IPPool      | cidr: 10.244.0.0/16    | 10.244.128.0/17 of Fabric beijing
          """)
  void rejectsCidrThatOverlapsAnotherObject(
      String version, String kind, String spec, String conflict) throws IOException {
    apply(FABRIC + SHANGHAI);

    awaitRejection(object(version, kind, "new", spec), "overlaps " + conflict);
  }

  @Test
  void rejectsFabricOrNodeThatConflictsWithOtherObjects() throws IOException {
    apply(FABRIC + SHANGHAI);

    awaitRejection(FABRIC.replace("100.71.", "10.50."), "of Cluster shanghai");
    awaitRejection(
        FABRIC.replace("10.96.", "10.97.").replace("100.71.", "10.96."),
        "of ServiceCIDR kubernetes");
    apply(object("crd.projectcalico.org/v1", "IPPool", "cloud", "cidr: 10.244.0.0/17"));
    awaitRejection(FABRIC.replace("10.244.128.0", "10.244.0.0"), "of IPPool cloud");
    awaitRejection(FABRIC.replace("beijing", "second"), "can have only one Fabric");
    awaitRejection(nodeWith("10.244.1.0/24, 10.9.0.0/24"), "10.9.0.0/24 is not a CIDR within");
  }

  @Test
  void acceptsPermittedOverlaps() throws IOException {
    apply(FABRIC);
    awaitRejection(nodeWith("10.9.0.0/24"), "Fabric beijing");

    assertThat(
            KUBERNETES
                .get()
                .applyDryRun(
                    nodeWith("10.244.1.0/24")
                        + object(
                            "fabedge.io/v1alpha1", "Cluster", "beijing", "cidrs: [10.244.0.0/16]")
                        + object(
                            "networking.k8s.io/v1", "ServiceCIDR", "wider", "cidrs: [10.96.0.0/15]")
                        + object(
                            "crd.projectcalico.org/v1", "IPPool", "cloud", "cidr: 10.244.0.0/17")
                        + object(
                            "crd.projectcalico.org/v1",
                            "IPPool",
                            "edges",
                            "cidr: 10.244.128.0/17, disabled: true")))
        .hasLineCount(5);
  }

  @Test
  void acceptsOverlappingClusterOnlyWithTranslation() throws IOException {
    apply(FABRIC + SHANGHAI);
    var equal = "cidrs: [10.244.0.0/16, 10.50.0.0/16]";

    awaitRejection(
        object("fabedge.io/v1alpha1", "Cluster", "new", equal), "set spec.translateCIDRs");
    var translated =
        object("fabedge.io/v1alpha1", "Cluster", "new", equal + ", translateCIDRs: true");
    assertThat(KUBERNETES.get().applyDryRun(translated)).hasLineCount(1);
  }

  private static String object(String version, String kind, String name, String spec) {
    return "---%napiVersion: %s%nkind: %s%nmetadata: { name: %s }%nspec: { %s }%n"
        .formatted(version, kind, name, spec);
  }

  private static String nodeWith(String subnets) {
    return object(
        "v1", "Node", "edge1, annotations: { fabedge.io/subnets: '%s' }".formatted(subnets), "");
  }

  /**
   * Waits until a dry run of the manifests is rejected. An admission policy sees new objects after
   * a short delay, and new kinds within 30 seconds.
   */
  private static void awaitRejection(String manifests, String expectedError) {
    await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(() ->
            assertThatThrownBy(() -> KUBERNETES.get().applyDryRun(manifests))
                .hasMessageContaining(expectedError));
  }

  private static String kubectl(String... arguments) throws IOException {
    return KUBERNETES.get().kubectl(arguments);
  }

  private static String apply(String manifests) throws IOException {
    return KUBERNETES.get().apply(manifests);
  }

  @Test
  void acceptsFabEdgeResources() throws IOException {
    apply(
        """
        apiVersion: fabedge.io/v1alpha1
        kind: Community
        metadata: { name: line-1 }
        spec: { members: [beijing.edge1, beijing.edge2, beijing.edge1] }
        ---
        apiVersion: fabedge.io/v1alpha1
        kind: Community
        metadata: { name: connectors }
        spec: { members: [beijing.connector, shanghai.connector] }
        ---
        apiVersion: fabedge.io/v1alpha1
        kind: Community
        metadata: { name: no-members }
        ---
        apiVersion: fabedge.io/v1alpha1
        kind: Cluster
        metadata: { name: shanghai }
        ---
        apiVersion: fabedge.io/v1alpha1
        kind: Cluster
        metadata: { name: chengdu }
        spec:
          token: eyJhbGciOiJSUzI1NiJ9.e30.c2ln
          cidrs: [10.234.64.0/18, 10.234.0.0/18]
          endpoints:
          - id: C=CN, O=fabedge.io, CN=chengdu.connector
            name: chengdu.connector
            type: Connector
            port: 45000
            publicAddresses: [203.0.113.20, gate.example.com]
            subnets: [10.234.0.0/18, 10.234.64.0/24]
            nodeSubnets: [192.0.2.20]
        ---
        apiVersion: dns.fabedge.io/v1alpha1
        kind: GlobalService
        metadata:
          name: web
          namespace: default
          labels: { fabedge.io/created-by: service-hub, fabedge.io/origin-resource-version: "17" }
        spec:
          type: Headless
          ports: [{ name: http, port: 80 }]
          endpoints:
          - addresses: [10.244.1.7, "fd00:244::7"]
            hostname: web-0
            cluster: beijing
            zone: haidian
            region: north
            targetRef: { kind: Pod, name: web-0, namespace: default }
        """);

    assertThat(kubectl("get", "gsvc", "web", "-o", "jsonpath={.spec.ports[0].protocol}"))
        .isEqualTo("TCP");
    assertThat(kubectl("get", "globalservices", "--field-selector", "spec.type=ClusterIP"))
        .contains("No resources found");
    assertThat(kubectl("get", "selvedge", "--all-namespaces"))
        .contains("line-1", "shanghai", "web");
  }

  @Test
  void showsCommunityStatusInKubectl() throws IOException {
    apply(FABRIC);
    apply(
        """
        apiVersion: fabedge.io/v1alpha1
        kind: Community
        metadata: { name: line-1 }
        spec: { members: [beijing.edge1, beijing.edge2] }
        """);
    kubectl(
        "patch",
        "community",
        "line-1",
        "--subresource=status",
        "--type=merge",
        "--patch",
        """
        { "status": { "observedGeneration": 99, "healthy": "True", "tunnels": { "planned": 3, "healthy": 2 }, "conditions": [
          { "type": "Healthy", "status": "True", "reason": "TunnelsHealthy", "message": "",
            "lastTransitionTime": "2026-12-20T12:00:00Z" }] } }
        """);

    kubectl("wait", "--for=condition=Healthy", "community/line-1", "--timeout=10s");
    assertThat(kubectl("get", "comm").lines().toList().getFirst().split(" +"))
        .containsExactly(
            "NAME",
            "MEMBERS",
            "SPLIT-BY",
            "ACCEPTED",
            "REASON",
            "READY",
            "HEALTHY",
            "UP",
            "PLANNED",
            "AGE");
    assertThat(kubectl("get", "communities", "--field-selector", "status.healthy=True"))
        .contains("line-1");
    apply("apiVersion: fabedge.io/v1alpha1\nkind: Community\nmetadata: { name: line-1 }\n");
    assertThat(kubectl("get", "community", "line-1", "-o", "jsonpath={.status.tunnels.planned}"))
        .isEqualTo("3");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "fabricCIDR: 100.71.0.0/16 | fabricCIDR: 100.71.0.0/25 | CIDR with at least 256",
        "fabricCIDR: 100.71.0.0/16 | fabricCIDR: fd71::/121   | CIDR with at least 256",
        "fabricCIDR: 100.71.0.0/16 | fabricCIDR: 10.96.7.0/24 | fabricCIDR overlaps",
        "[10.244.0.0/16,           | [10.244.1.0/16,          | no host bits set",
        "[10.96.0.0/16]            | [10.244.8.0/24]          | clusterCIDRs and serviceCIDRs"
            + " overlap",
        "cidr: 10.244.128.0/17     | cidr: 10.245.0.0/17      | a pod pool is outside",
        "maskSize: 24              | maskSize: 17             | longer than that of the pool",
        "connector.example.com     | `udp://example.com`      | an optional port",
        "name: beijing             | name: bei.jing           | must have no dots",
        "connectors: [{ node: cloud1, publicAddresses: [203.0.113.9, connector.example.com] }] |"
            + " connectors: [] | at least 1",
      })
  void rejectsInvalidFabric(String good, String bad, String expectedError) throws IOException {
    apply(FABRIC);
    assertThat(FABRIC).contains(good);
    assertThatThrownBy(() -> apply(FABRIC.replace(good, bad))).hasMessageContaining(expectedError);
  }

  @Test
  void acceptsIpv6FabricCidr() throws IOException {
    apply(FABRIC.replace("100.71.0.0/16", "fd71:5e1::/64"));
    assertThat(kubectl("get", "fabrics", "--field-selector", "spec.fabricCIDR=fd71:5e1::/64"))
        .contains("beijing");
  }

  @Test
  void rejectsMemberWithoutClusterPrefix() {
    assertThatThrownBy(() ->
            apply(
                """
                apiVersion: fabedge.io/v1alpha1
                kind: Community
                metadata: { name: line-1 }
                spec: { members: [beijing.edge1, edge2] }
                """))
        .hasMessageContaining("spec.members[1]")
        .hasMessageContaining("write each member as CLUSTER.NODE");
  }
}
