// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority.recovery;

import akka.actor.ActorSystem;
import io.selvedge.actors.backup.BackupHeader;
import io.selvedge.actors.backup.BackupReader;
import io.selvedge.actors.backup.BackupRowSource;
import io.selvedge.actors.backup.PassphraseEncryptedSecret;
import io.selvedge.actors.persistence.CloudNodeCountCheck;
import io.selvedge.actors.persistence.JournalBackups;
import io.selvedge.actors.persistence.JournalException;
import io.selvedge.actors.persistence.JournalSettings;
import io.selvedge.actors.publication.OfflineRevocationSigner;
import io.selvedge.actors.serialization.BackupRestoreEventAppender;
import io.selvedge.actors.serialization.BackupRestoreEventAppender.Rename;
import io.selvedge.actors.serialization.EventRowCodec;
import io.selvedge.authority.files.AuthorityDirectories;
import io.selvedge.authority.files.RecordSigningKeyFile;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordType;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.node.settings.NodeIdentity;
import io.selvedge.node.store.RecordBundleFile;
import io.selvedge.pki.RecordKeyPair;
import io.selvedge.replication.record.SignedRecord;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The files and journal of an authority on a cloud node. Used for backup, restore and rebuild,
 * which run outside the node process.
 *
 * @param node the name of the cloud node
 * @param root the public key of the offline root
 * @param enrollmentRecords the records that the node received when it enrolled
 * @param recordsFile the file that stores those records
 * @param key the file with the authority's private signing key; it may be missing
 * @param dataDir the data directory of the node; it may be empty
 * @param directories the authority's directories, or null if this node does not read manifests
 */
