// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.policy;

import io.selvedge.actors.entity.EntityQuery;
import io.selvedge.actors.entity.EntityQueryResult;
import io.selvedge.actors.entity.MessageChunks;
import io.selvedge.model.Bytes;
import io.selvedge.model.ImmutableCopies;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * One page of the digests that a {@link PolicyEntity} stores.
 *
 * @param revision changes whenever a digest changes
 * @param size the total number of digests on all pages
 * @param digests the digests by key; the digest of a record that must be signed again is empty
 */
public record PolicyDigests(long revision, int size, SortedMap<String, Bytes> digests)
    implements EntityQueryResult {
  public PolicyDigests {
    digests = ImmutableCopies.sortedMap(digests);
  }

  /**
   * A query for the page that starts after the given key.
   *
   * @param epoch the fabric's current epoch; records of an earlier epoch must be signed again
   */
  public record PageQuery(long epoch, String after) implements EntityQuery<PolicyDigests> {
    /** The query for only the revision and the size, because every key sorts before "~". */
    public static final PageQuery EMPTY_PAGE = new PageQuery(0, "~");

    @Override
    public Class<PolicyDigests> result() {
      return PolicyDigests.class;
    }

    PolicyDigests of(PolicyEntityState state) {
      var page = new TreeMap<String, Bytes>();
      for (var entry :
          MessageChunks.first(
              state.digests().tailMap(after, false).entrySet().iterator(),
              each -> MessageChunks.size(each.getKey()),
              MessageChunks.MAX_BYTES)) {
        var record = state.published().records().get(entry.getKey());
        boolean outdated = record != null && record.version().epoch() < epoch;
        page.put(entry.getKey(), outdated ? Bytes.EMPTY : entry.getValue());
      }
      return new PolicyDigests(state.revision(), state.digests().size(), page);
    }
  }
}
