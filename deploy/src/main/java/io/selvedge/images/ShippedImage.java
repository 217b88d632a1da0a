// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.images;

import com.google.cloud.tools.jib.api.Jib;
import com.google.cloud.tools.jib.api.JibContainerBuilder;
import com.google.cloud.tools.jib.api.buildplan.AbsoluteUnixPath;
import com.google.cloud.tools.jib.api.buildplan.FileEntriesLayer;
import com.google.cloud.tools.jib.api.buildplan.FilePermissions;
import com.google.cloud.tools.jib.api.buildplan.ImageFormat;
import com.google.cloud.tools.jib.api.buildplan.Platform;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * A container image that Selvedge releases. Each image is built from scratch, and the layers that
 * change least often come first.
 */
enum ShippedImage {
  EDGE("/usr/lib/selvedge/bin/entrypoint", "tools java edge-libraries edge edge-archive"),
  CLOUD(
      "/usr/lib/selvedge/bin/entrypoint",
      "tools java edge-libraries cloud-libraries edge cloud cloud-archive"),
  STRONGSWAN("/provide", "strongswan");

  /**
   * The unprivileged default user and group of the images. A pod that needs more privileges must
   * request them in its spec.
   */
  private static final String NON_ROOT_USER = "65532:65532";

  private static final Map<String, String> ENVIRONMENT =
      new TreeMap<>(
          Map.of(
              "PATH", "/usr/bin:/bin",
              "XTABLES_LOCKFILE", "/proc/1/root/run/xtables.lock"));

  private final String entrypoint;
  private final String layers;

  ShippedImage(String entrypoint, String layers) {
    this.entrypoint = entrypoint;
    this.layers = layers;
  }

  String imageName() {
    return "selvedge-" + name().toLowerCase(Locale.ROOT);
  }

  /**
   * Returns the layer directories of this image for one architecture. Class data sharing (CDS)
   * archive layers are optional and are skipped if they do not exist.
   */
  List<Path> layers(Path architecture) {
    return Stream.of(layers.split(" "))
        .map(architecture::resolve)
        .filter(layer -> Files.exists(layer) || !layer.toString().endsWith("-archive"))
        .toList();
  }

  JibContainerBuilder containerBuilder(Path architecture, String version) throws IOException {
    var image =
        Jib.fromScratch()
            .setFormat(ImageFormat.OCI)
            .setPlatforms(Set.of(new Platform(architecture.toFile().getName(), "linux")))
            .setUser(NON_ROOT_USER)
            .setEntrypoint(entrypoint)
            .setEnvironment(ENVIRONMENT)
            .addLabel("org.opencontainers.image.title", imageName())
            .addLabel("org.opencontainers.image.version", version);
    for (var layer : layers(architecture)) {
      image.addFileEntriesLayer(layer(layer));
    }
    return image;
  }

  private static FileEntriesLayer layer(Path directory) throws IOException {
    var layer = FileEntriesLayer.builder().setName(directory.toFile().getName());
    try (var files = Files.walk(directory)) {
      files
          .filter(Files::isRegularFile)
          .forEach(file ->
              layer.addEntry(
                  file,
                  AbsoluteUnixPath.get("/" + directory.relativize(file)),
                  FilePermissions.fromOctalString(Files.isExecutable(file) ? "755" : "644")));
    }
    return layer.build();
  }
}
