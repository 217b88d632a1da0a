// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.devtools;

import io.selvedge.cli.Selvedge;
import java.io.File;
import java.io.IOException;
import picocli.codegen.docgen.manpage.ManPageGenerator;

/**
 * Writes the AsciiDoc source of each shipped command's man page into the directory that the only
 * argument names. The profile {@code man} of the module {@code deploy} converts the sources.
 */
public final class ManPageSources {
  private ManPageSources() {}

  public static void main(String[] arguments) throws IOException {
    ManPageGenerator.generateManPage(
        new File(arguments[0]),
        null,
        new boolean[0],
        false,
        Selvedge.commandLine().getCommandSpec());
  }
}
