// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import io.selvedge.actors.entity.PublishedRecords;
import io.selvedge.authority.files.AuthorityDirectories;
import io.selvedge.node.store.FileRecordStore;
import io.selvedge.replication.record.RecordVerifier;
import io.selvedge.replication.record.SignedRecord;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;

/**
 * Obtains grants from an authority that is already running and reads the same manifests and
 * registrations. Polls the record store of a local cloud node until the expected records appear.
 *
 * @param dataDir the data directory of the cloud node
 */
public record OnlineNodeGrantWaiter(Path dataDir, Duration timeout) implements NodeGrantWaiter {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(250);

  @Override
  public PublishedRecords await(
      AuthorityDirectories directories, Predicate<List<SignedRecord>> isComplete)
      throws IOException {
    long deadline = System.nanoTime() + timeout.toNanos();
    while (true) {
      var storedRecords = storedRecords();
      if (isComplete.test(storedRecords)) {
        return new PublishedRecords(storedRecords, List.of());
      }
      if (System.nanoTime() - deadline > 0) {
        throw new IOException(
            ("the authority did not publish the expected records within %d s; check in the log of"
                    + " its cloud node that the authority reads the directories %s and %s, then run"
                    + " the command again")
                .formatted(timeout.toSeconds(), directories.intent(), directories.registrations()));
      }
      pause(storedRecords.size());
    }
  }

  /** Returns all records that the cloud node stores. */
  public List<SignedRecord> storedRecords() throws IOException {
    return FileRecordStore.peek(dataDir.resolve("records"), new RecordVerifier());
  }

  /** Waits longer in a large fabric, in which each read takes seconds. */
  private static void pause(int records) throws IOException {
    try {
      Thread.sleep(POLL_INTERVAL.plusMillis(records / 20));
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
      throw new IOException("enrollment was interrupted; run the command again", stopped);
    }
  }
}
