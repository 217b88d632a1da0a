// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.authority.files.RecordSigningKeyFile;
import io.selvedge.authority.recovery.AuthorityRebuilder;
import io.selvedge.authority.recovery.AuthorityStorage;
import io.selvedge.cli.support.CliCommand;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.CommandResultPrinter;
import io.selvedge.cli.support.DryRunOption;
import io.selvedge.model.RecordPublicKey;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Implements {@code selvedge authority rebuild}, which rebuilds a lost journal from the signed
 * records that nodes store.
 */
@Command(
    name = "rebuild",
    description =
        "Rebuild the authority's lost journal (its event database) from the"
            + " signed records stored on nodes. The target journal must be empty.",
    footer = {
      "  selvedge authority rebuild --config /etc/selvedge/node.conf --from /var/lib/selvedge/node",
      "If the authority's key is also lost:",
      "  selvedge authority rebuild --config /etc/selvedge/node.conf --from /var/lib/selvedge/node"
          + " \\",
      "    --new-key --root-key /media/usb/root/root.key"
    })
final class RebuildJournalCommand extends CliCommand {
  @Mixin private AuthorityOptions options;

  @Option(
      names = "--from",
      required = true,
      paramLabel = "DATA_DIR",
      description =
          "Data directory (data-dir) of a node to read records from. Prefer a connector, because an"
              + " edge stores only some of the records. Can be repeated.")
  private List<Path> from = List.of();

  @Option(
      names = "--whole",
      description =
          "Rebuild even if the records in the --from directories appear"
              + " to come from a single edge, and so may not cover all nodes.")
  private boolean confirmedComplete;

  @Option(
      names = "--authority",
      paramLabel = "HEX",
      description =
          "Public key of the lost authority. Required if the root key has"
              + " authorized several authorities.")
  private @Nullable String authority;

  @Option(
      names = "--new-key",
      description =
          "Generate a new authority key because the private key is also lost. Requires --root-key.")
  private boolean newKey;

  @Option(
      names = "--root-key",
      paramLabel = "FILE",
      description =
          "File with the offline root's private key, used to authorize the new authority key.")
  private @Nullable Path rootKey;

  @Mixin private DryRunOption dryRun;

  @Override
  public Integer call() throws IOException {
    var location = options.location();
    checkKeys(location);
    var rebuilder = AuthorityRebuilder.read(location, from);
    if (!newKey) {
      rebuilder.requireTrustedKey();
    }
    var successor =
        rootKey == null || !newKey
            ? null
            : rebuilder.createSuccessor(RecordSigningKeyFile.read(rootKey));
    var rebuilt = rebuilder.rebuild(authority == null ? null : RecordPublicKey.ofHex(authority));
    if (rebuilt.narrow() != null && !confirmedComplete && !from.contains(location.dataDir())) {
      throw CommandException.usage(
          ("the records may be incomplete: all of them are within the scope of edge %s, and an edge"
                  + " stores only part of the fabric's records, so other nodes may be missing. Add"
                  + " --from with the data-dir of a connector, or confirm with --whole")
              .formatted(rebuilt.narrow()));
    }
    if (dryRun.isSet()) {
      return dryRun.report(
          out(),
          "would write %d nodes and %d Communities and services to journal %s%s"
              .formatted(
                  rebuilt.nodes().size(),
                  rebuilt.named().size(),
                  location.journal(),
                  newKey ? ", and create a new authority key" : ""));
    }
    long events = rebuilder.fill(rebuilt);
    var updated = successor == null ? rebuilder : rebuilder.install(successor);
    CommandResultPrinter.print(
        out(),
        "wrote %,d events to journal %s: %d nodes, %d Communities and services, epoch %d"
            .formatted(
                events,
                location.journal(),
                rebuilt.nodes().size(),
                rebuilt.named().size(),
                rebuilt.epoch()),
        AuthorityCommand.restoreDirectory(location, updated));
    if (successor == null) {
      CommandResultPrinter.printNextSteps(
          out(), "start the cloud nodes, then verify the rebuilt state: selvedge status");
    } else {
      printNewKeySteps(location, successor.key());
    }
    return 0;
  }

  private void checkKeys(AuthorityStorage location) throws IOException {
    boolean keyExists = Files.exists(location.key());
    if (newKey && rootKey == null) {
      throw CommandException.usage(
          "--new-key requires --root-key FILE, because the root key must authorize the new key");
    }
    if (newKey && keyExists) {
      throw CommandException.usage(
          ("%s already exists; omit --new-key, or move the file away if it"
                  + " is not the authority's key")
              .formatted(location.key()));
    }
    if (!newKey && !keyExists) {
      throw CommandException.usage(
          ("%s is missing; restore the authority's key to that path or, if the key is permanently"
                  + " lost, add --new-key and --root-key FILE")
              .formatted(location.key()));
    }
  }

  private void printNewKeySteps(AuthorityStorage location, RecordPublicKey key) {
    CommandResultPrinter.print(
        out(),
        ("created authority %s with private key %s%nwrote the trust bundle (the signed"
                + " list of authorities) that authorizes it to %s")
            .formatted(key, location.key(), location.recordsFile()),
        "copy the private key to any other cloud nodes before you start them",
        "every record will be signed again with the new key and sent to all nodes that"
            + " use the record",
        "changes to nodes that already have an admission record (grant) may not take"
            + " effect until the lost key is retired",
        "until the lost key is retired, nodes still trust any record that is signed with it",
        "when `selvedge status` shows that the nodes have settled, run: selvedge authority retire");
  }
}
