// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.wire;

import io.selvedge.model.Bytes;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A gossip message between two nodes, sent in one datagram. A range excludes {@code after} and
 * includes {@code upTo}, and a null bound is unbounded. Each message states its own range, so it
 * remains usable if other datagrams are lost.
 */
public sealed interface GossipMessage {
  /**
   * The size in bytes of the long hashes in gossip messages: record identifiers, record content
   * hashes, and digests of sets of records.
   */
  int HASH_SIZE = 16;

  /** The size in bytes of scope hashes, of digests of scope sets, and of bucket digests. */
  int SHORT_SIZE = 8;

  /**
   * Starts a comparison with a compact summary of the sender's records. Also shows that the sender
   * is alive.
   *
   * @param interests the digest of the set of scopes that the sender replicates
   * @param known the digest of the set of scopes that the receiver has announced to the sender;
   *     empty if it has announced none
   * @param digest the digest of the sender's records in all scopes that both nodes replicate
   * @param hasCloud whether the sender is an edge that receives records from another cloud node
   */
  record Summary(Bytes interests, Bytes known, Bytes digest, boolean hasCloud)
      implements GossipMessage {}

  /** Confirms that the digest in a received summary matches the sender's own digest. */
  record SummaryMatched(Bytes digest, boolean hasCloud) implements GossipMessage {}

  /**
   * Announces the scopes that the sender replicates within a range of scope hashes.
   *
   * @param all whether the sender replicates every scope, in which case the range is ignored
   * @param whole the digest of all the sender's scopes, regardless of the range
   * @param after the lower bound of the range; {@value #SHORT_SIZE} bytes, like {@code upTo}
   * @param hashes the scope hashes, {@value #SHORT_SIZE} bytes each
   */
  record ReplicatedScopeList(
      boolean all, Bytes whole, @Nullable Bytes after, @Nullable Bytes upTo, Bytes hashes)
      implements GossipMessage {}

  /**
   * Digests of the sender's records, grouped into buckets by leading hash bits. If {@code scope} is
   * set, each bucket covers some records of that scope. If it is null, each bucket covers some of
   * the scopes that both nodes replicate.
   *
   * @param bits the number of hash bits; there are 2^bits buckets
   * @param first the index of the bucket that the first digest belongs to
   * @param digests the digests of consecutive buckets, {@value #SHORT_SIZE} bytes each
   */
  record BucketDigests(@Nullable ReplicationScope scope, int bits, int first, Bytes digests)
      implements GossipMessage {
    /** The maximum number of hash bits that select a bucket. */
    public static final int BITS_MAX = 10;
  }

  /**
   * Lists the digests of the sender's non-empty scopes that both nodes replicate, within a range of
   * scope hashes.
   *
   * @param after the lower bound of the range; {@value #SHORT_SIZE} bytes, like {@code upTo}
   */
  record ScopeDigests(@Nullable Bytes after, @Nullable Bytes upTo, List<ScopeDigest> scopes)
      implements GossipMessage {
    public ScopeDigests {
      scopes = List.copyOf(scopes);
    }
  }

  /** The digest of all stored records in one scope. Equal digests imply equal records. */
  record ScopeDigest(ReplicationScope scope, Bytes digest) {}

  /**
   * Lists the versions of all the sender's records in one scope, within a range of record
   * identifiers (slot hashes).
   */
  record VersionListing(
      ReplicationScope scope,
      @Nullable Bytes after,
      @Nullable Bytes upTo,
      List<ListedRecord> records)
      implements GossipMessage {
    public VersionListing {
      records = List.copyOf(records);
    }
  }

  /**
   * The identifier ({@code slot}), version and content hash of one record in a listing. If the
   * writer signed two conflicting records with the same version, both are listed.
   */
  record ListedRecord(Bytes slot, RecordVersion version, Bytes hash) {}

  /** Transfers records, each in the encoding that {@link RecordCodec#parse} reads. */
  record Push(List<Bytes> records) implements GossipMessage {
    public Push {
      records = List.copyOf(records);
    }
  }

  /**
   * Requests records of one scope from the receiver. {@code slots} contains the identifiers of the
   * requested records.
   */
  record Pull(ReplicationScope scope, List<Bytes> slots) implements GossipMessage {
    public Pull {
      slots = List.copyOf(slots);
    }
  }

  /**
   * Notifies the receiver that the sender has stopped using their direct path, because the receiver
   * may not have detected the failure yet.
   */
  record RelayFallbackNotice() implements GossipMessage {}
}
