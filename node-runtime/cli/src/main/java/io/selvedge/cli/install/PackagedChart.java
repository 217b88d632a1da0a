// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.install;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.JarURLConnection;
import java.net.URI;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;

/** The Helm chart that the build copies into the CLI's resources. */
final class PackagedChart {
  private static final String ROOT = "io/selvedge/cli/install/chart/";

  private final SortedSet<String> files = new TreeSet<>();

  PackagedChart() throws IOException {
    var url = resource("Chart.yaml");
    if (url.openConnection() instanceof JarURLConnection connection) {
      connection.setUseCaches(false);
      try (var jar = connection.getJarFile()) {
        jar.stream()
            .filter(entry -> !entry.isDirectory() && entry.getName().startsWith(ROOT))
            .forEach(entry -> files.add(entry.getName().substring(ROOT.length())));
      }
    } else {
      var directory = Objects.requireNonNull(Path.of(URI.create(url.toString())).getParent());
      try (var all = Files.walk(directory)) {
        all.filter(Files::isRegularFile)
            .forEach(file -> files.add(directory.relativize(file).toString()));
      }
    }
  }

  String appVersion() {
    return document("Chart.yaml").path("appVersion").asText();
  }

  List<JsonNode> crds() {
    return files.stream()
        .filter(file -> file.startsWith("crds/"))
        .map(PackagedChart::document)
        .toList();
  }

  /** Parses a YAML file of the chart, such as {@code frameworks/kubeedge.yaml}. */
  static JsonNode document(String file) {
    try (var in = resource(file).openStream()) {
      return ChartValues.parse(new String(in.readAllBytes(), StandardCharsets.UTF_8));
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  void extractTo(Path directory) throws IOException {
    for (var file : files) {
      var target = directory.resolve(file);
      Files.createDirectories(Objects.requireNonNull(target.getParent()));
      try (var in = resource(file).openStream()) {
        Files.copy(in, target);
      }
    }
  }

  private static URL resource(String file) {
    return Objects.requireNonNull(
        PackagedChart.class.getResource("/" + ROOT + file), "the CLI was built without " + file);
  }
}
