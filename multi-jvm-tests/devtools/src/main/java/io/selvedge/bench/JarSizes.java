// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.lab.LabException;
import io.selvedge.lab.ProcessRunner;
import java.io.File;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Properties;
import java.util.Set;
import java.util.jar.Attributes;
import java.util.jar.JarFile;
import java.util.stream.Stream;
import java.util.zip.ZipFile;

/**
 * The total size of the jars on a JVM's class path and module path.
 *
 * @param own the size of Selvedge's jars, in bytes
 * @param libraries the size of all other jars, in bytes
 */
record JarSizes(long own, long libraries) {
  private static final String OWN_PACKAGES = "io/selvedge/";

  /**
   * Measures the jars of a running JVM. The paths are queried with jcmd, because only the JVM knows
   * how its wildcards and option files were expanded.
   */
  static JarSizes of(long jvm) {
    var jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
    var answer = ProcessRunner.run(List.of(jcmd, Long.toString(jvm), "VM.system_properties"), "");
    try {
      var properties = new Properties();
      properties.load(new StringReader(answer.out()));
      return of(
          Stream.of("java.class.path", "jdk.module.path")
              .map(name -> properties.getProperty(name, ""))
              .flatMap(path -> Stream.of(path.split(File.pathSeparator, -1)))
              .filter(jar -> jar.endsWith(".jar"))
              .map(Path::of)
              .toList());
    } catch (IOException unreadable) {
      throw new LabException("failed to read the jars of process " + jvm, unreadable);
    }
  }

  static JarSizes of(List<Path> classPath) throws IOException {
    long own = 0;
    long libraries = 0;
    for (var jar : withDependencies(classPath)) {
      try (var zip = new ZipFile(jar.toFile())) {
        boolean isSelvedge =
            zip.stream().anyMatch(entry -> entry.getName().startsWith(OWN_PACKAGES));
        own += isSelvedge ? Files.size(jar) : 0;
        libraries += isSelvedge ? 0 : Files.size(jar);
      }
    }
    return new JarSizes(own, libraries);
  }

  /**
   * Returns the given jars and all jars that their manifests reference, transitively (JAR File
   * Specification, Class-Path).
   */
  private static Set<Path> withDependencies(List<Path> classPath) throws IOException {
    var found = new LinkedHashSet<Path>();
    var waiting = new ArrayDeque<>(classPath);
    while (!waiting.isEmpty()) {
      var jar = waiting.removeFirst().toAbsolutePath().normalize();
      if (Files.exists(jar) && found.add(jar)) {
        try (var file = new JarFile(jar.toFile())) {
          var manifest = file.getManifest();
          var referenced =
              manifest == null
                  ? null
                  : manifest.getMainAttributes().getValue(Attributes.Name.CLASS_PATH);
          if (referenced != null) {
            Stream.of(referenced.split(" ", -1))
                .filter(name -> !name.isBlank())
                .map(jar::resolveSibling)
                .forEach(waiting::add);
          }
        }
      }
    }
    return found;
  }
}
