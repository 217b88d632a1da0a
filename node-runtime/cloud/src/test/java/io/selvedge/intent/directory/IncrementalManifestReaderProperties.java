// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.directory;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.intent.IntentAssembler;
import io.selvedge.intent.IntentLoadResult;
import io.selvedge.intent.IntentSourceReadResult;
import io.selvedge.intent.LastGoodManifestObjects;
import io.selvedge.intent.manifest.SampleManifests;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/** Checks that processing only the changed files of a directory equals processing all files. */
class IncrementalManifestReaderProperties {
  @Property(tries = 8)
  void incrementalResultEqualsTheCompleteAssembly(@ForAll long seed) throws IOException {
    var path = Files.createTempDirectory("manifests");
    try {
      compare(path, new Random(seed));
    } finally {
      try (var files = Files.list(path)) {
        for (var file : files.toList()) {
          Files.delete(file);
        }
      }
      Files.delete(path);
    }
  }

  private static void compare(Path path, Random random) throws IOException {
    Files.writeString(path.resolve("fabric.yaml"), SampleManifests.fabricOf(0));
    Files.writeString(
        path.resolve("pod.yaml"),
        "{ apiVersion: v1, kind: Pod, metadata: { name: p }, spec: { nodeName: n1 } }");
    var directory = new ManifestDirectoryReader(path);
    var reader = new IncrementalManifestReader(directory);
    var cache = new IntentAssembler.Cache();
    var last = LastGoodManifestObjects.EMPTY;
    for (int step = 0; step < 80; step++) {
      int number = random.nextInt(3);
      var file = path.resolve(number + ".yaml");
      switch (random.nextInt(20)) {
        case 0, 1 -> Files.deleteIfExists(file);
        case 2 -> Files.writeString(file, "kind: [");
        default -> Files.writeString(file, text(number, random));
      }
      var all = (IntentSourceReadResult.Snapshot) directory.declared();

      var read = (IntentSourceReadResult.Snapshot) reader.declared();
      var result = IntentAssembler.assemble("intent", read, last, cache);

      assertThat(read.declarations()).containsExactlyInAnyOrderElementsOf(all.declarations());
      assertThat(result).isEqualTo(IntentAssembler.assemble("intent", all, last));
      last = ((IntentLoadResult.Loaded) result).good();
    }
  }

  /** Returns objects on varying lines. A node is sometimes also declared in another file. */
  private static String text(int file, Random random) {
    var documents = new ArrayList<String>();
    for (int node = 1; node <= 6; node++) {
      if (node % 3 == file ? random.nextInt(4) > 0 : random.nextInt(60) == 0) {
        documents.add(
            """
            apiVersion: v1
            kind: Node
            metadata: { name: n%d, labels: { node-role.kubernetes.io/edge: "" } }
            spec: { podCIDRs: [10.244.%d.0/24] }
            """
                .formatted(node, random.nextInt(30) == 0 ? 1 : node));
      }
    }
    documents.add(
        """
        apiVersion: fabedge.io/v1alpha1
        kind: Community
        metadata: { name: c%d }
        spec: { members: [beijing.n%d] }
        """
            .formatted(file, 1 + random.nextInt(6)));
    return String.join("---\n", documents);
  }
}
