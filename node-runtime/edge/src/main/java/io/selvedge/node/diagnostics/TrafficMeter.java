// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import io.selvedge.disk.AtomicFile;
import io.selvedge.driver.nft.NftTrafficCounters;
import io.selvedge.node.status.SlidingWindowCounter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.NoSuchElementException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sums up the {@link NftTrafficCounters} across restarts of the agent and the host. Thread-safe.
 */
final class TrafficMeter {
  private static final Logger LOG = LoggerFactory.getLogger(TrafficMeter.class);

  private final SlidingWindowCounter pods = new SlidingWindowCounter(Duration.ofDays(1));
  private final SlidingWindowCounter selvedge = new SlidingWindowCounter(Duration.ofDays(1));
  private final Supplier<@Nullable NftTrafficCounters> source;

  TrafficMeter(Supplier<@Nullable NftTrafficCounters> source) {
    this.source = source;
  }

  /** The bytes since the node's installation, and those of the last 24 hours. */
  record Volume(NftTrafficCounters total, NftTrafficCounters lastDay) {}

  /** Continues from a file that {@link #save} wrote, or from zero if it cannot be read. */
  synchronized void restore(Path file) {
    try {
      var lines = Files.readAllLines(file);
      pods.restore(lines.getFirst());
      selvedge.restore(lines.getLast());
    } catch (IOException | NumberFormatException | NoSuchElementException unreadable) {
      LOG.debug("found no earlier data volume", unreadable);
    }
  }

  synchronized Volume measure() {
    var counters = source.get();
    if (counters != null) {
      long now = System.currentTimeMillis();
      pods.add(counters.pods(), now);
      selvedge.add(counters.selvedge(), now);
    }
    return new Volume(
        new NftTrafficCounters(pods.total(), selvedge.total()),
        new NftTrafficCounters(pods.sum(), selvedge.sum()));
  }

  synchronized void save(Path file) {
    try {
      var _ = measure();
      AtomicFile.write(file, pods.save() + "\n" + selvedge.save());
    } catch (IOException failed) {
      LOG.debug("failed to save the data volume", failed);
    }
  }
}
