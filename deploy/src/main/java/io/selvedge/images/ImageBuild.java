// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.images;

import com.google.cloud.tools.jib.api.Containerizer;
import com.google.cloud.tools.jib.api.TarImage;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;

/**
 * Writes an OCI archive for each container image and an SBOM for each of its architectures, and
 * prints the image sizes.
 *
 * <p>The arguments are the directory that contains {@code layers/ARCHITECTURE/LAYER}, the version,
 * and the file that lists the libraries of the build.
 */
public final class ImageBuild {
  private ImageBuild() {}

  public static void main(String[] arguments) throws Exception {
    var out = Path.of(arguments[0]);
    var version = arguments[1];
    var sbom = new Sbom(Path.of(arguments[2]));
    var work = out.resolve("layers");
    List<Path> architectures;
    try (var directories = Files.list(work)) {
      architectures = directories.sorted().toList();
    }
    System.out.printf("%-21s%-34s%s%n", "IMAGE", "COMPRESSED", "DIGEST");
    for (var image : ShippedImage.values()) {
      var archive = new OciArchive();
      var sizes = new StringBuilder();
      for (var directory : architectures) {
        var architecture = directory.toFile().getName();
        var singleArchTar = work.resolve("single.tar");
        image
            .containerBuilder(directory, version)
            .containerize(
                Containerizer.to(TarImage.at(singleArchTar).named(image.imageName()))
                    .setOfflineMode(true)
                    .setBaseImageLayersCache(work.resolve("cache"))
                    .setApplicationLayersCache(work.resolve("cache")));
        sizes.append(
            String.format(
                Locale.ROOT,
                "%s %.1f MB  ",
                architecture,
                archive.add(singleArchTar, architecture) / 1e6));
        sbom.write(
            out.resolve("%s.%s.cdx.json".formatted(image.imageName(), architecture)),
            image.imageName(),
            version,
            image.layers(directory));
      }
      var digest =
          archive.write(out.resolve(image.imageName() + ".tar"), image.imageName(), version);
      System.out.printf("%-21s%-34s%s%n", image.imageName(), sizes, digest);
    }
  }
}
