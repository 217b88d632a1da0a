// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.PodIdentity;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that the authority reads the pods and policies of {@code examples/network-policy}. Needs
 * ip(8).
 */
@Tag("kernel")
class LabPodManifestsTest {
  private static final Path EXAMPLE = Path.of("../../examples/network-policy");

  @Test
  void declaresPodsWithTheUidOfTheirSandboxes(@TempDir Path base) throws IOException {
    var paths = new LabPaths(base, "example");
    Files.createDirectories(paths.intent());
    var example = LabManifests.read(EXAMPLE);
    example.copyInto(paths.intent(), List.of(example.labFile()));
    LabManifests.read(EXAMPLE.resolve("policies")).copyInto(paths.intent(), List.of());
    var lab =
        new Lab(
            paths,
            example.topology(),
            new LabFabricDescription("cloud1", List.of(), new TreeMap<>()));
    var manifests = new LabPodManifests(paths);
    var db = lab.topology().pod("db");

    manifests.declare(lab, db);
    manifests.declare(lab, new LabTopology.Pod("plain", "edge1"));

    var intent = OfflineLabEnroller.intent(paths).policies();
    assertThat(intent.policies()).containsOnlyKeys("shop/deny-all", "shop/web-to-db", "monitoring");
    assertThat(intent.podsByNode().getOrDefault("edge1", new TreeMap<>()).values())
        .containsExactly(
            new PodIdentity(
                "shop",
                "db",
                manifests.uid(db.withNode("edge2")),
                new TreeMap<>(db.labels()),
                db.ports(),
                List.of()));
  }
}
