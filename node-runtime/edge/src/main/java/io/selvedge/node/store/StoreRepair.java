// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.store;

import io.selvedge.disk.Disk;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes a recovered record store usable for writing. Corrupt files are backed up and then rewritten.
 */
final class StoreRepair {
    private static final String ASIDE = ".broken";

    private static final Logger LOG = LoggerFactory.getLogger(StoreRepair.class);

    private final Disk disk;
    private final StoreRecovery reading;
    private final StoreFiles files;

    StoreRepair(Disk disk, StoreKey key, StoreRecovery reading) {
        this.disk = disk;
        this.reading = reading;
        this.files =
                new StoreFiles(
                        disk, key, reading.generation(), reading.snapshotEnd(), reading.logEnd());
    }

    RecordFile open(long floor) throws IOException {
        reading.outdated().forEach(this::remove);
        var aside = new TreeSet<String>();
        if (!reading.damaged().isEmpty()) {
            keepAside(aside);
        }
        boolean unreadableAsItIs =
                reading.generation() == 0 || reading.isUnproven() || reading.isMigrated();
        if (unreadableAsItIs) {
            rewrite();
            remove(OldLog.NAME);
        } else {
            patch();
        }
        var found =
                new RecordFile.Found(
                        reading.torn(), !reading.damaged().isEmpty(), reading.isUnproven(), aside);
        return RecordFile.of(disk, files, reading, found, floor);
    }

    /**
     * Truncates a torn log and tries to rewrite corrupt files. A failed rewrite, for example on a full disk, is tolerated because the valid frames remain readable.
     */
    private void patch() {
        if (reading.torn() > 0) {
            files.isRagged();
        }
        if (!reading.damaged().isEmpty()) {
            try {
                rewrite();
            } catch (IOException notNow) {
                LOG.atWarn()
                        .setCause(notNow)
                        .log("failed to rewrite the corrupt record files; using them as they are");
            }
        }
        files.clear();
    }

    private void rewrite() throws IOException {
        var index = reading.index();
        var held = List.copyOf(index.held());
        index.move(files.rewrite(held, record -> reading.body(record.hash())));
    }

    /**
     * Backs up the corrupt files. The backups of earlier repairs are deleted, so that a failing disk does not fill up with copies.
     */
    private void keepAside(Set<String> aside) throws IOException {
        for (var name : disk.list()) {
            if (name.endsWith(ASIDE)) {
                remove(name);
            }
        }
        for (var name : reading.damaged()) {
            if (disk.list().contains(name)) {
                try {
                    byte[] content = disk.read(name);
                    disk.replace(name + ASIDE, out -> out.write(content));
                    aside.add(name + ASIDE);
                } catch (IOException notNow) {
                    LOG.atWarn()
                            .addKeyValue("file", name)
                            .setCause(notNow)
                            .log("failed to back up a corrupt record file");
                }
            }
        }
    }

    /**
     * Deletes a file. A failure is only logged, because a leftover file is harmless and the next start retries.
     */
    private void remove(String name) {
        try {
            disk.delete(name);
        } catch (IOException notNow) {
            LOG.atWarn()
                    .addKeyValue("file", name)
                    .setCause(notNow)
                    .log("failed to delete an obsolete record file");
        }
    }
}
