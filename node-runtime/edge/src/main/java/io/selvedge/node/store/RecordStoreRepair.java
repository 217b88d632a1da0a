// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.store;

import io.selvedge.disk.FileStorage;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes a recovered record store usable for writing. Corrupt files are backed up and then
 * rewritten.
 */
final class RecordStoreRepair {
  private static final String BACKUP_SUFFIX = ".broken";

  private static final Logger LOG = LoggerFactory.getLogger(RecordStoreRepair.class);

  private final FileStorage disk;
  private final RecordStoreFileLoader recovery;
  private final RecordStoreWriter files;

  RecordStoreRepair(FileStorage disk, RecordStoreHmacKey key, RecordStoreFileLoader recovery) {
    this.disk = disk;
    this.recovery = recovery;
    this.files =
        new RecordStoreWriter(
            disk, key, recovery.generation(), recovery.snapshotEnd(), recovery.logEnd());
  }

  FileRecordStore open(long floor) throws IOException {
    recovery.outdated().forEach(this::remove);
    var backups = new TreeSet<String>();
    if (!recovery.damaged().isEmpty()) {
      backUp(backups);
    }
    if (recovery.generation() == 0 || recovery.usedSignatures()) {
      rewrite();
    } else {
      repairInPlace();
    }
    var found =
        new FileRecordStore.RecoveryReport(
            recovery.tornBytes(),
            !recovery.damaged().isEmpty(),
            recovery.usedSignatures(),
            backups);
    return FileRecordStore.of(disk, files, recovery, found, floor);
  }

  /**
   * Truncates a torn log and tries to rewrite corrupt files. A failed rewrite, for example on a
   * full disk, is tolerated because the valid frames remain readable.
   */
  private void repairInPlace() {
    if (recovery.tornBytes() > 0) {
      files.markTornTail();
    }
    if (!recovery.damaged().isEmpty()) {
      try {
        rewrite();
      } catch (IOException failed) {
        LOG.warn("failed to rewrite the corrupt record files; using them as they are", failed);
      }
    }
    files.prepareAppend();
  }

  private void rewrite() throws IOException {
    var index = recovery.index();
    var entries = List.copyOf(index.entries());
    index.relocate(files.rewrite(entries, record -> recovery.body(record.hash())));
  }

  /**
   * Backs up the corrupt files. The backups of earlier repairs are deleted, so that a failing disk
   * does not fill up with copies.
   */
  private void backUp(Set<String> backups) throws IOException {
    for (var name : disk.list()) {
      if (name.endsWith(BACKUP_SUFFIX)) {
        remove(name);
      }
    }
    for (var name : recovery.damaged()) {
      if (disk.list().contains(name)) {
        try {
          byte[] content = disk.read(name);
          disk.replace(name + BACKUP_SUFFIX, out -> out.write(content));
          backups.add(name + BACKUP_SUFFIX);
        } catch (IOException failed) {
          LOG.atWarn()
              .addKeyValue("file", name)
              .setCause(failed)
              .log("failed to back up a corrupt record file");
        }
      }
    }
  }

  /**
   * Deletes a file. A failure is only logged, because a leftover file is harmless and the next
   * start retries.
   */
  private void remove(String name) {
    try {
      disk.delete(name);
    } catch (IOException failed) {
      LOG.atWarn()
          .addKeyValue("file", name)
          .setCause(failed)
          .log("failed to delete an obsolete record file");
    }
  }
}
