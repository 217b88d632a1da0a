// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.cli.support.CliCommand;
import io.selvedge.cli.support.DryRunOption;
import io.selvedge.disk.SecretDirectory;
import io.selvedge.enrollment.AuthorityDirectory;
import io.selvedge.enrollment.RootKeyDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.regex.Pattern;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/**
 * Implements {@code selvedge enroll authority}, which creates the authority that admits nodes to a
 * fabric and revokes them.
 */
@Command(
    name = "authority",
    description =
        "Create a fabric's authority, which admits and revokes nodes, and authorize"
            + " it with the root key.",
    footer = "  selvedge enroll authority --fabric beijing --root /media/usb/root --to authority")
final class EnrollAuthorityCommand extends CliCommand {
  private static final Pattern FABRIC_NAME = Pattern.compile("[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?");

  @Option(
      names = "--fabric",
      required = true,
      paramLabel = "NAME",
      description = "Name of the fabric. Must match metadata.name in the Fabric manifest.")
  private String fabric = "";

  @Option(
      names = "--root",
      required = true,
      paramLabel = "DIR",
      description = "Root key directory created by 'selvedge enroll root'.")
  private Path root = Path.of("");

  @Option(
      names = "--to",
      required = true,
      paramLabel = "DIR",
      description =
          "Directory to create for the authority's keys and state. The"
              + " cloud node that reads the manifests needs this directory.")
  private Path directory = Path.of("");

  @Mixin private DryRunOption dryRun;

  @Override
  public Integer call() throws IOException {
    if (!FABRIC_NAME.matcher(fabric).matches()) {
      throw new ParameterException(
          spec.commandLine(),
          "invalid --fabric name '%s': use up to 63 lower-case letters, digits and '-'"
              .formatted(fabric));
    }
    var signer = new RootKeyDirectory(root).signer();
    if (dryRun.isSet()) {
      SecretDirectory.requireAbsent(directory);
      return dryRun.report(
          out(), "would create authority directory %s for fabric %s".formatted(directory, fabric));
    }
    AuthorityDirectory.create(directory, signer, fabric, new SecureRandom());
    return done(
        "created authority directory %s for fabric %s, authorized by root key %s"
            .formatted(directory, fabric, signer.key()),
        "anyone with this directory can admit and revoke nodes; keep a copy in secure storage",
        "store %s offline; you need it again only to replace an authority".formatted(root),
        "next, on Kubernetes: install the Helm chart; see docs/how-to/install.md",
        "next, without Kubernetes: selvedge enroll node --authority %s --manifests DIR --to DIR"
            .formatted(directory));
  }
}
