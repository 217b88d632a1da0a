// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cloud;

import io.selvedge.authority.files.AuthorityDirectories;
import io.selvedge.authority.files.RecordSigningKeyFile;
import io.selvedge.enrollment.NodeGrantWaiter;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.node.RecordLookup;
import io.selvedge.replication.record.SignedRecord;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;

/**
 * Waits for grants from an authority that runs in the same process, by polling the node's own
 * records. Concurrent callers share the results of each poll. Thread-safe.
 */
final class InProcessNodeGrantWaiter implements NodeGrantWaiter {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

  private final RecordLookup lookup;
  private final RecordPublicKey root;
  private List<SignedRecord> cachedRecords = List.of();
  private long lastPollNanos = System.nanoTime();

  InProcessNodeGrantWaiter(RecordLookup lookup, RecordPublicKey root) {
    this.root = root;
    this.lookup = lookup;
  }

  @Override
  public PublishedRecords await(
      AuthorityDirectories directories, Predicate<List<SignedRecord>> decided) throws IOException {
    var authority =
        RecordSigningKeyFile.read(directories.state().resolve(AuthorityDirectories.KEY_FILE)).key();
    long start = System.nanoTime();
    try {
      for (long now = start; now - start < TIMEOUT.toNanos(); now = System.nanoTime()) {
        Thread.sleep(POLL_INTERVAL);
        var records = recordsSince(now, authority);
        if (decided.test(records)) {
          return new PublishedRecords(records, List.of());
        }
      }
      throw new TimeoutException();
    } catch (ExecutionException | TimeoutException undecided) {
      throw new IOException(
          "timed out waiting for the authority to grant or revoke the node's keys: run 'selvedge"
              + " status' on the cloud node that runs the authority, then retry",
          undecided);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new IOException("the cloud node is shutting down: retry later", interrupted);
    }
  }

  private synchronized List<SignedRecord> recordsSince(long nanos, RecordPublicKey authority)
      throws InterruptedException, ExecutionException, TimeoutException {
    if (lastPollNanos - nanos < 0) {
      long now = System.nanoTime();
      var all = new ArrayList<SignedRecord>();
      for (var writer : List.of(root, authority)) {
        all.addAll(
            lookup.of(writer).toCompletableFuture().get(TIMEOUT.toSeconds(), TimeUnit.SECONDS));
      }
      cachedRecords = List.copyOf(all);
      lastPollNanos = now;
    }
    return cachedRecords;
  }
}
