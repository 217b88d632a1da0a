// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.manifest;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.intent.IntentLoadResult;
import io.selvedge.intent.directory.ManifestDirectoryReader;
import io.selvedge.intent.directory.ManifestDirectoryReaderTest;
import io.selvedge.model.IpAddress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that the examples in {@code docs/reference/manifests.md} form a valid fabric, and that its
 * example error matches the real message.
 */
class ManifestsPageTest {
  private static final Pattern BLOCK = Pattern.compile("(?s)```yaml\n(.*?)```");
  private static final Pattern ERROR = Pattern.compile("(?m)^! (nodes.yaml:.*)$");

  @TempDir private Path directory;

  @Test
  void examplesAndErrorMessageMatchImplementation() throws IOException {
    var page = Files.readString(Path.of("../../docs/reference/manifests.md"));
    var blocks = BLOCK.matcher(page).results().map(block -> block.group(1)).toList();
    for (int i = 0; i < blocks.size(); i++) {
      Files.writeString(directory.resolve(i == 0 ? "nodes.yaml" : i + ".yaml"), blocks.get(i));
    }

    var intent = ManifestDirectoryReaderTest.loaded(read());
    assertThat(intent.nodes().keySet()).containsExactly("cloud1", "edge1");
    assertThat(intent.communities().values())
        .flatExtracting(community -> community.members())
        .containsExactly("beijing.cloud1", "beijing.edge1");

    var wrong = blocks.getFirst().replace("10.244.1.0/24", "10.244.1.0/33");
    Files.writeString(directory.resolve("nodes.yaml"), wrong);
    assertThat(ERROR.matcher(page).results().map(error -> error.group(1)))
        .containsExactly(read().errors().getFirst().toString());
  }

  private IntentLoadResult read() {
    return new ManifestDirectoryReader(directory)
        .read(_ -> List.of(IpAddress.parse("203.0.113.9")));
  }
}
