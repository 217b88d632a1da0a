// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RemoteEdgeTunnels;
import io.selvedge.ratelimit.TokenBucket;
import io.selvedge.ratelimit.TokenBucketRate;
import java.time.Instant;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Decides when an edge publishes its {@link RemoteEdgeTunnels}. A remote edge can change that
 * record at will by interrupting its tunnel, so the record may use only a small part of the edge's
 * record quota. Not thread-safe.
 */
public final class RemoteClusterEdgeTunnelReporter {
  private static final TokenBucketRate RATE = new TokenBucketRate(1, 4, 4);

  private final TokenBucket updates = new TokenBucket(RATE, Instant.EPOCH);
  private @Nullable RemoteEdgeTunnels published;

  /**
   * Returns the record to publish now, or null. A later call returns a change that had to wait.
   *
   * @param now the milliseconds on a monotonic clock
   */
  public @Nullable RemoteEdgeTunnels next(List<RemoteClusterEdgePath> paths, long now) {
    var direct = new TreeSet<RecordSubjectId>();
    paths.stream().filter(RemoteClusterEdgePath::isDirect).forEach(path -> direct.add(path.edge()));
    var report = new RemoteEdgeTunnels(direct);
    if (report.equals(published) || !updates.tryTakeWhole(Instant.ofEpochMilli(now))) {
      return null;
    }
    published = report;
    return report;
  }
}
