// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.manifest;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.intent.DeclaredManifestObject;
import io.selvedge.intent.IntentAssembler;
import io.selvedge.intent.IntentLoadResult;
import io.selvedge.intent.LastGoodManifestObjects;
import io.selvedge.model.Cidr;
import io.selvedge.model.CloudPodNetworkSettings;
import io.selvedge.model.CloudToEdgeAccessSettings;
import io.selvedge.model.Intent;
import io.selvedge.model.NodeRole;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the desired state for a cluster whose cloud nodes run another CNI, such as Flannel or
 * Calico.
 */
class CloudAssemblyTest {

  private static final String EDGE = "node-role.kubernetes.io/edge: ''";

  @Test
  void keepsFlannelCidrsAndRunsAuthorityOnLabeledNodes() throws IOException {
    var intent =
        read(
                "flannel",
                node("more", NodeManifestParser.AUTHORITY + ": ''", "10.244.3.0/24", "10.99.1.4"))
            .intent();
    assertThat(of(intent, "cloud2").roles()).containsExactly(NodeRole.AGENT);
    assertThat(of(intent, "more").roles()).containsExactly(NodeRole.CLOUD);
    assertThat(cloud(intent).pods()).hasToString("[10.244.0.0/24, 10.244.2.0/23]");
    assertThat(cloud(intent).hosts())
        .hasToString("{10.99.1.2=10.244.0.1, 10.99.1.3=10.244.2.1, 10.99.1.4=10.244.3.1}");
  }

  @Test
  void ignoresSubnetsAnnotationWithFlannel() throws IOException {
    var edge =
        node("edge2", EDGE, "10.244.3.0/24", "192.168.1.1")
            .replace("labels", "annotations: { fabedge.io/subnets: 10.244.128.0/17 }, labels");
    assertThat(of(read("flannel", edge).intent(), "edge2").podCidrs())
        .hasToString("[10.244.3.0/24]");
  }

  @Test
  void ignoresKubernetesPodCidrsWithCalico() throws IOException {
    var read =
        read(
            "calico",
            node("edge2", EDGE, "10.244.7.0/24", "192.168.1.1")
                + node("new", "", "10.244.8.0/24", "10.99.1.9"));
    assertThat(of(read.intent(), "edge2").podCidrs()).isEmpty();
    assertThat(of(read.intent(), "cloud2").podCidrs()).hasToString("[10.244.9.128/32]");
    assertThat(cloud(read.intent()).pods()).hasToString("[10.244.0.0/16]");
    assertThat(read.errors())
        .singleElement()
        .asString()
        .contains("Node new has no address in the Calico overlay");
  }

  @ParameterizedTest
  @CsvSource({
    "192.168.50.12, 1",
    "192.168.50.11, 0",
    "10.99.1.77, 0",
    "203.0.113.5, 0",
    "nonsense, 0",
    "\"\", 0"
  })
  void grantsEdgeNoAddressThatMayBelongToAnotherHost(String address, int granted)
      throws IOException {
    var intent = read("flannel", node("edge2", EDGE, "10.244.3.0/24", address)).intent();
    assertThat(of(intent, "edge2").cloudAccess().addresses()).hasSize(granted);
  }

  @ParameterizedTest
  @CsvSource({"false, true", "no, true", "true, false"})
  void labelDeniesCloudAccessToEdge(String value, boolean denied) throws IOException {
    var intent =
        read(
                "flannel",
                node(
                    "edge2",
                    "%s, %s: '%s'".formatted(EDGE, CloudToEdgeAccessSettings.LABEL, value),
                    "10.244.3.0/24",
                    "192.168.1.1"))
            .intent();
    assertThat(of(intent, "edge2").cloudAccess().denied()).isEqualTo(denied);
  }

  @Test
  void dropsHostAddressesBeforePodCidrsWhenCloudIsTooLarge() throws IOException {
    var more =
        IntStream.range(0, 1_000)
            .mapToObj(i ->
                node(
                    "n" + i,
                    "",
                    Cidr.parse("10.244.128.0/17").block(28, 2L * i).toString(),
                    Cidr.parse("10.99.1.0/24").address(i < 200 ? 10 + i : 0).toString()))
            .collect(Collectors.joining());
    var read = read("flannel", more);
    assertThat(read.errors())
        .singleElement()
        .asString()
        .contains("do not fit in the fabric settings");
    assertThat(cloud(read.intent()).pods()).hasSize(1_002);
  }

  /**
   * Assembles an example with additional manifests. Also asserts that the manifests survive being
   * written and reread, as the last good copy is.
   */
  private static IntentLoadResult.Loaded read(String example, String more) throws IOException {
    var directory = Path.of("../../examples", example);
    var declared =
        ManifestReader.read(
            "all.yaml",
            Files.readString(directory.resolve("fabric.yaml"))
                + "---\n"
                + Files.readString(directory.resolve("nodes.yaml"))
                + more);
    assertThat(
            ManifestReader.read("again.yaml", SampleManifests.storedText(declared.declarations()))
                .declarations())
        .map(DeclaredManifestObject::content)
        .isEqualTo(declared.declarations().stream().map(DeclaredManifestObject::content).toList());
    return (IntentLoadResult.Loaded)
        IntentAssembler.assemble("intent", declared, LastGoodManifestObjects.EMPTY);
  }

  private static String node(String name, String labels, String pods, String address) {
    return
"""
---
apiVersion: v1
kind: Node
metadata: { name: %s, labels: { %s } }
spec: { podCIDR: %s }
status: { addresses: [{ type: InternalIP, address: %s }] }
"""
        .formatted(name, labels, pods, address);
  }

  private static Intent.NodeIntent of(Intent intent, String node) {
    return Objects.requireNonNull(intent.nodes().get(node));
  }

  private static CloudPodNetworkSettings cloud(Intent intent) {
    return Objects.requireNonNull(intent.fabric().cloud());
  }
}
