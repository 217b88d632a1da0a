// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.images;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.StringReader;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * Writes the software bill of materials (SBOM) of a released file in CycloneDX 1.6 format. The SBOM
 * lists the Debian packages, Go modules, jars, Java runtime or images that the file contains or
 * deploys.
 */
final class Sbom {
  private static final Pattern ARTIFACT =
      Pattern.compile("(?m)^ +([^:\\s]+):([^:]+):jar:(?:([^:]+):)?([^:]+):(?:compile|runtime)\\b");
  private static final Pattern FIELD = Pattern.compile("(?m)^(\\w+): (.*)$");

  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  private record Component(
      String type, String name, String version, String purl, List<Map<String, String>> licenses) {
    Component(String type, String name, String version, String purl) {
      this(type, name, version, purl, List.of());
    }
  }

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
          var name = each.group(2);
          var version = each.group(4);
          var classifier = each.group(3);
          var purl = "pkg:maven/%s/%s@%s".formatted(each.group(1), name, version);
          jars.put(
              name + "-" + version + (classifier == null ? "" : "-" + classifier) + ".jar",
              new Component(
                  "library",
                  name,
                  version,
                  classifier == null ? purl : purl + "?classifier=" + classifier));
        });
  }

  /** Writes the SBOM of a container image. */
  void write(Path file, String image, String version, List<Path> layers) throws IOException {
    writeDocument(file, "container", image, version, componentsIn(layers, version));
  }

  /** Writes the SBOM of an unpacked archive or package, with its Java runtime if it has one. */
  void writeApplication(Path file, String name, String version, Path root) throws IOException {
    var components = new ArrayList<>(componentsIn(List.of(root), version));
    var runtime = root.resolve("usr/lib/selvedge/java/release");
    if (Files.exists(runtime)) {
      var release = new Properties();
      release.load(new StringReader(Files.readString(runtime)));
      var java = release.getProperty("JAVA_VERSION", "").replace("\"", "");
      components.add(
          new Component("platform", "openjdk", java, "pkg:generic/openjdk@" + urlEncode(java)));
    }
    writeDocument(file, "application", name, version, components);
  }

  /** Writes the SBOM of the chart, which lists its images. Each is given as NAME@DIGEST. */
  static void writeChart(Path file, String version, List<String> images) throws IOException {
    var components = new ArrayList<Component>();
    for (var image : images) {
      var parts = image.split("@", 2);
      var purl = "pkg:oci/%s@%s".formatted(parts[0], urlEncode(parts[1]));
      components.add(new Component("container", parts[0], version, purl));
    }
    writeDocument(file, "application", "selvedge-chart", version, components);
  }

  private Collection<Component> componentsIn(List<Path> layers, String version) throws IOException {
    SortedMap<String, Component> components = new TreeMap<>();
    for (var layer : layers) {
      try (var files = Files.walk(layer)) {
        for (var each : files.filter(Files::isRegularFile).toList()) {
          var directory = each.resolveSibling("");
          if (directory.endsWith("status.d") || directory.endsWith("dist/lib")) {
            var component = directory.endsWith("status.d") ? ofPackage(each) : ofJar(each);
            components.put(component.purl(), component);
          } else if (each.endsWith("libstrongswan-selvedge-esp.so")) {
            var purl = "pkg:generic/selvedge-esp@" + urlEncode(version);
            var licenses = List.of(Map.of("expression", "GPL-2.0-or-later"));
            components.put(purl, new Component("library", "selvedge-esp", version, purl, licenses));
          } else if (each.endsWith("go-modules")) {
            for (var module : Files.readAllLines(each)) {
              var parts = module.split("@", 2);
              components.put(
                  module, new Component("library", parts[0], parts[1], "pkg:golang/" + module));
            }
          }
        }
      }
    }
    return components.values();
  }

  private static void writeDocument(
      Path file, String type, String name, String version, Collection<Component> components)
      throws IOException {
    var json = new ObjectMapper();
    var bom =
        json.createObjectNode()
            .put("bomFormat", "CycloneDX")
            .put("specVersion", "1.6")
            .put("version", 1);
    bom.withObject("/metadata/component")
        .put("type", type)
        .put("name", name)
        .put("version", version);
    bom.set("components", json.valueToTree(components));
    Files.writeString(file, bom.toPrettyString() + "\n");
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
    return new Component(
        "library",
        name,
        version,
        "pkg:deb/debian/%s@%s?arch=%s&distro=debian-13&upstream=%s"
            .formatted(
                urlEncode(name),
                urlEncode(version),
                fields.get("Architecture"),
                urlEncode(source)));
  }

  private static String urlEncode(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("%7E", "~");
  }
}
