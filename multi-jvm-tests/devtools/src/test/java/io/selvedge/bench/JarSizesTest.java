// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.jar.Attributes;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import java.util.zip.ZipEntry;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests measuring the size of a class path, including jars referenced by a jar's manifest. */
class JarSizesTest {
  @TempDir private Path directory = Path.of("");

  @Test
  void countsJarsReferencedByManifestsOnce() throws IOException {
    var library = jar("lib/library.jar", "org/example/Thing.class", "");
    var core = jar("lib/core.jar", "io/selvedge/Core.class", "library.jar gone.jar");
    var edge = jar("edge.jar", "io/selvedge/Edge.class", "lib/core.jar lib/library.jar");

    assertThat(JarSizes.of(List.of(edge)))
        .isEqualTo(new JarSizes(Files.size(edge) + Files.size(core), Files.size(library)));
  }

  private Path jar(String name, String type, String classPath) throws IOException {
    var manifest = new Manifest();
    manifest.getMainAttributes().put(Attributes.Name.MANIFEST_VERSION, "1.0");
    manifest.getMainAttributes().put(Attributes.Name.CLASS_PATH, classPath);
    var file = directory.resolve(name);
    Files.createDirectories(file.resolveSibling(""));
    try (var jar = new JarOutputStream(Files.newOutputStream(file), manifest)) {
      jar.putNextEntry(new ZipEntry(type));
    }
    return file;
  }
}
