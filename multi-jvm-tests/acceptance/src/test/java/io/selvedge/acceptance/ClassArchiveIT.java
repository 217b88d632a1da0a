// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.cli.node.NodeMain;
import io.selvedge.lab.ProcessRunner;
import io.selvedge.testkit.SharesFixture;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that the nodes' class archives contain what a node loads, and that they are optional. */
@Tag("lab")
@SharesFixture("demo-lab")
class ClassArchiveIT extends SharedDemoLab {
  private static final Path DIST = Path.of(System.getProperty("selvedge.dist"));
  private static final Path BIN = Path.of(System.getProperty("java.home"), "bin");

  /** Matches the numbers of loaded and archived classes in the output of VM.metaspace. */
  private static final Pattern CLASSES = Pattern.compile("(\\d+) classes \\((\\d+) shared\\)");

  @TempDir private Path directory;

  /**
   * The JVM's count includes array classes and generated classes. With current lists, 9% of an
   * edge's classes and 12% of a cloud node's classes are therefore not archived. The limits apply
   * to nodes that have just started, so this class must be the first to use the lab.
   */
  @Test
  void nodesLoadFewClassesFromOutsideTheArchive() {
    fabric.awaitAkkaCluster();
    for (var node : List.of("edge4", "cloud1")) {
      long pid = fabric.lab().process(node).pid().orElseThrow();
      var counts = CLASSES.matcher(run(BIN + "/jcmd", "" + pid, "VM.metaspace"));
      assertThat(counts.find()).isTrue();
      int loaded = Integer.parseInt(counts.group(1));
      assertThat(loaded - Integer.parseInt(counts.group(2)))
          .as("unarchived classes on %s; run multi-jvm-tests/record-classes.sh", node)
          .isLessThan(loaded / (node.equals("edge4") ? 8 : 6));
    }
  }

  @Test
  void jvmStartsWithOutdatedCorruptOrMissingArchive() throws IOException {
    var archive = Files.copy(DIST.resolve("node.jsa"), directory.resolve("node.jsa"));
    Files.createSymbolicLink(directory.resolve("lib"), DIST.resolve("lib"));
    var jar = Files.copy(DIST.resolve("edge.jar"), directory.resolve("edge.jar"));
    Files.setLastModifiedTime(jar, FileTime.fromMillis(0));
    assertStarts(archive, jar);

    Files.writeString(archive, "corrupt");
    assertStarts(archive, jar);

    Files.delete(archive);
    assertStarts(archive, jar);
  }

  private static void assertStarts(Path archive, Path jar) {
    assertThat(
            run(
                BIN + "/java",
                "@" + DIST.resolve("node.jvmoptions"),
                "-XX:SharedArchiveFile=" + archive,
                "-cp",
                jar.toString(),
                NodeMain.class.getName(),
                "version"))
        .startsWith("selvedge ");
  }

  private static String run(String... command) {
    return ProcessRunner.runOrThrow(List.of(command), "");
  }
}
