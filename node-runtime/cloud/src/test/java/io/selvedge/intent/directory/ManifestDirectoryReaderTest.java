// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.directory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.selvedge.intent.IntentLoadResult;
import io.selvedge.intent.ManifestError;
import io.selvedge.intent.manifest.UnvalidatedManifestObject;
import io.selvedge.intent.manifest.YamlField;
import io.selvedge.model.Cidr;
import io.selvedge.model.Intent;
import io.selvedge.model.Intent.CommunityIntent;
import io.selvedge.model.Intent.NodeIntent;
import io.selvedge.model.Intent.PodPool;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

public class ManifestDirectoryReaderTest {
  static final Path DEMO = Path.of("../../examples/demo");

  @TempDir Path temp;
  private Path directory;

  @BeforeEach
  void copyTheDemo() throws IOException {
    directory = copyDemo(temp.resolve("intent"));
  }

  static Path copyDemo(Path to) throws IOException {
    Files.createDirectories(to);
    for (String name : new String[] {"fabric.yaml", "nodes.yaml", "communities.yaml"}) {
      Files.copy(DEMO.resolve(name), to.resolve(name));
    }
    return to;
  }

  @Test
  void readsTheDemo() {
    var intent = loaded(new ManifestDirectoryReader(DEMO).read());

    assertThat(intent.fabric().cluster()).isEqualTo("beijing");
    assertThat(intent.nodes().keySet())
        .containsExactly("cloud1", "edge1", "edge2", "edge3", "edge4");
    assertThat(intent.nodes().get("edge4")).returns("edge4", NodeIntent::site);
    assertThat(intent.communities().get("line-2"))
        .returns(new TreeSet<>(Set.of("beijing.edge3", "beijing.edge4")), CommunityIntent::members);
  }

  static Stream<Arguments> inconsistentEdits() {
    return Stream.of(
        inconsistentEdit(
            "nodes.yaml",
            "10.244.2.0/24",
            "10.244.1.128/25",
            "spec.podCIDRs[0]",
            "overlaps 10.244.1.0/24 of Node edge1, declared at nodes.yaml:23"),
        inconsistentEdit(
            "nodes.yaml", "10.244.2.0/24", "10.1.0.0/24", "spec.podCIDRs[0]", "outside"),
        inconsistentEdit("nodes.yaml", "name: edge2", "name: edge1", "metadata.name", "already"),
        inconsistentEdit(
            "fabric.yaml",
            "10.96.0.0/16",
            "10.244.128.0/17",
            "spec.serviceCIDRs[0]",
            "overlaps 10.244.0.0/16"),
        inconsistentEdit(
            "fabric.yaml",
            "node: cloud1",
            "node: cloud9",
            "spec.connectors[0].node",
            "Node cloud9 does not exist"),
        inconsistentEdit(
            "fabric.yaml",
            "node: cloud1",
            "node: edge1",
            "spec.connectors[0].node",
            "is not a connector"),
        inconsistentEdit(
            "communities.yaml",
            "beijing.edge3",
            "beijing.edge9",
            "spec.members[0]",
            "Node edge9 does not exist"),
        inconsistentEdit(
            "communities.yaml",
            "beijing.edge3",
            "tianjin.edge3",
            "spec.members[0]",
            "there is no Cluster named tianjin"),
        inconsistentEdit("communities.yaml", "line-2", "line-1", "metadata.name", "already"),
        inconsistentEdit(
            "nodes.yaml",
            "podCIDRs: [10.244.2.0/24]",
            "podcidrs: [10.244.2.0/24]",
            "metadata.name",
            "Node edge2 has no pod CIDR yet"),
        inconsistentEdit(
            "fabric.yaml", "connectors:", pools("10.1.0.0/16"), "spec.podPools[0].cidr", "outside"),
        inconsistentEdit(
            "fabric.yaml",
            "connectors:",
            pools("10.244.128.0/17", "10.244.192.0/18"),
            "spec.podPools[1].cidr",
            "overlaps 10.244.128.0/17 in spec.podPools[0]"));
  }

  private static String pools(String... cidrs) {
    var pools = new StringBuilder("podPools:\n");
    for (var cidr : cidrs) {
      pools.append("    - { cidr: %s, maskSize: 24 }\n".formatted(cidr));
    }
    return pools + "  connectors:";
  }

  @Test
  void acceptsEdgeWithoutPodCidrWhenFabricHasPools() throws IOException {
    edit("fabric.yaml", "connectors:", pools("10.244.128.0/17"));
    edit("nodes.yaml", "spec:\n  podCIDRs: [10.244.2.0/24]\n", "");

    var intent = loaded(new ManifestDirectoryReader(directory).read());

    assertThat(intent.nodes().get("edge2")).returns(new TreeSet<>(), NodeIntent::podCidrs);
    assertThat(intent.fabric().podPools())
        .containsExactly(new PodPool(Cidr.parse("10.244.128.0/17"), 24));
  }