public record AuthorityStorage(
    String node,
    String cluster,
    RecordPublicKey root,
    List<SignedRecord> enrollmentRecords,
    Path recordsFile,
    JournalSettings journal,
    Path key,
    Path dataDir,
    @Nullable AuthorityDirectories directories) {
  public AuthorityStorage {
    enrollmentRecords = List.copyOf(enrollmentRecords);
  }

  /**
   * Writes a backup and returns its number of rows. The authority may be running.
   *
   * @param passphrase the passphrase that encrypts the {@link AuthoritySecrets} in the backup, or
   *     null to omit them
   */
  public long export(Path file, char @Nullable [] passphrase) throws IOException {
    if (Files.notExists(key)) {
      throw new IOException(
          "%s is missing; use --key to specify the authority's private key".formatted(key));
    }
    var authority = RecordSigningKeyFile.read(key).key();
    var encrypted =
        passphrase == null
            ? null
            : PassphraseEncryptedSecret.encrypt(
                secrets().read(), passphrase, authority.bytes(), new SecureRandom());
    var head =
        new BackupHeader(cluster, root, authority, Instant.now(), encrypted, new TreeMap<>());
    BackupFile.ContentWriter rows =
        out -> {
          try {
            JournalBackups.export(journal, head, out);
          } catch (JournalException failure) {
            throw new IOException(failure.getMessage(), failure);
          }
        };
    var clusterSet =
        directories == null ? new TreeMap<String, String>() : directories.clusterSet().files();
    return clusterSet.isEmpty()
        ? new BackupFile(file).write(rows)
        : new BackupFile(file)
            .write(
                rows,
                new BackupHeader(cluster, root, authority, head.takenAt(), encrypted, clusterSet));
  }

  /**
   * Restores a backup into the empty journal, and returns the number of rows written. Also starts a
   * new epoch (the major part of record versions), so that new records supersede those published
   * after the backup was taken.
   *
   * @param passphrase the passphrase that decrypts the keys in the backup, or null to restore only
   *     the journal
   * @param rename the new name of this node, or null
   */
  public long restore(Path file, char @Nullable [] passphrase, @Nullable Rename rename)
      throws IOException {
    new BackupFile(file).verify();
    return new BackupFile(file)
        .read(backup -> {
          var head = backup.header();
          requireFabric(file, head);
          if (passphrase == null) {
            requireKey(file, head.authority());
            if (Files.notExists(key)) {
              throw new IOException(
                  ("cannot restore the authority because its key %s is"
                          + " missing: %s, or copy the key to that path first")
                      .formatted(
                          key,
                          head.key() == null
                              ? "import a backup that was created with --with-key"
                              : "add --with-key to restore the key from this backup"));
            }
            return importWithNewEpoch(backup, rename);
          }
          secrets().put(decryptKeys(file, head, passphrase));
          return importWithNewEpoch(backup, rename);
        });
  }

  /** Checks that a backup is intact and belongs to this fabric, and changes nothing. */
  public void verifyBackup(Path file) throws IOException {
    new BackupFile(file).verify();
    var _ =
        new BackupFile(file)
            .read(backup -> {
              requireFabric(file, backup.header());
              return 0L;
            });
  }

  private long importWithNewEpoch(BackupReader backup, @Nullable Rename rename) throws IOException {
    var system = ActorSystem.create("import", EventRowCodec.settings());
    try {
      var source =
          new BackupRestoreEventAppender(backup, new EventRowCodec(system), Instant.now(), rename);
      long rows = importRows(source);
      if (rename != null) {
        renameGrant(rename, source.epoch());
      }
      if (directories != null) {
        directories.clusterSet().restore(backup.header().clusterSet());
      }
      return rows;
    } finally {
      system.terminate();
    }
  }

  /**
   * Gives this node a grant with its new name, which is valid until the authority has read the
   * Node. It has no pod CIDR, because that of the lost Node may belong to another Node by now. If
   * the host was a node before, the grant under which it ran is revoked.
   */
  private void renameGrant(Rename rename, long epoch) throws IOException {
    var signer = RecordSigningKeyFile.read(key);
    var own = NodeIdentity.load(recordsFile.resolveSibling(""));
    var records = new ArrayList<>(enrollmentRecords);
    records.removeIf(record ->
        record.type().equals(RecordType.NODE_GRANT) && record.subject().equals(own.subject()));
    records.add(
        signer.sign(
            own.subject(),
            new ReplicationScope.OfNode(own.subject()),
            new RecordVersion(epoch, 0),
            own.grant().with(rename.to(), new TreeSet<>())));
    AuthorityRebuilder.read(this)
        .view()
        .grants()
        .forEach((subject, grant) -> {
          if (grant.payload().name().equals(rename.to()) && !subject.equals(own.subject())) {
            records.add(OfflineRevocationSigner.sign(signer, subject, grant.payload()));
          }
        });
    RecordBundleFile.write(recordsFile, records);
  }

  /** Writes the rows to the journal, which must be empty, and returns their number. */
  public long importRows(BackupRowSource rows) throws IOException {
    var modeCheck = new CloudNodeCountCheck(cluster, node, new TreeSet<>(List.of(node)));
    try {
      return JournalBackups.restore(journal, modeCheck, rows);
    } catch (JournalException failure) {
      var hint =
          failure.isInUse() ? "stop the authority on all cloud nodes first, then try again: " : "";
      throw new IOException(hint + failure.getMessage(), failure);
    }
  }

  /** Returns the authority's private keys, which cannot be recreated if they are lost. */
  public AuthoritySecrets secrets() {
    return AuthoritySecrets.of(key, directories);
  }

  private void requireFabric(Path file, BackupHeader head) throws IOException {
    if (!head.root().equals(root) || !head.fabric().equals(cluster)) {
      throw new IOException(
          ("backup %s belongs to fabric %s with root key %.8s, but this"
                  + " node belongs to fabric %s with root key %.8s; use a backup"
                  + " and a node configuration from the same fabric")
              .formatted(file, head.fabric(), head.root(), cluster, root));
    }
  }

  private void requireKey(Path file, RecordPublicKey authority) throws IOException {
    if (Files.exists(key) && !RecordSigningKeyFile.read(key).key().equals(authority)) {
      throw new IOException(
          ("backup %s belongs to authority %.8s, but %s contains the key"
                  + " of authority %.8s; move that file away and restore the"
                  + " matching key (with --with-key, if the backup includes it)")
              .formatted(file, authority, key, RecordSigningKeyFile.read(key).key()));
    }
  }

  private String decryptKeys(Path file, BackupHeader head, char[] passphrase) throws IOException {
    requireKey(file, head.authority());
    if (head.key() == null) {
      throw new IOException(
          ("backup %s contains no private key; copy the authority's key to"
                  + " %s and import the backup without --with-key")
              .formatted(file, key));
    }
    var pem =
        head.key()
            .decrypt(passphrase, head.authority().bytes())
            .map(bytes -> new String(bytes.toArray(), StandardCharsets.UTF_8))
            .orElseThrow(() ->
                new IOException(
                    ("cannot decrypt the key in backup %s; enter the"
                            + " passphrase that was used for the export")
                        .formatted(file)));
    if (!RecordKeyPair.fromPem(pem.strip()).recordKey().equals(head.authority())) {
      throw new IOException(
          ("the private key in backup %s does not match the authority that"
                  + " created the backup; use another backup")
              .formatted(file));
    }
    return pem;
  }
}
