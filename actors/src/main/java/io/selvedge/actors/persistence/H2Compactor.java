// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.persistence;

import io.selvedge.failure.FailureReporter;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.h2.engine.SessionLocal;
import org.h2.jdbc.JdbcConnection;
import org.h2.mvstore.MVStore;

/**
 * Makes the unused space in an H2 file reusable while the database is open.
 *
 * <p>H2 writes each commit to a new chunk of the file, and reuses a chunk only when none of its
 * pages is in use. Its background thread normally copies the remaining pages out of sparse chunks.
 * {@code WRITE_DELAY=0}, which makes commits durable, also disables that thread, so the file would
 * grow to more than ten times the size of its data.
 */
final class H2Compactor implements AutoCloseable {
  private final FailureReporter failure =
      new FailureReporter("journal-file", "check that the disk is writable and has free space");
  private static final Duration INTERVAL = Duration.ofSeconds(10);

  /** The percentage of the occupied space that should contain current data. */
  private static final int TARGET_FILL_PERCENT = 50;

  /** The most data that one step copies, in bytes. Commits wait while a step runs. */
  private static final int STEP_BYTES = 2 << 20;

  /** The file size in bytes below which compaction is not worth its writes. */
  static final long MIN_FILE_BYTES = 8 << 20;

  /**
   * The number of steps after the last commit. They outlast the 45 s for which H2 retains a
   * replaced chunk. An idle database is then left alone, even if it has not reached the target.
   */
  static final int STEPS_AFTER_COMMIT = 12;

  private final MVStore store;
  private final CountDownLatch closed = new CountDownLatch(1);
  private final Thread thread =
      Thread.ofPlatform().daemon().name("journal-compactor").unstarted(this::run);
  private long knownVersion = -1;
  private int stepsLeft;

  H2Compactor(MVStore store) {
    this.store = store;
  }

  /** Starts to compact the file of an embedded H2 database in the background. */
  static H2Compactor start(Connection connection) {
    var compactor = new H2Compactor(storeOf(connection));
    compactor.thread.start();
    return compactor;
  }

  static MVStore storeOf(Connection connection) {
    try {
      var session = (SessionLocal) connection.unwrap(JdbcConnection.class).getSession();
      return session.getDatabase().getStore().getMvStore();
    } catch (SQLException other) {
      throw new IllegalArgumentException("not a connection to an H2 database", other);
    }
  }

  private void run() {
    try {
      while (!closed.await(INTERVAL.toMillis(), TimeUnit.MILLISECONDS) && !store.isClosed()) {
        try {
          step();
          failure.clear();
        } catch (RuntimeException failed) {
          failure.retrying("failed to compact the journal file", failed);
        }
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  /** Copies the pages of some sparse chunks, if that is necessary. Not thread-safe. */
  void step() {
    if (store.getCurrentVersion() != knownVersion) {
      stepsLeft = STEPS_AFTER_COMMIT;
    }
    if (stepsLeft > 0) {
      stepsLeft--;
      if (store.getFileStore().size() >= MIN_FILE_BYTES
          && store.compact(TARGET_FILL_PERCENT, STEP_BYTES)) {
        store.commit();
      }
    }
    knownVersion = store.getCurrentVersion();
  }

  /** Waits for the current step. An interrupt could make H2 close the file, so none is sent. */
  @Override
  public void close() {
    closed.countDown();
    try {
      thread.join();
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
