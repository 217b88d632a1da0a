// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.images;

import com.github.packageurl.MalformedPackageURLException;
import com.github.packageurl.PackageURLBuilder;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.cyclonedx.Version;
import org.cyclonedx.exception.GeneratorException;
import org.cyclonedx.generators.BomGeneratorFactory;
import org.cyclonedx.model.Bom;
import org.cyclonedx.model.Component;
import org.cyclonedx.model.LicenseChoice;
import org.cyclonedx.model.Metadata;
import org.cyclonedx.model.license.Expression;

/**
 * Writes the software bill of materials (SBOM) of a released file in CycloneDX 1.6 format. The SBOM
 * lists the Debian packages, Go modules, jars, Java runtime or images that the file contains or
 * deploys.
 */
final class Sbom {
  private static final Pattern ARTIFACT =
      Pattern.compile("(?m)^ +([^:\\s]+):([^:]+):jar:(?:([^:]+):)?([^:]+):(?:compile|runtime)\\b");
  private static final Pattern FIELD = Pattern.compile("(?m)^(\\w+): (.*)$");

  /** The Maven dependencies of the build, keyed by jar file name. */
  private final Map<String, Component> jars = new HashMap<>();

  /**
   * Reads the list of libraries that may appear in an image.
   *
   * @param libraries the output file of Maven's {@code dependency:list}
   */
  Sbom(Path libraries) throws IOException {
    ARTIFACT
        .matcher(Files.readString(libraries))
        .results()
        .forEach(each -> {
          var classifier = each.group(3);
          var purl = purl("maven", each.group(2), each.group(4)).withNamespace(each.group(1));
          if (classifier != null) {
            purl.withQualifier("classifier", classifier);
          }
          var suffix = classifier == null ? "" : "-" + classifier;
          jars.put(
              each.group(2) + "-" + each.group(4) + suffix + ".jar",
              component(Component.Type.LIBRARY, purl));
        });
  }

  /** Writes the SBOM of a container image. */
  void write(Path file, String image, String version, List<Path> layers) throws IOException {
    writeDocument(file, Component.Type.CONTAINER, image, version, componentsIn(layers, version));
  }

  /** Writes the SBOM of an unpacked archive or package, with its Java runtime if it has one. */
  void writeApplication(Path file, String name, String version, Path root) throws IOException {
    var components = new ArrayList<>(componentsIn(List.of(root), version));
    var runtime = root.resolve("usr/lib/selvedge/java/release");
    if (Files.exists(runtime)) {
      var release = new Properties();
      release.load(new StringReader(Files.readString(runtime)));
      var java = release.getProperty("JAVA_VERSION", "").replace("\"", "");
      components.add(component(Component.Type.PLATFORM, purl("generic", "openjdk", java)));
    }
    writeDocument(file, Component.Type.APPLICATION, name, version, components);
  }

  /** Writes the SBOM of the chart, which lists its images. Each is given as NAME@DIGEST. */
  static void writeChart(Path file, String version, List<String> images) throws IOException {
    var components = new ArrayList<Component>();
    for (var image : images) {
      var parts = image.split("@", 2);
      var component = component(Component.Type.CONTAINER, purl("oci", parts[0], parts[1]));
      component.setVersion(version);
      components.add(component);
    }
    writeDocument(file, Component.Type.APPLICATION, "selvedge-chart", version, components);
  }

  private List<Component> componentsIn(List<Path> layers, String version) throws IOException {
    var components = new TreeSet<>(Comparator.comparing(Component::getPurl));
    for (var layer : layers) {
      try (var files = Files.walk(layer)) {
        for (var each : files.filter(Files::isRegularFile).toList()) {
          var directory = each.resolveSibling("");
          if (directory.endsWith("status.d")) {
            components.add(ofPackage(each));
          } else if (directory.endsWith("dist/lib")) {
            components.add(ofJar(each));
          } else if (each.endsWith("libstrongswan-selvedge-esp.so")) {
            var plugin =
                component(Component.Type.LIBRARY, purl("generic", "selvedge-esp", version));
            var license = new LicenseChoice();
            license.addExpression(new Expression("GPL-2.0-or-later"));
            plugin.setLicenses(license);
            components.add(plugin);
          } else if (each.endsWith("go-modules")) {
            for (var module : Files.readAllLines(each)) {
              var parts = module.split("@", 2);
              var component = component(Component.Type.LIBRARY, parts[0], parts[1]);
              component.setPurl("pkg:golang/" + module);
              components.add(component);
            }
          }
        }
      }
    }
    return List.copyOf(components);
  }

  private static void writeDocument(
      Path file, Component.Type type, String name, String version, List<Component> components)
      throws IOException {
    var metadata = new Metadata();
    metadata.setTimestamp(null); // The build is reproducible.
    metadata.setComponent(component(type, name, version));
    var bom = new Bom();
    bom.setMetadata(metadata);
    bom.setComponents(components);
    try {
      Files.writeString(
          file, BomGeneratorFactory.createJson(Version.VERSION_16, bom).toJsonString(true) + "\n");
    } catch (GeneratorException failed) {
      throw new IOException("failed to write " + file, failed);
    }
  }

  private Component ofJar(Path jar) throws IOException {
    var component = jars.get(jar.toFile().getName());
    if (component == null) {
      throw new IOException(
          jar + " is not a dependency of this build; run './mvnw clean' to remove it");
    }
    return component;
  }

  private static Component ofPackage(Path control) throws IOException {
    var fields = new HashMap<String, String>();
    FIELD
        .matcher(Files.readString(control))
        .results()
        .forEach(each -> fields.put(each.group(1), each.group(2)));
    var name = fields.getOrDefault("Package", "");
    var version = fields.getOrDefault("Version", "");
    var source = fields.getOrDefault("Source", name).replaceFirst(" .*", "");
    return component(
        Component.Type.LIBRARY,
        purl("deb", name, version)
            .withNamespace("debian")
            .withQualifier("arch", fields.get("Architecture"))
            .withQualifier("distro", "debian-13")
            .withQualifier("upstream", source));
  }

  private static PackageURLBuilder purl(String type, String name, String version) {
    return PackageURLBuilder.aPackageURL().withType(type).withName(name).withVersion(version);
  }

  private static Component component(Component.Type type, PackageURLBuilder purl) {
    var component = component(type, purl.getName(), purl.getVersion());
    try {
      component.setPurl(purl.build().canonicalize());
    } catch (MalformedPackageURLException invalid) {
      throw new IllegalArgumentException(invalid);
    }
    return component;
  }

  private static Component component(Component.Type type, String name, String version) {
    var component = new Component();
    component.setType(type);
    component.setName(name);
    component.setVersion(version);
    return component;
  }
}
