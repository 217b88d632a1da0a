// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.actors.persistence.JdbcFileStore;
import io.selvedge.actors.serialization.BackupRestoreEventAppender.Rename;
import io.selvedge.authority.files.DatabaseSecret;
import io.selvedge.authority.recovery.AuthorityRebuilder;
import io.selvedge.authority.recovery.AuthorityStorage;
import io.selvedge.cli.node.NodeSocketClient;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.CommandGroup;
import io.selvedge.cli.support.CommandResultPrinter;
import io.selvedge.cli.support.DryRunOption;
import io.selvedge.enrollment.AuthorityDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Implements {@code selvedge authority}, which backs up and restores the authority's journal and
 * keys.
 */
@Command(
    name = "authority",
    description =
        "Back up, restore or rebuild the authority, which admits nodes and signs"
            + " their configuration. See docs/how-to/back-up-and-restore.md.",
    footer = {
      "  selvedge authority export --config /etc/selvedge/node.conf backup.gz",
      "  selvedge authority import --config /etc/selvedge/node.conf backup.gz"
    },
    subcommands = {
      RebuildJournalCommand.class,
      ReplaceKeyCommand.class,
      ReplaceKeyCommand.Step.class,
      RetireAuthorityCommand.class,
      CaRolloverCommand.class
    })
final class AuthorityCommand extends CommandGroup {

  @Command(
      name = "export",
      description =
          "Export the authority's journal (its event database) to a"
              + " backup file. The authority can keep running.",
      footer = {
        "  selvedge authority export --config /etc/selvedge/node.conf backup.gz",
        "  selvedge authority export --config /etc/selvedge/node.conf --with-key backup.gz"
      })
  int export(
      @Mixin AuthorityOptions options,
      @Mixin PassphraseOptions key,
      @Mixin DryRunOption dryRun,
      @Parameters(
              paramLabel = "FILE",
              description = "Backup file to create. It is compressed if the name ends in .gz.")
          Path file)
      throws IOException {
    var location = options.location();
    if (dryRun.isSet()) {
      return dryRun.report(
          out(), "would export journal %s to %s".formatted(location.journal(), file));
    }
    var passphrase = key.passphrase();
    long rows = location.export(file, passphrase);
    if (!NodeSocketClient.runsInPod()) { // In a pod, the export is only a part of the backup.
      recordBackup(options);
    }
    return done(
        "created and verified backup %s: %,d rows from journal %s, fabric %s"
            .formatted(file, rows, location.journal(), location.cluster()),
        describeSecrets(passphrase != null, location.secrets().includesCa()),
        "store the backup on another host, so that it survives the loss of this one",
        "to restore the backup, run: selvedge authority import "
            + (passphrase == null ? "" : "--with-key --passphrase-file FILE ")
            + file);
  }

  @Command(
      name = "record-backup",
      hidden = true,
      description = "Record a successful backup.",
      footer = "  selvedge authority record-backup")
  void recordBackup(@Mixin AuthorityOptions options) throws IOException {
    var directories = options.location().directories();
    if (directories != null) {
      directories.recordBackup();
    }
  }

