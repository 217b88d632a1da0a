// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.entity;

import io.selvedge.replication.record.SignedRecord;
import java.util.List;

/**
 * One page of the current records that an entity has published.
 *
 * @param size the total number of records on all pages
 */
public record PublishedRecords(List<SignedRecord> records, int size) implements EntityQueryResult {
  public PublishedRecords {
    records = List.copyOf(records);
  }

  /**
   * A query for the page of an entity's published records that starts at the given zero-based
   * index.
   */
  public record PageQuery(int first) implements EntityQuery<PublishedRecords> {
    @Override
    public Class<PublishedRecords> result() {
      return PublishedRecords.class;
    }

    PublishedRecords of(List<SignedRecord> all) {
      var rest = all.subList(Math.min(first, all.size()), all.size());
      return new PublishedRecords(
          MessageChunks.first(rest.iterator(), SignedRecord::size, MessageChunks.MAX_BYTES),
          all.size());
    }
  }
}
