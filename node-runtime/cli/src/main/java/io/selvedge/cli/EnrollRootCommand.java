// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.cli.support.CliCommand;
import io.selvedge.cli.support.DryRunOption;
import io.selvedge.disk.SecretDirectory;
import io.selvedge.enrollment.RootKeyDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Implements {@code selvedge enroll root}, which creates the offline root key that authorizes a
 * fabric's authorities.
 */
@Command(
    name = "root",
    description = "Create the root key of a new fabric. Keep it offline, never on a node.",
    footer = "  selvedge enroll root --to /media/usb/root")
final class EnrollRootCommand extends CliCommand {
  @Option(
      names = "--to",
      required = true,
      paramLabel = "DIR",
      description = "Directory to create, preferably on removable storage.")
  private Path directory = Path.of("");

  @Mixin private DryRunOption dryRun;

  @Override
  public Integer call() throws IOException {
    if (dryRun.isSet()) {
      SecretDirectory.requireAbsent(directory);
      return dryRun.report(out(), "would create the root key of a new fabric in " + directory);
    }
    var root = RootKeyDirectory.create(directory, new SecureRandom());
    return done(
        "created the root key of a new fabric in %s, with public key %s"
            .formatted(directory, root.signer().key()),
        "keep a second copy of the root key; without the root key you cannot replace a"
            + " lost authority",
        "anyone with %s controls the fabric; store it offline after you create the authority"
            .formatted(root.key()),
        "next: selvedge enroll authority --fabric NAME --root %s --to DIR".formatted(directory));
  }
}
