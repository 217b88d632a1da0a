// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.index;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Bytes;
import io.selvedge.replication.gossip.GossipMessageSplitter;
import io.selvedge.wire.GossipMessage;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.Tuple;
import org.jspecify.annotations.Nullable;

/**
 * Tests that scope sets which are sent in several messages are reassembled correctly, and that
 * bucket digests reveal every difference.
 */
class ReplicationScopeHashSetProperties {
  @Property(tries = 300)
  void reassemblesSetSentInPieces(
      @ForAll("hashes") Set<Long> before, @ForAll("hashes") Set<Long> now) {
    var sent = of(now);
    var received = of(before);

    for (var message : GossipMessageSplitter.interests(sent, null, null)) {
      var piece = (GossipMessage.ReplicatedScopeList) message;
      received = received.with(bound(piece.after()), bound(piece.upTo()), read(piece));
    }

    assertThat(received).isEqualTo(sent);
    assertThat(received.digest()).isEqualTo(sent.digest());
    assertThat(now).allMatch(sent::contains);
    assertThat(sent.size()).isEqualTo(now.size());
  }

  @Property(tries = 300)
  void changedRangeUpdatesOldSetToNewSet(
      @ForAll("hashes") Set<Long> before, @ForAll("hashes") Set<Long> now) {
    var received = of(before);
    var sent = of(now);
    var changed = sent.changedSince(received);

    for (var message : GossipMessageSplitter.interests(sent, changed.after(), changed.upTo())) {
      var piece = (GossipMessage.ReplicatedScopeList) message;
      received = received.with(bound(piece.after()), bound(piece.upTo()), read(piece));
    }

    assertThat(received).isEqualTo(sent);
  }

  @Property(tries = 300)
  void bucketsDifferWhereTheirItemsDiffer(
      @ForAll("hashes") Set<Long> a, @ForAll("hashes") Set<Long> b) {
    int bits = HashBuckets.bits(Math.max(a.size(), b.size()));
    var different = new TreeSet<>(a);
    different.removeAll(b);
    b.stream().filter(hash -> !a.contains(hash)).forEach(different::add);

    var ranges = HashBuckets.differing(bits, digests(bits, a), 0, Bytes.ofLongs(digests(bits, b)));

    assertThat(different)
        .allMatch(hash -> ranges.stream().anyMatch(range -> contains(range, hash)));
    assertThat(ranges.isEmpty()).isEqualTo(a.equals(b));
  }

  @Provide
  Arbitrary<Set<Long>> hashes() {
    var extremes = Arbitraries.of(List.of(0L, -1L, Long.MIN_VALUE, Long.MAX_VALUE));
    var small = Arbitraries.longs().between(-300, 300).map(i -> i * 0x0100_0000_0000_00ffL);
    return Arbitraries.frequencyOf(Tuple.of(1, extremes), Tuple.of(9, small)).set().ofMaxSize(200);
  }

  private static long[] digests(int bits, Set<Long> hashes) {
    var sorted = hashes.stream().sorted(Long::compareUnsigned).toList();
    return HashBuckets.digests(bits, sorted, hash -> hash, hash -> Bytes.ofLongs(hash).toArray());
  }

  private static ReplicationScopeHashSet of(Set<Long> hashes) {
    return ReplicationScopeHashSet.read(
        Bytes.ofLongs(hashes.stream().mapToLong(hash -> hash).toArray()));
  }

  private static ReplicationScopeHashSet read(GossipMessage.ReplicatedScopeList piece) {
    return ReplicationScopeHashSet.read(piece.hashes());
  }

  private static @Nullable Long bound(@Nullable Bytes bound) {
    return bound == null ? null : bound.longAt(0);
  }

  private static boolean contains(HashBuckets.Range range, long hash) {
    return (range.after() == null || Long.compareUnsigned(hash, range.after()) > 0)
        && (range.upTo() == null || Long.compareUnsigned(hash, range.upTo()) <= 0);
  }
}
