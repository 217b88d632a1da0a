// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.setup;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.selvedge.kube.client.KubeApiClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;

/** Tests the report of {@code migrate inspect} for the FabEdge cluster beijing. */
class FabEdgeMigrationTest {
  private final List<ObjectNode> topology = new ArrayList<>();
  private final List<ObjectNode> others = new ArrayList<>();
  private final SortedMap<String, FabEdgeTunnels> tunnels = new TreeMap<>();

  FabEdgeMigrationTest() {
    addNode("cloud1", "connector", 0);
    addNode("edge1", "edge", 1);
    addCluster("beijing", "10.244.0.0", "10.96.0.0/16");
    addTunnels("edge1", "{ name: beijing.connector }");
  }

  private static ObjectNode parse(String yaml) {
    return KubeApiClient.JSON.valueToTree(
        new Load(LoadSettings.builder().build()).loadFromString(yaml));
  }

  private static ObjectNode deployment(String flags) {
    return parse(
        "{ kind: Deployment, spec: { template: { spec: { containers: [{ args: [%s] }] } } } }"
            .formatted(flags));
  }

  private void addNode(String name, String role, int number) {
    topology.add(
        parse(
            """
            apiVersion: v1
            kind: Node
            metadata: { name: %s, labels: { node-role.kubernetes.io/%s: "" } }
            spec: { podCIDRs: [10.244.%d.0/24] }
            status: { addresses: [{ type: InternalIP, address: 192.168.1.1%3$d }] }
            """
                .formatted(name, role, number)));
  }

  private ObjectNode addCluster(String name, String pods, String services) {
    var cluster =
        parse(
            """
            apiVersion: fabedge.io/v1alpha1
            kind: Cluster
            metadata: { name: %1$s }
            spec:
              token: eyJhbGciOi
              cidrs: [%2$s/16, %3$s]
              endpoints: [{ name: %1$s.connector, type: Connector, subnets: [%3$s, %2$s/24] }]
            """
                .formatted(name, pods, services));
    topology.add(cluster);
    return cluster;
  }

  private void addTunnels(String name, String peers) {
    tunnels.put(
        name,
        new FabEdgeTunnels(
            name, parse("{ subnets: [10.244.1.0/24], peers: [%s] }".formatted(peers))));
  }

  private MigrationReport inspect(String role) throws IOException {
    var flags =
        "--cluster=beijing, --cni-type=flannel, --cluster-cidr=10.244.0.0/16,"
            + " --connector-subnets=10.96.0.0/16, --connector-public-addresses=203.0.113.9,"
            + " --cluster-role=";
    return FabEdgeMigration.report(
        new FabEdgeOperatorDeployment(deployment(flags + role)), tunnels, topology, others);
  }

  @Test
  void reportsNoStepsForSingleCluster() throws IOException {
    var report = inspect("host");

    assertThat(report.steps()).isEmpty();
    assertThat(report.notes()).singleElement().asString().contains("cluster.nodeCIDRs");
    assertThat(report.edges().getFirst().differences()).isEmpty();
    assertThat(report.values().toString()).doesNotContain("role", "zone");
  }

  @Test
  void explainsTunnelsAndStepsOfHost() throws IOException {
    addCluster("shanghai", "10.250.0.0", "10.97.0.0/16");
    addCluster("suzhou", "10.251.0.0", "10.98.0.0/16")
        .set("status", parse("conditions: [{ type: Joined, status: 'True' }]"));
    topology.add(
        parse(
            """
            apiVersion: fabedge.io/v1alpha1
            kind: Community
            metadata: { name: all }
            spec: { members: [beijing.connector, beijing.edge1, shanghai.connector] }
            """));
    addTunnels("edge1", "{ name: beijing.connector }, { name: shanghai.connector }");
    addTunnels(
        "connector",
        "{ name: shanghai.connector }, { name: suzhou.connector }, { name: wuhan.connector }");
    var report = inspect("host");

    assertThat(report.edges().getFirst().differences())
        .singleElement()
        .asString()
        .contains("shanghai.connector: the traffic resumes");
    assertThat(String.join("\n", report.notes()))
        .contains(
            "shanghai.connector: the traffic resumes",
            "suzhou.connector: no Community contains both",
            "wuhan.connector: there is no Cluster named wuhan",
            "ClusterIPs and node addresses of other clusters")
        .doesNotContain("cannot join", "rejected");
    assertThat(String.join("\n", report.steps()))
        .contains("each member (shanghai)", "do not delete the Cluster objects")
        .doesNotContain("kubectl patch");
  }

  @Test
  void distinguishesOverlappingPodCidrsFromEqualServiceCidrs() throws IOException {
    addCluster("shanghai", "10.250.0.0", "10.96.0.0/16");
    addCluster("suzhou", "10.250.0.0", "10.98.0.0/16");
    addCluster("wuhan", "10.244.0.0", "10.99.0.0/16");

    assertThat(String.join("\n", inspect("host").notes()))
        .contains(
            "pod CIDR 10.250.0.0/16 of cluster suzhou overlaps pod CIDR 10.250.0.0/16 of cluster"
                + " shanghai",
            "pod CIDR 10.244.0.0/16 of cluster wuhan overlaps pod CIDR 10.244.0.0/16 of cluster"
                + " beijing")
        .doesNotContain("shanghai cannot join", "rejected");
  }

  @Test
  void givesMemberItsRoleLocationAndJoinSteps() throws IOException {
    addNode("edge2", "edge", 2);
    others.add(deployment("--mode=client, --zone=haidian, --region=north"));
    addTunnels("edge1", "{ name: beijing.connector }, { name: beijing.edge2 }");
    addTunnels("connector", "{ name: wuhan.connector, subnets: [10.96.0.0/16, 10.244.9.0/24] }");
    var report = inspect("member");

    assertThat(report.values().toString())
        .contains("name=beijing", "role=member", "zone=haidian", "region=north");
    assertThat(report.edges().getFirst().differences())
        .singleElement()
        .asString()
        .contains("if a Community on the host cluster does");
    assertThat(report.notes())
        .anyMatch(note -> note.contains("wuhan.connector: the traffic resumes"))
        .filteredOn(note -> note.contains("overlaps"))
        .singleElement()
        .asString()
        .contains("10.244.0.0/16 of cluster beijing overlaps 10.244.9.0/24");
    assertThat(report.steps()).last().asString().contains("kubectl get cluster beijing");
  }

  @Test
  void reportsGlobalServicesThatChange() throws IOException {
    others.add(parse("{ kind: GlobalService, metadata: { namespace: shop, name: till } }"));
    for (var each : List.of("shop ClusterIP", "web NodePort", "kube-system ClusterIP")) {
      others.add(
          parse(
              "{ kind: Service, metadata: { namespace: %s, name: till }, spec: { type: %s } }"
                  .formatted((Object[]) each.split(" ", -1))));
    }
    var report = inspect("host");

    assertThat(String.join("\n", report.notes()))
        .contains("web/till would become", "kube-system/till would be exported only")
        .doesNotContain("shop/till");
    assertThat(String.join("\n", report.steps()))
        .contains("kubectl delete globalservices", "CoreDNS");
  }
}
