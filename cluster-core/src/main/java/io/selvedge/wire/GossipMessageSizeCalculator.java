// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.wire;

import com.google.protobuf.CodedOutputStream;
import io.selvedge.model.Bytes;
import io.selvedge.model.ReplicationScope;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Computes the encoded size of a gossip message without encoding it, because every message is
 * charged to a send budget.
 */
final class GossipMessageSizeCalculator {
  private static final int TAG = 1;

  private GossipMessageSizeCalculator() {}

  static int of(GossipMessage message) {
    return nested(
        switch (message) {
          case GossipMessage.Summary(var interests, var known, var digest, var hasCloud) ->
              bytes(interests) + bytes(known) + bytes(digest) + (hasCloud ? TAG + 1 : 0);
          case GossipMessage.SummaryMatched(var digest, var hasCloud) ->
              bytes(digest) + (hasCloud ? TAG + 1 : 0);
          case GossipMessage.ReplicatedScopeList(
                  var all,
                  var whole,
                  var after,
                  var upTo,
                  var hashes) ->
              (all ? TAG + 1 : 0) + bytes(whole) + bytes(after) + bytes(upTo) + bytes(hashes);
          case GossipMessage.BucketDigests(var scope, var bits, var first, var digests) ->
              scope(scope) + number(bits) + number(first) + bytes(digests);
          case GossipMessage.ScopeDigests(var after, var upTo, var scopes) ->
              bytes(after) + bytes(upTo) + sum(scopes, each -> nested(digest(each)));
          case GossipMessage.VersionListing(var scope, var after, var upTo, var listed) ->
              scope(scope) + bytes(after) + bytes(upTo) + sum(listed, each -> nested(listed(each)));
          case GossipMessage.Push(var records) -> sum(records, record -> nested(record.size()));
          case GossipMessage.RelayFallbackNotice _ -> 0;
          case GossipMessage.Pull(var scope, var slots) ->
              scope(scope) + sum(slots, slot -> nested(slot.size()));
        });
  }

  private static int digest(GossipMessage.ScopeDigest each) {
    return scope(each.scope()) + bytes(each.digest());
  }

  private static int listed(GossipMessage.ListedRecord listed) {
    var version = listed.version();
    return bytes(listed.slot())
        + number(version.epoch())
        + number(version.sequence())
        + bytes(listed.hash());
  }

  private static <T> int sum(List<T> items, ToIntFunction<T> size) {
    int sum = 0;
    for (var item : items) {
      sum += size.applyAsInt(item);
    }
    return sum;
  }

  private static int scope(@Nullable ReplicationScope scope) {
    return scope == null ? 0 : nested(scope.toString().getBytes(StandardCharsets.UTF_8).length);
  }

  /** Returns the encoded size of a bytes field, which protobuf omits if it is empty. */
  private static int bytes(@Nullable Bytes value) {
    return value == null || value.size() == 0 ? 0 : nested(value.size());
  }

  private static int number(long value) {
    return value == 0 ? 0 : TAG + CodedOutputStream.computeUInt64SizeNoTag(value);
  }

  private static int nested(int size) {
    return TAG + CodedOutputStream.computeUInt32SizeNoTag(size) + size;
  }
}
