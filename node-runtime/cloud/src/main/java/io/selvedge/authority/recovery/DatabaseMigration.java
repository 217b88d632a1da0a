// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority.recovery;

import io.selvedge.actors.persistence.CloudNodeCountCheck;
import io.selvedge.actors.persistence.JournalBackups;
import io.selvedge.actors.persistence.JournalException;
import io.selvedge.actors.persistence.JournalSettings;
import io.selvedge.authority.files.AuthorityFiles;
import io.selvedge.authority.files.DatabaseSecret;
import io.selvedge.disk.AtomicFile;
import io.selvedge.disk.FileReplica;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Connects the authority directory of a stopped authority to PostgreSQL, and moves its H2 journal
 * there. The H2 journal stays in use until the copy is complete.
 */
public record DatabaseMigration(Path directory, String fabric, String node) {
  /**
   * Returns the reason why the journal remains in H2, or null.
   *
   * @param secret the mounted {@link DatabaseSecret}, or null if the pod has none
   * @throws IOException if the authority has no journal that it can use now
   */
  public @Nullable String run(@Nullable Path secret) throws IOException {
    var h2 = new JournalSettings.H2(directory.resolve("journal"));
    var file = h2.directory().resolve("journal.mv.db");
    boolean usesH2 = Files.exists(file) && !AuthorityFiles.isShared(directory);
    if (secret != null) {
      try {
        var database = DatabaseSecret.in(directory).copyFrom(secret).journal();
        if (usesH2) {
          JournalBackups.copy(
              h2, database, new CloudNodeCountCheck(fabric, node, new TreeSet<>(Set.of(node))));
        }
      } catch (JournalException failed) {
        if (failed.isInUse()) { // H2 would be a second authority.
          throw new IOException(failed.inTermsOfSecret(), failed);
        }
        return failed.inTermsOfSecret();
      } catch (IOException failed) {
        if (!usesH2) {
          throw failed;
        }
        return failed.getMessage();
      }
      AtomicFile.writeSecret(directory.resolve(FileReplica.MARKER), node);
    }
    if (AuthorityFiles.isShared(directory)) {
      // Other nodes wait until the database has files.
      var files = AuthorityFiles.of(directory);
      if (Files.exists(file) && files.store().read().isEmpty()) {
        files.upload();
      }
      files.download();
      Files.deleteIfExists(file);
    }
    return null;
  }
}
