// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LabManifestParserTest {
  @TempDir Path directory;

  @Test
  void readsDemoTopology() {
    var topology = LabManifests.read(Path.of("../../examples/demo/lab.yaml")).topology();
    assertThat(topology.sites()).isEqualTo(LabFixtures.demo().sites());
    assertThat(topology.nodes()).isEqualTo(LabFixtures.demo().nodes());
    assertThat(topology.podsOf("edge1")).hasSize(2);
    assertThat(topology.nodes()).allMatch(node -> !topology.podsOf(node.name()).isEmpty());
  }

  @Test
  void addsAndRemovesHosts() throws IOException {
    var demo = LabFixtures.demo();

    var extended = demo.with("edge5", "plant-a");

    write(LabManifestParser.text("demo", extended));
    assertThat(LabManifests.read(directory).topology()).isEqualTo(extended);
    assertThat(extended.node("edge5").address()).hasToString("192.168.50.2");
    assertThat(extended.podsOf("edge5")).extracting(LabTopology.Pod::name).contains("edge5-a");
    assertThat(extended.without("edge5")).isEqualTo(demo);
    assertThat(extended.without("edge1").port(extended.node("edge2")))
        .isEqualTo(extended.port(extended.node("edge2")));
    assertThatThrownBy(() -> demo.with("edge5", "moon")).hasMessageContaining("plant-a");
    assertThatThrownBy(() -> demo.with("edge5", "edge4"))
        .hasMessageContaining("dedicated to a single node");
    for (var invalidName : List.of("edge1", "Edge5", "wan")) {
      assertThatThrownBy(() -> demo.with(invalidName, "plant-a"))
          .hasMessageContaining("'%s'".formatted(invalidName))
          .hasMessageContaining("choose another name");
    }
  }

  @Test
  void retainsNamespaceLabelsAndPortsOfPods() throws IOException {
    var example = LabManifests.read(Path.of("../../examples/network-policy")).topology();

    assertThat(example.pod("db"))
        .isEqualTo(
            new LabTopology.Pod(
                "db",
                "edge1",
                "shop",
                LabPodCommand.changeLabels(Map.of("old", "1"), List.of("app=db", "old-")),
                List.of(LabPodCommand.parsePort("query=8080"))));
    var moved = example.withPod(example.pod("db").withNode("edge2"));
    write(LabManifestParser.text("example", moved));
    assertThat(LabManifests.read(directory).topology()).isEqualTo(moved);
  }

  @Test
  void readsLinkProfiles() throws IOException {
    var document =
        """
        apiVersion: selvedge.io/v1alpha1
        kind: Lab
        spec:
          sites: [{ name: a, subnet: 192.168.1.0/24, link: satellite }]
          nodes: [{ name: edge1, site: a, address: 192.168.1.2, link: 4g loss=10% }]
        """;
    write(document);
    var topology = LabManifests.read(directory).topology();
    assertThat(topology.site("a").link()).hasToString("satellite");
    assertThat(topology.node("edge1").link()).hasToString("4g loss=10%");
    write(LabManifestParser.text("demo", topology));
    assertThat(LabManifests.read(directory).topology()).isEqualTo(topology);

    write(document.replace("satellite", "5g").replace("10%", "10"));
    assertThatThrownBy(() -> LabManifests.read(directory).topology())
        .hasMessageContaining("spec.sites[0].link: unknown link profile '5g'")
        .hasMessageContaining("spec.nodes[0].link: invalid link setting 'loss=10'")
        .hasMessageContaining("use a percentage");
  }

  @Test
  void readsBootedHosts() throws IOException {
    var document =
        """
        apiVersion: selvedge.io/v1alpha1
        kind: Lab
        spec:
          sites: [{ name: a, subnet: 192.168.1.0/24 }]
          nodes:
            - { name: edge1, site: a, address: 192.168.1.2, host: container }
            - { name: edge2, site: a, address: 192.168.1.3, host: qemu, release: trixie, packages: [connman] }
        """;
    write(document);
    var topology = LabManifests.read(directory).topology();
    assertThat(topology.nodes())
        .extracting(LabTopology.Node::host)
        .containsExactly(
            new LabTopology.Host(LabTopology.HostKind.CONTAINER, "bookworm", List.of()),
            new LabTopology.Host(LabTopology.HostKind.QEMU, "trixie", List.of("connman")));
    write(LabManifestParser.text("demo", topology));
    assertThat(LabManifests.read(directory).topology()).isEqualTo(topology);

    write(document.replace("container", "docker").replace("connman", "a;b"));
    assertThatThrownBy(() -> LabManifests.read(directory).topology())
        .hasMessageContaining("spec.nodes[0].host: 'docker' is not a valid kind of host")
        .hasMessageContaining("spec.nodes[1].packages[0]: 'a;b' is not a valid package name");
    write(document.replace("qemu", "namespace"));
    assertThatThrownBy(() -> LabManifests.read(directory).topology())
        .hasMessageContaining("spec.nodes[1].release: needs a booted host");
  }

  @Test
  void reportsEveryErrorWithLineFieldAndFix() throws IOException {
    write(
        """
        apiVersion: selvedge.io/v1alpha1
        kind: Lab
        spec:
          sites:
            - { name: a, nat: yes, subnet: 192.168.1.0/24 }
            - { name: b, subnet: 192.168.1.5/24 }
            - { name: c, subnet: 192.168.1.0/25, color: red }
          nodes:
            - { name: edge1, site: a, address: 192.168.1.1 }
            - { name: edge2, site: z, address: 192.168.1.3 }
            - { name: Edge3, site: a }
          pods:
            - { name: edge1, node: edge1 }
            - { name: p, node: edge9 }
          nets: []
        """);
    assertThatThrownBy(() -> LabManifests.read(directory).topology())
        .isInstanceOf(LabException.class)
        .hasMessageContaining("lab.yaml:5:23: spec.sites[0].nat: 'yes'")
        .hasMessageContaining("lab.yaml:6:26: spec.sites[1].subnet: ")
        .hasMessageContaining("write 192.168.1.0/24")
        .hasMessageContaining("lab.yaml:7:49: spec.sites[2].color: ")
        .hasMessageContaining("lab.yaml:7:26: spec.sites[2].subnet: 192.168.1.0/25 overlaps")
        .hasMessageContaining(
            "lab.yaml:9:40: spec.nodes[0].address: 192.168.1.1 is not a usable host address")
        .hasMessageContaining("lab.yaml:10:28: spec.nodes[1].site: site 'z' not found")
        .hasMessageContaining("lab.yaml:11:15: spec.nodes[2].name: 'Edge3'")
        .hasMessageContaining("lab.yaml:11:7: spec.nodes[2].address: is missing")
        .hasMessageContaining("lab.yaml:13:15: spec.pods[0].name: 'edge1' is taken")
        .hasMessageContaining("lab.yaml:14:24: spec.pods[1].node: node 'edge9' not found")
        .hasMessageContaining("lab.yaml:15:9: spec.nets: is not a known field");
  }

  @Test
  void requiresExactlyOneLabDocumentInItsOwnFile() throws IOException {
    write("kind: Community\n---\nkind: Lab\n");
    assertThatThrownBy(() -> LabManifests.read(directory).topology())
        .hasMessageContaining("give it its own file");
    write("kind: Community\n");
    assertThatThrownBy(() -> LabManifests.read(directory).topology())
        .hasMessageContaining("exactly one document of kind Lab");
    write("kind: [\n");
    assertThatThrownBy(() -> LabManifests.read(directory))
        .hasMessageContaining("is not valid YAML");
  }

  @Test
  void rejectsLabNameThatCouldCauseNamespaceCollision() {
    assertThat(new LabPaths("demo").netns("edge1").name()).isEqualTo("selv-demo-edge1");
    assertThatThrownBy(() -> LabBuilder.claim(new LabPaths(directory, "a-b")))
        .hasMessageContaining("is not a valid lab name");
  }

  private void write(String text) throws IOException {
    Files.writeString(directory.resolve("lab.yaml"), text);
  }
}
