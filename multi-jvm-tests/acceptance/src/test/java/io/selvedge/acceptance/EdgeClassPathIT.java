// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.jar.Attributes;
import java.util.jar.JarFile;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests which classes are available to edge and cloud nodes. An edge can load only the jars that
 * the manifest of {@code edge.jar} lists.
 */
@Tag("packaging")
class EdgeClassPathIT {
  private static final Path DIST = Path.of(System.getProperty("selvedge.dist"));

  /**
   * Path prefixes of classes that an edge must not have, because only the authority, the tests or
   * the command-line tools need them.
   */
  private static final List<String> EXCLUDED_FROM_EDGE =
      List.of(
          "akka/cluster/ddata/Replicator.class",
          "akka/cluster/sharding/",
          "akka/cluster/singleton/",
          "akka/http/",
          "akka/persistence/",
          "akka/projection/",
          "com/fasterxml/jackson/databind/",
          "com/fasterxml/jackson/dataformat/yaml/",
          "com/zaxxer/hikari/",
          "io/fabric8/",
          "io/selvedge/actors/",
          "io/selvedge/api/",
          "io/selvedge/authority/",
          "io/selvedge/intent/",
          "io/selvedge/kube/",
          "io/selvedge/lab/",
          "io/selvedge/sim/",
          "org/bouncycastle/cert/",
          "org/flywaydb/",
          "org/h2/",
          "org/junit/",
          "org/postgresql/",
          "org/snakeyaml/",
          "org/yaml/",
          "slick/");

  private static final Predicate<String> DEVELOPER_TOOL =
      Pattern.compile(
              "^(io/selvedge/(bench|devtools|fuzz|lab|postgres|sim|testkit)"
                  + "|com/code_intelligence|net/jqwik|org/junit|org/openjdk/jmh)/")
          .asPredicate();

  @Test
  void edgeJarExcludesAuthorityAndLabClasses() throws IOException {
    var classes = classes(DIST.resolve("edge.jar"));
    assertThat(classes)
        .contains("io/selvedge/node/NodeAgent.class", "akka/cluster/Cluster.class")
        .contains("io/selvedge/driver/CommandRunner.class")
        .noneMatch(name -> name.matches("io/selvedge/cli/[^/]+"))
        .noneMatch(name -> EXCLUDED_FROM_EDGE.stream().anyMatch(name::startsWith));
  }

  @Test
  void cloudJarIncludesAuthorityButNotLab() throws IOException {
    assertThat(classes(DIST.resolve("cloud.jar")))
        .contains("io/selvedge/node/NodeAgent.class", "io/selvedge/authority/CloudAuthority.class")
        .noneMatch(name -> name.startsWith("io/selvedge/lab/"))
        .noneMatch(name -> name.startsWith("io/selvedge/sim/"));
  }

  /** The images contain the jars that these manifests list. */
  @Test
  void shippedManifestsListNoDeveloperTools() throws IOException {
    for (var jar : List.of("edge.jar", "cloud.jar", "selvedge.jar")) {
      assertThat(classes(DIST.resolve(jar))).as(jar).noneMatch(DEVELOPER_TOOL);
    }
  }

  /** The Debian package contains the whole distribution except its {@code dev} directory. */
  @Test
  void onlyTheDevDirectoryContainsDeveloperTools() throws IOException {
    try (var files = Files.walk(DIST)) {
      for (var jar : files.filter(file -> file.toString().endsWith(".jar")).toList()) {
        assertThat(entries(jar).stream().anyMatch(DEVELOPER_TOOL))
            .as("%s contains developer tools", jar)
            .isEqualTo(jar.startsWith(DIST.resolve("dev")));
      }
    }
  }

  private static List<String> classes(Path jar) throws IOException {
    var names = new ArrayList<>(entries(jar));
    try (var file = new JarFile(jar.toFile())) {
      var attributes = file.getManifest().getMainAttributes();
      var classPath = requireNonNull(attributes.getValue(Attributes.Name.CLASS_PATH));
      for (var library : classPath.split(" ", -1)) {
        names.addAll(entries(DIST.resolve(library)));
      }
    }
    return names;
  }

  private static List<String> entries(Path jar) throws IOException {
    try (var file = new JarFile(jar.toFile())) {
      return file.stream().map(entry -> entry.getName()).toList();
    }
  }
}