  @Command(
      name = "import",
      description =
          "Restore a backup into the authority's journal (its event database)."
              + " The journal must be empty and the authority must be stopped.",
      footer = "  selvedge authority import --config /etc/selvedge/node.conf backup.gz")
  int restore(
      @Mixin AuthorityOptions options,
      @Mixin PassphraseOptions key,
      @Mixin DryRunOption dryRun,
      @Option(
              names = "--node-uid",
              hidden = true,
              description = "UID of this pod's Node, which takes over the node in the backup.")
          @Nullable String nodeUid,
      @Option(
              names = "--revoked",
              hidden = true,
              defaultValue = "",
              description = "Names of the nodes that are revoked, in lines.")
          String revoked,
      @Parameters(
              paramLabel = "FILE",
              description = "Backup file created by 'selvedge authority export'.")
          Path file)
      throws IOException {
    var location = options.location();
    if (dryRun.isSet()) {
      location.verifyBackup(file);
      return dryRun.report(
          out(),
          "would restore %s into journal %s, which must be empty"
              .formatted(file, location.journal()));
    }
    var from = options.identity().grant().name();
    var to = location.node();
    var rename = nodeUid == null || from.equals(to) ? null : new Rename(from, to, nodeUid);
    long rows = location.restore(file, key.passphrase(), rename);
    CommandResultPrinter.print(
        out(),
        ("restored %s into journal %s: %,d rows, including one that starts a new epoch"
                + " (a generation of records that supersedes all earlier versions)")
            .formatted(file, location.journal(), rows),
        restoreDirectory(location, AuthorityRebuilder.read(location)));
    if (nodeUid != null) {
      new AuthorityDirectory(Objects.requireNonNull(location.directories()).state())
          .resume(from, to, revoked.lines().toList());
    }
    CommandResultPrinter.printNextSteps(
        out(),
        "start the cloud nodes; the authority republishes its records with higher version numbers",
        "then verify the restored state: selvedge status");
    return 0;
  }

  @Command(
      name = "certify",
      description = {
        "Issue a TLS certificate for this cloud node from a new CA, after the old CA was lost.",
        "Nodes that joined under the old CA must join again."
      },
      footer = "  selvedge authority certify --config /etc/selvedge/node.conf")
  int certify(@Mixin AuthorityOptions options, @Mixin DryRunOption dryRun) throws IOException {
    var location = options.location();
    var directories = location.directories();
    if (directories == null) {
      throw CommandException.usage(
          "this node has no authority directory; run this command on the"
              + " cloud node that reads the manifests");
    }
    if (dryRun.isSet()) {
      return dryRun.report(
          out(),
          "would issue node %s a certificate from the CA in %s"
              .formatted(location.node(), directories.state()));
    }
    new AuthorityDirectory(directories.state())
        .certify(location.recordsFile().resolveSibling(""), options.identity().grant());
    return done(
        "node %s now has a certificate from the CA in %s"
            .formatted(location.node(), directories.state()),
        "restart this node, then have every other node join again; see"
            + " docs/how-to/back-up-and-restore.md");
  }

  @Command(
      name = "check-database",
      hidden = true,
      description = "Test the PostgreSQL database of this pod's Secret.",
      footer = "  selvedge authority check-database --fabric beijing")
  int checkDatabase(
      @Option(
              names = "--fabric",
              defaultValue = "",
              paramLabel = "NAME",
              description = "Fabric that may already use the database.")
          String fabric)
      throws IOException {
    var mounted = Path.of(System.getenv().getOrDefault(DatabaseSecret.VARIABLE, ""));
    var journal =
        new DatabaseSecret(Files.createTempDirectory("database")).copyFrom(mounted).journal();
    new JdbcFileStore(journal, "").check(fabric);
    return done(journal + " is usable");
  }

  private static String describeSecrets(boolean withKeys, boolean includesCa) {
    if (!withKeys) {
      return "the backup contains no private keys; also keep a backup created with --with-key";
    }
    return includesCa
        ? "the backup contains the authority's private key and the CA that signs node certificates"
        : "the backup contains the authority's private key but not the CA,"
            + " which is stored on the cloud node that reads the manifests";
  }

  /**
   * Recreates missing files in the authority's state directory from the signed records that nodes
   * store. Returns one warning for each item that could not be recreated.
   */
  static String[] restoreDirectory(AuthorityStorage location, AuthorityRebuilder rebuilder)
      throws IOException {
    var directories = location.directories();
    if (directories == null || Files.notExists(location.key())) {
      return new String[0];
    }
    return new AuthorityDirectory(directories.state())
        .restoreMissing(rebuilder, new SecureRandom())
        .toArray(String[]::new);
  }
}
