// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.node;

import io.selvedge.model.IpAddress;
import io.selvedge.model.NodePods;
import io.selvedge.model.PodAddresses;
import io.selvedge.model.RecordHeader;
import io.selvedge.model.ReplicationScope;
import io.selvedge.ratelimit.FloodLimits;
import io.selvedge.ratelimit.TokenBucket;
import io.selvedge.replication.index.IndexedRecordSet;
import io.selvedge.replication.policy.TrustedPolicyReader;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.wire.PolicyRecordCodec;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Signs the records for the addresses of this node's pods. An entry stays in its part, and a reused
 * address goes into the part of its previous owner, so a pod restart normally costs one record.
 * Changes above the rate limit are combined, and the latest state is signed on a later call.
 */
final class PodAddressPublisher {
  private static final int PART_BYTES = 12_000;

  /** The size up to which a part receives unrelated entries, which leaves room for growth. */
  private static final int FILL_BYTES = 10_000;

  private final LocalRecordPublisher own;
  private final RecordReplicationStateMachine.Identity self;
  private final Consumer<String> onFailure;
  private final TokenBucket rate = new TokenBucket(FloodLimits.POD_ADDRESSES, Instant.EPOCH);
  private @Nullable List<PodAddresses.Entry> desired;
  private boolean withdrawn;
  private boolean dirty;

  PodAddressPublisher(
      LocalRecordPublisher own,
      RecordReplicationStateMachine.Identity self,
      Consumer<String> onFailure) {
    this.own = own;
    this.self = self;
    this.onFailure = onFailure;
  }

  /** Sets all addresses. Until the first call, the records of an earlier run stay in effect. */
  void set(PodAddresses addresses) {
    desired = addresses.entries();
    withdrawn = addresses.withdrawn();
    dirty = true;
  }

  /** Signals that the stored records may differ from the desired addresses. */
  void invalidate() {
    dirty = true;
  }

  /**
   * Returns whether there are changes that the rate limit allows now or within the given time.
   * Records that are signed early are charged as usual, so the average rate does not increase.
   */
  boolean isDue(Instant now, Duration within) {
    return dirty
        && desired != null
        && (!rate.isEmpty(now) || rate.millisUntil(0, now) < within.toMillis());
  }

  /** Returns the records that make the stored addresses equal to the desired addresses. */
  List<SignedRecord> changes(IndexedRecordSet stored) {
    dirty = false;
    var before = new HashMap<Integer, List<PodAddresses.Entry>>();
    int count = 1;
    for (var part : TrustedPolicyReader.addressParts(stored, self.subject(), self.signer().key())) {
      if (part.withdrawn() == withdrawn) {
        before.put(part.part(), part.entries());
      }
      count = Math.max(count, part.parts());
    }
    var after = assign(before, count);
    var records = new ArrayList<SignedRecord>();
    for (int part = 0; part < after.size(); part++) {
      if (!after.get(part).equals(before.get(part))) {
        var payload = new PodAddresses(after.get(part), part, after.size(), withdrawn);
        var header =
            new RecordHeader(
                payload.type(),
                NodePods.subject(self.subject(), part),
                self.signer().key(),
                new ReplicationScope.OfNode(self.subject()),
                own.nextVersion());
        records.add(own.sign(header, payload));
      }
    }
    rate.take(records.size());
    return records;
  }

  private List<List<PodAddresses.Entry>> assign(
      Map<Integer, List<PodAddresses.Entry>> before, int count) {
    var unplaced = new LinkedHashSet<>(Objects.requireNonNull(desired));
    var parts = new ArrayList<List<PodAddresses.Entry>>();
    int[] used = new int[PodAddresses.MAX_PARTS];
    var partOfAddress = new HashMap<IpAddress, Integer>();
    var partOfPod = new HashMap<String, Integer>();
    for (int part = 0; part < count; part++) {
      parts.add(new ArrayList<>());
      for (var entry : before.getOrDefault(part, List.of())) {
        if (unplaced.remove(entry)) {
          parts.get(part).add(entry);
          used[part] += PolicyRecordCodec.size(entry);
        } else {
          partOfPod.put(entry.pod(), part);
          for (var address : entry.addresses()) {
            partOfAddress.put(address, part);
          }
        }
      }
    }
    for (var entry : unplaced) {
      int size = PolicyRecordCodec.size(entry);
      var previous =
          entry.addresses().stream()
              .map(partOfAddress::get)
              .filter(Objects::nonNull)
              .findFirst()
              .orElse(partOfPod.getOrDefault(entry.pod(), -1));
      int part =
          previous >= 0 && used[previous] + size <= PART_BYTES
              ? previous
              : IntStream.range(0, used.length)
                  .filter(each -> used[each] + size <= FILL_BYTES)
                  .findFirst()
                  .orElse(-1);
      if (part < 0 || !PolicyRecordCodec.isEncodable(entry)) {
        onFailure.accept(
            "failed to publish the addresses of pod '%s': %s"
                .formatted(
                    entry.pod(),
                    part < 0
                        ? "the node has too many pods"
                        : "its name or UID is empty or too long"));
        continue;
      }
      if (part == parts.size()) {
        parts.add(new ArrayList<>());
      }
      parts.get(part).add(entry);
      used[part] += size;
    }
    return parts;
  }
}
