// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.install;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the detection of Helm values and node roles. */
class HelmValueDetectorTest {
  private static final String READY = "status: { conditions: [{ type: Ready, status: 'True' }] }";

  @Test
  void typicalClusterNeedsOnlyTheRegistry() {
    var plan = InstallFixture.typical().plan("");
    assertThat(plan.problems()).isEmpty();
    assertThat(plan.values().toYaml())
        .isEqualTo(
            """
            cluster:
              clusterCIDR: ["10.244.0.0/16"]
              cniType: "flannel"
              connectorNode: "cloud1"
              connectorPublicAddresses: ["203.0.113.9"]
              name: "beijing"
              serviceClusterIPRange: ["10.96.0.0/12"]
            image:
              registry: "registry.example"
            """);
    assertThat(plan.values().rows()).contains(List.of("cluster.name", "beijing", "kubeadm-config"));
    assertThat(plan.labels())
        .isEqualTo(
            Map.of(
                "cloud1",
                "node-role.kubernetes.io/connector=",
                "cloud2",
                "node-role.kubernetes.io/cloud-agent="));
  }

  @Test
  void userValuesOverrideDetectionAndTheTokenIsNeverPrinted() {
    var plan =
        InstallFixture.typical()
            .plan(
                "cluster: { name: x, connectorNode: cloud2, connectorPublicAddresses: [a.example],"
                    + " initToken: secret }");
    assertThat(plan.name()).isEqualTo("x");
    assertThat(plan.labels()).containsEntry("cloud2", "node-role.kubernetes.io/connector=");
    assertThat(plan.values().toYaml() + plan.values().rows()).doesNotContain("secret");
  }

  @Test
  void namesAllMissingOptionsInsteadOfGuessing() {
    var plan = new InstallFixture().node("a", "{}", READY).node("b", "{}", READY).plan("");
    assertThat(String.join("\n", plan.problems()))
        .contains("--cni", "--pod-cidr", "--service-cidr", "--connector NODE with one of a, b");
    assertThat(plan.name()).isEqualTo("shop-1");
    assertThat(InstallFixture.typical().plan("cluster: { connectorNode: cloud2 }").problems())
        .singleElement()
        .asString()
        .contains("--connector-address");
    assertThat(InstallFixture.withoutCni().daemonSet("cilium", "{}").plan("").problems())
        .singleElement()
        .asString()
        .contains("cilium");
  }

  @Test
  void candidatesForTheConnectorAreNotListedAsEdges() {
    var cluster = new InstallFixture().node("a", "{}", READY).node("b", "{}", READY);
    assertThat(cluster.plan("cluster: { cniType: '' }").edges()).isEmpty();
    var withConnector = "cluster: { cniType: '', connectorNode: a }";
    assertThat(cluster.plan(withConnector).edges()).containsExactly("b");
    var production = new HelmValueDetector.InstallOptions(null, null, true, false);
    assertThat(cluster.plan(withConnector, production).edges()).isEmpty();
  }

  @Test
  void nodeThatMayBeAnEdgeDoesNotBecomeACloudAgent() {
    var cluster = InstallFixture.typical().node("edge1", "{}", "");
    assertThat(cluster.plan("").problems()).singleElement().asString().contains("--edges");
    assertThat(
            cluster
                .plan(
                    "", new HelmValueDetector.InstallOptions(null, List.of("edge1"), false, false))
                .labels())
        .containsEntry("edge1", "node-role.kubernetes.io/edge=")
        .containsEntry("cloud2", "node-role.kubernetes.io/cloud-agent=");
    cluster.add(
        "Fabric",
        "beijing",
        "spec: { cloudCNI: flannel, connectors: [{ node: cloud1 }] }, status: { conditions: [] }");
    assertThat(cluster.plan("").labels()).containsOnlyKeys("cloud1");
  }

