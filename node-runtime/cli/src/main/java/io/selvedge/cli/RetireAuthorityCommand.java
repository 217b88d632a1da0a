// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.authority.files.RecordSigningKeyFile;
import io.selvedge.authority.recovery.AuthorityRebuilder;
import io.selvedge.authority.recovery.AuthorityRebuilder.AuthorityKeyRevocation;
import io.selvedge.authority.recovery.AuthorityStorage;
import io.selvedge.cli.support.CliCommand;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.DryRunOption;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.TextFormatting;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Implements {@code selvedge authority retire}, which uses the root key to revoke the key of a
 * replaced authority.
 */
@Command(
    name = "retire",
    description =
        "Revoke the old key of the authority after it was replaced, using"
            + " the root key. Takes effect when this node restarts.",
    footer = {
      "  selvedge authority retire --config /etc/selvedge/node.conf \\",
      "    --root-key /media/usb/root/root.key"
    })
final class RetireAuthorityCommand extends CliCommand {
  private static final int MAX_LISTED_NODES = 10;

  @Mixin private AuthorityOptions options;

  @Option(
      names = "--authority",
      paramLabel = "HEX",
      description =
          "Public key of the authority to retire (default: the key that this"
              + " node's authority key replaced).")
  private @Nullable String authority;

  @Option(
      names = "--root-key",
      required = true,
      paramLabel = "FILE",
      description = "File with the offline root's private key.")
  private Path rootKey = Path.of("");

  @Option(
      names = "--force",
      description =
          "Retire the key even if some nodes were admitted only by this key."
              + " Those nodes will lose their tunnels.")
  private boolean force;

  @Mixin private DryRunOption dryRun;

  @Override
  public Integer call() throws IOException {
    var location = options.location();
    var rebuilder = AuthorityRebuilder.read(location);
    var key = authority == null ? rebuilder.replacedAuthority() : RecordPublicKey.ofHex(authority);
    var retirement = rebuilder.retire(RecordSigningKeyFile.read(rootKey), key);
    requireSafeToRetire(location, retirement);
    if (dryRun.isSet()) {
      return dryRun.report(
          out(),
          "would add the revocation of authority %s to %s".formatted(key, location.recordsFile()));
    }
    rebuilder.saveRetirement(List.of(retirement.revocation()));
    return done(
        "updated %s with the revocation of authority %s".formatted(location.recordsFile(), key),
        "restart this node to distribute the revocation to the other nodes");
  }

  private void requireSafeToRetire(AuthorityStorage location, AuthorityKeyRevocation retirement) {
    var orphaned = retirement.orphanedNodes();
    if (orphaned.contains(location.node())) {
      throw CommandException.usage(
          ("cannot retire this authority: it issued the only grant of %s (a grant is a node's"
                  + " admission record), so that node could not start again and the fabric could no"
                  + " longer be managed. First replace the key with 'selvedge authority rebuild"
                  + " --new-key' and start the node. Retire the old key after the new authority has"
                  + " published its records")
              .formatted(location.node()));
    }
    if ((retirement.isLast() || !orphaned.isEmpty()) && !force) {
      throw CommandException.usage(
          ("cannot retire this authority: %s. Wait until the new authority"
                  + " has published its records, or add --force")
              .formatted(
                  orphaned.isEmpty()
                      ? "no authority would be left to admit or revoke nodes"
                      : ("%d nodes have no admission record (grant) from another authority and"
                              + " would lose their tunnels (%s)")
                          .formatted(
                              orphaned.size(), TextFormatting.first(orphaned, MAX_LISTED_NODES))));
    }
  }
}
