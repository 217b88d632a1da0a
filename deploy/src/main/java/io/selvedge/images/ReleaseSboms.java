// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.images;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * Writes the SBOMs of the CLI archive, the Debian package and the chart.
 *
 * <p>The arguments are the version; the file that lists the libraries of the build; the SBOM file
 * and the unpacked directory of the CLI archive; the same for the Debian package; and the SBOM file
 * of the chart, followed by the chart's images as {@code NAME@DIGEST}.
 */
public final class ReleaseSboms {
    private ReleaseSboms() {}

    public static void main(String[] arguments) throws IOException {
        var version = arguments[0];
        var sbom = new Sbom(Path.of(arguments[1]));
        sbom.writeApplication(
                Path.of(arguments[2]), "selvedge-cli", version, Path.of(arguments[3]));
        sbom.writeApplication(Path.of(arguments[4]), "selvedge", version, Path.of(arguments[5]));
        Sbom.writeChart(
                Path.of(arguments[6]), version, List.of(arguments).subList(7, arguments.length));
    }
}