  @Test
  void nodeThatMayBeAnEdgeDoesNotBecomeTheConnector() {
    var address = "status: { addresses: [{ type: ExternalIP, address: 198.51.100.7 }] }";
    var cluster =
        new InstallFixture()
            .node("master", "{ node-role.kubernetes.io/control-plane: '' }", "")
            .node("unlabeled", "{}", address);
    assertThat(cluster.plan("").connector()).isEmpty();
    cluster.node("edge1", "{ node-role.kubernetes.io/edge: '' }", "");
    assertThat(cluster.plan("").connector()).isEmpty();
    assertThat(cluster.plan("cluster: { authorityNode: master }").connector()).isEmpty();
    cluster.node("unlabeled", "{ node-role.kubernetes.io/cloud-agent: '' }", address);
    assertThat(cluster.plan("").connector()).isEqualTo("unlabeled");

    var single = new InstallFixture().node("only", "{}", address);
    assertThat(single.plan("").connector()).isEmpty();
    single.node("edge1", "{ node-role.kubernetes.io/edge: '' }", "");
    assertThat(single.plan("").connector()).isEqualTo("only");
  }

  @Test
  void deployedReleaseGetsAPresetOnlyOnRequest() {
    var cluster =
        InstallFixture.typical().node("edge2", "{ openyurt.io/is-edge-worker: 'true' }", "");
    var detected = new HelmValueDetector.InstallOptions(null, null, false, true);
    assertThat(cluster.plan("", detected).values().toYaml()).doesNotContain("placement");
    var requested = new HelmValueDetector.InstallOptions("openyurt", null, false, true);
    assertThat(cluster.plan("", requested).values().toYaml()).contains("placement");
  }

  @Test
  void proposesFreeEdgePoolsForDualStackCalico() {
    var values =
        InstallFixture.withoutCni()
            .daemonSet("calico-node", "{}")
            .add("IPPool", "v4", "spec: { cidr: 10.244.0.0/16 }")
            .add("IPPool", "v6", "spec: { cidr: 'fd10:245::/64' }")
            .add("IPPool", "lb", "spec: { cidr: 10.2.0.0/16, allowedUses: [LoadBalancer] }")
            .add("IPPool", "disabled", "spec: { cidr: 10.1.0.0/16, disabled: true }")
            .add("ServiceCIDR", "kubernetes", "spec: { cidrs: [10.243.0.0/16, 'fd00::/108'] }")
            .plan("")
            .values();
    assertThat(values.list("cluster.clusterCIDR"))
        .containsExactly("10.244.0.0/16", "fd10:245::/64");
    assertThat(values.list("cluster.serviceClusterIPRange"))
        .containsExactly("10.243.0.0/16", "fd00::/108");
    assertThat(values.text("cluster.edgePodCIDR")).isEqualTo("10.242.0.0/16");
    assertThat(values.text("cluster.edgePodCIDR6")).isEqualTo("fd10:244::/104");
  }

  @Test
  void singleNodeMemberBehindNatNeedsNoAddress() {
    var cluster = InstallFixture.singleNodeK3s();
    var plan = cluster.plan("cluster: { name: shop, role: member }");
    assertThat(plan.problems()).isEmpty();
    assertThat(plan.labels()).isEqualTo(Map.of("till", "node-role.kubernetes.io/connector="));
    assertThat(plan.values().toYaml())
        .isEqualTo(
            """
            cluster:
              clusterCIDR: ["10.42.0.0/16"]
              cniType: "flannel"
              connectorNode: "till"
              name: "shop"
              role: "member"
              serviceClusterIPRange: ["10.43.0.0/16"]
            image:
              registry: "registry.example"
            """);

    assertThat(cluster.plan("").problems().toString()).contains("--connector-address");
    cluster.node("edge1", "{ node-role.kubernetes.io/edge: '' }", "");
    assertThat(cluster.plan("cluster: { role: member }").problems().toString())
        .contains("--connector-address");
  }