  private void edit(String file, String old, String now) throws IOException {
    String text = Files.readString(directory.resolve(file));
    assertThat(text).contains(old);
    Files.writeString(directory.resolve(file), text.replace(old, now));
  }

  private static Arguments inconsistentEdit(
      String file, String old, String now, String field, String problem) {
    return Arguments.of(file, old, now, field, problem);
  }

  @ParameterizedTest
  @MethodSource("inconsistentEdits")
  void rejectsInconsistentManifests(
      String file, String old, String now, String field, String problem) throws IOException {
    edit(file, old, now);

    var rejected = (IntentLoadResult.Rejected) new ManifestDirectoryReader(directory).read();

    var error = rejected.errors().getFirst();
    assertThat(error.file()).isEqualTo(file);
    assertThat(error.field()).isEqualTo(field);
    assertThat(error.problem()).contains(problem);
    assertThat(error.fix()).isNotBlank();
  }

  @Test
  void reportsOnlyTheUnparsableFile() throws IOException {
    Files.writeString(directory.resolve("nodes.yaml"), "kind: [");

    var rejected = (IntentLoadResult.Rejected) new ManifestDirectoryReader(directory).read();

    assertThat(rejected.errors()).extracting(ManifestError::file).containsExactly("nodes.yaml");
  }

  @Test
  void rejectsMissingOrDuplicateFabric() throws IOException {
    String second = Files.readString(directory.resolve("fabric.yaml")).replace("beijing", "other");
    Files.writeString(directory.resolve("second.yaml"), second);
    var two = (IntentLoadResult.Rejected) new ManifestDirectoryReader(directory).read();
    assertThat(two.errors())
        .extracting(ManifestError::fix)
        .containsExactly("declare exactly one Fabric");

    Files.delete(directory.resolve("second.yaml"));
    Files.delete(directory.resolve("fabric.yaml"));
    var none = (IntentLoadResult.Rejected) new ManifestDirectoryReader(directory).read();
    assertThat(none.errors()).singleElement().matches(e -> e.problem().contains("no Fabric"));
  }

  @Test
  void treatsEmptyOrMissingDirectoryAsUnreadable() throws IOException {
    var empty = Files.createDirectory(temp.resolve("empty"));

    assertThat(new ManifestDirectoryReader(empty).read())
        .isInstanceOf(IntentLoadResult.Unreadable.class);
    assertThat(new ManifestDirectoryReader(temp.resolve("missing")).read())
        .isInstanceOf(IntentLoadResult.Unreadable.class);
    assertThat(new ManifestDirectoryReader(directory.resolve("fabric.yaml")).read())
        .isInstanceOf(IntentLoadResult.Unreadable.class);
  }

  @Test
  void ignoresTemporaryFilesOfEditors() throws IOException {
    for (String name : new String[] {".nodes.yaml.swp", ".#a.yaml", "a.yaml~", "b.tmp"}) {
      Files.writeString(directory.resolve(name), "kind: [");
    }
    Files.createDirectory(directory.resolve("below.yaml"));

    assertThat(new ManifestDirectoryReader(directory).read())
        .isInstanceOf(IntentLoadResult.Loaded.class);
  }

  @Test
  void rejectsFileThatIsNotUtf8() throws IOException {
    Files.write(directory.resolve("latin.yaml"), new byte[] {'a', ':', ' ', (byte) 0xe9});

    var rejected = (IntentLoadResult.Rejected) new ManifestDirectoryReader(directory).read();

    assertThat(rejected.errors()).extracting(ManifestError::file).containsExactly("latin.yaml");
  }

  @Test
  void rejectsOversizedFile() throws IOException {
    var file = directory.resolve("long.yaml");
    Files.writeString(file, "#".repeat(YamlField.LENGTH_MAX));
    assertThat(new ManifestDirectoryReader(directory).read().errors())
        .singleElement()
        .matches(error -> error.problem().equals("contains no objects"));

    Files.writeString(file, "#".repeat(YamlField.LENGTH_MAX + 1));
    assertThat(new ManifestDirectoryReader(directory).read().errors())
        .singleElement()
        .hasToString("long.yaml:1:1: is larger than 4 MiB; split it into several files");
    assertThatThrownBy(() -> UnvalidatedManifestObject.of(file)).hasMessageContaining("4 MiB");
  }

  public static Intent loaded(IntentLoadResult reading) {
    assertThat(reading).isInstanceOf(IntentLoadResult.Loaded.class);
    return ((IntentLoadResult.Loaded) reading).intent();
  }
}
