// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority.recovery;

import akka.actor.ActorSystem;
import io.selvedge.actors.backup.BackupHead;
import io.selvedge.actors.backup.Rows;
import io.selvedge.actors.backup.SealedKey;
import io.selvedge.actors.persistence.JournalException;
import io.selvedge.actors.persistence.JournalModeCheck;
import io.selvedge.actors.persistence.JournalRows;
import io.selvedge.actors.persistence.JournalSettings;
import io.selvedge.actors.serialization.EventRows;
import io.selvedge.actors.serialization.NewEpoch;
import io.selvedge.authority.files.AuthorityFolders;
import io.selvedge.authority.files.RecordKeyFile;
import io.selvedge.model.RecordKey;
import io.selvedge.pki.RecordKeys;
import io.selvedge.replication.record.SignedRecord;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Where an authority lives on a cloud node, for what is done to it from outside.
 *
 * @param node the name of the cloud node
 * @param root the offline root's public key
 * @param enrolled the records that the node was enrolled with
 * @param enrolment the file that holds those
 * @param key the file of the authority's private record key; it may be missing
 * @param dataDir of the node; there may be nothing in it yet
 * @param folders null on nodes that read no manifests
 */
public record AuthorityLocation(
        String node,
        String cluster,
        RecordKey root,
        List<SignedRecord> enrolled,
        Path enrolment,
        JournalSettings journal,
        Path key,
        Path dataDir,
        @Nullable AuthorityFolders folders) {
    public AuthorityLocation {
        enrolled = List.copyOf(enrolled);
    }

    /**
     * Takes a backup, also while the authority runs; gives the number of its rows.
     *
     * @param passphrase under which {@link AuthoritySecrets} are put in; null leaves them out
     */
    public long export(Path file, char @Nullable [] passphrase) throws IOException {
        if (Files.notExists(key)) {
            throw new IOException(
                    "%s is missing: name the authority's record key with --key".formatted(key));
        }
        var authority = RecordKeyFile.read(key).key();
        var sealed =
                passphrase == null
                        ? null
                        : SealedKey.seal(
                                secrets().read(),
                                passphrase,
                                authority.bytes(),
                                new SecureRandom());
        var head = new BackupHead(cluster, root, authority, Instant.now(), sealed);
        return new BackupFile(file)
                .write(out -> {
                    try {
                        JournalRows.export(journal, head, out);
                    } catch (JournalException refused) {
                        throw new IOException(refused.getMessage(), refused);
                    }
                });
    }

    /**
     * Fills the empty journal from a backup, and begins an epoch; gives the number of rows.
     *
     * @param passphrase opens the secrets in it, which are put in their places; null leaves them
     */
    public long restore(Path file, char @Nullable [] passphrase) throws IOException {
        new BackupFile(file).check();
        return new BackupFile(file)
                .read(backup -> {
                    var head = backup.head();
                    requireFabric(file, head);
                    if (passphrase == null) {
                        requireKey(file, head.authority());
                        if (Files.notExists(key)) {
                            throw new IOException(
                                    "%s is missing, and without it no authority comes back: %s, or put the authority's key there first"
                                            .formatted(
                                                    key,
                                                    head.key() == null
                                                            ? "import a backup that was taken --with-key"
                                                            : "this backup has it, so add --with-key"));
                        }
                        return fillAbove(backup);
                    }
                    secrets().put(open(file, head, passphrase));
                    return fillAbove(backup);
                });
    }

    private long fillAbove(Rows backup) throws IOException {
        var system = ActorSystem.create("import", EventRows.settings());
        try {
            return fill(new NewEpoch(backup, new EventRows(system), Instant.now()));
        } finally {
            system.terminate();
        }
    }

    /** Fills the empty journal. */
    public long fill(Rows rows) throws IOException {
        var alone = new JournalModeCheck(cluster, node, new TreeSet<>(List.of(node)));
        try {
            return JournalRows.fill(journal, alone, rows);
        } catch (JournalException refused) {
            var what =
                    refused.isInUse()
                            ? "stop the authority on all cloud nodes first, then try again: "
                            : "";
            throw new IOException(what + refused.getMessage(), refused);
        }
    }

    /** What nobody could make again. */
    public AuthoritySecrets secrets() {
        return AuthoritySecrets.of(key, folders);
    }

    private void requireFabric(Path file, BackupHead head) throws IOException {
        if (!head.root().equals(root) || !head.fabric().equals(cluster)) {
            throw new IOException(
                    ("%s is of the fabric %s under the root %.8s, and this node is of %s under %.8s: name a"
                                    + " backup of this fabric, or the settings of a node of that one")
                            .formatted(file, head.fabric(), head.root(), cluster, root));
        }
    }

    private void requireKey(Path file, RecordKey authority) throws IOException {
        if (Files.exists(key) && !RecordKeyFile.read(key).key().equals(authority)) {
            throw new IOException(
                    "%s is of the authority %.8s, and %s holds the key of %.8s: move that key away, and import the right one (--with-key, if the backup has it)"
                            .formatted(file, authority, key, RecordKeyFile.read(key).key()));
        }
    }

    private String open(Path file, BackupHead head, char[] passphrase) throws IOException {
        requireKey(file, head.authority());
        if (head.key() == null) {
            throw new IOException(
                    "%s holds no private key: put the authority's key at %s, and import it without --with-key"
                            .formatted(file, key));
        }
        var pem =
                head.key()
                        .open(passphrase, head.authority().bytes())
                        .map(bytes -> new String(bytes.toArray(), StandardCharsets.UTF_8))
                        .orElseThrow(() ->
                                new IOException(
                                        "%s: the passphrase does not open the key in it: give the one of its export"
                                                .formatted(file)));
        if (!RecordKeys.fromPem(pem.strip()).recordKey().equals(head.authority())) {
            throw new IOException(
                    "%s: the key in it is not that of its authority: take another backup"
                            .formatted(file));
        }
        return pem;
    }
}