  @ParameterizedTest
  @CsvSource({"till, 127.0.0.1:7443", "agent, 127.0.0.1:6444"})
  void usesTheLocalApiServerAddressOfK3s(String connector, String expected) {
    var cluster =
        InstallFixture.singleNodeK3s()
            .add(
                "Node",
                "till",
                "metadata: { labels: { node-role.kubernetes.io/control-plane: 'true' },"
                    + " annotations: { k3s.io/node-args: '[server, --disable-kube-proxy,"
                    + " --https-listen-port=7443]' } }")
            .node("agent", "{}", "");
    var plan = cluster.plan("cluster: { connectorNode: %s }".formatted(connector));
    assertThat(plan.values().text("cluster.apiServer")).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({
    "'', 10.0.0.7:6443",
    "https://api.example:8443, api.example:8443",
    "https://api.example/, api.example:443",
    "https://[fd00::1], [fd00::1]:443"
  })
  void findsTheApiServerWithoutKubeProxy(String published, String expected) {
    var cluster =
        new InstallFixture().node("cloud1", "{ node-role.kubernetes.io/control-plane: '' }", "");
    assertThat(cluster.plan("{}").problems())
        .anyMatch(each -> each.contains("--set cluster.apiServer="));

    // A failed first attempt has left a Fabric with only the default status.
    cluster
        .add("Fabric", "beijing", "status: { observedGeneration: -1 }")
        .add("APIVersions", "", "serverAddressByClientCIDRs: [{ serverAddress: '10.0.0.7:6443' }]")
        .add(
            "ConfigMap",
            "cluster-info",
            "data: { kubeconfig: 'clusters: [{ cluster: { server: \"%s\" } }]' }"
                .formatted(published));
    assertThat(cluster.plan("{}").values().text("cluster.apiServer")).isEqualTo(expected);
    assertThat(cluster.daemonSet("kube-proxy", "{}").plan("{}").values().has("cluster.apiServer"))
        .isFalse();
  }

  @Test
  void readsTheArgumentsOfK3s() {
    var plan =
        new InstallFixture()
            .version("v1.33.1+k3s1")
            .add(
                "Node",
                "server",
                """
                metadata: { labels: { node-role.kubernetes.io/control-plane: 'true' }, annotations: { k3s.io/node-args:
                  '["server", "--flannel-backend", "none", "--disable-kube-proxy", "--cluster-cidr=10.50.0.0/16", "--cluster-cidr", "fd50::/56"]' } },
                status: { addresses: [{ type: InternalIP, address: 10.0.0.1 }] }\
                """)
            .node("agent", "{}", "")
            .plan("cluster: { connectorNode: server }");
    assertThat(plan.problems()).isEmpty();
    assertThat(plan.edges()).containsExactly("agent");
    assertThat(plan.values().toYaml())
        .contains(
            "10.50.0.0/16",
            "fd50::/56",
            "10.43.0.0/16",
            "cniType: \"\"",
            "apiServer: \"127.0.0.1:6443\"",
            "[\"10.0.0.1\"]");
  }

  @Test
  void onlyControlPlaneNodesProvideFlags() {
    var pod =
        "metadata: { labels: { component: kube-controller-manager } }, spec: { nodeName: %s,"
            + " containers: [{ args: [--cluster-cidr=10.9.0.0/16] }] }";
    var cluster =
        InstallFixture.typical()
            .add("Pod", "manager", pod.formatted("edge1"))
            .add(
                "Node",
                "forged",
                "metadata: { annotations: { k3s.io/node-args: '[server, --flannel-backend=none]' }"
                    + " }");
    assertThat(cluster.facts().k3sFlag("flannel-backend")).isEmpty();
    assertThat(cluster.plan("").values().list("cluster.clusterCIDR"))
        .containsExactly("10.244.0.0/16");
    cluster.add("Pod", "manager", pod.formatted("cloud1"));
    assertThat(cluster.plan("").values().list("cluster.clusterCIDR"))
        .containsExactly("10.9.0.0/16");
  }

  @Test
  void notesAConnectorWithoutAPublicIpv4Address() {
    var cluster =
        InstallFixture.typical()
            .node(
                "cloud1",
                "{ node-role.kubernetes.io/connector: '' }",
                "status: { addresses: [{ type: InternalIP, address: 10.0.0.5 }, { type: InternalIP,"
                    + " address: '2001:db8::5' }] }");
    assertThat(cluster.plan("").notes()).anyMatch(note -> note.contains("only an IPv6"));
  }

  @Test
  void reportsWhatStartsAfterAnOfflineReboot() {
    for (var plain : List.of(InstallFixture.typical(), InstallFixture.singleNodeK3s())) {
      assertThat(plain.plan("").offlineReboot(plain.facts())).contains("starts no pods, including");
    }
    var yurt = InstallFixture.typical().node("edge2", "{ openyurt.io/is-edge-worker: 'true' }", "");
    assertThat(yurt.plan("").offlineReboot(yurt.facts())).contains("openyurt starts Selvedge");
    assertThat(yurt.plan("agent: { placement: DaemonSet }").offlineReboot(yurt.facts()))
        .contains("agent.placement=Pods");
    var multus = yurt.daemonSet("kube-multus-ds", "{}");
    assertThat(multus.plan("").offlineReboot(multus.facts())).contains("only host-network pods");
  }

  @Test
  void appliesThePresetOfTheFramework() {
    var plan =
        InstallFixture.typical()
            .node("edge2", "{ openyurt.io/is-edge-worker: 'true' }", "")
            .plan("agent: { args: { ENABLE_DNS: 'true' } }");
    assertThat(plan.framework()).isEqualTo("openyurt");
    assertThat(plan.labels()).containsEntry("edge2", "node-role.kubernetes.io/edge=");
    assertThat(plan.values().toYaml())
        .contains("ENABLE_DNS: \"true\"", "ENABLE_PROXY: \"false\"", "placement: \"Pods\"");
  }

  @Test
  void productionProfileSeparatesTheAuthorityFromTheConnector() {
    var production = new HelmValueDetector.InstallOptions(null, null, true, false);
    assertThat(InstallFixture.typical().plan("", production).problems())
        .singleElement()
        .asString()
        .contains("--authority-node NODE with one of cloud2");
    var plan = InstallFixture.typical().plan("cluster: { authorityNode: cloud2 }", production);
    assertThat(plan.problems()).isEmpty();
    assertThat(plan.labels())
        .isEqualTo(
            Map.of(
                "cloud1",
                "node-role.kubernetes.io/connector=agent",
                "cloud2",
                "node-role.kubernetes.io/selvedge-authority="));
  }

  @Test
  void labelsEveryAuthorityNodeAndRejectsEdges() {
    var cluster = InstallFixture.typical().node("cloud3", "{}", "spec: {}");
    var plan = cluster.plan("cluster: { moreAuthorityNodes: [cloud2, cloud3] }");
    assertThat(plan.problems()).isEmpty();
    assertThat(plan.labelCommands())
        .containsExactly(
            "kubectl label --overwrite node cloud1 node-role.kubernetes.io/connector=",
            "kubectl label --overwrite node cloud2 cloud3"
                + " node-role.kubernetes.io/selvedge-authority=");
    assertThat(cluster.plan("cluster: { moreAuthorityNodes: [edge1, typo] }").problems())
        .satisfiesExactly(
            first -> assertThat(first).contains("edge1 is an edge"),
            second -> assertThat(second).contains("'typo', which does not exist"));
  }

  @Test
  void retainedAuthorityFixesTheNameAndTheNode() {
    var cluster =
        InstallFixture.typical()
            .add("ConfigMap", FabricKeyDirectory.RECORD, "data: { fabric: earlier, node: cloud1 }");
    assertThat(FabricKeyDirectory.isInCluster(cluster.facts())).isTrue();
    assertThat(cluster.plan("").name()).isEqualTo("earlier");
    assertThat(
            String.join(
                "\n", cluster.plan("cluster: { name: new, connectorNode: cloud2 }").problems()))
        .contains("cannot be renamed", "keys are on cloud1", "restore a backup on cloud2");
  }
}
