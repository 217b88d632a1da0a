// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.model;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.selvedge.intent.KubeObjects;
import io.selvedge.intent.manifest.NodeManifestParser;
import io.selvedge.model.CloudToEdgeAccessSettings;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Problem;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class KubeletAddressTest {
  private static final String LAN = "192.168.1.10";
  private static final String GATEWAYS =
      "{'metadata':{'resourceVersion':'7'},'status':{'addresses':["
          + "{'type':'InternalIP','address':'10.244.1.1'},"
          + "{'type':'InternalIP','address':'fd00:0:0:1::1'},"
          + "{'type':'Hostname','address':'edge1'}]}}";

  @Test
  void writesTheAddressesBeforeItRemovesTheTaint() {
    assertThat(nextPatch(tainted(edge("edge1", LAN)))).isEqualTo(GATEWAYS);
    assertThat(nextPatch(tainted(edge("edge1", "10.244.1.1", "fd00:0:0:1::1"))))
        .isEqualTo("{'metadata':{'resourceVersion':'7'},'spec':{'taints':[{'key':'own'}]}}");
  }

  @Test
  void addsAMissingAddressWithoutTheTaint() {
    assertThat(nextPatch(edge("edge1"))).isEqualTo(GATEWAYS);
  }

  @Test
  void removesOnlyTheTaintOfAnEdgeWithItsOwnTunnel() {
    var node = edge("edge1", LAN);
    node.withObject("/status/nodeInfo").put("kubeletVersion", "v1.32.10-kubeedge-v1.23.1");
    assertThat(nextPatch(tainted(node)))
        .contains("'taints':[{'key':'own'}]")
        .doesNotContain("status");
  }

  @Test
  void leavesTheAddressesThatAKubeletMaintains() {
    assertThat(nextPatch(edge("edge1", LAN))).isEmpty();
    assertThat(nextPatch(edge("edge1", "10.244.9.10"))).as("a LAN in the pod range").isEmpty();
    assertThat(nextPatch(edge("edge1", "10.244.1.1"))).as("--node-ip of one family").isEmpty();
    assertThat(nextPatch(edge("edge1").without("status"))).as("no kubelet yet").isEmpty();
  }

  @Test
  void keepsTheTaintOfAnEdgeWithoutAPodCidr() {
    var address = KubeletAddress.of(tainted(edge("edge1")));
    assertThat(address.nextWrite("7", List.of())).isEmpty();
  }

  @Test
  void warnsOnceForAllEdgesThatLackTheirGatewayAddress() {
    var annotated = edge("annotated", "10.245.3.1");
    annotated.withObject("/metadata/annotations").put(NodeManifestParser.SUBNETS, "10.245.3.0/24");
    var isolated = edge("isolated", "192.168.1.3");
    isolated.withObject("/metadata/labels").put(CloudToEdgeAccessSettings.LABEL, "false");
    var k3s = edge("k3s", "192.168.1.4");
    k3s.withObject("/status/nodeInfo").put("kubeletVersion", "v1.33.1+k3s1");

    assertThat(
            warnings(
                List.of(),
                edge("a", "192.168.1.1"),
                edge("b", "192.168.1.2"),
                edge("done", "10.244.1.1"),
                edge("unchecked", "192.168.1.1"),
                edge("garbled", "no address"),
                tainted(edge("joining", "192.168.1.5")),
                annotated,
                isolated,
                k3s))
        .singleElement()
        .asString()
        .contains("dials a, b outside", "--cloud-provider=external", "kubectl taint node");
  }

  @Test
  void namesTheNodesThatShareAnAddress() {
    var cloud = edge("cloud1", LAN);
    cloud.withObject("/metadata").remove("labels");
    assertThat(warnings(List.of(), cloud, edge("edge1", LAN)))
        .anyMatch(
            each -> each.contains("same InternalIP") && each.contains(LAN + " (cloud1, edge1)"));
  }

  @Test
  void warnsIfTheApiServerRunsOnNoNode() {
    var edge = edge("edge1", "10.244.1.1");
    var cloud = edge("cloud1", "10.0.0.2");
    cloud.withObject("/metadata").remove("labels");
    assertThat(warnings(List.of("10.0.0.2"), cloud, edge)).isEmpty();
    assertThat(warnings(List.of("10.0.0.9"), cloud)).as("without edges").isEmpty();
    assertThat(warnings(List.of("10.0.0.9"), cloud, edge))
        .singleElement()
        .asString()
        .contains("the API server runs on no Node");

    cloud.withObject("/metadata/labels").put("node-role.kubernetes.io/control-plane", "");
    assertThat(warnings(List.of("10.0.0.9"), cloud, edge)).as("a virtual address").isEmpty();
  }

  private static List<String> warnings(List<String> apiServers, ObjectNode... nodes) {
    return KubeletAddress.warnings(
            Stream.of(nodes).map(KubeletAddress::of).toList(),
            apiServers.stream().map(IpAddress::parse).toList(),
            name -> !name.equals("unchecked"))
        .stream()
        .map(Problem::toString)
        .toList();
  }

  private static String nextPatch(ObjectNode node) {
    return KubeletAddress.of(node)
        .nextWrite(
            "7", KubeObjects.cidrs(List.of("10.244.1.0/24", "10.244.8.0/24", "fd00:0:0:1::/64")))
        .map(write -> ((KubeWriteRequest.PatchNode) write).patch().toString().replace('"', '\''))
        .orElse("");
  }

  private static ObjectNode tainted(ObjectNode node) {
    var taints = node.withArray("/spec/taints");
    taints.addObject().put("key", "node.cloudprovider.kubernetes.io/uninitialized");
    taints.addObject().put("key", "own");
    return node;
  }

  private static ObjectNode edge(String name, String... internalIps) {
    var node = KubeObjects.create("v1", "Node", name);
    node.withObject("/metadata/labels").put(NodeManifestParser.EDGE, "");
    node.withArray("/spec/podCIDRs").add("10.244.1.0/24");
    node.withObject("/status/nodeInfo").put("kubeletVersion", "v1.34.3");
    var addresses = node.withArray("/status/addresses");
    for (var address : internalIps) {
      addresses.addObject().put("type", "InternalIP").put("address", address);
    }
    addresses.addObject().put("type", "Hostname").put("address", name);
    return node;
  }
}
