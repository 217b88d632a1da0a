// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.cli.support.CommandException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * A manifest path on the command line, given either as a positional argument or with {@code -f}.
 */
final class ManifestPathArgument {
  @Parameters(
      arity = "0..1",
      paramLabel = "PATH",
      description = "Manifest file, directory of manifests, or - for standard input.")
  private @Nullable Path path;

  @Option(
      names = {"-f", "--file"},
      paramLabel = "PATH",
      description = "Manifest file or directory. Same as the PATH argument.")
  private @Nullable Path file;

  @Nullable Path get() {
    if (path != null && file != null) {
      throw CommandException.usage("specify the path only once, either as an argument or with -f");
    }
    return path == null ? file : path;
  }
}
