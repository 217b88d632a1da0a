// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.index;

import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.ReplicationScope;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;

/** Tracks the number and total size of the stored records per writer. Not thread-safe. */
public final class RecordStorageUsageByWriter {
  private final Map<RecordPublicKey, Usage> usages = new HashMap<>();

  /**
   * The number and total size of one writer's stored records.
   *
   * @param localBytes the part of {@code bytes} in the scopes that do not span clusters
   */
  public record Usage(RecordPublicKey writer, int records, long bytes, long localBytes) {
    private Usage plus(ReplicationScope scope, RecordIndexEntry entry, int sign) {
      long size = sign * (long) entry.size();
      return new Usage(
          writer,
          records + sign,
          bytes + size,
          scope.spansClusters() ? localBytes : localBytes + size);
    }
  }

  Usage of(RecordPublicKey writer) {
    return usages.getOrDefault(writer, new Usage(writer, 0, 0, 0));
  }

  /** Returns a read-only view of the usage of all writers. */
  Collection<Usage> all() {
    return Collections.unmodifiableCollection(usages.values());
  }

  /**
   * Adds a record to its writer's usage. Returns the canonical instance of the writer's key, which
   * all its index entries share.
   */
  RecordPublicKey add(ReplicationScope scope, RecordIndexEntry entry) {
    var usage = of(entry.writer()).plus(scope, entry, 1);
    usages.put(usage.writer(), usage);
    return usage.writer();
  }

  void remove(ReplicationScope scope, RecordIndexEntry entry) {
    var usage = of(entry.writer()).plus(scope, entry, -1);
    if (usage.records() == 0) {
      usages.remove(usage.writer());
    } else {
      usages.put(usage.writer(), usage);
    }
  }
}
