// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.selvedge.intent.IntentLoadResult;
import io.selvedge.intent.directory.DirectorySnapshot;
import io.selvedge.intent.directory.ManifestDirectoryReader;
import io.selvedge.model.Cidr;
import io.selvedge.model.Intent;
import io.selvedge.model.IpAddress;
import io.selvedge.model.NodeRole;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EdgeManifestEditorTest {
  @TempDir private Path directory;

  @BeforeEach
  void copyDemoManifests() throws IOException {
    for (var name : List.of("fabric.yaml", "nodes.yaml", "communities.yaml")) {
      Files.copy(Path.of("../../examples/demo").resolve(name), directory.resolve(name));
    }
  }

  @Test
  void addsAndRemovesEdge() throws IOException {
    var before = text("communities.yaml");
    var communities = new TreeSet<>(List.of("line-1", "line-2"));

    manifests().addEdge("edge5", "plant-a", List.of(), communities).applyTo(directory);

    var edge5 = node("edge5");
    assertThat(edge5.roles()).containsExactly(NodeRole.EDGE);
    assertThat(edge5.site()).isEqualTo("plant-a");
    assertThat(edge5.podCidrs()).containsExactly(Cidr.parse("10.244.5.0/24"));
    assertThat(manifests().communitiesOf("edge5")).containsExactly("line-1", "line-2");
    assertThat(manifests().communitiesOf("edge1")).containsExactly("line-1");

    manifests().removeNode("edge5").applyTo(directory);

    assertThat(text("communities.yaml"))
        .as("the original text, including comments")
        .isEqualTo(before);
    assertThat(directory.resolve("edge5.yaml")).doesNotExist();
  }

  @Test
  void preservesCommentsWhenEditingMembers() throws IOException {
    var block =
        """
        apiVersion: fabedge.io/v1alpha1
        kind: Community
        metadata: { name: line-1 }
        spec:
          members:
            - beijing.edge1 # the press
            - "beijing.edge2" # the oven
        """;
    Files.writeString(directory.resolve("communities.yaml"), block);
    var line = new TreeSet<>(List.of("line-1"));
    manifests().addEdge("edge5", "plant-a", List.of(), line).applyTo(directory);
    assertThat(text("communities.yaml")).isEqualTo(block + "    - beijing.edge5\n");
    manifests().removeNode("edge1").applyTo(directory);
    assertThat(text("communities.yaml")).doesNotContain("press").contains("# the oven");
    assertThat(text("nodes.yaml")).contains("# edge3 is behind another NAT.");
  }

  private String text(String file) throws IOException {
    return Files.readString(directory.resolve(file));
  }

  @Test
  void leavesAlreadyDeclaredEdgeUnchanged() throws IOException {
    var address = IpAddress.parse("10.99.4.3");
    manifests().addEdge("edge5", "", List.of(address), new TreeSet<>()).applyTo(directory);
    assertThat(node("edge5").publicAddresses()).containsExactly(address);

    var change = manifests().addEdge("edge5", "plant-a", List.of(), new TreeSet<>());

    assertThat(change.put()).isEmpty();
    assertThat(change.removed()).isEmpty();
  }

  @Test
  void removesEdgeFromFileWithSeveralNodes() throws IOException {
    manifests().removeNode("edge3").applyTo(directory);

    assertThat(intent().nodes()).containsOnlyKeys("cloud1", "edge1", "edge2", "edge4");
    assertThat(Objects.requireNonNull(intent().communities().get("line-2")).members())
        .containsExactly("beijing.edge4");
  }

  @Test
  void rejectsUnknownCommunityAndInvalidManifests() throws IOException {
    var unknown = new TreeSet<>(List.of("line-9"));
    assertThatThrownBy(() -> manifests().addEdge("edge5", "", List.of(), unknown))
        .hasMessage("Community line-9 not found; available Communities: line-1, line-2");
    var validIntent = intent();
    var nodes = directory.resolve("nodes.yaml");
    Files.writeString(nodes, Files.readString(nodes).replace("10.244.2.0/24", "10.244.2.0/33"));
    assertThatThrownBy(() -> manifests(validIntent).removeNode("edge3"))
        .hasMessageContaining("fix this first")
        .hasMessageContaining("nodes.yaml:");
  }

  private EdgeManifestEditor manifests() {
    return manifests(intent());
  }

  private EdgeManifestEditor manifests(Intent intent) {
    var read = new ManifestDirectoryReader(directory);
    return new EdgeManifestEditor((DirectorySnapshot.Complete) read.snapshot(), intent);
  }

  private Intent.NodeIntent node(String name) {
    return Objects.requireNonNull(intent().nodes().get(name));
  }

  private Intent intent() {
    var reading = new ManifestDirectoryReader(directory).read();
    assertThat(reading).isInstanceOf(IntentLoadResult.Loaded.class);
    return ((IntentLoadResult.Loaded) reading).intent();
  }
}
