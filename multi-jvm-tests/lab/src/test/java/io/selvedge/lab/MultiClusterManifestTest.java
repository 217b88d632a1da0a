// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MultiClusterManifestTest {
  @TempDir private Path directory = Path.of("");

  @Test
  void readsExampleWithHostFirst() {
    var example = Path.of("../../examples/multi-cluster");
    assertThat(MultiClusterManifest.isIn(example)).isTrue();
    assertThat(MultiClusterManifest.isIn(example.resolve("beijing"))).isFalse();
    assertThat(MultiClusterManifest.read(example).keySet())
        .containsExactly("beijing", "shanghai", "suzhou");
  }

  @Test
  void rejectsInvalidDocuments() throws IOException {
    cluster("a", "a", "10.99.1");
    cluster("b", "other", "10.99.2");
    cluster("c", "c", "10.99.1");
    assertRejected("host: a, members: []", "add at least one member");
    assertRejected("host: a, member: [c]", "spec.member");
    assertRejected("host: a, members: [a]", "the same prefix");
    assertRejected("host: a, members: [a-1]", "the same prefix");
    assertRejected("host: a, members: [../c]", "not a valid name");
    assertRejected("host: a, members: [d]", "does not exist");
    assertRejected("host: a, members: [b]", "no Fabric named 'b'");
    assertRejected("host: a, members: [c]", "site s of c overlaps the subnet of site s of a");
  }

  @Test
  void nestsClustersInWholeLabAndSharesWan() {
    var whole = new LabPaths(directory, "mc");
    var cluster = whole.cluster("cn-east");
    assertThat(cluster.whole()).isEqualTo(whole);
    assertThat(cluster.root()).hasParentRaw(whole.root());
    assertThat(cluster.netns("wan")).isEqualTo(whole.netns("wan"));
    assertThat(cluster.netns("edge1")).isEqualTo(whole.netns("cn-east-edge1"));
    assertThat(cluster.netns("box-store")).isEqualTo(whole.netns("box-cn-east-store"));
    assertThatThrownBy(() -> Lab.down(cluster)).hasMessageContaining("lab down --lab mc'");
  }

  private void assertRejected(String spec, String message) throws IOException {
    Files.writeString(directory.resolve("lab.yaml"), document("MultiClusterLab", "test", spec));
    assertThatThrownBy(() -> MultiClusterManifest.read(directory))
        .isInstanceOf(LabException.class)
        .hasMessageContaining(message);
  }

  private void cluster(String name, String fabric, String network) throws IOException {
    var cluster = Files.createDirectory(directory.resolve(name));
    Files.writeString(cluster.resolve("fabric.yaml"), document("Fabric", fabric, ""));
    var spec =
        "sites: [{name: s, subnet: %1$s.0/24}], nodes: [{name: n1, site: s, address: %1$s.2}]"
            .formatted(network);
    Files.writeString(cluster.resolve("lab.yaml"), document("Lab", name, spec));
  }

  private static String document(String kind, String name, String spec) {
    return "{apiVersion: selvedge.io/v1alpha1, kind: %s, metadata: {name: %s}, spec: {%s}}"
        .formatted(kind, name, spec);
  }
}
