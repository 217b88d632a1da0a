// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.images;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * Writes the SBOMs of the CLI archive, the Debian packages and the chart.
 *
 * <p>The arguments are the version; the file that lists the libraries of the build; the SBOM file
 * of the chart; the chart's images as {@code NAME@DIGEST}, separated by spaces; and, for each
 * archive or package, its name, its SBOM file and its unpacked directory.
 */
public final class ReleaseSboms {
  private ReleaseSboms() {}

  public static void main(String[] arguments) throws IOException {
    var version = arguments[0];
    var sbom = new Sbom(Path.of(arguments[1]));
    Sbom.writeChart(Path.of(arguments[2]), version, List.of(arguments[3].split(" ", -1)));
    for (int i = 4; i < arguments.length; i += 3) {
      sbom.writeApplication(
          Path.of(arguments[i + 1]), arguments[i], version, Path.of(arguments[i + 2]));
    }
  }
}
